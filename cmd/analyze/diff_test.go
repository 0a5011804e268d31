package main

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/analyze/diff"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// stored is a generated key, with the kind that it was made for.
type stored struct {
	name, kind string
	bytes, ttl int
}

// writeFile writes a file into a folder of the test, and returns its path.
func writeFile(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func writeKeys(t *testing.T, keys []stored) string {
	var text strings.Builder
	text.WriteString("key,bytes,ttl\n")
	for _, k := range keys {
		fmt.Fprintf(&text, "%s,%d,%d\n", k.name, k.bytes, k.ttl)
	}
	return writeFile(t, "keys.csv", text.String())
}

// keysOf makes n keys of a kind. # in it becomes an id, and @ a name.
func keysOf(r *rand.Rand, kind string, n, bytes, ttl int) (keys []stored) {
	for range n {
		word := make([]byte, 9)
		for i := range word {
			word[i] = byte('g' + r.IntN(20))
		}
		name := strings.NewReplacer("#", fmt.Sprint(r.Int64()), "@", string(word)).Replace(kind)
		keys = append(keys, stored{name, strings.NewReplacer("#", "*", "@", "*").Replace(kind), bytes/2 + r.IntN(bytes), ttl})
	}
	return keys
}

func diffOf(t *testing.T, args ...string) (r diff.Report) {
	t.Helper()
	if err := json.Unmarshal([]byte(expect(t, append([]string{"diff", "--format", "json"}, args...))), &r); err != nil {
		t.Fatal(err)
	}
	return r
}

// leakingPair returns two keysets of an application whose keys come and go, and the
// kind that leaks. The leak is a new kind, more keys of an old one, larger keys, or
// one key that swells.
func leakingPair(seed uint64) (before, after []stored, leak string) {
	r := rand.New(rand.NewPCG(seed, 46))
	kinds := []string{"session:#", "user:#:profile", "user:#:cart", "login:@:fails", "bull:mail:#", "page:{#}:html", "feed:@"}
	for _, kind := range kinds {
		bytes := 100 + r.IntN(900)
		keys := keysOf(r, kind, 200+r.IntN(400), bytes, 3600)
		gone := r.IntN(len(keys) / 5)
		before = append(before, keys...)
		after = slices.Concat(after, keys[gone:], keysOf(r, kind, gone+r.IntN(40)-min(gone, 20), bytes, 3600))
	}
	before = append(before, keysOf(r, "import:#:row", 100, 200, -1)...)
	before = append(before, stored{"audit", "audit", 5000, -1})
	after = append(after, stored{"audit", "audit", 5000, -1})
	const leaked = 100_000
	kind := kinds[r.IntN(len(kinds))]
	leak = keysOf(r, kind, 1, 2, -1)[0].kind
	switch seed % 4 {
	case 0:
		kind, leak = "bull:sms:#:logs", "bull:sms:*:logs"
		fallthrough
	case 1:
		after = append(after, keysOf(r, kind, 250, leaked/250, -1)...)
	case 2:
		for i := range after {
			if after[i].kind == leak {
				after[i].bytes += leaked / 200
			}
		}
	case 3:
		leak = "audit"
		after[len(after)-1].bytes += leaked
	}
	return before, after, leak
}

// TestDiffAgreesWithBruteForce compares twenty pairs, as files and as parts.
func TestDiffAgreesWithBruteForce(t *testing.T) {
	testkit.Long(t)
	for seed := range uint64(20) {
		before, after, leak := leakingPair(seed)
		want := map[string][4]uint64{}
		var nodes [3]float64
		owners := slot.Even(slot.DefaultCount, make([]slot.Node, len(nodes)))
		for side, keys := range [][]stored{before, after} {
			for _, k := range keys {
				sums := want[k.kind]
				sums[side]++
				sums[2+side] += uint64(k.bytes)
				want[k.kind] = sums
				nodes[owners.Owner(slot.Of([]byte(k.name)))] += float64((2*side - 1) * k.bytes)
			}
		}
		inputs := []string{writeKeys(t, before), writeKeys(t, after)}
		for i, input := range inputs {
			if seed/4>>i&1 == 1 { // every kind of leak meets every mix of files and parts
				inputs[i] = makePart(t, input+".part", input)
			}
		}
		r := diffOf(t, append(inputs, "--nodes", "3")...)
		if r.Kinds[0].Name != leak {
			t.Errorf("seed %d: the first kind is %s, want %s", seed, r.Kinds[0].Name, leak)
		}
		for _, k := range r.Kinds {
			sums := want[k.Name]
			delete(want, k.Name)
			if sums != [4]uint64{k.OldKeys, k.NewKeys, k.OldBytes, k.NewBytes} || k.Growth != float64(sums[3])-float64(sums[2]) ||
				(k.State == diff.Appeared) != (sums[0] == 0) || (k.State == diff.Vanished) != (sums[1] == 0) {
				t.Errorf("seed %d: %+v, want the keys and bytes %v", seed, k, sums)
			}
		}
		for kind, sums := range want {
			if sums[0] != sums[1] || sums[2] != sums[3] {
				t.Errorf("seed %d: %s is missing: %v", seed, kind, sums)
			}
		}
		if got := [3]float64{r.Nodes[0].Growth, r.Nodes[1].Growth, r.Nodes[2].Growth}; got != nodes || r.Growth != got[0]+got[1]+got[2] {
			t.Errorf("seed %d: growth %v on the nodes %v, want %v", seed, r.Growth, got, nodes)
		}
		checkGrownKeys(t, r.Keys, before, after, seed/4&3 == 0)
	}
}

// checkGrownKeys checks what is said of single keys. If whole is set, the largest new
// key must be among them.
func checkGrownKeys(t *testing.T, keys []diff.Key, before, after []stored, whole bool) {
	t.Helper()
	old := map[string]uint64{}
	for _, k := range before {
		old[k.name] = uint64(k.bytes)
	}
	for _, k := range keys {
		if was := old[k.Name]; was > k.OldBytes || was < k.OldBytes && !k.AtMost || k.Bytes <= was {
			t.Errorf("%+v had %d bytes", k, was)
		}
	}
	added := slices.DeleteFunc(slices.Clone(after), func(k stored) bool { return old[k.name] > 0 })
	largest := slices.MaxFunc(added, func(a, b stored) int { return a.bytes - b.bytes })
	if whole && !slices.Contains(keys, diff.Key{Name: largest.name, Bytes: uint64(largest.bytes)}) {
		t.Errorf("the largest new key %v is missing", largest)
	}
}

// TestDiffNamesOneTenantAmongMany has three tenants become forty, which analyze keys
// would show as three kinds and as one.
func TestDiffNamesOneTenantAmongMany(t *testing.T) {
	testkit.Long(t)
	r := rand.New(rand.NewPCG(1, 46))
	var before []stored
	for _, tenant := range []string{"acme", "globex", "initech"} {
		before = append(before, keysOf(r, "invoice:"+tenant+":#", 100, 200, 60)...)
	}
	after := slices.Clone(before)
	for _, k := range keysOf(r, "invoice:@:#", 37, 200, 60) {
		after = append(after, keysOf(r, k.name[:len("invoice:123456789:")]+"#", 20, 200, 60)...)
	}
	files := []string{writeKeys(t, before), writeKeys(t, after)}
	parts := []string{makePart(t, files[0]+".part", files[0]), makePart(t, files[1]+".part", files[1])}
	for _, inputs := range [][]string{files, parts} {
		expect(t, append([]string{"diff"}, inputs...), "all of it is invoice:*:*", "300 → 1,040", "!gone:", "!new:")
	}
	after = append(after, keysOf(r, "invoice:globex:#", 3000, 200, 60)...)
	expect(t, []string{"diff", files[1], writeKeys(t, after)}, "all of it is invoice:globex:*")
}

func TestDiffForecast(t *testing.T) {
	var before, after []stored
	for i := range 300 {
		after = append(after, stored{name: fmt.Sprintf("job:{a}:%d", i), bytes: 900})
	}
	before = after[:100]
	// Node 2 has the tag: 300 kB with the overhead, and gains 20 kB a day.
	args := []string{
		writeKeys(t, before), writeKeys(t, after), "--nodes", "3", "--node-memory", "1mb", "--headroom", "25%",
		"--empty-server", "50kb", "--key-overhead", "100", "--interval", "10d",
	}
	f := diffOf(t, args...).Forecast
	if f.Name != "node 2" || f.UsedBytes != 350_000 || math.Abs(*f.DaysToReserve-20) > 1e-6 || math.Abs(*f.DaysToFull-32.5) > 1e-6 {
		t.Errorf("%+v, in %v and %v days", f, *f.DaysToReserve, *f.DaysToFull)
	}
	expect(t, append([]string{"diff"}, args...), "node 2 cuts into its headroom 20 days after NEW")
	for format, want := range map[string]string{"html": "if this goes on", "csv-patterns": "\njob:{a}:*,grew,", "markdown": "`job:{a}:*`"} {
		expect(t, append([]string{"diff", "--format", format}, args...), want)
	}
	args[0], args[1] = args[1], args[0]
	expect(t, append([]string{"diff"}, args...), "−180 kB", "no node cuts into its headroom")
}

func TestDiffRefuses(t *testing.T) {
	keys := writeKeys(t, []stored{{name: "a:1", bytes: 10}, {name: "b:1", bytes: 10}})
	log := writeFile(t, "monitor.log", "1700000000.000001 [0 127.0.0.1:5] \"GET\" \"a:1\"\n")
	for _, test := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{keys}, exitUsage, "want two inputs"},
		{[]string{keys, keys, "--interval", "soon"}, exitUsage, "--interval"},
		{[]string{keys, keys, "--headroom", "10%"}, exitUsage, "--headroom needs --node-memory"},
		{[]string{keys, keys, "--node-memory", "13"}, exitUsage, "is 13 bytes"},
		{[]string{keys, keys, "--node-memory", "1gb"}, exitFailed, "do not tell when they were taken; add --interval"},
		{[]string{keys, log}, exitFailed, "cannot compare NEW: a log"},
		{[]string{keys + ".missing", keys}, exitFailed, "no such file"},
		{[]string{makePart(t, keys+".part", keys, "--match", "a:*"), keys}, exitFailed, "use the same for both"},
	} {
		if code, stdout, stderr := analyze(t, "", append([]string{"diff"}, test.args...)...); code != test.code || stdout != "" ||
			!strings.Contains(stderr, test.want) {
			t.Errorf("%v: exit %d, want %d and %q: %s%s", test.args, code, test.code, test.want, stdout, stderr)
		}
	}
}

