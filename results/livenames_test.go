package results

import (
	"errors"
	"math"
	"slices"
	"testing"

	"slotbench/internal/load/request"
)

func TestLiveByName(t *testing.T) {
	options := RecorderOptions{Ops: []string{"GET", "SET", "unused", ""}, Iterations: []string{"login", "buy"}}
	agent, coordinator := NewRecorder(options), NewRecorder(options)
	recordSteps(agent, 0, 10, request.Outcome{}, 3, 3, 30)
	recordSteps(agent, 0, 50, request.Outcome{Status: request.Failed, Err: "ERR"}, 3)
	recordSteps(agent, 1, 1500, request.Outcome{}, 3, 3, 3)
	recordSteps(agent, 0, 2500, request.Outcome{}, 3, 3, 3)
	for _, op := range []request.Op{1, 3} {
		agent.Record(0, &request.Request{Op: op, Due: 3e9, Outcome: request.Outcome{Done: 23e9}})
	}
	check := func(when string, r *Recorder) {
		t.Helper()
		ops, iterations := r.LiveByName()
		if len(ops) != 2 {
			t.Errorf("%s: the operations are %v", when, ops)
		}
		for _, c := range []struct {
			count LiveCount
			want  []int64 // ended, failed, timed, within 10 ms, and the sum in ms
		}{
			{ops["GET"], []int64{10, 1, 9, 8, 54}},
			{ops["SET"], []int64{1, 0, 1, 0, 20000}},
			{iterations["login"], []int64{3, 1, 2, 1, 45}},
			{iterations["buy"], []int64{1, 0, 1, 1, 9}},
		} {
			times := c.count.Times
			fast := times.Below[slices.Index(LiveBounds, 10e-3)]
			got := []int64{c.count.Ended, c.count.Failed, int64(times.Count), int64(fast), int64(math.Round(1e3 * times.SumSeconds))}
			if !slices.Equal(got, c.want) {
				t.Errorf("%s: %v, want %v", when, got, c.want)
			}
		}
	}
	early := agent.News()
	state, err := agent.State()
	if err := errors.Join(err, coordinator.Hear(0, early), coordinator.Hear(0, agent.News())); err != nil {
		t.Fatal(err)
	}
	check("after the news", coordinator)
	coordinator.Forget(0)
	if err := coordinator.Add(state, nil); err != nil {
		t.Fatal(err)
	}
	for when, r := range map[string]*Recorder{"on the agent": agent, "after the report": coordinator} {
		r.EndPhase(request.Tally{End: 23e9}, 0)
		r.Result(request.Tally{End: 23e9}, 1)
		check(when, r)
	}
}
