package interleave

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"slotbench/internal/app/engine/machine"
	"slotbench/internal/load/request"
)

func TestSliceOrder(t *testing.T) {
	const sides, groups = 3, 50
	order := sliceOrder(sides, groups, 7)
	firsts := map[int]int{}
	for i := 0; i < len(order); i += sides {
		firsts[order[i]]++
		if group := slices.Sorted(slices.Values(order[i : i+sides])); !slices.Equal(group, []int{0, 1, 2}) {
			t.Fatalf("group %v does not contain each side exactly once", group)
		}
	}
	if len(firsts) != sides {
		t.Errorf("some side never went first in a group; counts by side: %v", firsts)
	}
	if !slices.Equal(order, sliceOrder(sides, groups, 7)) {
		t.Error("the same seed gave a different order")
	}
}

// takeSlices lets every side take all of its slices. It returns the order of the
// slices, and the error of each side.
func takeSlices(scheduler *Scheduler, sides int, leaves func(side, slice int) bool) (order []int, errs []error) {
	errs = make([]error, sides)
	var all sync.WaitGroup
	for i := range sides {
		all.Go(func() {
			participant := scheduler.Participant(i)
			defer participant.Leave()
			participant.ready(nil, func([]int) *machine.Watch { return nil })
			for n := 0; participant.left > 0; n++ {
				if leaves(i, n) {
					return
				}
				errs[i] = participant.take(context.Background())
				if errs[i] != nil {
					return
				}
				order = append(order, i) // only the side that has the slice gets here
				participant.pass()
			}
		})
	}
	all.Wait()
	return order, errs
}

func TestSidesTakeSlices(t *testing.T) {
	var none *Scheduler
	plan := Plan{Sides: []string{"a", "b", "c"}, Length: time.Millisecond, Measured: 20 * time.Millisecond}
	scheduler := none.Next(plan, 5)
	order, errs := takeSlices(scheduler, 3, func(int, int) bool { return false })
	if !slices.Equal(order, scheduler.order) || errors.Join(errs...) != nil {
		t.Errorf("turns %v, want %v; %v", order, scheduler.order, errs)
	}
	scheduler = scheduler.Next(plan, 6)
	_, errs = takeSlices(scheduler, 3, func(side, slice int) bool { return side == 1 && slice == 4 })
	if !errors.Is(errs[0], errLeft) || !errors.Is(errs[2], errLeft) || errs[1] != nil {
		t.Errorf("after side 1 left: got errors %v, want errLeft for sides 0 and 2 only", errs)
	}
}

// due returns a request that was due and answered at the given times in
// microseconds, counted from the start of the slice.
func due(at, done int64) *request.Request {
	return &request.Request{Due: at * 1000, Outcome: request.Outcome{Written: at * 1000, Done: done * 1000}}
}

func TestColdStart(t *testing.T) {
	const length = 50_000_000
	var p positions
	if p.cold() != 1 {
		t.Errorf("without requests: cold for %d pieces, want 1", p.cold())
	}
	for at := int64(0); at < 50_000; at += 10 {
		took := int64(100)
		if at < 3000 {
			took = 150
		}
		p.add(length, due(at, at+took))
	}
	c := coldStart{length: length, sides: []positions{{}, p}}
	if got := time.Duration(c.nanos()); got != 3*time.Millisecond {
		t.Errorf("cold for %s, want 3ms", got)
	}
}

// recorded is a sink that stores the due times of requests, in microseconds.
type recorded []int64

func (r *recorded) Record(_ int, q *request.Request) { *r = append(*r, q.Due/1000) }

func TestSliceWindow(t *testing.T) {
	var got recorded
	w := &sliceWindow{sink: &got, length: 1_000_000, cold: 100_000, shift: 500_000, counts: true, workers: make([]sliceCount, 1)}
	for _, r := range []*request.Request{due(0, 120), due(50, 90), due(100, 101), due(900, 950), due(999, 1050)} {
		w.Record(0, r)
	}
	failed := due(10, 20)
	failed.Status = request.Failed
	w.Record(0, failed)
	if want := []int64{600, 1400, 1499, 510}; !slices.Equal(got, want) {
		t.Errorf("due at %v, want %v", got, want)
	}
	if count := w.workers[0]; count.ended != 6 || count.counted != 4 {
		t.Errorf("%d of %d requests count, want 4 of 6", count.counted, count.ended)
	}
}
