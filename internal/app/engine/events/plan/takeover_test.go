package plan

import (
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

func TestKillsThatShowNoFailover(t *testing.T) {
	const timeout = 15 * time.Second
	for _, c := range []struct {
		event    string
		timeout  time.Duration
		duration time.Duration
		want     string // text of the warning; "": none
	}{
		{"at=3s kill node=0", timeout, 10 * time.Second, "ends 7s after it"},
		{"at=3s kill node=0", timeout, 10 * time.Second, "make --duration 22s or longer"},
		{"at=50% kill node=0", timeout, 20 * time.Second, "ends 10s after it"},
		{"at=3s kill node=0", timeout, 40 * time.Second, ""},
		{"at=3s kill node=0 for=5s", timeout, 40 * time.Second, "back after 5s, before the 15s"},
		{"at=3s kill node=0 for=25s", timeout, 40 * time.Second, ""},
		{"at=3s kill node=0", 0, 10 * time.Second, ""}, // there is no replica to take over
		{"at=3s kill node=0", timeout, 0, ""},          // the run has no duration, but ends after a number of requests
		{"at=3s partition nodes=0 for=5s", timeout, 40 * time.Second, "heals after 5s"},
		{"at=3s partition nodes=0 for=20s", timeout, 10 * time.Second, "ends 7s after it"},
		{"at=3s partition nodes=0 for=20s", timeout, 40 * time.Second, ""},
		{"at=3s stop node=0 for=2s", timeout, 10 * time.Second, ""},
	} {
		event, err := timeline.Parse(c.event)
		if err != nil {
			t.Fatal(err)
		}
		got := (&Step{Event: event}).noTakeover(c.timeout, c.duration)
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s in %s: %q, want %q", c.event, c.duration, got, c.want)
		}
	}
	about := targets.Description{Settings: map[string]string{"cluster-node-timeout": "15000"}}
	if got := NodeTimeout(about); got != 0 {
		t.Errorf("without replicas: NodeTimeout() = %s, want 0", got)
	}
	about.Can.Failover = true
	if got := NodeTimeout(about); got != timeout {
		t.Errorf("with replicas: NodeTimeout() = %s, want 15s", got)
	}
}

// TestRestartAfterFailover checks that a node that has handed over may be
// restarted at once, while a short kill of another node still gets its warning.
func TestRestartAfterFailover(t *testing.T) {
	var about targets.Description
	about.Can.Failover = true
	about.Can.Signal = true
	p := newPlanner(targetstate.Target{About: about, Topology: evenTopology(2)}, &Settings{})
	for _, c := range []struct {
		event string
		warns bool
	}{
		{"at=1s failover node=0", false},
		{"at=2s kill node=0 for=500ms", false},
		{"at=3s kill node=1 for=500ms", true},
	} {
		s := &Step{Event: parse(t, c.event)}
		if err := p.plan(s, time.Minute); err != nil {
			t.Fatal(err)
		}
		if got := s.noTakeover(5*time.Second, time.Minute); (got != "") != c.warns {
			t.Errorf("%s: warning %q, want one: %t", c.event, got, c.warns)
		}
	}
}

// TestRunsAreExtendedForEvents checks how far a 10 s run is extended to cover
// its events if the user did not set its duration.
func TestRunsAreExtendedForEvents(t *testing.T) {
	for _, c := range []struct {
		event   string
		timeout time.Duration
		want    time.Duration
	}{
		{"at=3s kill node=0", 3 * time.Second, 13 * time.Second},
		{"at=3s kill node=0", 15 * time.Second, 31 * time.Second}, // 3 s until the event, one and a half timeouts, the election, and 3 s after it
		{"at=50% kill node=0", 15 * time.Second, 55 * time.Second},
		{"at=3s kill node=0", 0, 10 * time.Second}, // there is no replica to take over
		{"at=3s kill node=0 for=2s", 15 * time.Second, 10 * time.Second},
		{"at=3s kill node=0 for=12s", 15 * time.Second, 18 * time.Second},
		{"at=3s partition nodes=0 for=20s", 15 * time.Second, 31 * time.Second},
		{"at=12s migrate slots=10", 0, 15 * time.Second},
		{"at=9s migrate slots=10", 0, 10 * time.Second},
	} {
		event, err := timeline.Parse(c.event)
		if err != nil {
			t.Fatal(err)
		}
		s := &Step{Event: event}
		got := s.neededDuration(c.timeout, 10*time.Second)
		if got != c.want {
			t.Errorf("%s, timeout %s: %s, want %s", c.event, c.timeout, got, c.want)
		}
		if text := s.noTakeover(c.timeout, got); text != "" && event.For == 0 {
			t.Errorf("%s: got a warning although the run was extended: %s", c.event, text)
		}
	}
}

// oneShard is a local cluster with one primary.
type oneShard struct {
	targets.Cluster
	replicas int
	raft     bool
}

func (c oneShard) LaunchedReplicas(int) []slot.Node { return make([]slot.Node, c.replicas) }

func (c oneShard) ReplicasVote() bool { return c.raft }

func TestKillOfTheOnlyPrimaryIsAnnounced(t *testing.T) {
	const kill, endsEarly = "at=2s kill node=0", "the run may end early"
	for name, c := range map[string]struct {
		cluster      oneShard
		events, want string
	}{
		"no cluster":             {oneShard{}, kill, endsEarly},
		"a restart":              {oneShard{}, kill + " for=1s", ""},
		"a later start":          {oneShard{}, kill + ";at=3s start node=0", ""},
		"after a restart":        {oneShard{}, "at=1s kill node=0 for=500ms;" + kill, endsEarly},
		"gossip":                 {oneShard{replicas: 2}, kill, endsEarly},
		"before a failover":      {oneShard{replicas: 1}, kill + " for=9s;at=20s failover node=0", "no other primary"},
		"after a failover":       {oneShard{replicas: 1}, "at=1s failover node=0;" + kill, ""},
		"Raft with one replica":  {oneShard{replicas: 1, raft: true}, kill, endsEarly},
		"Raft with a restart":    {oneShard{replicas: 1, raft: true}, kill + " for=9s", ""},
		"Raft with two replicas": {oneShard{replicas: 2, raft: true}, kill, ""},
	} {
		about := targets.Description{Launched: true, Settings: map[string]string{"cluster-node-timeout": "2000"}}
		about.Can.Signal = true
		about.Can.Failover = c.cluster.replicas > 0
		settings := Settings{Duration: time.Minute}
		for text := range strings.SplitSeq(c.events, ";") {
			settings.Events = append(settings.Events, parse(t, text))
		}
		planned, err := New(targetstate.Target{Cluster: c.cluster, About: about, Topology: evenTopology(1)}, settings)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		got := strings.Join(planned.Warnings().Texts(), "\n")
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
