package metrics

import (
	"fmt"
	"testing"

	"slotbench/internal/redis/serverinfo"
)

func TestIOThreads(t *testing.T) {
	const (
		redis     = "redis_version:7.0.15\r\n"
		reference = redis + "slotbench_version:1\r\n"
		valkey    = redis + "valkey_version:9.1.0\r\nused_active_time_io_thread_1:0.25\r\nused_active_time_io_thread_2:0.000000\r\n"
	)
	node := func(info string, writes, threaded int) serverinfo.Stats {
		info += fmt.Sprintf("total_writes_processed:%d\r\nio_threaded_writes_processed:%d\r\n", writes, threaded)
		stats := serverinfo.Parse(info).Stats(0)
		stats.Addr = "node"
		return stats
	}
	type nodes = []serverinfo.Stats
	for name, c := range map[string]struct {
		before, after nodes
		want          string
	}{
		"worked only earlier": {nodes{node(redis, 9000, 9000)}, nodes{node(redis, 9100, 9000)}, "0"},
		"one has started":     {nodes{node(valkey, 9000, 0)}, nodes{node(valkey, 9100, 75)}, "0.75 1"},
		"the busiest counts": {nodes{node(redis, 0, 0), node(redis, 0, 0), node(redis, 0, 0)},
			nodes{node(redis, 10, 0), node(redis, 1000, 900), node(redis, 20, 0)}, "0.9"},
		"counters reset":  {nodes{node(redis, 9000, 9000)}, nodes{node(redis, 100, 100)}, ""},
		"a constant zero": {nodes{node(reference, 0, 0)}, nodes{node(reference, 100, 0)}, ""},
	} {
		got := ""
		if threads := IOThreads(c.before, c.after, 3, 0); threads != nil {
			got = fmt.Sprint(threads.WriteShare)
			if threads.Started != nil {
				got += fmt.Sprint(" ", *threads.Started)
			}
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
