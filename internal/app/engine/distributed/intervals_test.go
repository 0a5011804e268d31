package distributed

import (
	"bytes"
	"math/rand/v2"
	"testing"
	"time"

	"slotbench/internal/load/request"
	"slotbench/results"
)

func receive(t *testing.T, in *inbox, lines intervalLines) {
	t.Helper()
	if err := in.add(lines); err != nil {
		t.Fatal(err)
	}
}

func TestIntervalsSurviveLostMessages(t *testing.T) {
	const agents, seconds = 2, 50
	options := results.RecorderOptions{Workers: 1, Ops: []string{"GET"}, Interval: time.Second, TagsOneIn: -1}
	var file bytes.Buffer
	all := results.NewRecorder(options)
	log := all.LogIntervals(&file, &results.Record{Name: "soak"})
	random := rand.New(rand.NewPCG(1, 2))
	for range agents {
		recorder := results.NewRecorder(options)
		recorder.Align(0)
		box := newOutbox(recorder)
		salvaged := results.NewRecorder(options)
		salvaged.Align(0)
		in := &inbox{past: salvaged.NewStreamed(), log: log}
		for i := range int64(10 * seconds) {
			r := request.Request{Due: i * 1e8}
			r.Outcome = request.Outcome{Status: request.OK, Written: r.Due + 1, Done: r.Due + 1000}
			recorder.Record(0, &r)
			if lines := box.next(time.Unix(0, r.Due)); random.IntN(9) == 0 {
				receive(t, in, lines)
			}
			if random.IntN(20) == 0 {
				box.confirm(in.received)
			}
		}
		if _, err := recorder.State(); err != nil || box.confirmed == 0 {
			t.Fatalf("%d bytes were confirmed: %v", box.confirmed, err)
		}
		receive(t, in, box.rest())
		// If the agent were lost now, lines that came several times must count once.
		if load, err := in.past.Salvage(0); err != nil || load.Requests != 10*seconds {
			t.Errorf("the agent's past has %d requests, want %d: %v", load.Requests, 10*seconds, err)
		}
	}
	if err := log.Finish(seconds * 1e9); err != nil {
		t.Fatal(err)
	}
	rec, err := results.ReadIntervals(&file)
	if err != nil || len(rec.Intervals) != seconds {
		t.Fatalf("want %d intervals: %v", seconds, err)
	}
	for _, in := range rec.Intervals {
		if in.Requests != 10*agents {
			t.Errorf("%d requests at %g s, want %d", in.Requests, in.AtSeconds, 10*agents)
		}
	}
	receive(t, &inbox{past: all.NewStreamed(), log: log}, intervalLines{Fault: "too slow"})
	if log.Flush() == nil {
		t.Error("the log goes on without an agent's part")
	}
}
