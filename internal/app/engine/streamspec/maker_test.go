package streamspec

import (
	"math"
	"strconv"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
	"slotbench/workloads"
)

// The preload takes four times the TTL, and the load writes each key once in a TTL.
func TestASlowPreloadEndsInTheSteadyState(t *testing.T) {
	const keys, perSec = 4000, 100
	spec := workloads.Spec{
		Name: "w", Keys: keys, Families: []workloads.Family{{Name: "a", Key: "a:%d"}},
		Operations: []workloads.Mix{{Command: "SET", TTL: "10s"}},
	}
	w, err := spec.Compile(workloads.Options{})
	if err != nil {
		t.Fatal(err)
	}
	streams, err := NewMaker(w, 0, 0).Streams(&Spec{Preload: true, SteadyRate: keys / 10, Streams: 3, Rate: perSec, Arrival: workloads.Constant}, 0, 1)
	if err != nil {
		t.Fatal(err)
	}
	var alive, longest float64
	for _, s := range streams {
		for r := new(request.Request); s.Source.Next(r); {
			millis, _ := strconv.ParseFloat(string(resp.SplitCommands(r.Frame)[0][4]), 64)
			if left := float64(s.Schedule.Next())/1e9 + millis/1e3 - keys/perSec; left > 0 {
				alive++
				longest = max(longest, left)
			}
		}
	}
	if want := 1 - math.Exp(-1); math.Abs(alive/keys-want) > 0.03 || longest > 10 {
		t.Errorf("%.3f of the keys live, for up to %.1f s; want %.3f, for 10 s", alive/keys, longest, want)
	}
}
