package main

import (
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// skewedKeys has a hash tag with a quarter of the keys, and a key with half of the bytes.
func skewedKeys() []stored {
	return slices.Concat(numbered("user:%d", 899, 100), numbered("{acme}:%d", 300, 100), numbered("big<%d>", 1, 119_900))
}

func TestCSVHasEverySlot(t *testing.T) {
	keys, want := "", map[int]int{}
	for i := range 3000 {
		key := fmt.Sprintf("user:%d", i)
		keys += key + "\n"
		want[int(slot.Of([]byte(key)))]++
	}
	path := writeFile(t, "keys.txt", keys)
	for top, wantRows := range map[string]int{"": 16384, "--top=16384": 16384, "--top=10": 10} {
		args := append([]string{"keys", path, "--nodes=2", "--format=csv-slots"}, strings.Fields(top)...)
		rows, err := csv.NewReader(strings.NewReader(expect(t, args))).ReadAll()
		if err != nil {
			t.Fatal(err)
		}
		seen := map[int]bool{}
		for _, row := range rows[1:] {
			s, _ := strconv.Atoi(row[0])
			seen[s] = true
			if row[1] != strconv.Itoa(s/8192) || row[2] != strconv.Itoa(want[s]) {
				t.Fatalf("%s: the row %q, want node %d and %d keys", top, row, s/8192, want[s])
			}
		}
		if len(seen) != wantRows || len(rows) != wantRows+1 {
			t.Errorf("%s: %d slots in %d rows, want %d", top, len(seen), len(rows)-1, wantRows)
		}
	}
}

func TestChartsNameTheFullestNodeAndItsCause(t *testing.T) {
	path := writeKeys(t, skewedKeys())
	for _, nodes := range []int{3, 100} {
		owners := slot.Even(slot.DefaultCount, make([]slot.Node, nodes))
		keys, bytes := make([]float64, nodes), make([]float64, nodes)
		for _, k := range skewedKeys() {
			owner := owners.Owner(slot.Of([]byte(k.name)))
			keys[owner]++
			bytes[owner] += float64(k.bytes)
		}
		fullest := func(loads []float64, total float64) (int, string) {
			return slices.Index(loads, slices.Max(loads)), human.Ratio(slices.Max(loads) * float64(nodes) / total)
		}
		byKeys, keysSkew := fullest(keys, 1200)
		byBytes, bytesSkew := fullest(bytes, 239_800)
		args := []string{"keys", path, "--nodes", strconv.Itoa(nodes)}
		page := expect(t, append(args, "--format", "html"))
		for _, want := range []string{
			fmt.Sprintf("is node %d, with %s × the mean. Cause: the hash tag {acme}.", byKeys, keysSkew),
			fmt.Sprintf("is node %d, with %s × the mean. Cause: the key big&lt;0&gt;.", byBytes, bytesSkew),
			fmt.Sprintf(">{acme}</tspan> slot %d, 25.0 %%<", slot.Of([]byte("acme"))),
			fmt.Sprintf(">big&lt;0&gt;</tspan> slot %d, 50.0 %%<", slot.Of([]byte("big<0>"))),
		} {
			if !strings.Contains(page, want) {
				t.Errorf("%d nodes: the page lacks %s", nodes, want)
			}
		}
		if strings.Contains(page, "<script") {
			t.Error("the page has a script")
		}
		row := fmt.Sprintf(`(?m)^ node %d +%s .* %s  [█-▏]+  the key big<0>$`, byBytes, owners.Owned(byBytes)[0], bytesSkew)
		if summary := expect(t, args); !regexp.MustCompile(row).MatchString(summary) {
			t.Errorf("no row %s in:\n%s", row, summary)
		}
	}
}

func TestChartOfAPlan(t *testing.T) {
	// The first of three nodes has all 300 keys, which it can share out equally.
	path := tree{"a.rdb": rdbOf(shard(numbered("user:%d", 1200, 100), 0, 3)[:300]), "b.rdb": rdbOf(nil), "c.rdb": rdbOf(nil)}.folder(t)
	args := []string{"plan", path, "--nodes", "3", "--by", "keys", "--tolerance", "0.1%", "--format", "html"}
	expect(t, args, "The fullest is node 0, with 3.000 × its fair share before the plan, and 1.000 after it.", ">100 → 33.3 %<", ">0 → 33.3 %<", `"owner moved"`)
	expect(t, append(args, "--remove", "0"), "The plan is to empty node 0.", ">100 → 0 %<", ">0 → 50.0 %<")
}

func TestOutWritesChartsBesideTheMarkdown(t *testing.T) {
	folder := t.TempDir()
	inputs := []string{writeKeys(t, skewedKeys()), writeFile(t, "keys.txt", "a\nb\n")}
	for i, measures := range [][]string{{"bytes", "keys"}, {"keys"}} {
		expect(t, []string{"keys", inputs[i], "--out", folder, "--top", "3"})
		markdown := readFile(t, filepath.Join(folder, "analyze-keys.md"))
		for _, measure := range []string{"bytes", "keys"} {
			name := "analyze-keys-slots-by-" + measure + ".svg"
			_, err := os.Stat(filepath.Join(folder, name))
			if want := slices.Contains(measures, measure); (err == nil) != want || strings.Contains(markdown, "]("+name+")") != want {
				t.Errorf("report %d: want %s: %v; the file: %v; the Markdown:\n%s", i, name, want, err, markdown)
			}
		}
	}
}
