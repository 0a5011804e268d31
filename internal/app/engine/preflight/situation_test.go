package preflight_test

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/app"
	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/app/engine/runconfig"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
	"slotbench/server/node/nodetest"
	"slotbench/targets"
	"slotbench/targets/nodes/scripted"
	"slotbench/targets/redis"
	"slotbench/workloads"
	"slotbench/workloads/replay"
)

const (
	runPrefix = "slotbench:1:"
	keys      = 100
	mb        = 1 << 20
)

// situation is a run, and the server on which it is about to begin. Without further
// words, the run writes 100 strings under a prefix of its own to an empty server.
type situation struct {
	holds   []string          // commands that have filled the server
	kept    int               // an earlier run has kept so many of the workload's keys
	forbids []string          // commands that the server's ACL forbids
	replies map[string]string // raw replies to commands that the reference server lacks
	memory  memory

	preset    string
	commands  []string // in place of a preset
	trace     []string // commands of a trace, in place of both
	valueSize string
	prefix    *string // as the user chose it
	phase     preflight.Phase
	rateLimit float64
	flags     runconfig.Settings
}

// memory is what a node reports of its memory. The zero value has no limit.
type memory struct {
	used, limit int64
	policy      string
	evicted     int64
	container   int64 // its limit
}

// server is the target of a situation. It reports the memory that a test sets, since
// that of a server within the test's process varies.
type server struct {
	targets.Cluster
	conn *peer.Conn // past the ACL

	mu       sync.Mutex
	memory   memory
	received []string // names of the commands since the last call of commands
}

func (s *server) Stats(ctx context.Context) ([]serverinfo.Stats, error) {
	stats, err := s.Cluster.Stats(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range stats {
		node := &stats[i]
		node.UsedBytes = s.memory.used
		node.LimitBytes = s.memory.limit
		node.Policy = s.memory.policy
		node.Evicted = s.memory.evicted
		node.UncountedBytes = 0
		node.SystemBytes = 0
		node.PID = 0
		node.OSLimitBytes = s.memory.container
		node.OSFreeBytes = s.memory.container - s.memory.used
	}
	return stats, err
}

func (s *server) setMemory(m memory) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.memory = m
}

