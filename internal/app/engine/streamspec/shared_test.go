package streamspec

import (
	"sync"
	"sync/atomic"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/workloads"
)

func TestClientsOfAgentsNeverInsertTheSameKey(t *testing.T) {
	const streams, agents, each = 8, 3, 50
	spec := workloads.Spec{
		Name: "w", Keys: 10, Families: []workloads.Family{{Name: "a", Key: "a:%d"}},
		Operations: []workloads.Mix{{Command: "SET", Insert: true}},
	}
	w, err := spec.Compile(workloads.Options{Streams: streams})
	if err != nil {
		t.Fatal(err)
	}
	var keys sync.Map
	var added atomic.Int64
	for agent := range agents {
		maker := NewMaker(w, 0, 0)
		for _, clients := range []int{2, streams, 29} {
			own, err := maker.Streams(&Spec{Set: 1, Streams: clients, Measured: streams}, agent, agents)
			if err != nil {
				t.Fatal(err)
			}
			var senders sync.WaitGroup
			for _, s := range own {
				senders.Go(func() {
					var r request.Request
					for i := 0; i < each && s.Source.Next(&r); i++ {
						if _, old := keys.Swap(string(r.Key()), true); !old {
							added.Add(1)
						}
					}
				})
			}
			senders.Wait()
		}
	}
	if want := int64(each * (2 + streams + 29)); added.Load() != want {
		t.Errorf("%d new keys, want %d", added.Load(), want)
	}
}
