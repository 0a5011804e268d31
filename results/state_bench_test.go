package results

import (
	"math/rand/v2"
	"testing"

	"slotbench/internal/load/request"
)

// BenchmarkMergeAgents merges the records of 64 agents. Each agent ran for an
// hour, and has the largest number of intervals, slots and nodes.
func BenchmarkMergeAgents(b *testing.B) {
	const agents, hour = 64, int64(3600e9)
	options := RecorderOptions{Ops: []string{"GET", "SET", "HGET", "DEL"}, Nodes: 100, Workers: 4}
	random := rand.New(rand.NewPCG(1, 2))
	states := make([][]byte, agents)
	total := 0
	for i := range states {
		r := NewRecorder(options)
		r.Align(0)
		for j := range 200_000 {
			q := someRequest(random)
			q.Op, q.Node = request.Op(random.IntN(4)), int16(random.IntN(100))
			at := hour / 200_000 * int64(j)
			for _, moment := range []*int64{&q.Due, &q.Ready, &q.Written, &q.Done} {
				*moment = *moment%1e9 + at
			}
			q.Done = max(q.Done, q.Written)
			r.Record(j%4, q)
		}
		state, err := r.State()
		if err != nil {
			b.Fatal(err)
		}
		states[i] = state
		total += len(state)
	}
	b.ReportAllocs()
	b.ReportMetric(float64(total)/agents/1e6, "MB/state")
	for b.Loop() {
		all := NewRecorder(options)
		for _, state := range states {
			if err := all.Add(state, nil); err != nil {
				b.Fatal(err)
			}
		}
		if got := all.Result(request.Tally{End: hour}, 0).Totals.Requests; got != agents*200_000 {
			b.Fatalf("got %d requests, want %d", got, agents*200_000)
		}
	}
}

// BenchmarkNews measures News, which is called four times a second.
func BenchmarkNews(b *testing.B) {
	r := NewRecorder(RecorderOptions{Ops: []string{"GET"}, Nodes: 3})
	random := rand.New(rand.NewPCG(1, 2))
	for range 10_000 {
		q := someRequest(random)
		q.Op = 0
		r.Record(0, q)
	}
	b.ReportAllocs()
	for b.Loop() {
		if len(r.News()) == 0 {
			b.Fatal("News returned no bytes")
		}
	}
}
