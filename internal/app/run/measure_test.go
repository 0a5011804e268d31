package run_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/engine"
	"slotbench/internal/app/run"
	"slotbench/internal/app/run/rollbacklog"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/internal/text/live"
	"slotbench/server/node/nodetest"
	"slotbench/targets/admin"
	"slotbench/targets/nodes/scripted"
)

// silent is a Progress that shows nothing.
type silent struct{}

func (silent) Say(string, ...any)              {}
func (silent) Note(string)                     {}
func (silent) Notify(notice.Notice)            {}
func (silent) BeginRun(live.Series)            {}
func (silent) Watch(func() live.Status) func() { return func() {} }
func (silent) IsLog() bool                     { return false }
func (silent) InSeries() bool                  { return false }
func (silent) Show(engine.State)               {}
func (silent) End()                            {}

const (
	fewKeys     = 20
	fewRequests = 40
)

// short makes a run send few requests, as fast as possible.
func short(o *run.Options) {
	o.Keys = fewKeys
	o.Requests = fewRequests
	o.Connections = 2
	o.Rate = new(0.0)
	o.Warmup = new(time.Duration)
	o.Client.Timeout = testkit.Timeout
}

// usersServer starts a server with the key "mine".
func usersServer(t *testing.T) (addr string, conn *peer.Conn) {
	addr = nodetest.Start(t)
	conn = peer.Dial(t, addr)
	conn.Text("SET", "mine", "1")
	return addr, conn
}

func isEmpty(dir string) bool {
	entries, err := os.ReadDir(dir)
	return err == nil && len(entries) == 0
}

// TestWhatARunLeaves checks the server and the run's folder after a run.
func TestWhatARunLeaves(t *testing.T) {
	for name, c := range map[string]struct {
		options  []option
		requests int64 // 0: the run is refused
		kept     int
	}{
		"no consent": {[]option{short}, 0, 0},
		"no cluster": {[]option{short, allowData, func(o *run.Options) { o.NeedsCluster = true }}, 0, 0},
		"a workload": {[]option{short, allowData, func(o *run.Options) { o.Metrics = "127.0.0.1:0" }}, fewRequests, 0},
		"kept keys":  {[]option{short, allowData, keep}, fewRequests, fewKeys},
		"go-redis":   {[]option{short, allowData, driver("go-redis")}, fewRequests, 0},
		"commands":   {[]option{short, allowData, command("GET {key}", "INCR mine")}, fewRequests, 0},
		"a trace":    {[]option{allowData, trace(traceFile(t))}, 2, 0},
	} {
		t.Run(name, func(t *testing.T) {
			addr, conn := usersServer(t)
			runner, dir := run.NewRunner(silent{}), t.TempDir()
			defer runner.Close()
			s, err := runner.Prepare(with(append(c.options, target("redis://"+addr))...), time.Now())
			if err != nil {
				t.Fatal(err)
			}
			record, err := s.Measure(t.Context(), dir)
			switch {
			case c.requests == 0 && !errors.As(err, new(app.UsageError)):
				t.Errorf("got %v, want a refusal", err)
			case c.requests == 0:
			case err != nil:
				t.Fatal(err)
			case record.Totals.Requests != c.requests || record.Totals.Errors > 0 || record.Partial != "":
				t.Errorf("%d requests and %d errors, want %d and none: %s", record.Totals.Requests, record.Totals.Errors, c.requests, record.Partial)
			}
			if keys := conn.Keys(); len(keys) != 1+c.kept || conn.Text("GET", "mine") != "1" {
				t.Errorf("the server holds %q; want the user's key unchanged, and %d more", keys, c.kept)
			}
			if left := runner.Leftovers(); len(left) > 0 || !isEmpty(dir) {
				t.Errorf("left to roll back: %+v; the folder is empty: %t", left, isEmpty(dir))
			}
		})
	}
}

