package goredis

import (
	"runtime"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/testkit"
	"slotbench/targets/redis/redistest"
)

func TestLaneCount(t *testing.T) {
	for _, test := range []struct{ cpus, connections, streams, want int }{
		{2, 1000, 64, 1}, {64, 4, 64, 1}, {64, 50, 64, 2}, {64, 1000, 64, 8}, {48, 1000, 64, 4}, {64, 1000, 1, 1},
	} {
		load := request.Load{Connections: test.connections, Streams: make([]request.Stream, test.streams)}
		if got := laneCount(load, test.cpus); got != test.want {
			t.Errorf("%+v: %d lanes", test, got)
		}
	}
}

func TestSeveralLanesSendEveryRequest(t *testing.T) {
	c := redistest.Launch(t, 1)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(4 * laneCPUs))
	d := driver(t, c, Options{})
	b := &outcomeLog{}
	load := request.Load{Connections: 4 * minLaneClients, Pipeline: 1, Nanos: 100e6, Sink: b}
	for i := range 8 {
		load.Streams = append(load.Streams, request.Stream{Source: &script{make: mixed}, Schedule: &every{int64(i), 2e6}})
	}
	tally, err := d.Run(testkit.Context(t), load)
	if err != nil || len(b.seen) != 400 || tally.Sent != 400 || tally.End != 98e6+7 {
		t.Errorf("got %d requests, tally %+v, error %v; want 400 requests", len(b.seen), tally, err)
	}
}
