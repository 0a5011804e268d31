package workloads

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

const shapedHashes = `
name: shaped
keys: 100
families:
  - name: doc
    key: "doc:%[member]d-%[slot]s"
    slots: "30 30 @77 40"
    type: hash
    ttl: 1h-2h
    shapes: |
      keys expiring elements bytes longest field slot
      1    1        2000     50000 -       8     77
      1    0        600      600   -       1     0
      98   30       3        20    65      4     -
operations:
  - {command: HSET}
`

// hashesOf applies n requests to hashes, which hold the lengths of their values.
func hashesOf(source request.Source, n int, hashes map[string]map[string]int) (expiring map[string]int) {
	expiring = map[string]int{}
	for r := (request.Request{}); n > 0 && source.Next(&r); n-- {
		key := string(r.Key())
		for _, words := range resp.SplitCommands(r.Frame) {
			switch string(words[0]) {
			case "PEXPIRE":
				expiring[key], _ = strconv.Atoi(string(words[2]))
			case "HSET":
				if hashes[key] == nil {
					hashes[key] = map[string]int{}
				}
				for i := 2; i < len(words); i += 2 {
					hashes[key][string(words[i])] = len(words[i+1])
				}
			}
		}
	}
	return expiring
}

func describeHashes(hashes map[string]map[string]int) map[string]int {
	counts := map[string]int{}
	for key, fields := range hashes {
		names, values := 0, 0
		for name, length := range fields {
			names += len(name)
			values += length
		}
		text := fmt.Sprintf("%d fields, %d+%d bytes", len(fields), names, values)
		if len(fields) > 3 {
			text += fmt.Sprintf(" in slot %d", slot.Of([]byte(key)))
		}
		counts[text]++
	}
	return counts
}

func TestKeysHaveAndKeepTheirShapes(t *testing.T) {
	want := map[string]int{"2000 fields, 16000+50000 bytes in slot 77": 1, "600 fields, 1200+600 bytes in slot 0": 1, "3 fields, 12+78 bytes": 98}
	w := mustParse(t, shapedHashes, Options{Seed: 5})
	hashes := map[string]map[string]int{}
	expiring := hashesOf(w.PreloadFor(0.001, 0, 1), 1000, hashes)
	if got := describeHashes(hashes); !maps.Equal(got, want) {
		t.Errorf("after the preload: %v, want %v", got, want)
	}
	if len(expiring) != 31 {
		t.Errorf("%d keys expire, want 31", len(expiring))
	}
	for key, millis := range expiring {
		if millis < 3600_000 || millis > 7200_000 {
			t.Errorf("%s lives for %d ms", key, millis)
		}
	}
	hashesOf(w.Stream(0), 5000, hashes)
	if got := describeHashes(hashes); !maps.Equal(got, want) {
		t.Errorf("after the load: %v, want %v", got, want)
	}
}

func TestOptionsScaleAndResizeShapes(t *testing.T) {
	hashes := map[string]map[string]int{}
	hashesOf(mustParse(t, shapedHashes, Options{Keys: 50, ValueSize: "10"}).Preload(0, 1), 1000, hashes)
	want := map[string]int{"600 fields, 1200+6000 bytes in slot 0": 1, "3 fields, 12+30 bytes": 49}
	if got := describeHashes(hashes); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestShapesAreValidated(t *testing.T) {
	for _, c := range [][3]string{
		{"longest", "digits", "the column digits has no meaning for type hash"},
		{"longest", "size", `the column "size" is unknown`},
		{"98   30", "98   99", "row 3: has 98 keys, of which 99 expire"},
		{"8     77", "8", "row 1: has 6 cells, want 7"},
		{"8     77", "8 16384", "want 0 to 16383"},
		{"ttl: 1h-2h", "", "some keys of the shapes expire"},
		{"type: hash", "type: hash\n    elements: \"3\"", "can't be combined"},
	} {
		if _, err := Parse("f", []byte(strings.Replace(shapedHashes, c[0], c[1], 1))); err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("with %q: got %v, want %q", c[1], err, c[2])
		}
	}
}

func FuzzShapes(f *testing.F) {
	f.Add("keys expiring elements bytes longest field slot\n3 1 2 50 - 8 77")
	f.Fuzz(func(t *testing.T, text string) {
		shapes, err := parseShapes(text, Hash)
		if err != nil {
			return
		}
		if again, err := parseShapes(FormatShapes(shapes), Hash); err != nil || !slices.Equal(again, shapes) {
			t.Errorf("%v comes back as %v (%v)", shapes, again, err)
		}
	})
}
