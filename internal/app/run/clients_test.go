package run_test

import (
	"testing"

	"slotbench/internal/app/run"
	"slotbench/results"
)

func TestTheUsersClientsAreKept(t *testing.T) {
	for name, c := range map[string]struct {
		options              run.Options
		threads, connections bool // the run chooses them
	}{
		"defaults":      {with(), true, true},
		"--connections": {with(func(o *run.Options) { o.Connections = 50 }), true, false},
		"--threads":     {with(func(o *run.Options) { o.Client.Threads = 1 }), false, true},
		"a library":     {with(func(o *run.Options) { o.Client.Driver = "go-redis" }), true, false},
	} {
		if p := mustPrepare(t, c.options).Plan; p.ChoosesThreads != c.threads || p.ChoosesConnections != c.connections {
			t.Errorf("%s: chooses threads: %t, connections: %t", name, p.ChoosesThreads, p.ChoosesConnections)
		}
	}
}

func TestCommonConnections(t *testing.T) {
	far := results.Config{Connections: 800, MaxConnections: 3200}
	for room, want := range map[int]int{3200: 800, 300: 300, 0: 50} {
		if got := run.CommonConnections([]results.Config{far, {Connections: 50, MaxConnections: room}}); got != want {
			t.Errorf("room for %d: got %d, want %d", room, got, want)
		}
	}
}
