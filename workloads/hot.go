package workloads

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// hotColumns is the first line of a family's table of hot keys.
const hotColumns = "slot keys shape reads writes"

const (
	maxHotRows = 1 << 12
	hotWhole   = 1_000_000 // reads and writes are millionths
	// searchedKeys limits the search for a key in a slot, if the family has no slots. Among
	// so many keys, one slot in 3,000 has none.
	searchedKeys = 1 << 17
)

// hotRow is a row of that table; docs/reference/workload-keys.md explains the columns.
type hotRow struct {
	slot, keys, shape int64
	shares            [2]int64 // of the reads, and of the writes
}

// parseHot reads the table of a family that has a number of shapes.
func parseHot(text string, shapes int) (rows []hotRow, err error) {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	names := strings.Fields(hotColumns)
	if !slices.Equal(strings.Fields(lines[0]), names) || len(lines)-1 > maxHotRows {
		return nil, fmt.Errorf("want the line %q, and at most %d rows below it", hotColumns, maxHotRows)
	}
	least := [...]int64{0, 1, 0, 0, 0}
	most := [...]int64{int64(slot.DefaultCount) - 1, MaxKeys, int64(shapes), hotWhole, hotWhole}
	var reads, writes int64
	for i, line := range lines[1:] {
		cells := strings.Fields(line)
		if len(cells) != len(names) {
			return nil, fmt.Errorf("row %d has %d cells, want %d", i+1, len(cells), len(names))
		}
		var n [len(most)]int64
		for j, cell := range cells {
			if j == 0 && cell == "-" {
				n[j] = NoSlot
			} else if n[j], err = strconv.ParseInt(cell, 10, 64); err != nil || n[j] < least[j] || n[j] > most[j] {
				return nil, fmt.Errorf("row %d: %s is %q; want %d to %d", i+1, names[j], clip(cell), least[j], most[j])
			}
		}
		if n[0] == NoSlot && n[2] == 0 {
			return nil, fmt.Errorf("row %d has neither a slot nor a shape", i+1)
		}
		rows = append(rows, hotRow{n[0], n[1], n[2], [2]int64{n[3], n[4]}})
		reads += n[3]
		writes += n[4]
	}
	if max(reads, writes) > hotWhole {
		return nil, errors.New("the reads or the writes add up to more than a million; they are millionths")
	}
	return rows, nil
}

func (f *Family) hotRows() ([]hotRow, error) {
	if f.Hot == "" {
		return nil, nil
	}
	return parseHot(f.Hot, strings.Count(strings.TrimSpace(f.Shapes), "\n"))
}

// hotKeys gives some keys of a family a share of its requests, before its popularity
// spreads the others. Which keys these are does not depend on the seed.
type hotKeys struct {
	runs    []keyRun
	choices [2]choice  // for reads and writes: an index of runs, or len(runs) for none
	weights [2]float64 // of the operations that read and write the family
}

// keyRun holds keys with consecutive numbers or, with a shaping, with consecutive places in it.
type keyRun struct {
	first, count int64
	shaping      *shaping
}

func (r *keyRun) key(i int64) int64 {
	if r.shaping != nil {
		return r.shaping.holder(r.first + i)
	}
	return r.first + i
}

// keysOfShape returns some keys of a shape. If it has none, as with few keys, all stand in.
func (f *family) keysOfShape(shape, most int64) keyRun {
	g := f.shaping
	keys := g.shapes[shape].Keys
	if keys == 0 {
		return keyRun{count: f.keys}
	}
	return keyRun{first: g.ends[shape] - keys, count: min(keys, most), shaping: g}
}

// newHotKeys finds keys for the rows in a family whose names and shapes are compiled, and
// gives them their shapes.
func newHotKeys(f *family, rows []hotRow) *hotKeys {
	h := &hotKeys{}
	bySlot := f.runsBySlot()
	taken := map[int64]int64{} // number of single keys by slot
	for _, row := range rows {
		if row.slot == NoSlot {
			h.runs = append(h.runs, f.keysOfShape(row.shape-1, row.keys))
			continue
		}
		at := nearestSlot(bySlot, row.slot)
		run := bySlot[at]
		if row.keys == 1 {
			run.first += taken[at] % run.count
			taken[at]++
		}
		run.count = min(run.count, row.keys)
		if row.shape > 0 {
			run.first = f.shaping.claim(run.first, int(row.shape-1), bySlot[at])
			run.count = 1
		}
		h.runs = append(h.runs, run)
	}
	for i := range h.choices {
		shares := lists.Map(rows, func(r hotRow) float64 { return float64(r.shares[i]) })
		h.choices[i] = newChoice(append(shares, hotWhole-lists.Sum(shares)))
	}
	return h
}

// runsBySlot returns the keys of each slot or, if the family has no slots, one of them.
func (f *family) runsBySlot() []keyRun {
	runs := make([]keyRun, slot.DefaultCount)
	if g := f.tags; g != nil && g.slots != nil {
		for s := range runs {
			first := g.first[g.bySlot[s]]
			runs[s] = keyRun{first: first, count: g.first[g.bySlot[s+1]] - first}
		}
		return runs
	}
	var key []byte
	for n := int64(0); n < f.keys; n += max(1, f.keys/searchedKeys) {
		var s slot.Slot
		key, s = f.appendKey(key[:0], n)
		runs[s] = keyRun{first: n, count: 1}
	}
	return runs
}

// nearestSlot returns the nearest slot that has a key. Nodes own ranges of slots, so it is
// likely on the same node.
func nearestSlot(runs []keyRun, wanted int64) int64 {
	for distance := int64(0); ; distance++ {
		for _, s := range [...]int64{wanted - distance, wanted + distance} {
			if s >= 0 && s < int64(len(runs)) && runs[s].count > 0 {
				return s
			}
		}
	}
}

// writeIndex returns 0 for a read and 1 for a write.
func writeIndex(write bool) int {
	if write {
		return 1
	}
	return 0
}

// drawKey returns the number of a key of a family, for a read or a write.
func (s *stream) drawKey(f *family, write bool) int64 {
	if h := f.hot; h != nil {
		if i := h.choices[writeIndex(write)].draw(&s.random); i < len(h.runs) {
			return h.runs[i].key(int64(s.random.below(uint64(h.runs[i].count))))
		}
	}
	return f.popularity.draw(&s.random, &s.cursors[f.index], s.index, s.program.streams)
}

// addTo changes the probabilities of a popularity to those with the hot keys. Both may be nil.
func (h *hotKeys) addTo(probabilities []float64) []float64 {
	if h == nil || probabilities == nil || h.weights == [2]float64{} {
		return probabilities
	}
	shares := make([]float64, len(h.runs)+1)
	for i, weight := range h.weights {
		for row, share := range h.choices[i].shares() {
			shares[row] += share * weight / lists.Sum(h.weights[:])
		}
	}
	for n := range probabilities {
		probabilities[n] *= shares[len(h.runs)]
	}
	for row, run := range h.runs {
		for n := range run.count {
			probabilities[run.key(n)] += shares[row] / float64(run.count)
		}
	}
	return probabilities
}