// commands returns the names of the commands that have arrived since the last call.
func (s *server) commands() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	received := s.received
	s.received = nil
	return received
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// start starts and fills the server of a situation.
func (c situation) start(t *testing.T) *server {
	t.Helper()
	addr := nodetest.Start(t)
	s := &server{conn: peer.Dial(t, addr), memory: c.memory}
	for _, line := range c.holds {
		s.conn.Text(strings.Fields(line)...)
	}
	s.conn.Text("SELECT", "0")
	front := scripted.StartFront(t, addr, func(words []string) []byte {
		name := words[0]
		if name == "FUNCTION" || name == "SCRIPT" {
			name += " " + words[1]
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.received = append(s.received, name)
		if slices.Contains(c.forbids, name) {
			return scripted.Forbidden(words)
		}
		if reply, has := c.replies[name]; has {
			return []byte(reply)
		}
		return nil
	})
	s.Cluster = must(redis.Attach(t.Context(), "redis://"+front, redis.AttachOptions{}))
	t.Cleanup(func() { _ = s.Close(context.Background()) })
	if c.kept > 0 {
		run := c.run(t, s)
		preload := run.Workload.Preload(0, 1)
		var r request.Request
		for i := 0; i < c.kept && preload.Next(&r); i++ {
			s.do(r.Frame)
		}
	}
	return s
}

// run returns the run of a situation, on the server as it is now.
func (c situation) run(t *testing.T, s *server) *preflight.Run {
	t.Helper()
	ctx := t.Context()
	target := targetstate.Target{Name: "the server", Cluster: s}
	target.About = must(s.Describe(ctx))
	target.Topology = must(s.Topology(ctx))
	target.Before = must(s.Stats(ctx))
	target.Others = targetstate.CountOthers(ctx, s.Cluster, target.Before, 0)
	run := &preflight.Run{
		Demand:   preflight.OfWorkload{},
		Settings: c.flags, Target: target, Name: "test", Command: []string{"loadgen", "run"}, Prefix: runPrefix,
		PreloadConnections: 1, RateLimit: c.rateLimit,
		Phases: []preflight.Phase{cmp.Or(c.phase, preflight.Phase{Name: "measurement", PerSec: 100, Requests: 1000, Seconds: 10})},
	}
	run.Connections = cmp.Or(run.Connections, 1)
	run.Pipeline = cmp.Or(run.Pipeline, 1)
	if c.prefix != nil {
		run.Prefix = *c.prefix
		run.GivenPrefix = true
	}
	run.Workload = must(c.spec().Compile(workloads.Options{Seed: 1, Keys: keys, Streams: 1, Prefix: run.Prefix, ValueSize: c.valueSize}))
	run.Listens = run.Workload.Receives()
	if c.trace != nil {
		run.Demand = preflight.OfTrace{Options: traceOf(t, c.trace, run.Prefix).Options()}
	}
	s.commands()
	return run
}

func (c situation) spec() *workloads.Spec {
	if c.commands == nil {
		spec := must(workloads.Load(cmp.Or(c.preset, "uniform")))
		spec.StartEmpty = spec.StartEmpty || c.trace != nil
		return spec
	}
	spec := &workloads.Spec{Name: "test", Keys: keys, Commands: &workloads.Commands{}}
	for _, line := range c.commands {
		spec.Commands.Send = append(spec.Commands.Send, workloads.Line{Command: line})
	}
	return spec
}

// traceOf returns a trace of commands, as MONITOR prints them.
func traceOf(t *testing.T, commands []string, prefix string) *replay.Trace {
	var text strings.Builder
	for _, line := range commands {
		text.WriteString(`1700000000.000001 [0 127.0.0.1:1] "` + strings.Join(strings.Fields(line), `" "`) + "\"\n")
	}
	path := filepath.Join(t.TempDir(), "monitor.txt")
	if err := os.WriteFile(path, []byte(text.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	return replay.New(replay.Options{Files: []string{path}, Format: replay.Auto, Speed: 1, Amplify: 1, MaxBad: 1, Prefix: prefix})
}

// do sends the commands of a request to the server.
func (s *server) do(frame []byte) {
	for _, words := range resp.SplitCommands(frame) {
		s.conn.Do(lists.Map(words, func(word []byte) string { return string(word) })...)
	}
}

// state returns the statement of a run. It fails the test if making it has sent a
// command that can change anything.
func (s *server) state(t *testing.T, run *preflight.Run) (*preflight.Statement, error) {
	t.Helper()
	reading := []string{
		"CLIENT", "COMMAND", "PING", "INFO", "DBSIZE", "SCAN", "EXISTS", "STRLEN", "GETRANGE", "HRANDFIELD", "LINDEX", "FUNCTION LIST", "FT._LIST",
	}
	statement, err := run.State(t.Context())
	for _, name := range s.commands() {
		if !slices.Contains(reading, name) {
			t.Errorf("the checks have sent %s", name)
		}
	}
	return statement, err
}

// statement starts a situation's server, and returns it with the run's statement.
func (c situation) statement(t *testing.T) (*server, *preflight.Statement) {
	t.Helper()
	s := c.start(t)
	statement, err := s.state(t, c.run(t, s))
	if err != nil {
		t.Fatal(err)
	}
	return s, statement
}

// noConsentHelps is what lacks returns for a run that no flag lets begin.
const noConsentHelps = "no consent helps"

// lacks returns the flags that a run lacks, sorted and separated by spaces.
func lacks(s *preflight.Statement) string {
	flags, agreeable := s.Flags()
	if !agreeable {
		return noConsentHelps
	}
	return strings.Join(slices.Sorted(slices.Values(flags)), " ")
}

func isUsageError(err error) bool { return errors.As(err, new(app.UsageError)) }
