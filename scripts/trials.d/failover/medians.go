package failover

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/results"
	"slotbench/scripts/trials.d/trial"
)

// stage is a point in a failover. Its cause field explains the delay since the
// previous stage.
type stage struct {
	name, cause string
	of          func(*results.Outage) *float64
}

var failoverStages = [...]stage{
	{"suspected (PFAIL)", "the node timeout, from the last message of the dead node", func(o *results.Outage) *float64 { return o.Suspected }},
	{"agreed (FAIL)", "gossip: a majority of the primaries must suspect it", func(o *results.Outage) *float64 { return o.Agreed }},
	{"election", "the replica waits for 500 to 1000 ms", func(o *results.Outage) *float64 { return o.Election }},
	{"new primary", "votes of a majority", func(o *results.Outage) *float64 { return o.Promoted }},
	{"first write", "the client finds the new primary", func(o *results.Outage) *float64 { return o.Served }},
}

// failoverSide holds a product's results: the seconds from each kill to each
// stage.
type failoverSide struct {
	name    string
	args    []string
	seconds [len(failoverStages)][]float64 // by stage
}

// Each run launches a new cluster, whose first node is killed at killedAt.
const (
	killedAt   = time.Second
	afterwards = 4 * time.Second // time allowed for the stages that follow the node timeout
)

// failoverMedians kills primaries of the reference server and of a real server
// alternately, while clients write, and prints the median time of each stage.
func failoverMedians(ctx context.Context, o failoverOptions, dir string) error {
	sides := []*failoverSide{
		{name: "reference", args: []string{"--target", "reference", "--control", "gossip"}},
		{name: o.server, args: []string{"--target", "local:redis", "--binary", o.server}},
	}
	for i := range o.kills {
		for _, s := range sides {
			out := filepath.Join(dir, s.name[:3]+strconv.Itoa(i))
			if err := s.kill(ctx, o, out); err != nil {
				return fmt.Errorf("%s, kill %d: %w", s.name, i+1, err)
			}
		}
	}
	compareMedians(sides)
	return nil
}

// kill runs loadgen with an event that kills a primary, and adds the time of
// each stage to the side's results.
func (s *failoverSide) kill(ctx context.Context, o failoverOptions, out string) error {
	line := []string{trial.Program("loadgen"), "run", "--nodes", "3", "--replicas", "1",
		"--workload", "seed-write", "--keys", "10000", "--rate", strconv.Itoa(o.rate), "--warmup", "500ms",
		"--duration", (killedAt + o.nodeTimeout + afterwards).String(), "--event", fmt.Sprintf("at=%s kill node=0", killedAt),
		"--server-arg", fmt.Sprint("cluster-node-timeout ", o.nodeTimeout.Milliseconds()),
		"--driver", o.driver, "--out", out, "--files", "--quiet", "--spin", "off"}
	_, failed := trial.Run(ctx, append(line, s.args...)...) // loadgen exits with 1 if its verdict is ERRORS
	rec, err := results.ReadRun(out)
	if err != nil {
		return cmp.Or(failed, err)
	}
	e := lists.Find(rec.Events, func(e *results.Event) bool { return e.Kind == "kill" && e.Outage != nil })
	switch {
	case e == nil:
		return fmt.Errorf("loadgen reports no outage: %+v", rec.Events)
	case e.Outage.Served == nil:
		return fmt.Errorf("no write succeeded within %s of the kill", o.nodeTimeout+afterwards)
	}
	for i, stage := range failoverStages {
		if at := stage.of(e.Outage); at != nil {
			s.seconds[i] = append(s.seconds[i], *at-e.AtSeconds)
		}
	}
	return nil
}

// compareMedians prints the medians of both sides in one table.
func compareMedians(sides []*failoverSide) {
	median := func(seconds []float64) string {
		if len(seconds) == 0 {
			return "–"
		}
		return fmt.Sprintf("%.2f (%.2f – %.2f)", lists.Median(seconds), slices.Min(seconds), slices.Max(seconds))
	}
	table := trial.NewTable("median seconds after the kill\t" + sides[0].name + "\t" + sides[1].name + "\tcause of the delay")
	for i, stage := range failoverStages {
		table.Cells(stage.name, median(sides[0].seconds[i]), median(sides[1].seconds[i]), stage.cause)
	}
	table.Print()
}
