package report

import (
	"math"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
)

// evictionRows returns the keys that each system evicted in its median run, if any system has evicted some.
func (h *headline) evictionRows() []row {
	count := func(title, name string, of func(results.Evictions) int64) row {
		inRun := func(rec *results.Record) float64 { return float64(of(orZero(rec.Evictions))) }
		if !slices.ContainsFunc(h.records(), func(rec *results.Record) bool { return inRun(rec) > 0 }) {
			return row{}
		}
		return h.counts(title, func(c *column) cell {
			if slices.ContainsFunc(c.records, evictedUncounted) {
				return cell{}
			}
			each := lists.Map(c.records, inRun)
			keys := int64(math.Ceil(lists.Median(each)))
			shown := cell{text: human.Count(keys), values: []human.Field{valueOf(name, keys)}}
			if most := int64(slices.Max(each)); keys == 0 && most > 0 {
				shown.text += " to " + human.Count(most)
			}
			return shown
		})
	}
	return []row{
		count("evicted keys", "evicted_keys", func(e results.Evictions) int64 { return e.Measured }),
		count("evicted before measuring", "evicted_keys_before", func(e results.Evictions) int64 { return e.Before }),
	}
}

// evictedUncounted reports whether a run has evicted keys, but lacks their number.
func evictedUncounted(rec *results.Record) bool {
	return rec.Evictions == nil && assess.HasEvicted(rec)
}
