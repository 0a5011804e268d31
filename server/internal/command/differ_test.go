package command_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
	"slotbench/server/node"
)

// The differential test sends the same random commands to a real redis-server
// and to a slotbench node. It compares the replies, and the encodings and times
// to live of the keys. It also restores the dumps of each server on the other
// one.

// The script scripts/trials differential sets these environment variables.
const (
	stepsVariable = "SLOTBENCH_DIFFERENTIAL_STEPS"
	seedVariable  = "SLOTBENCH_DIFFERENTIAL_SEED"
)

const (
	shortSteps   = 1500 // steps for each of shortSeeds
	episodeSteps = 1000 // steps after which the test starts over with an empty database
	compareEvery = 200  // steps after which all data are compared
	minForms     = 200
)

// shortSeeds holds the seeds that the test uses unless scripts/trials differential
// runs it.
var shortSeeds = []uint64{1, 2}

// forms returns the forms of all groups of commands.
func forms() (all []*form) {
	for _, group := range [][]form{
		stringForms, genericForms, bitmapForms, listForms, setForms, sortedSetForms, hashForms, geoForms, hyperLogLogForms, xForms,
	} {
		for i := range group {
			f := &group[i]
			f.parsed = parseForm(f.syntax)
			all = append(all, f)
		}
	}
	return all
}

func TestDifferential(t *testing.T) {
	testkit.Long(t)
	seeds, steps := shortSeeds, shortSteps
	if text := os.Getenv(stepsVariable); text != "" {
		seed := rand.Uint64()
		if given := os.Getenv(seedVariable); given != "" {
			var err error
			if seed, err = strconv.ParseUint(given, 10, 64); err != nil {
				t.Fatalf("%s: %v", seedVariable, err)
			}
		}
		var err error
		if steps, err = strconv.Atoi(text); err != nil {
			t.Fatalf("%s: %v", stepsVariable, err)
		}
		seeds = []uint64{seed}
	}
	loops := max(1, peer.Loops())
	addr := startConfigured(t, func(c *node.Config) { c.Server.Loops, c.Server.AllLoops = loops, true })
	d := newDiffer(t, addr)
	for len(d.turns) < loops {
		d.turns = append(d.turns, peer.Dial(t, addr))
	}
	t.Logf("event loops: %d", loops)
	for _, seed := range seeds {
		t.Logf("seed %d: %d steps", seed, steps)
		for first := 0; first < steps; first += episodeSteps {
			if !d.episode(seed, first/episodeSteps, min(episodeSteps, steps-first)) {
				return
			}
		}
	}
}

// TestDifferentialOfTwoRedisServers compares two real redis-servers. If it
// finds a difference, the test itself has a bug.
func TestDifferentialOfTwoRedisServers(t *testing.T) {
	d := newDiffer(t, peer.Redis7.Start(t, "--databases", "1"))
	for number := range 2 {
		d.episode(3, number, twoRedisSteps)
	}
}

const twoRedisSteps = 400

// TestDifferentialFindsADifference compares two real redis-servers, one of
// which has a different encoding limit. The test must find the difference, and
// must reduce the commands to one or two steps.
func TestDifferentialFindsADifference(t *testing.T) {
	d := newDiffer(t, peer.Redis7.Start(t, "--databases", "1"))
	d.plant = []string{"CONFIG", "SET", "zset-max-listpack-entries", "2"}
	if d.episode(1, 0, episodeSteps) {
		t.Fatal("the planted difference was not detected")
	}
	if len(d.shortest) > 2 {
		t.Errorf("shrinking left %d steps, want 1 or 2", len(d.shortest))
	}
}

// differ runs the differential test on two servers.
type differ struct {
	t            *testing.T
	theirs, ours *peer.Conn   // connections to redis-server and to the slotbench node
	turns        []*peer.Conn // connections to the slotbench node that are `ours` in turn, one for each of its event loops
	forms        []*form      // each form, repeated according to its weight
	plain        []*form      // forms that a transaction may contain
	newer        bool         // the real server is newer than Redis 7.0
	settings     []command
	shortest     []step   // result of the last call to shrink
	plant        []string // command that is sent only to `ours`, to cause a difference; nil: none
	// journal receives the commands before they are sent. This preserves them
	// even if the slotbench node crashes, which ends this process. If journal
	// is nil, the commands are not logged.
	journal *os.File
}

