package admin

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
)

func TestUnknownRoomIsNotEndless(t *testing.T) {
	for name, test := range map[string]struct {
		node serverinfo.Stats
		want string
	}{
		"no limit":                {serverinfo.Stats{UsedBytes: -1}, "+Inf"},
		"a limit":                 {serverinfo.Stats{LimitBytes: 100, UsedBytes: 30}, "60"},
		"unknown limit":           {serverinfo.Stats{LimitBytes: -1, UsedBytes: 30}, "unknown"},
		"unknown use":             {serverinfo.Stats{LimitBytes: 100, UsedBytes: -1}, "unknown"},
		"unknown, evicts nothing": {serverinfo.Stats{LimitBytes: -1, Policy: "noeviction"}, "+Inf"},
	} {
		room, err := BalanceLimits{Free: 0.1}.Room(test.node).Get()
		got := fmt.Sprint(room)
		if err != nil {
			got = "unknown"
		}
		if got != test.want {
			t.Errorf("%s: room %s, want %s", name, got, test.want)
		}
	}
}

func TestWatchRoom(t *testing.T) {
	type stats = []serverinfo.Stats
	roomy := serverinfo.Stats{Addr: "a:1", LimitBytes: 100, UsedBytes: 10}
	mute := serverinfo.Stats{Addr: "a:1", LimitBytes: -1, UsedBytes: -1}
	evicting := serverinfo.Stats{Addr: "a:1", LimitBytes: -1, UsedBytes: -1, Evicted: 3}
	full := serverinfo.Stats{Addr: "b:1", LimitBytes: 100, UsedBytes: 100}
	for name, test := range map[string]struct {
		before, now stats
		want        string
	}{
		"room":                          {stats{roomy}, stats{roomy}, ""},
		"half filled before the watch":  {stats{roomy}, stats{{Addr: "a:1", LimitBytes: 100, UsedBytes: 50}}, ""},
		"no answer":                     {stats{roomy}, stats{{}}, ""},
		"never reported":                {stats{mute}, stats{mute}, ""},
		"never reported, evicts":        {stats{mute}, stats{evicting}, "evicted 3 keys"},
		"no longer reported":            {stats{roomy}, stats{mute}, "any more"},
		"a full replica has taken over": {stats{roomy}, stats{{}, full}, "node b:1 has 0 B left"},
	} {
		synctest.Test(t, func(t *testing.T) {
			got := ""
			read := func(context.Context) (stats, error) { return test.now, nil }
			stop := WatchRoom(t.Context(), test.before, read, memoryfit.Crowding, func(err error) { got = err.Error() })
			time.Sleep(time.Second)
			stop()
			if (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
				t.Errorf("%s: %q, want %q", name, got, test.want)
			}
		})
	}
}
