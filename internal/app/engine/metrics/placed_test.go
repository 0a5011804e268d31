package metrics

import (
	"context"
	"testing"

	"slotbench/internal/base/known"
	"slotbench/internal/redis/serverinfo"
	"slotbench/targets"
	"slotbench/workloads"
)

// holding is a cluster that only counts its keys.
type holding struct {
	targets.Cluster
	keys int64
}

func (h holding) Stats(context.Context) ([]serverinfo.Stats, error) {
	return []serverinfo.Stats{{Keys: h.keys}}, nil
}

func TestKeysOfOthersMayChangeDuringThePreload(t *testing.T) {
	spec, err := workloads.Load("uniform")
	if err != nil {
		t.Fatal(err)
	}
	r := runOn(1, "")
	if r.Workload, err = spec.Compile(workloads.Options{Keys: 100}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		others, held int64
		warns        bool
	}{{0, 100, false}, {0, 101, true}, {0, 99, true}, {20, 125, false}, {20, 115, false}, {20, 99, true}} {
		r.Target.Others.Total = known.Is(c.others)
		r.Target.Cluster = holding{keys: c.held}
		if notices, err := r.CountPreloaded(t.Context(), nil); err != nil || (len(notices) > 0) != c.warns {
			t.Errorf("%+v: %v, %v", c, notices, err)
		}
	}
}
