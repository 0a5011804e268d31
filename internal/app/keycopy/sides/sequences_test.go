package sides

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/keycopy"
	"slotbench/internal/redis/glob"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// keyspace holds strings by their keys.
type keyspace map[string]string

// firstDay is when the save of day 0 was made.
var firstDay = time.Date(2023, 11, 1, 3, 0, 0, 0, time.UTC)

// writeDump writes the RDB file that a server has saved on a day. An id makes the day its replication offset.
func writeDump(t *testing.T, path string, keys keyspace, day int, id string) string {
	file := []byte("REDIS0009")
	entry := func(opcode byte, name, value string) {
		file = append(file, opcode)
		for _, text := range []string{name, value} {
			file = append(append(file, byte(len(text))), text...)
		}
	}
	entry(0xFA, "ctime", fmt.Sprint(firstDay.AddDate(0, 0, day).Unix()))
	if id != "" {
		entry(0xFA, "repl-id", id)
		entry(0xFA, "repl-offset", fmt.Sprint(1+day))
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		entry(0, key, keys[key])
	}
	file = binary.LittleEndian.AppendUint64(append(file, 0xFF), 0)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, file, 0o600)); err != nil {
		t.Fatal(err)
	}
	return path
}

// testServer is a real server.
type testServer struct {
	*peer.Conn
	url    string
	folder string
	owner  *testing.T
}

func startServer(t *testing.T) *testServer {
	folder := t.TempDir()
	addr := peer.Start(t, "--dir", folder, "--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0")
	return &testServer{peer.Dial(t, addr), "redis://" + addr, folder, t}
}

// save returns the path of a new RDB file of the server. The server refuses SAVE while it sends its data to a replica.
func (s *testServer) save() string {
	s.Await("+OK", "SAVE")
	return filepath.Join(s.folder, "dump.rdb")
}

// restart restarts the server with what it has saved. The new connection ends with the test that has started the server.
func (s *testServer) restart(t *testing.T) {
	t.Helper()
	addr := strings.TrimPrefix(s.url, "redis://")
	before := serverinfo.Parse(s.Text("INFO", "server"))["run_id"]
	s.Send([]string{"DEBUG", "CRASH-AND-RECOVER"})
	testkit.Until(t, "the server is back", func() bool {
		c, err := resp.Dial(addr)
		if err != nil {
			return false
		}
		defer c.Close()
		info := c.Send([]string{"INFO"})
		return c.Err == nil && strings.Contains(info[0].Text, "\nloading:0") && !strings.Contains(info[0].Text, before)
	})
	s.Conn = peer.Dial(s.owner, addr)
}

func (s *testServer) keys() keyspace {
	keys := keyspace{}
	for _, key := range s.Value("KEYS", "*").Elems {
		keys[key.Text] = s.Text("GET", key.Text)
	}
	return keys
}

func (s *testServer) hold(keys keyspace) {
	s.Text("FLUSHALL")
	for key, value := range keys {
		s.Text("SET", key, value)
	}
}

// copyFrom runs the job of a command line in the current folder.
func (s *testServer) copyFrom(t *testing.T, source string, o keycopy.Options) (*Report, error) {
	t.Helper()
	from, err := ParseSource(source)
	if err != nil {
		t.Fatal(err)
	}
	return s.run(t, from, o)
}

func (s *testServer) run(t *testing.T, from Source, o keycopy.Options) (*Report, error) {
	job := &Job{Source: from, Target: s.url, Options: o, CommandLine: []string{"loadgen", "copy"}, Watch: func() func() { return func() {} }}
	return job.Run(t.Context())
}

// A drawnFilter is a filter of the command, and what it means.
type drawnFilter struct {
	options keycopy.Options
	selects func(key string) bool
}

func drawnFilters() []drawnFilter {
	var lower [slot.DefaultCount]bool
	for s := range len(lower) / 2 {
		lower[s] = true
	}
	all := drawnFilter{selects: func(string) bool { return true }}
	return []drawnFilter{
		all,
		{keycopy.Options{Names: glob.Selection{Match: []string{"a:*"}}}, func(key string) bool { return key[0] == 'a' }},
		{keycopy.Options{Names: glob.Selection{Exclude: []string{"b:*"}}}, func(key string) bool { return key[0] != 'b' }},
		{keycopy.Options{Slots: &lower}, func(key string) bool { return lower[slot.Of([]byte(key))] }},
	}
}

// drawnSource is a server, with its data on each day so far.
type drawnSource struct {
	days []keyspace
	open func(day int) string // returns the argument for the data of a day
	live bool                 // it has only today's data
	log  string               // is typed, followed by the number of the filter; "": an id leads to the log

	copiedDay map[int]int // of the save that the log of each filter stands for
}

