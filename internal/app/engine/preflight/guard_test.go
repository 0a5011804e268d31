package preflight_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/base/host"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/testkit"
)

// roomy is a cache with 20 MB of headroom.
var roomy = memory{used: mb, limit: 21 * mb, policy: "allkeys-lru"}

// contained has as much, but no maxmemory.
var contained = memory{used: mb, container: 21 * mb}

const headroom = 20 * mb

// appending is a closed loop that adds 1,000 bytes to a shared cache with each request.
var appending = situation{
	holds: usersKey, memory: roomy, commands: []string{"RPUSH {key} {value}"}, valueSize: "1000",
	phase: preflight.Phase{Seconds: 10}, flags: flags{AllowData: true},
}

// TestAllowance checks that a load which could fill a node between two readings of its
// memory gets no more requests than fit.
func TestAllowance(t *testing.T) {
	for name, c := range map[string]struct {
		change          func(*situation)
		planned, perSec float64
		limited         bool
	}{
		"a closed loop":         {func(*situation) {}, 0, 0, true},
		"a slow load":           {func(*situation) {}, 0, 100, false},
		"few requests":          {func(*situation) {}, 1000, 0, false},
		"no limit":              {func(c *situation) { c.memory = memory{} }, 0, 0, false},
		"a container":           {func(c *situation) { c.memory = contained }, 0, 0, true},
		"no keys of others":     {func(c *situation) { c.holds = nil }, 0, 0, false},
		"evictions are agreed":  {func(c *situation) { c.flags.AllowEviction = true }, 0, 0, false},
		"keys that do not grow": {func(c *situation) { c.commands = []string{"SET {key} {value}"} }, 0, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			changed := appending
			c.change(&changed)
			_, statement := changed.statement(t)
			var requests int64
			var usedUp error
			if statement.Memory.HasBudget() {
				requests, usedUp = statement.Memory.Allowance(t.Context(), c.planned, c.perSec)
			}
			if (usedUp != nil) != c.limited {
				t.Fatalf("got %d requests and %v, want a limit: %t", requests, usedUp, c.limited)
			}
			if bytes := requests * 1000; c.limited && (bytes > headroom || bytes < headroom/2) {
				t.Errorf("%d requests of 1,000 bytes; want between half and all of the headroom", requests)
			}
		})
	}
}

func TestWatchStopsTheRun(t *testing.T) {
	for name, now := range map[string]memory{
		"an eviction":      {used: mb, limit: roomy.limit, policy: roomy.policy, evicted: 1},
		"a full container": {used: 2 * mb, limit: roomy.limit, policy: roomy.policy, container: mb},
		"a full memory":    {used: roomy.limit - 1000, limit: roomy.limit, policy: roomy.policy},
	} {
		t.Run(name, func(t *testing.T) {
			s, statement := appending.statement(t)
			stopped := make(chan error, 1)
			s.setMemory(now)
			defer statement.Memory.Watch(t.Context(), func(err error) { stopped <- err })()
			select {
			case <-stopped:
			case <-testkit.Context(t).Done():
				t.Error("the run goes on")
			}
		})
	}
}

// TestRecheck checks a load again once its rate is known.
func TestRecheck(t *testing.T) {
	_, statement := appending.statement(t)
	for requests, fits := range map[float64]bool{1000: true, headroom / 1000: false} {
		err := statement.Memory.Recheck(t.Context(), []preflight.Phase{{Requests: requests, Seconds: 10}}, true)
		if isUsageError(err) == fits {
			t.Errorf("%g requests: got %v, want that they fit: %t", requests, err, fits)
		}
	}
}

// TestGaugeStopsBeforeTheNodeIsFull sends requests whose size no estimate knows.
func TestGaugeStopsBeforeTheNodeIsFull(t *testing.T) {
	for _, bytesEach := range []int64{1000, 100_000, 3 * mb} {
		script := appending
		script.commands = []string{`EVAL "redis.call('append',KEYS[1],string.rep('x',99))" 1 {key}`}
		s, statement := script.statement(t)
		if m := statement.Memory; !m.StartsSlowly() || !m.MeasuresGrowth() {
			t.Fatal("the run would send the script at full speed")
		}
		gauge, now := statement.Memory.NewGauge(), roomy
		for gauge.Admit(t.Context()) == nil && now.used <= now.limit {
			now.used += bytesEach
			s.setMemory(now)
		}
		if now.used > now.limit || now.used < now.limit/2 {
			t.Errorf("requests of %d bytes stopped at %d of %d bytes", bytesEach, now.used, now.limit)
		}
		s.setMemory(roomy)
		statement.Memory.Measured(0, gauge)
		if requests, usedUp := statement.Memory.Allowance(t.Context(), 0, 0); usedUp == nil || requests*bytesEach > headroom {
			t.Errorf("after requests of %d bytes, the load may send %d (%v)", bytesEach, requests, usedUp)
		}
	}
}

func TestTraceSpendsOnlyPartOfTheHeadroom(t *testing.T) {
	_, statement := situation{holds: usersKey, memory: roomy, trace: []string{"SET a 1"}}.statement(t)
	write := request.Request{Frame: make([]byte, 100_000), KeyLen: 1, Write: true}
	spent := 0
	for statement.Memory.Spend(&write) == nil && spent < headroom {
		spent += len(write.Frame)
	}
	if spent == 0 || spent > headroom/2 {
		t.Errorf("the trace wrote %d bytes without a reading of the memory; the headroom is %d", spent, headroom)
	}
}

