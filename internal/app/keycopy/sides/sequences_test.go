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
	url string
}

func startServer(t *testing.T) *testServer {
	addr := peer.Start(t)
	return &testServer{peer.Dial(t, addr), "redis://" + addr}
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
	t.Helper()
	r, err := (&Job{Source: from, Target: s.url, Options: o, Watch: func() func() { return func() {} }}).Run(t.Context())
	if r == nil && !refusesOlder(err) {
		t.Fatal(err)
	}
	return r, err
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
	days   []keyspace
	open   func(day int) string // returns the argument for the data of a day
	live   bool                 // it has only today's data
	log    string               // is typed
	stable int                  // the number of further keys, which never change

	path      string // of its last copy
	moved     bool   // that save has come from another path than the one before
	copiedDay int    // of the save that its log stands for
	wentBack  bool   // an older or unrecognised save has got a log of its own
}

// evolve adds a day. No value is that of another source.
func (s *drawnSource) evolve(random *rand.Rand, name int) {
	keys := numbered(fmt.Sprintf("a:%d:stable", name), s.stable)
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

// writing is what the model knows of a value on the target that a copy has written.
type writing struct {
	source  *drawnSource
	day     int
	filters map[int]bool
	paths   map[string]bool // that had the value; true if the log must know that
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
			m := &model{t: t, random: rand.New(rand.NewPCG(seed, 117)), target: target, written: map[string]*writing{}}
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
	written map[string]*writing // any other key is the target's own
}

// drawSources chooses three of the ways in which a source can be known again. The files share their base names.
func (m *model) drawSources(live *testServer) {
	for name, way := range m.random.Perm(7)[:3] {
		s := &drawnSource{live: way == 0}
		switch way {
		case 5: // only its keys identify it
			s.stable = 60
		case 6:
			s.log = "copy-typed.jsonl" // by such a name, other copies find it
		}
		s.open = func(day int) string {
			switch way {
			case 0:
				live.hold(s.days[day])
				return live.url
			case 1:
				return writeDump(m.t, "dump.rdb", s.days[day], day, "")
			case 2:
				return writeDump(m.t, firstDay.AddDate(0, 0, day).Format("backups/2006-01-02/dump.rdb"), s.days[day], day, "")
			case 3:
				return writeDump(m.t, fmt.Sprintf("night-%d/dump.rdb", day/2), s.days[day], day, strings.Repeat("a", 40))
			case 5, 6:
				return writeDump(m.t, fmt.Sprintf("server-%d/night-%d/save.rdb", name, day/2), s.days[day], day, "")
			}
			return filepath.Dir(writeDump(m.t, "data/dump.rdb", s.days[day], day, "")) // as a folder
		}
		s.evolve(m.random, name)
		m.sources = append(m.sources, s)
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
	c.older = c.day < s.copiedDay
	filter := drawnFilters()[c.filter]
	c.options = filter.options
	c.options.OnConflict = []keycopy.Conflict{keycopy.Fail, keycopy.Skip, keycopy.Skip, keycopy.Replace}[m.random.IntN(4)]
	c.options.Log = s.log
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
	t.Logf("copy %s of day %d with filter %d and %s", argument, c.day, c.filter, c.options.OnConflict)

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
	c.advance(argument)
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
	may := meets && c.options.OnConflict == keycopy.Fail
	must := may && c.older && !c.source.wentBack
	if refused := refusesOlder(err); (refused && !may) || (must && !refused) {
		m.t.Errorf("the error is %v, but a refusal is allowed: %t, and required: %t", err, may, must)
	}
}

// onlyAdds reports whether a copy must leave alone what its log lists.
func (c *drawnCopy) onlyAdds() bool {
	return c.older && c.source.log != "" && c.options.OnConflict != keycopy.Replace
}

// advance records that a copy was not refused.
func (c *drawnCopy) advance(path string) {
	s := c.source
	s.moved = (s.path != "" && path != s.path) || (s.moved && c.day == s.copiedDay)
	unrecognised := s.stable > 0 && s.moved && c.options.OnConflict == keycopy.Skip
	s.path = path
	s.wentBack = s.wentBack || unrecognised || (c.older && s.log == "")
	if !c.onlyAdds() {
		s.copiedDay = c.day
	}
}

// updates reports whether a copy is of the source that has written a key: in no older state, or in one to which the user rolls back.
func (m *model) updates(c *drawnCopy, key string) bool {
	w := m.written[key]
	return w != nil && w.source == c.source && (w.day <= c.day || c.source.log != "") && !c.onlyAdds()
}

// restores reports whether a copy deletes only keys that came from its own path.
func (c *drawnCopy) restores() bool {
	return c.source.log == "" && c.options.OnConflict == keycopy.Skip
}

// deletes reports whether a copy may delete a key.
func (m *model) deletes(c *drawnCopy, key string) bool {
	if !m.updates(c, key) {
		return false
	}
	_, hadPath := m.written[key].paths[c.source.path]
	moved := c.source.moved && !c.source.wentBack // each of several logs has its own last path
	stays := c.restores() && (moved || !hadPath)
	return !stays && m.written[key].filters[c.filter] && c.source.days[c.day][key] == ""
}

// checkLosses checks that a copy was allowed each change to what the target had, and counts them.
func (m *model) checkLosses(c *drawnCopy, before, after keyspace) (changed, deleted int64) {
	for key, old := range before {
		allowed := true
		switch now := after[key]; now {
		case old:
		case "":
			deleted++
			allowed = m.deletes(c, key)
		default:
			changed++
			allowed = now == c.keys[key] && (m.updates(c, key) || c.options.OnConflict == keycopy.Replace)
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
	for key, value := range c.keys {
		inOrder := m.updates(c, key) && !c.source.wentBack
		mayDiffer := before[key] != "" && m.written[key] == nil // a client's write goes unnoticed until the source changes the key
		mayDiffer = mayDiffer || (before[key] != "" && c.options.OnConflict == keycopy.Skip && !inOrder)
		if after[key] != value && !mayDiffer {
			m.t.Errorf("%s is %q after a complete copy, want %q", key, after[key], value)
		}
	}
	if c.source.stable > 0 { // a guess deletes no key
		return
	}
	for key := range after {
		if m.deletes(c, key) && !c.source.wentBack && (!c.restores() || m.written[key].paths[c.source.path]) {
			m.t.Errorf("%s stays after a complete copy", key)
		}
	}
}

// update records who has written the keys of the target.
func (m *model) update(c *drawnCopy, before, after keyspace) {
	maps.DeleteFunc(m.written, func(key string, _ *writing) bool { return after[key] == "" })
	for key, value := range c.keys {
		replaces := c.options.OnConflict == keycopy.Replace
		switch w := m.written[key]; {
		case after[key] != value:
		case before[key] != value, w == nil && replaces:
			m.written[key] = &writing{c.source, c.day, map[int]bool{c.filter: true}, map[string]bool{c.source.path: true}}
		case m.updates(c, key), replaces:
			w.day = min(w.day, c.day)
			w.filters[c.filter] = true
			w.paths[c.source.path] = w.paths[c.source.path] || c.restores()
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
		if after[key] != old {
			delete(m.written, key)
		} else if _, read := c.keys[key]; read && c.options.OnConflict == keycopy.Replace {
			c.source.wentBack = true // an equal value may have been put back too, and is then the target's own
		}
	}
}