// evolve adds a day. No value is that of another source.
func (s *drawnSource) evolve(random *rand.Rand, name int) {
	keys := keyspace{}
	if len(s.days) > 0 {
		keys = maps.Clone(s.days[len(s.days)-1])
	}
	for n := range 18 {
		key := fmt.Sprintf("%c:%d:%d", "abc"[n%3], name, n)
		if n < 3 { // all sources use these names
			key = fmt.Sprintf("%c:common", "abc"[n])
		}
		switch draw := random.IntN(8); {
		case draw == 0:
			delete(keys, key)
		case draw < 3 || len(s.days) == 0:
			keys[key] = fmt.Sprintf("source %d, day %d", name, len(s.days))
		}
	}
	s.days = append(s.days, keys)
}

// writing stands for a log.
type writing struct {
	source *drawnSource
	filter int
}

// TestSequencesOfCopies draws copies from several sources into one target, and judges each by a
// model that knows the true server and age of every value. The copies know only their files and logs.
func TestSequencesOfCopies(t *testing.T) {
	testkit.Long(t)
	target, live := startServer(t), startServer(t)
	for seed := range uint64(6) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Chdir(t.TempDir())
			target.hold(nil)
			m := &model{t: t, random: rand.New(rand.NewPCG(seed, 117)), target: target, written: map[string]writing{}, logged: map[writing]keyspace{}}
			m.drawSources(live)
			for n := 0; n < 25 && !t.Failed(); n++ {
				m.step()
			}
		})
	}
}

type model struct {
	t       *testing.T
	random  *rand.Rand
	target  *testServer
	sources []*drawnSource
	written map[string]writing // the log that has written each key last
	// logged holds the last value that each log has written to a key. If another
	// one has written the same value, both may take the key for theirs.
	logged map[writing]keyspace
}

// drawSources adds a source for each way in which one can be known again. The files share their paths.
func (m *model) drawSources(live *testServer) {
	m.sources = []*drawnSource{{live: true}, {}, {log: "copy-typed-"}} // by such a name, other copies find it
	for name, s := range m.sources {
		s.copiedDay = map[int]int{}
		s.open = func(day int) string {
			switch {
			case s.live:
				live.hold(s.days[day])
				return live.url
			case s.log == "":
				return writeDump(m.t, "dump.rdb", s.days[day], day, strings.Repeat("a", 40))
			}
			return writeDump(m.t, "dump.rdb", s.days[day], day, "")
		}
		s.evolve(m.random, name)
	}
}

// drawnCopy is one command.
type drawnCopy struct {
	source  *drawnSource
	day     int
	older   bool // than the save in the log
	filter  int
	options keycopy.Options
	keys    keyspace // those of the source that the filter selects
}

func (m *model) drawCopy() *drawnCopy {
	name := m.random.IntN(len(m.sources))
	s := m.sources[name]
	if m.random.IntN(3) > 0 {
		s.evolve(m.random, name)
	}
	c := &drawnCopy{source: s, day: len(s.days) - 1, filter: max(0, m.random.IntN(7)-3)}
	if !s.live && m.random.IntN(4) == 0 {
		c.day = m.random.IntN(len(s.days))
	}
	c.older = c.day < s.copiedDay[c.filter]
	filter := drawnFilters()[c.filter]
	c.options = filter.options
	c.options.OnConflict = []keycopy.Conflict{keycopy.Fail, keycopy.Skip, keycopy.Skip, keycopy.Replace}[m.random.IntN(4)]
	if s.log != "" {
		c.options.Log = fmt.Sprint(s.log, c.filter, ".jsonl")
	}
	c.options.Delete = (s.live || s.log != "") && m.random.IntN(2) == 0
	c.options.Snapshot = m.t.TempDir()
	c.keys = maps.Clone(s.days[c.day])
	maps.DeleteFunc(c.keys, func(key, _ string) bool { return !filter.selects(key) })
	return c
}

func (m *model) step() {
	t := m.t
	if keys := slices.Sorted(maps.Keys(m.written)); len(keys) > 0 && m.random.IntN(5) == 0 {
		key := keys[m.random.IntN(len(keys))]
		m.target.Text("SET", key, "a client's")
		delete(m.written, key)
	}
	c := m.drawCopy()
	argument, before := c.source.open(c.day), m.target.keys()
	t.Logf("copy %s of day %d with filter %d, %s and delete %t", argument, c.day, c.filter, c.options.OnConflict, c.options.Delete)

	logs := logSizes(t)
	dry := c.options
	dry.DryRun = true
	planned, _ := m.target.copyFrom(t, argument, dry)
	r, err := m.target.copyFrom(t, argument, c.options)
	after := m.target.keys()
	m.checkRefusal(c, before, err)
	if r == nil {
		if !maps.Equal(before, after) || !maps.Equal(logs, logSizes(t)) {
			t.Errorf("the target or a log has changed before the refusal: %v", err)
		}
		return
	}
	if !c.onlyAdds() {
		c.source.copiedDay[c.filter] = c.day
	}
	if err != nil {
		t.Log(err)
	} else if planned.Keys != r.Keys || planned.Replaced != r.Replaced || planned.Updated != r.Updated || planned.Deleted != r.Deleted {
		t.Errorf("the dry run has announced %+v, and the copy did %+v", planned.Summary, r.Summary)
	}
	changed, deleted := m.checkLosses(c, before, after)
	if r.Deleted != deleted || r.Replaced+r.Updated < changed {
		t.Errorf("%d keys were changed and %d deleted, but the summary is %+v", changed, deleted, r.Summary)
	}
	m.checkProgress(c, before, after, err)
	m.update(c, before, after)
	if m.random.IntN(5) == 0 {
		m.undo(c, before, after)
	}
}