// TestRunsAtTheSameTime plans two runs on one server, each of which fits alone.
func TestRunsAtTheSameTime(t *testing.T) {
	c := situation{holds: usersKey, memory: roomy, valueSize: "100000", flags: flags{AllowData: true}}
	s := c.start(t)
	reservations := new(preflight.Reservations)
	plan := func(want string) *preflight.Statement {
		t.Helper()
		run := c.run(t, s)
		run.Reservations = reservations
		statement := must(s.state(t, run))
		if got := lacks(statement); got != want {
			t.Errorf("the run lacks %q, want %q", got, want)
		}
		return statement
	}
	first, second := plan(""), plan(preflight.AllowEviction)
	reservations.Release(first)
	reservations.Release(second)
	plan("")
}

// TestNoMaxMemory plans 100 MB with every consent.
func TestNoMaxMemory(t *testing.T) {
	for m, want := range map[memory]string{
		{}:                    "",
		contained:             noConsentHelps,
		{container: 200 * mb}: "",
		{container: 20 * mb, limit: 50 * mb, policy: "allkeys-lru"}: noConsentHelps,
		{container: 50 * mb, limit: 20 * mb, policy: "allkeys-lru"}: "",
	} {
		_, statement := situation{holds: usersKey, memory: m, valueSize: "1000000", flags: flags{AllowData: true, AllowEviction: true}}.statement(t)
		if got := lacks(statement); got != want {
			t.Errorf("%+v: the run lacks %q, want %q", m, got, want)
		}
		if question := strings.Join(statement.Question(""), " "); m == (memory{}) && !strings.Contains(question, "limit is unknown") {
			t.Errorf("the question hides that the limit is unknown: %s", question)
		}
	}
}

// TestForkNeedsRoom plans 100 MB, which fit into the container only once.
func TestForkNeedsRoom(t *testing.T) {
	c := situation{holds: usersKey, memory: memory{container: 200 * mb}, valueSize: "1000000", flags: flags{AllowData: true}}
	s := c.start(t)
	for setting, want := range map[[2]string]string{
		{"appendonly", "no"}:     "",
		{"appendonly", "yes"}:    noConsentHelps,
		{"save", ""}:             "",
		{"save", "60 10000"}:     noConsentHelps,
		{"CONFIG GET", "NOPERM"}: noConsentHelps,
	} {
		run := c.run(t, s)
		run.Target.About.Settings = map[string]string{setting[0]: setting[1]}
		if got := lacks(must(s.state(t, run))); got != want {
			t.Errorf("%q: the run lacks %q, want %q", setting, got, want)
		}
	}
}

// TestThisMachine checks runs that need more than any machine has.
func TestThisMachine(t *testing.T) {
	if host.FreeBytes() < 0 || host.OpenFilesLimit() == 0 {
		t.Skip("this system does not tell its limits")
	}
	c := situation{commands: appending.commands, valueSize: "1000"}
	s := c.start(t)
	for name, test := range map[string]struct {
		connections        int
		requests           float64
		hasFiles, hasBytes bool
	}{
		"a small run":          {1, 10, true, true},
		"too many connections": {1 << 30, 10, false, false},
		"too much data":        {1, 1e12, true, false},
	} {
		c.flags.Connections = test.connections
		c.phase = preflight.Phase{Requests: test.requests, Seconds: 1}
		run := c.run(t, s)
		run.Target.Before[0].PID = os.Getpid()
		memoryfit.ReadOS(host.Local(), host.Self, &run.Target.Before[0])
		notes, err := run.CheckMachine(2)
		if (err == nil) != test.hasFiles || (err == nil && len(notes) == 0) {
			t.Errorf("%s: got %v and %v; want enough files: %t, and a note on the shared machine", name, notes, err, test.hasFiles)
		}
		alone := lacks(must(s.state(t, run)))
		run.Target.About.Launched = true
		if own := lacks(must(s.state(t, run))); own != alone {
			t.Errorf("%s: a local server lacks %q, an existing one %q", name, own, alone)
		}
		together := preflight.CheckTogether([]*preflight.Run{run, run})
		if (alone == "") != test.hasBytes || (together == nil) != test.hasBytes {
			t.Errorf("%s: alone it lacks %q, with another %v; want enough memory: %t", name, alone, together, test.hasBytes)
		}
	}
}

// TestLoadThatMayLastLongerIsWatched plans a load of 1 MB, which would add 60 MB while it waits for its events.
func TestLoadThatMayLastLongerIsWatched(t *testing.T) {
	slow := appending
	slow.phase = preflight.Phase{PerSec: 100, Requests: 1000, Seconds: 10}
	for overtime, watched := range map[time.Duration]bool{0: false, 10 * time.Second: false, 10 * time.Minute: true} {
		server := slow.start(t)
		run := slow.run(t, server)
		run.Overtime = overtime
		statement, err := server.state(t, run)
		if err != nil {
			t.Fatal(err)
		}
		if statement.Memory.HasBudget() != watched || lacks(statement) != "" {
			t.Errorf("with an overtime of %s: a budget: %t; lacks %q", overtime, statement.Memory.HasBudget(), lacks(statement))
		}
	}
}