func newDiffer(t *testing.T, ours string) *differ {
	d := &differ{t: t, theirs: peer.Dial(t, peer.Redis7.Start(t, "--databases", "1")), ours: peer.Dial(t, ours)}
	d.turns = []*peer.Conn{d.ours}
	names := "7.0"
	if version := redisVersion(d.theirs); version >= "7.2" || len(version) > 0 && version[0] == '1' {
		names, d.newer = "7.2", true
	}
	d.ours.Value("CONFIG", "SET", "object-encoding-names", names)
	var absent []string
	served := 0
	for _, f := range forms() {
		if v := d.ours.Value("COMMAND", "INFO", f.name()); len(v.Elems) != 1 || v.Elems[0].Kind == resp.Null {
			absent = append(absent, f.name())
			continue
		}
		served++
		for range max(1, f.weight) {
			d.forms = append(d.forms, f)
		}
		if f.compare == nil {
			d.plain = append(d.plain, f)
		}
	}
	if absent = slices.Compact(absent); len(absent) > 0 {
		t.Logf("skipping commands that the slotbench node does not support: %v", absent)
	} else if served < minForms {
		t.Errorf("got %d forms, want at least %d", served, minForms)
	}
	if os.Getenv(stepsVariable) != "" {
		var err error
		if d.journal, err = os.CreateTemp("", "slotbench-differential-*.txt"); err != nil {
			t.Fatal(err)
		}
		t.Logf("%d forms; the commands of the episode are in %s while it runs", served, d.journal.Name())
		t.Cleanup(func() {
			_ = d.journal.Close()
			_ = os.Remove(d.journal.Name())
		})
	}
	return d
}

// redisVersion returns the version of Redis with which a server is compatible.
func redisVersion(s *peer.Conn) string {
	_, version, _ := strings.Cut(s.Value("INFO", "server").Text, "redis_version:")
	version, _, _ = strings.Cut(version, "\r\n")
	return version
}

// command is a generated command. If it was not generated from a form, form is
// nil.
type command struct {
	form  *form
	words []string
}

// step holds commands that are sent together: a single one, or a transaction.
type step struct {
	commands []command
	keys     []string // keys whose encodings are compared after the step
}

// smallLimits holds settings with which even small collections outgrow their
// compact encodings.
var smallLimits = []string{
	"hash-max-listpack-entries 8", "hash-max-listpack-value 20", "set-max-intset-entries 8", "set-max-listpack-entries 8",
	"set-max-listpack-value 20", "zset-max-listpack-entries 8", "zset-max-listpack-value 20", "list-max-listpack-size 4",
	"stream-node-max-entries 4", "stream-node-max-bytes 150",
	"hll-sparse-max-bytes 100",
}

var redisLimits = []string{
	"hash-max-listpack-entries 128", "hash-max-listpack-value 64", "set-max-intset-entries 512", "set-max-listpack-entries 128",
	"set-max-listpack-value 64", "zset-max-listpack-entries 128", "zset-max-listpack-value 64", "list-max-listpack-size -2",
	"stream-node-max-entries 100", "stream-node-max-bytes 4096",
	"hll-sparse-max-bytes 3000",
}

// episode deletes all keys and runs random steps. It returns false if it finds
// a difference. Then it also reports the shortest sequence it can find that
// reproduces the difference.
func (d *differ) episode(seed uint64, number, steps int) bool {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, uint64(number))), startMillis: time.Now().UnixMilli()}
	d.settings = []command{{words: []string{"HELLO", strconv.Itoa(2 + number%2)}}}
	limits := smallLimits
	if g.chance(40) {
		limits = redisLimits
	}
	for _, limit := range limits {
		name, value, _ := strings.Cut(limit, " ")
		d.settings = append(d.settings, command{words: []string{"CONFIG", "SET", name, value}})
	}
	all := make([]step, steps)
	for i := range all {
		all[i] = d.makeStep(g)
	}
	at, mismatch := d.run(all)
	if mismatch == "" {
		return true
	}
	d.t.Logf("seed %d, episode %d, step %d: %s", seed, number, at, mismatch)
	d.shortest, mismatch = d.shrink(all[:min(at+1, len(all))], mismatch)
	if d.plant != nil {
		return false
	}
	var b strings.Builder
	for _, s := range slices.Concat([]step{{commands: d.settings}}, d.shortest) {
		for _, c := range s.commands {
			fmt.Fprintln(&b, quote(c.words))
		}
	}
	d.t.Errorf("seed %d, episode %d: %s\nthe shortest sequence found:\n%s", seed, number, mismatch, b.String())
	return false
}

// maxTransaction is the largest number of commands in a transaction.
const maxTransaction = 5

func (d *differ) makeStep(g *generator) (s step) {
	g.keys = g.keys[:0]
	if d.transactions() && g.chance(3) {
		return d.makeTransaction(g)
	}
	f := d.forms[g.IntN(len(d.forms))]
	s.commands = []command{{f, g.command(f)}}
	if !f.bare {
		s.keys = slices.Clone(g.keys[:min(len(g.keys), 3)])
	}
	return s
}

// transactions reports whether the slotbench node supports transactions.
func (d *differ) transactions() bool {
	return slices.ContainsFunc(d.forms, func(f *form) bool { return f.name() == "MULTI" })
}

func (d *differ) makeTransaction(g *generator) (s step) {
	s.commands = append(s.commands, command{words: []string{"MULTI"}})
	for range 1 + g.IntN(maxTransaction) {
		f := d.plain[g.IntN(len(d.plain))]
		s.commands = append(s.commands, command{f, g.command(f)})
	}
	end := "EXEC"
	if g.chance(10) {
		end = "DISCARD"
	}
	s.commands = append(s.commands, command{words: []string{end}})
	s.keys = slices.Clone(g.keys[:min(len(g.keys), 4)])
	return s
}