// checkRefusal checks that an older save is refused if it meets a key, and that no harmless copy is.
func (m *model) checkRefusal(c *drawnCopy, before keyspace, err error) {
	meets := slices.ContainsFunc(slices.Collect(maps.Keys(c.keys)), func(key string) bool { return before[key] != "" })
	if want := meets && c.older && c.options.OnConflict == keycopy.Fail; refusesOlder(err) != want {
		m.t.Errorf("the error is %v, want a refusal: %t", err, want)
	}
}

// onlyAdds reports whether a copy must leave alone what its log lists.
func (c *drawnCopy) onlyAdds() bool {
	return c.older && c.options.OnConflict != keycopy.Replace
}

// updates reports whether a copy has the log that has written a key: with no older save, or with one to which the user rolls back.
func (m *model) updates(c *drawnCopy, key string) bool {
	return m.written[key] == c.log() && !c.onlyAdds()
}

func (c *drawnCopy) log() writing { return writing{c.source, c.filter} }

// isSurplus reports whether a key was copied before, and the source lacks it.
func (m *model) isSurplus(c *drawnCopy, key string) bool {
	return m.updates(c, key) && c.keys[key] == ""
}

// checkLosses checks that a copy was allowed each change to what the target had, and counts them.
func (m *model) checkLosses(c *drawnCopy, before, after keyspace) (changed, deleted int64) {
	for key, old := range before {
		allowed := true
		isCopied := m.logged[c.log()][key] == old && !c.onlyAdds()
		switch now := after[key]; now {
		case old:
		case "":
			deleted++
			allowed = c.options.Delete && isCopied && c.keys[key] == ""
		default:
			changed++
			allowed = now == c.keys[key] && (isCopied || c.options.OnConflict == keycopy.Replace)
		}
		if !allowed {
			m.t.Errorf("%s went from %q to %q", key, old, after[key])
		}
	}
	return changed, deleted
}

// checkProgress checks that a copy did what it must, so that doing nothing does not pass.
func (m *model) checkProgress(c *drawnCopy, before, after keyspace, failure error) {
	if failure != nil {
		if _, suspicious := errors.AsType[keycopy.Incomplete](failure); !suspicious && c.options.OnConflict != keycopy.Fail {
			m.t.Errorf("the copy has failed: %v", failure)
		}
		return
	}
	skips := c.options.OnConflict == keycopy.Skip
	for key, value := range c.keys {
		mayDiffer := before[key] != "" && skips && !m.updates(c, key)
		if after[key] != value && !mayDiffer {
			m.t.Errorf("%s is %q after a complete copy, want %q", key, after[key], value)
		}
	}
	for key := range after {
		if m.isSurplus(c, key) && (c.options.Delete || !skips) {
			m.t.Errorf("%s stays after a complete copy", key)
		}
	}
}

// update records who has written the keys of the target.
func (m *model) update(c *drawnCopy, before, after keyspace) {
	maps.DeleteFunc(m.written, func(key string, _ writing) bool { return after[key] == "" })
	if m.logged[c.log()] == nil {
		m.logged[c.log()] = keyspace{}
	}
	for key, value := range c.keys {
		if after[key] == value && before[key] != value {
			m.written[key] = c.log()
			m.logged[c.log()][key] = value
		} else if after[key] == value && m.logged[c.log()][key] != "" { // an equal value stays with a log that has the key
			m.logged[c.log()][key] = value
		}
	}
}

// undo checks that the snapshot of a copy brings back all that the target had.
func (m *model) undo(c *drawnCopy, before, after keyspace) {
	m.t.Log("undo")
	from, _, err := Replaced(c.options.Snapshot)
	if err != nil {
		m.t.Fatal(err)
	}
	if _, err = m.target.run(m.t, from, keycopy.Options{}); err != nil {
		m.t.Fatal(err)
	}
	now := m.target.keys()
	for key, old := range before {
		if now[key] != old {
			m.t.Errorf("%s is %q after the undo, want %q", key, now[key], old)
		}
		replacedEqual := c.keys[key] != "" && c.options.OnConflict == keycopy.Replace // that may have been put back too
		if after[key] != old || replacedEqual {
			delete(m.written, key)
		}
	}
}
