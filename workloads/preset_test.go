package workloads

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// TestPresetsGolden compares the presets' requests with stored ones, because
// the same seed must give the same requests in every version.
func TestPresetsGolden(t *testing.T) {
	var b strings.Builder
	for _, name := range Names() {
		w := mustLoad(t, name, Options{Seed: 1, Streams: 50})
		fmt.Fprintf(&b, "%s: %d keys, %d bytes\n", name, w.Keys(), w.DataBytes())
		for _, source := range []request.Source{w.Stream(0), w.Stream(49), w.Preload(1, 3)} {
			for range 4 {
				var r request.Request
				if !source.Next(&r) {
					fmt.Fprintln(&b, "  ends")
					break
				}
				fmt.Fprintf(&b, "  %s %s slot %d stream %d seq %d bytes %d crc %04x\n", w.Ops()[r.Op].Name,
					r.Key(), r.Slot, r.Stream, r.Seq, len(r.Frame), slot.CRC16(r.Frame))
			}
		}
	}
	testkit.Golden(t, filepath.Join("testdata", "presets.txt"), b.String())
}

func TestPresetsAreComplete(t *testing.T) {
	files, err := presetFiles.ReadDir("presets")
	if err != nil {
		t.Fatal(err)
	}
	var stems []string
	for _, file := range files {
		stems = append(stems, strings.TrimSuffix(file.Name(), ".yaml"))
	}
	slices.Sort(stems)
	names := Names()
	slices.Sort(names)
	if !slices.Equal(stems, names) {
		t.Errorf("preset files %q differ from Names() = %q", stems, names)
	}
	for _, name := range Names() {
		s, err := Load(name)
		if err != nil {
			t.Fatal(err)
		}
		if s.Name != name || s.Description == "" || s.Source == "" {
			t.Errorf("%s: name %q, description %q, source %q", name, s.Name, s.Description, s.Source)
		}
		w := mustLoad(t, name, Options{Streams: 1})
		if text := w.Describe(); !strings.Contains(text, name) || !strings.Contains(text, "operation") {
			t.Errorf("description lacks the workload's name or its operations: %q", text)
		}
	}
	list, err := DescribeAll()
	if lines := len(names) + 2*len(presetGroups) - 1; err != nil || strings.Count(list, "\n") != lines {
		t.Errorf("DescribeAll() = %q, %v; want a line for each preset, plus the group headings", list, err)
	}
	for line := range strings.SplitSeq(list, "\n") {
		if len([]rune(line)) > 80 {
			t.Errorf("%q is wider than 80 columns", line)
		}
	}
}

// A family's share follows from its weight among the families of each operation.
func TestDescriptionHasTheSharesOfFamilies(t *testing.T) {
	w := mustParse(t, `
name: shop
keys: 100
families:
  - {name: user, key: "user:%d", weight: 70}
  - {name: tenant, key: "order:{acme}:%d", weight: 30}
operations:
  - {command: GET, weight: 8}
  - {command: SET, weight: 2, families: [tenant]}
`, Options{Streams: 1})
	if text := w.Describe(); !strings.Contains(text, "; 56.0 % of the requests") || !strings.Contains(text, "; 44.0 % of the requests") {
		t.Errorf("want 56 %% and 44 %% in:\n%s", text)
	}
}

// The truth is the number of generated requests that contain a key of the family.
func TestAFamilysShareCountsTheRequestsThatNameIt(t *testing.T) {
	for name, operation := range map[string]string{
		"iteration":    `iteration: true, steps: [{command: GET, family: user}, {command: GET, family: cart}, {command: SET, family: cart}]`,
		"steps":        `steps: [{command: GET, family: cart}, {command: GET, family: user}, {command: SET, family: user}]`,
		"transaction":  `transaction: true, steps: [{command: GET, family: user}, {command: GET, family: cart}, {command: SET, family: cart}]`,
		"two keys":     `command: "EXISTS {key} {key:cart}", families: [user]`,
		"several keys": `command: MGET, count: "3", families: [cart]`,
	} {
		t.Run(name, func(t *testing.T) {
			w := mustParse(t, `
name: shop
keys: 100
families:
  - {name: user, key: "user:{%d}"}
  - {name: cart, key: "cart:{%d}"}
operations:
  - {command: GET, weight: 1, families: [user]}
  - {name: other, weight: 3, `+operation+`}
`, Options{Streams: 1})
			const requests = 20000
			for i := range w.families {
				f := &w.families[i]
				var r request.Request
				stream, naming := w.Stream(0), 0
				for range requests {
					stream.Next(&r)
					if bytes.Contains(r.Frame, []byte(f.name+":{")) {
						naming++
					}
				}
				if got, want := w.requestShare(f), float64(naming)/requests; math.Abs(got-want) > 0.01 {
					t.Errorf("%s has the share %.3f, but is in %.3f of the requests", f.name, got, want)
				}
			}
		})
	}
}

