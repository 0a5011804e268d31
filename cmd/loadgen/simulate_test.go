package main

import (
	"bytes"
	"context"
	"encoding/csv"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/host/hosttest"
	"slotbench/internal/text/shell"
	"slotbench/results"
)

// A plant gives a simulated system a known property.
type plant func(*fake.System)

// systems holds the plants of each target that a command line names. Without any, a system
// has the nodes and replicas that the line asks for, and serves 10,000 ops/s.
type systems map[string][]plant

// simulation is a command line that has run on simulated systems.
type simulation struct {
	t              *testing.T
	out            string // its folder
	exit           int
	terminal       bool // stderr is one
	stdout, stderr bytes.Buffer
	interrupt      context.CancelCauseFunc // stands in for Ctrl-C
}

// open returns a new system. An existing server therefore forgets what earlier runs wrote.
func (all systems) open(o system.Options) (system.Simulated, error) {
	s := &fake.System{Cluster: fake.NewCluster(o.Nodes, !o.Attached()), Driver: fake.Driver{Service: 100 * time.Microsecond}}
	s.Replicated = o.Replicas > 0 || o.Attached()
	for _, plant := range all[o.Target] {
		plant(s)
	}
	return s, nil
}

// plain opens systems without plants.
var plain = systems{}.open

// onOneCPU takes the place of t.Parallel in a test of many simulations. Their goroutines take
// turns, so further threads only look for work, at a cost of a third more CPU time.
func onOneCPU(t *testing.T) {
	before := runtime.GOMAXPROCS(1)
	t.Cleanup(func() { runtime.GOMAXPROCS(before) })
}

// simulate runs a command line on a simulated clock. The arguments in more are not split.
func simulate(t *testing.T, open system.Simulator, line string, more ...string) *simulation {
	t.Helper()
	return (&simulation{t: t}).run(open, line, more...)
}

func (s *simulation) run(open system.Simulator, line string, more ...string) *simulation {
	t := s.t
	t.Helper()
	args, err := shell.Split(line)
	if err != nil {
		t.Fatal(err)
	}
	args = append(args, more...)
	if !slices.Contains(args, "--out") {
		args = append(args, "--out", t.TempDir())
	}
	s.out = args[slices.Index(args, "--out")+1]
	var opened atomic.Int64
	staggered := func(o system.Options) (system.Simulated, error) {
		time.Sleep(time.Duration(opened.Add(1))) // a comparison takes equal runs that began together for one
		return open(o)
	}
	synctest.Test(t, func(t *testing.T) {
		var ctx context.Context
		ctx, s.interrupt = context.WithCancelCause(t.Context())
		p := newProgram(&s.stdout, &s.stderr)
		p.progress.Terminal = s.terminal
		p.runner.Machine = hosttest.Machine("16")
		s.exit = p.execute(system.Simulate(ctx, staggered), args)
	})
	t.Logf("loadgen %q: exit %d\n%.3000s%s", args, s.exit, &s.stdout, &s.stderr)
	return s
}

// exits ends the test unless the command had this exit code.
func (s *simulation) exits(want int) *simulation {
	s.t.Helper()
	if s.exit != want {
		s.t.Fatalf("exit %d, want %d", s.exit, want)
	}
	return s
}

// record returns the record of a single run.
func (s *simulation) record() *results.Record {
	s.t.Helper()
	record, err := results.ReadRun(s.out)
	if err != nil {
		s.t.Fatal(err)
	}
	return record
}

// columns returns the cells of the CSV on stdout, by the names of their columns.
func (s *simulation) columns() map[string][]string {
	s.t.Helper()
	rows, err := csv.NewReader(bytes.NewReader(s.stdout.Bytes())).ReadAll()
	if err != nil || len(rows) < 2 {
		s.t.Fatalf("%d lines of CSV: %v", len(rows), err)
	}
	columns := map[string][]string{}
	for _, row := range rows[1:] {
		for i, name := range rows[0] {
			columns[name] = append(columns[name], row[i])
		}
	}
	return columns
}
