package results

import (
	"cmp"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
)

// stateOptions returns options for a recorder that examines the tag of every
// request.
func stateOptions(workers int) RecorderOptions {
	return RecorderOptions{Ops: []string{"GET", "SET"}, Nodes: 3, Workers: workers, TagsOneIn: 1, Interval: 10_000_000}
}

// someRequest returns a random request of a load that lasts a few seconds.
func someRequest(random *rand.Rand) *request.Request {
	status := request.OK
	if random.IntN(20) == 0 {
		status = request.Status(random.IntN(7))
	}
	q := ended(random.Int64N(3_000_000), random.Int64N(50), random.Int64N(9), 1+random.Int64N(20_000), status)
	q.Op, q.Write = request.Op(random.IntN(2)), random.IntN(2) == 0
	q.Frame = []byte("*2\r\n$3\r\nGET\r\n$5\r\n{" + string(rune('a'+random.IntN(6))) + "}:1\r\n")
	q.Slot = slot.Of(q.Key())
	if q.Node >= 0 {
		q.Node, q.Moved = int16(random.IntN(5)), uint8(random.IntN(2))
	}
	return q
}

// recorded returns a recorder with one window that has been opened and closed,
// as after an event.
func recorded(workers int) *Recorder {
	r := NewRecorder(stateOptions(workers))
	r.Align(0)
	r.CloseWindow(r.OpenWindow(1_000_000_000, 0), 2_000_000_000)
	return r
}

// TestAddEqualsOneMachine checks that the sum of two machines' records equals
// the record of one machine that sent everything.
func TestAddEqualsOneMachine(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	one, all := recorded(1), recorded(1)
	machines := []*Recorder{NewRecorder(stateOptions(2)), NewRecorder(stateOptions(1))}
	for _, m := range machines {
		m.Align(0)
		m.FollowEdges(all.Edges())
	}
	load := make([]*request.Request, 20_000)
	for i := range load {
		load[i] = someRequest(random)
	}
	slices.SortFunc(load, func(a, b *request.Request) int { return cmp.Compare(a.Done, b.Done) })
	for i, q := range load {
		one.Record(0, q)
		machines[i%3/2].Record(i%3%2, q) // two workers on the first machine, one on the second
	}
	// Both machines use the same node numbers as the merged recorder.
	numbers := []int{0, 1, 2, 3, 4}
	for i, m := range machines {
		if i == 0 {
			if err := all.Hear(i, m.News()); err != nil {
				t.Fatal(err)
			}
			if live := all.Live(); live.Requests == 0 || live.P99US == 0 || all.LiveResponse().Count == 0 {
				t.Errorf("Live or LiveResponse omits the progress passed to Hear: %+v", live)
			}
			all.Forget(i)
		}
		state, err := m.State()
		if err != nil {
			t.Fatal(err)
		}
		if err := all.Add(state, numbers); err != nil {
			t.Fatal(err)
		}
		load, result := m.AgentLoad(request.Tally{End: 3e9}), m.Result(request.Tally{End: 3e9}, 1000)
		if load.Requests != result.Totals.Requests || load.Errors != result.Totals.Errors || load.OpsPerSec != result.Totals.OpsPerSec ||
			load.ResponseP99US != result.Totals.Response.P99 || load.Offered != result.Pacing.Offered || load.Sent != result.Pacing.Sent ||
			load.LagP99US != result.Pacing.Error.P99 || load.BytesOut != result.Totals.BytesOut || load.BytesIn != result.Totals.BytesIn {
			t.Errorf("AgentLoad %+v does not match the totals %+v", load, result.Totals)
		}
	}
	tally := request.Tally{End: 3e9, DrainEnd: 3e9}
	want, got := one.Result(tally, 1000), all.Result(tally, 1000)
	for i := range reflect.TypeOf(want).NumField() {
		name := reflect.TypeOf(want).Field(i).Name
		if a, b := reflect.ValueOf(want).Field(i).Interface(), reflect.ValueOf(got).Field(i).Interface(); !reflect.DeepEqual(a, b) {
			t.Errorf("%s differs:\n%.300v\n%.300v", name, a, b)
		}
	}
	if want.Totals.Requests != 20_000 || len(want.Windows) != 1 || want.Windows[0].During.Requests == 0 {
		t.Errorf("bad test setup: want 20000 requests and one non-empty window, got totals %+v", want.Totals)
	}
}

func TestNodesAreRenumbered(t *testing.T) {
	m, all := NewRecorder(stateOptions(1)), NewRecorder(stateOptions(1))
	for node := range int16(5) {
		for range node + 1 {
			q := ended(10, 0, 0, 5, request.OK)
			q.Node = node
			m.Record(0, q)
		}
	}
	state, err := m.State()
	if err != nil {
		t.Fatal(err)
	}
	if err := all.Add(state, []int{0, 1, 2, 4, 3}); err != nil {
		t.Fatal(err)
	}
	nodes := all.Result(request.Tally{End: 1e9}, 0).Nodes
	if nodes[4].Ops != 4 || nodes[3].Ops != 5 || nodes[4].Response.Count != 4 {
		t.Errorf("got %+v, want nodes 3 and 4 swapped", nodes)
	}
	if err := all.Add(state, []int{0, 1, 2}); err == nil {
		t.Error("Add accepted a mapping that omits some nodes; want an error")
	}
}

func TestStatesThatDoNotFitAreRefused(t *testing.T) {
	r := NewRecorder(stateOptions(1))
	r.Record(0, ended(10, 0, 0, 5, request.OK))
	state, err := r.State()
	if err != nil {
		t.Fatal(err)
	}
	other := stateOptions(1)
	other.Ops = []string{"GET"}
	if err := NewRecorder(other).Add(state, nil); err == nil {
		t.Error("Add accepted the state of a different workload; want an error")
	}
	later := NewRecorder(stateOptions(1))
	later.Align(77)
	if err := later.Add(state, nil); err == nil {
		t.Error("Add accepted a time series with a different start; want an error")
	}
}

// FuzzState checks that Add returns an error for a damaged state, and does not
// panic.
func FuzzState(f *testing.F) {
	r := NewRecorder(stateOptions(1))
	random := rand.New(rand.NewPCG(3, 4))
	for range 50 {
		r.Record(0, someRequest(random))
	}
	c := &codec{text: []byte{stateVersion}}
	c.shard(r.merge(r.parts()))
	c.series(&r.series)
	c.tags(r.shards[0].tags)
	f.Add(c.text)
	f.Add([]byte{stateVersion, 1, 2, 3})
	f.Fuzz(func(_ *testing.T, text []byte) {
		if len(text) == 0 {
			return
		}
		r := NewRecorder(stateOptions(1))
		from, t := newShard(&r.options, 0), series{}
		t.init(int64(r.options.Interval))
		c := &codec{text: text, at: 1, reads: true}
		c.shard(from)
		c.series(&t)
		c.tags(from.tags)
		if c.bad {
			return
		}
		r.merge([]*shard{from})
		_ = r.series.add(&t) // returns an error if the intervals differ
		_ = r.Hear(0, text)
	})
}
