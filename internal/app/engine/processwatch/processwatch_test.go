package processwatch

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/serverinfo"
)

// guardedNodes is a target with two nodes, whose processes have the pids 1 and
// 2. A test ends processes, and checks the calls that the Guard makes.
type guardedNodes struct {
	ended map[int]bool
	stats []serverinfo.Stats
	owns  bool
	told  []string
}

func (a *guardedNodes) guard(returns bool) *Guard {
	a.ended = map[int]bool{}
	a.stats = []serverinfo.Stats{{Addr: "a:1", PID: 1}, {Addr: "b:2", PID: 2}}
	r := &Hooks{
		Ask: func(node int) serverinfo.Stats {
			if node < len(a.stats) {
				return a.stats[node]
			}
			return serverinfo.Stats{}
		},
		Owns:  func(int) bool { return a.owns },
		Ended: func(node int, _ time.Time) { a.told = append(a.told, "ended "+a.name(node)) },
		Back:  func(node int, _ time.Time) { a.told = append(a.told, "back "+a.name(node)) },
	}
	if !returns {
		r = nil
	}
	g := New(a.stats, r)
	g.isEnded = func(pid int) bool { return a.ended[pid] }
	return g
}

func (a *guardedNodes) name(node int) string { return string(rune('a' + node)) }

func TestGuardOfLaunchedNodes(t *testing.T) {
	var a guardedNodes
	g := a.guard(false)
	if err := g.check(time.Time{}); err != nil {
		t.Fatal(err)
	}
	a.ended[2] = true
	if err := g.check(time.Time{}); err == nil || !strings.Contains(err.Error(), "b:2 ended") {
		t.Errorf("%v", err)
	}
}

func TestGuardOfNodesThatComeBack(t *testing.T) {
	a := guardedNodes{owns: true}
	g := a.guard(true)
	now := time.Unix(1000, 0)
	look := func(after time.Duration) error {
		now = now.Add(after)
		return g.check(now)
	}
	a.ended[2] = true
	for range 3 { // the target still returns the statistics that it read just before the process ended
		if err := look(AwayLimit / 4); err != nil {
			t.Fatal(err)
		}
		a.stats = []serverinfo.Stats{{Addr: "a:1", PID: 1}, {}}
	}
	a.stats = []serverinfo.Stats{{Addr: "a:1", PID: 1}, {Addr: "b:2", PID: 3}}
	if err := look(AwayLimit); err != nil {
		t.Fatal("check failed although the node came back in time:", err)
	}
	a.ended[3] = true // the new process is also watched
	a.stats = a.stats[:1]
	if err := look(0); err != nil {
		t.Fatal(err)
	}
	a.owns = false // a replica now owns the node's slots
	if err := look(2 * AwayLimit); err != nil {
		t.Error("check failed although a replica serves the slots:", err)
	}
	a.owns = true
	if err := look(0); err == nil || !strings.Contains(err.Error(), "b:2") {
		t.Errorf("check = %v; want an error naming b:2, whose slots are unserved", err)
	}
	if got := strings.Join(a.told, ", "); got != "ended b, back b, ended b" {
		t.Error(got)
	}
}

func TestGuardNoticesAnEndedProcess(t *testing.T) {
	sleeper := exec.Command("sleep", "600")
	if err := sleeper.Start(); err != nil {
		t.Skipf("sleep not found: %v", err)
	}
	gone := make(chan error, 1)
	guard := New([]serverinfo.Stats{{Addr: "a:1"}, {Addr: "b:2", PID: sleeper.Process.Pid}}, nil)
	defer guard.Watch(func(err error) { gone <- err })()
	if err := sleeper.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = sleeper.Wait() // the process was killed, so an error is expected
	if err := <-gone; !strings.Contains(err.Error(), "b:2") {
		t.Errorf("got %v, want an error that names node b:2", err)
	}
}