// TestDiffOfAnUnchangedServer reads a server in all ways. It has enough keys for their
// traits to be sampled, and a collection that is measured only in part.
func TestDiffOfAnUnchangedServer(t *testing.T) {
	testkit.Long(t)
	s := dialServer(t, peer.Start(t))
	s.lua(`for i = 1, 22000 do r('SET', 'session:' .. i, string.rep('x', i % 200), 'EX', 9000 + i) end
		for i = 1, 500 do for j = 1, 9 do r('HSET', 'cart:' .. i, 'item' .. j, string.rep('y', 10 * j)) end end
		for i = 1, 300000 do r('SADD', 'visitors', i .. string.rep('z', i % 97 == 0 and 200 or 1)) end`)
	began := time.Now().Truncate(time.Second)
	dump := s.save()
	part := makePart(t, filepath.Join(t.TempDir(), "live.part"), s.url)
	dumpPart := makePart(t, part+"2", dump)
	for _, inputs := range [][]string{{s.url, s.url}, {part, s.url}, {dump, s.url}, {dumpPart, dump}, {dumpPart, part}} {
		r := diffOf(t, inputs...)
		if r.Changed || r.Growth != 0 || len(r.Kinds)+len(r.Keys) > 0 {
			t.Errorf("%v: %+v", inputs, r)
		}
		if r.Old.Taken.Before(began) || r.New.Taken.Before(r.Old.Taken) {
			t.Errorf("%v: taken at %v and %v, after %v", inputs, r.Old.Taken, r.New.Taken, began)
		}
	}
	// A small leak must show beside the error of the long collection, and without it.
	s.lua(`for i = 1, 100 do r('SET', 'leak:' .. i, string.rep('x', 100)) end`)
	for _, old := range []string{part, dump} {
		r := diffOf(t, old, s.url)
		if len(r.Kinds) != 1 || r.Kinds[0].Name != "leak:*" || r.Growth != float64(r.Kinds[0].NewBytes) || r.Error > 0 {
			t.Errorf("%s: %+v", old, r)
		}
	}
}