// TestKeysThatCannotBeRemoved takes the permission to delete away during a run. The
// run must leave a file from which its keys can be removed, and no other run may replace it.
func TestKeysThatCannotBeRemoved(t *testing.T) {
	addr, conn := usersServer(t)
	var forbidden atomic.Bool
	front := scripted.StartFront(t, addr, func(words []string) []byte {
		deletes := words[0] == "DEL" || words[0] == "UNLINK"
		if deletes && forbidden.Load() && !admin.IsLock([]byte(words[1])) {
			return scripted.Forbidden(words)
		}
		return nil
	})
	whole, dir := run.NewRunner(silent{}), t.TempDir()
	s, err := whole.Part().Prepare(with(short, allowData, target("redis://"+front)), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	err = s.WithSession(t.Context(), dir, func(*engine.Session) error {
		forbidden.Store(true)
		return nil
	})
	path := filepath.Join(dir, rollbacklog.FileName)
	if left := whole.Leftovers(); err != nil || len(left) != 1 || left[0].UndoPath != path || len(conn.Keys()) != 1+fewKeys {
		t.Fatalf("got %v and %+v, with the keys %q", err, left, conn.Keys())
	}
	forbidden.Store(false)
	if _, err := s.Measure(t.Context(), dir); !errors.As(err, new(app.UsageError)) {
		t.Errorf("another run in that folder: got %v, want a refusal", err)
	}
	file, _, err := rollbacklog.Read(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := rollbacklog.Repair(t.Context(), file, path, func(string) {}); err != nil || !slices.Equal(conn.Keys(), []string{"mine"}) {
		t.Errorf("after the repair: got %v, with the keys %q", err, conn.Keys())
	}
}

// TestYesGivesTheConsentThatWasAsked checks that the answer to a question lets the run
// begin, and gives no other consent.
func TestYesGivesTheConsentThatWasAsked(t *testing.T) {
	for name, c := range map[string]struct {
		options []option
		flags   []string
	}{
		"nothing to ask": {[]option{allowData}, nil},
		"keys of others": {nil, []string{"--allow-data"}},
		"the user's key": {[]option{command("INCR mine"), keep, keyPrefix("")}, []string{"--allow-data", "--overwrite"}},
	} {
		t.Run(name, func(t *testing.T) {
			addr, conn := usersServer(t)
			o := with(append(c.options, short, target("redis://"+addr))...)
			question, err := mustPrepare(t, o).Question(t.Context())
			if err != nil || !slices.Equal(question.Flags, c.flags) || (question.Parts == nil) != (c.flags == nil) {
				t.Fatalf("got %+v and %v, want a question for %q", question, err, c.flags)
			}
			agreed := mustPrepare(t, question.Agreed(o))
			if plan := agreed.Plan; plan.AllowEviction || plan.Overwrite != slices.Contains(c.flags, "--overwrite") {
				t.Errorf("a yes gives %+v", plan.Settings)
			}
			statement, err := agreed.DryRun(t.Context())
			if err != nil || statement.Refusal() != nil {
				t.Errorf("after a yes: got %v and %+v", err, statement)
			}
			if !slices.Equal(conn.Keys(), []string{"mine"}) || conn.Text("GET", "mine") != "1" {
				t.Errorf("asking has changed the server, which holds %q", conn.Keys())
			}
		})
	}
}

// TestVerbatimKeysOfEarlierRuns runs twice on a server that is empty at first. The second
// run of a Runner needs no consent for the keys of the first; that of another does.
func TestVerbatimKeysOfEarlierRuns(t *testing.T) {
	addr := nodetest.Start(t)
	o := with(short, verbatim, target("redis://"+addr))
	runner := run.NewRunner(silent{})
	for i, r := range []*run.Runner{runner, runner, run.NewRunner(silent{})} {
		s, err := r.Prepare(o, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.Measure(t.Context(), t.TempDir()); (err == nil) != (r == runner) {
			t.Errorf("run %d: got %v", i+1, err)
		}
	}
	if got := peer.Dial(t, addr).Text("GET", "counter"); got != strconv.Itoa(2*fewRequests) {
		t.Errorf("the counter is %s after two runs of %d requests", got, fewRequests)
	}
}
