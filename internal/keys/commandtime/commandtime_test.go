package commandtime

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func stat(name string, calls, micros int) string {
	return fmt.Sprintf("cmdstat_%s:calls=%d,usec=%d,usec_per_call=1.00,rejected_calls=7\r\n", name, calls, micros)
}

func TestBetween(t *testing.T) {
	before := stat("get", 100, 500) + stat("set", 5, 9) + stat("info", 3, 90)
	after := stat("get", 1100, 1500) + stat("set", 5, 9) + stat("info", 4, 200) + stat("monitor", 1, 2) + stat("cluster|slots", 20, 9000)
	want := []Command{{"CLUSTER SLOTS", 20, 9000}, {"GET", 1000, 1000}}
	if n := Between("a", before, after, time.Second, map[string]uint64{"INFO": 1, "MONITOR": 1}); !slices.Equal(n.Commands, want) || n.Busy() != 0.01 {
		t.Errorf("got %+v, want %+v", n, want)
	}
	for name, replies := range map[string][2]string{
		"reset":          {after, before},
		"first refused":  {"", after},
		"second refused": {before, ""},
		"no counters":    {"# Server\r\n", "# Server\r\n"},
	} {
		if n := Between("a", replies[0], replies[1], time.Second, nil); n != nil {
			t.Errorf("%s: got %+v, want nothing", name, n)
		}
	}
}

func TestCommandsOfScriptsCountOnce(t *testing.T) {
	n := Node{Seconds: 1, Commands: []Command{{"EVALSHA", 1, 900_000}, {"HGETALL", 1, 800_000}}}
	if n.Busy() != 0.9 {
		t.Errorf("busy for %v of the time, want 0.9", n.Busy())
	}
}

func TestStandsOut(t *testing.T) {
	for _, test := range []struct {
		micros []uint64
		want   bool
	}{
		{[]uint64{50_000, 900_000, 40_000}, true},
		{[]uint64{500_000, 600_000, 400_000}, false},
		{[]uint64{10, 5000, 10}, false},
		{[]uint64{900_000}, false},
	} {
		var nodes []Node
		for _, micros := range test.micros {
			nodes = append(nodes, Node{Seconds: 1, Commands: []Command{{"GET", 1, micros}}})
		}
		if Sort(nodes); StandsOut(nodes) != test.want {
			t.Errorf("%v: want %v", test.micros, test.want)
		}
	}
}

// FuzzBetween checks that only commands that were called are listed.
func FuzzBetween(f *testing.F) {
	f.Add(stat("get", 1, 2), stat("get", 3, 4))
	f.Fuzz(func(t *testing.T, before, after string) {
		n := Between("a", before, after, time.Second, nil)
		for i := 0; n != nil && i < len(n.Commands); i++ {
			if c := n.Commands[i]; c.Calls == 0 || n.Busy() < 0 {
				t.Errorf("got %+v", c)
			}
		}
	})
}

func TestWaitingIsNoWork(t *testing.T) {
	for server, want := range map[string]float64{"redis_version:7.4.0\r\n": 0.875, "redis_version:7.4.0\r\ndragonfly_version:df-v1.30.0\r\n": 0.125} {
		after := server + stat("get", 900, 125_000) + stat("brpop", 4, 500_000) + stat("xreadgroup", 2, 250_000)
		if n := Between("a", server, after, time.Second, nil); n.Busy() != want {
			t.Errorf("%q: busy for %v of the time in %v, want %v", server, n.Busy(), n.Commands, want)
		}
	}
}

func TestOpenMigrationStreamIsNoWork(t *testing.T) {
	const server = "dragonfly_version:df-v1.40.1\r\n"
	after := server + stat("get", 900, 125_000) + stat("dflymigrate", 3, 750_000)
	if n := Between("a", server, after, time.Second, nil); n.Busy() != 0.125 {
		t.Errorf("busy for %v of the time in %v, want only that of GET", n.Busy(), n.Commands)
	}
}
