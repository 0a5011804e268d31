package replay

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/keyspec"
)

// randomLog returns a log without scripts, in which few clients use few keys.
func randomLog(r *rand.Rand) []byte {
	commands := []string{
		"get K", "set K v", "mset K v K v", "rename K K", "sunionstore K K K", "copy K K", "copy K K db 1", "blpop K 0", "pfcount K",
		"sort K store K", "sort K by w* store K", "multi", "exec", "discard", "watch K", "del", "nonsense K", "publish K m",
	}
	lines := []string{"0 a get k"}
	for micros := 0; len(lines) < 40; micros += r.IntN(40) {
		command := commands[r.IntN(len(commands))]
		for strings.Contains(command, "K") {
			command = strings.Replace(command, "K", fmt.Sprintf("k{%d}%d", r.IntN(3), r.IntN(9)), 1)
		}
		client := []string{"a", "a", "a", "b", "b", "3/c", "lua"}[r.IntN(7)]
		lines = append(lines, fmt.Sprintf("%d %s %s", micros, client, command))
	}
	return logOf(strings.Join(lines, ";"))
}

// removedBy returns the deletions of a trace's removal, in the order of the alphabet.
func removedBy(t *testing.T, trace *Trace) []string {
	t.Helper()
	return slices.Compact(slices.Sorted(strings.SplitSeq(transcript(t, trace.Removal(), false), "; ")))
}

func TestTheListedKeysAreThoseOfTheLogs(t *testing.T) {
	listed := 0
	for seed := range uint64(60) {
		r := rand.New(rand.NewPCG(seed, 0))
		trace := surveyed(t, Options{
			Prefix: []string{"", "p:"}[r.IntN(2)], Amplify: r.IntN(3), Limit: []int64{0, 25}[r.IntN(2)],
			Databases: r.IntN(2) == 0, ReadOnly: r.IntN(8) == 0, Recording: true,
		}, randomLog(r), randomLog(r))
		trace.options.Clients = r.IntN(4)
		trace.options.UntilNanos = []int64{0, 300e3}[r.IntN(2)] // ends the replay within the logs
		transcript(t, trace, false)
		if trace.Removal().options.listedWrites() != nil {
			listed++
		}
		got := removedBy(t, trace)
		trace.options.Survey.writes = nil
		if want := removedBy(t, trace); !slices.Equal(got, want) {
			t.Errorf("seed %d:\n got %q\nwant %q", seed, got, want)
		}
	}
	if listed < 30 {
		t.Errorf("%d removals have used the list, want at least 30", listed)
	}
}

func TestARemovalReadsALogOnlyIfItHasChanged(t *testing.T) {
	trace := surveyed(t, Options{}, logOf("0 a set k v"))
	file := trace.options.Files[0]
	before, err := os.Stat(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ log, want string }{
		{"0 a set l v", "0 DEL k"}, // the file seems to be the same
		{"0 a set longer v", "0 DEL longer"},
	} {
		if err := os.WriteFile(file, logOf(c.log), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(file, before.ModTime(), before.ModTime()); err != nil {
			t.Fatal(err)
		}
		if got := transcript(t, trace.Removal(), false); got != c.want {
			t.Errorf("%s: got %q, want %q", c.log, got, c.want)
		}
	}
}

func TestTheListOfWritesEndsAtItsLimit(t *testing.T) {
	const keys = 10
	w := newWriteLister(nil, keys*(2*len("k0")+listedKeyBytes))
	set := func(n int) {
		args := [][]byte{[]byte("SET"), fmt.Appendf(nil, "k%d", n), []byte("v")}
		l := line{rule: newRule(keyspec.Find(args)), args: args}
		l.keys, _ = l.command.Keys(nil, args)
		w.add(&l, 0)
	}
	for n := range 3 * keys {
		set(n % keys)
	}
	if w.list == nil || len(w.list.keys) != keys {
		t.Fatalf("the list is %+v, want %d keys", w.list, keys)
	}
	set(keys)
	set(0)
	if w.list != nil {
		t.Errorf("the list is %+v beyond its limit, want none", w.list)
	}
}