// The ten carts are a hundredth of the keys, and get two requests in four.
func TestTheHottestKeysMayBeThoseOfALaterStep(t *testing.T) {
	w := mustParse(t, `
name: shop
keys: 1000
families:
  - {name: user, key: "user:%d", share: 99}
  - {name: cart, key: "cart:%d", share: 1}
operations:
  - {command: GET, families: [user]}
  - {name: buy, steps: [{command: GET, family: user}, {command: GET, family: cart}, {command: SET, family: cart}]}
source: a test
published: {hottest: {1%: 50}}
`, Options{Streams: 1})
	if got := w.newTally().hottestPercent("1%"); math.Abs(got-50) > 1 {
		t.Errorf("the hottest keys get %.1f %% of the requests, want 50 %%", got)
	}
}

// TestEveryFrameIsACommand parses the frames and recomputes the slot of each
// key.
func TestEveryFrameIsACommand(t *testing.T) {
	for _, name := range Names() {
		w := mustLoad(t, name, Options{Seed: 7, Streams: 2, Keys: 500})
		checkFrames(t, w, w.Stream(1), 600)
		if preloaded := checkFrames(t, w, w.Preload(0, 1), 600); (w.Preloaded() == 0) != (preloaded == 0) {
			t.Errorf("%s: the preload made %d requests, which contradicts Preloaded()", name, preloaded)
		}
	}
}

// checkFrames checks up to n requests and returns how many it checked.
func checkFrames(t *testing.T, w *Workload, source request.Source, n int) int {
	t.Helper()
	var slotsOfRequests, slotsOfKeys [slot.DefaultCount]int
	var r request.Request
	for i := range n {
		if !source.Next(&r) {
			if slotsOfRequests != slotsOfKeys {
				t.Error("the requests' slots differ from their keys' slots")
			}
			return i
		}
		op := w.Ops()[r.Op]
		commands := readCommands(t, r.Frame)
		args := commands[0]
		if op.Name != preloadName && args[0] != op.Command || r.Write != op.Write {
			t.Fatalf("%s: frame %.200q with Write = %v does not match the operation", op.Name, r.Frame, r.Write)
		}
		if answers := len(commands); r.Form != nil && r.Form.Answers != answers || r.Form == nil && answers != 1 {
			t.Fatalf("%s: the %d commands in %.200q do not match the number of expected replies", op.Name, answers, r.Frame)
		}
		if !slices.ContainsFunc(commands, func(args []string) bool { return slices.Contains(args, string(r.Key())) }) {
			t.Fatalf("%s: key %q is not in %.200q", op.Name, r.Key(), r.Frame)
		}
		slotsOfRequests[r.Slot]++
		slotsOfKeys[slot.Of(r.Key())]++
		if r.Seq == 0 || args[0] != "SET" || args[1] != string(r.Key()) {
			continue
		}
		if value := []byte(args[2]); len(value) >= request.StampBytes && strings.HasPrefix(args[2], "\xb5bt\x01") {
			stream, seq, ok := request.ReadStamp(value, r.Key())
			if !ok || stream != r.Stream || seq != r.Seq {
				t.Fatalf("stamp %d, %d, %v; want %d, %d", stream, seq, ok, r.Stream, r.Seq)
			}
		}
	}
	if slotsOfRequests != slotsOfKeys {
		t.Error("the requests' slots differ from their keys' slots")
	}
	return n
}

// readCommands parses a frame, which must consist of complete commands.
func readCommands(t *testing.T, frame []byte) (commands [][]string) {
	t.Helper()
	var reader resp.CommandReader
	for rest := frame; len(rest) > 0; {
		raw, used, err := reader.Next(rest, nil)
		if err != nil || used == 0 || len(raw) == 0 {
			t.Fatalf("frame %.200q: %d arguments, %d of %d bytes, %v", frame, len(raw), used, len(rest), err)
		}
		var args []string
		for _, arg := range raw {
			args = append(args, string(arg))
		}
		commands, rest = append(commands, args), rest[used:]
	}
	return commands
}

