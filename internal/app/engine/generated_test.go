package engine

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/load/request"
	"slotbench/workloads"
)

// TestRepeatedInsertsAreReported compares the warning with the number of keys in the cluster.
func TestRepeatedInsertsAreReported(t *testing.T) {
	for _, test := range []struct {
		name          string
		insert, warns bool
		rate          float64
		warmup        time.Duration
	}{
		{name: "after a warm-up", insert: true, rate: 2000, warmup: time.Second / 4, warns: true},
		{name: "after the search for the peak", insert: true, rate: RateProbe, warns: true},
		{name: "after the preload alone", insert: true, rate: 2000},
		{name: "without inserts", rate: 2000, warmup: time.Second / 4},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := fake.NewCluster(3, true)
				plan, driver := fakePlan(t, c)
				held := 0 // keys before the last load, which is the measurement
				driver.Begins = func(request.Load) { held = c.Keys() }
				plan.Migrate = 0
				plan.Rate, plan.Warmup = test.rate, test.warmup
				plan.Connections = OpenStreams
				spec := workloads.Spec{
					Name:       "sets",
					Keys:       100,
					Families:   []workloads.Family{{Name: "a", Key: "a:%d"}},
					Operations: []workloads.Mix{{Command: "SET", Insert: test.insert}},
				}
				var err error
				if plan.Workload, err = spec.Compile(workloads.Options{Seed: 1, Streams: plan.Streams()}); err != nil {
					t.Fatal(err)
				}
				rec := mustRun(t, t.Context(), plan)

				warnings := rec.Notices.Of(insertsRepeated)
				if (len(warnings) > 0) != test.warns {
					t.Fatalf("warnings = %v, want any: %t", warnings, test.warns)
				}
				var stated int64
				if test.warns {
					_, count, _ := strings.Cut(strings.ReplaceAll(warnings[0].Text, ",", ""), "up to ")
					if _, err := fmt.Sscan(count, &stated); err != nil {
						t.Fatalf("%q: %v", warnings[0].Text, err)
					}
				}
				added := int64(c.Keys() - held)
				if repeated := rec.Totals.Requests - added; test.insert && (stated < repeated || stated > 2*repeated) {
					t.Errorf("%d inserts added no key, but the warning says up to %d", repeated, stated)
				}
			})
		})
	}
}
