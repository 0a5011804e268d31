package metrics

import (
	"fmt"
	"testing"
	"testing/fstest"
	"time"

	"slotbench/internal/base/host/hosttest"
	"slotbench/internal/redis/serverinfo"
)

func TestThrottling(t *testing.T) {
	for _, c := range []struct {
		ownGroup string
		periods  int // of 1,000
		noticed  bool
	}{{"/", 0, false}, {"/", 9, false}, {"/", 11, true}, {"/pod", 900, false}} {
		read := func(periods int) Quotas {
			return ReadQuotas(hosttest.System(t, fstest.MapFS{
				"proc/self/mountinfo": {Data: []byte("1 0 0:1 / /g rw - cgroup2 cgroup2 rw")},
				"proc/self/cgroup":    {Data: []byte("0::" + c.ownGroup)},
				"proc/7/cgroup":       {Data: []byte("0::/pod/redis")},
				"g/pod/cpu.max":       {Data: []byte("2000 100000")},
				"g/pod/cpu.stat":      {Data: fmt.Append(nil, "nr_throttled ", periods)},
			}), []serverinfo.Stats{{}, {PID: 7}})
		}
		if got := read(500+c.periods).Throttling(read(500), 100*time.Second, "a test", nil); Throttled(got, "a test") != c.noticed || Throttled(got, "another") {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestClientQuota(t *testing.T) {
	for _, c := range []struct {
		serverGroup string
		periods     int // of 1,000
		usedUp      bool
	}{{"/", 490, false}, {"/", 510, true}, {"/pod", 900, false}} {
		read := func(periods int) Quotas {
			return ReadClientQuotas(hosttest.System(t, fstest.MapFS{
				"proc/self/mountinfo": {Data: []byte("1 0 0:1 / /g rw - cgroup2 cgroup2 rw")},
				"proc/self/cgroup":    {Data: []byte("0::/pod")},
				"proc/7/cgroup":       {Data: []byte("0::" + c.serverGroup)},
				"g/pod/cpu.max":       {Data: []byte("2000 100000")},
				"g/pod/cpu.stat":      {Data: fmt.Append(nil, "nr_throttled ", periods)},
			}), []serverinfo.Stats{{}, {PID: 7}})
		}
		if got := read(c.periods).UsedUp(read(0), 100*time.Second); got != c.usedUp {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestPolling(t *testing.T) {
	for text, want := range map[string]bool{
		"valkey_version:9.1.0\r\nio_threaded_reads_processed:9":  true,
		"valkey_version:9.1.0\r\nio_threaded_reads_processed:5":  false,
		"redis_version:7.0.15\r\nio_threaded_writes_processed:9": true,
		"redis_version:8.0.0\r\nio_threaded_writes_processed:9":  false,
	} {
		after := serverinfo.Stats{PolledIO: serverinfo.Parse(text).PolledIO(), CPU: time.Second}
		if got := Polling([]serverinfo.Stats{{PolledIO: 5}}, []serverinfo.Stats{after}); got.Has(ioThreadsPoll) != want {
			t.Errorf("%q: got %v", text, got)
		}
	}
}