// readCommand returns the arguments of a frame, which must be exactly one
// command.
func readCommand(t *testing.T, frame []byte) []string {
	t.Helper()
	commands := readCommands(t, frame)
	if len(commands) != 1 || len(commands[0]) < 2 {
		t.Fatalf("frame %.200q has the commands %q; want one with arguments", frame, commands)
	}
	return commands[0]
}

func TestSeedSlotFillsItsSlot(t *testing.T) {
	for _, s := range []slot.Slot{0, 1234, 5461, 16383} {
		w := mustLoad(t, "seed-slot", Options{Slot: &s})
		keys := map[string]bool{}
		for i := range w.Keys() {
			key := w.Key(i)
			keys[string(key)] = true
			if slot.Of(key) != s {
				t.Fatalf("%s is in slot %d, not %d", key, slot.Of(key), s)
			}
		}
		if len(keys) != 1000 {
			t.Errorf("got %d distinct keys, want 1000", len(keys))
		}
	}
}

func TestLoadUnknown(t *testing.T) {
	for name, want := range map[string]string{
		"unifrom":           "presets: mixed, uniform",
		"./none-there.yaml": "no such file",
		t.TempDir():         "directory",
	} {
		if _, err := Load(name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Load(%q): %v, want %q", name, err, want)
		}
	}
	file := filepath.Join(t.TempDir(), "mine.yaml")
	if err := os.WriteFile(file, []byte(strings.Repeat("#", MaxFileBytes+1)), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := Load(file); err == nil || !strings.Contains(err.Error(), "limit") {
		t.Errorf("oversized file: got error %v, want one that mentions the limit", err)
	}
}

// TestSpecInRecord checks that the compiled workload's spec contains the
// overridden values.
func TestSpecInRecord(t *testing.T) {
	w := mustLoad(t, "mixed", Options{Keys: 500, ValueSize: "10-20", Ratio: "1:3", Prefix: "run7:"})
	s := w.Spec()
	text, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	var back Spec
	if err := json.Unmarshal(text, &back); err != nil {
		t.Fatal(err)
	}
	again, err := back.Compile(Options{})
	if err != nil {
		t.Fatal(err)
	}
	if again.Keys() != 500 || string(again.Key(499)) != string(w.Key(499)) || !strings.HasPrefix(string(w.Key(0)), "run7:user:{") {
		t.Errorf("from the record: %d keys, %s; want %s", again.Keys(), again.Key(499), w.Key(499))
	}
	if ops := w.Ops(); ops[0].Weight != 0.75 || ops[1].Weight != 0.25 {
		t.Errorf("ratio 1:3 gave %+v; want weights 0.75 and 0.25", ops)
	}
	if got, want := frames(again.Stream(0), 50), frames(w.Stream(0), 50); got != want {
		t.Error("the recorded spec generates different requests from the original")
	}
}

func mustLoad(t testing.TB, name string, o Options) *Workload {
	t.Helper()
	s, err := Load(name)
	return mustCompile(t, s, err, o)
}

func mustParse(t testing.TB, text string, o Options) *Workload {
	t.Helper()
	s, err := Parse("test.yaml", []byte(text))
	return mustCompile(t, s, err, o)
}

// mustCompile compiles a spec. err is the error from loading the spec.
func mustCompile(t testing.TB, s *Spec, err error, o Options) *Workload {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	w, err := s.Compile(o)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// frames returns the next n frames of a source, joined.
func frames(source request.Source, n int) string {
	var b strings.Builder
	var r request.Request
	for range n {
		if !source.Next(&r) {
			break
		}
		b.Write(r.Frame)
	}
	return b.String()
}

// TestANeutralPrefixMovesNoKey sends every preset with and without a prefix whose CRC16 is 0.
func TestANeutralPrefixMovesNoKey(t *testing.T) {
	testkit.Long(t)
	for _, name := range Names() {
		plain := mustLoad(t, name, Options{Keys: 1000, Streams: 1}).Stream(0)
		prefixed := mustLoad(t, name, Options{Keys: 1000, Streams: 1, Prefix: slot.NeutralPrefix("run:")}).Stream(0)
		var a, b request.Request
		for range 200 {
			plain.Next(&a)
			prefixed.Next(&b)
			if a.Slot != b.Slot || (b.KeyLen > 0 && slot.Of(b.Key()) != a.Slot) {
				t.Errorf("%s: %q is in slot %d, and %q in %d", name, a.Key(), a.Slot, b.Key(), b.Slot)
				break
			}
		}
	}
}
