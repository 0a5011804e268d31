package diff

import (
	"fmt"
	"math"

	"slotbench/internal/app/analyze/report"
)

// Sheet returns a row for the total, and for each kind, node and key.
func (r *Report) Sheet() [][]string {
	s := report.NewSheet("row", "name", "state", "growth", "growth_by_keys", "growth_by_size", "growth_error",
		"old_keys", "new_keys", "old_bytes", "new_bytes", "never_expire_share", "seconds")
	add := func(row, name string, growth float64, sums [4]uint64, more map[string]string) {
		more["row"] = row
		more["name"] = name
		more["growth"] = whole(growth)
		more["old_keys"] = report.Uint(sums[0])
		more["new_keys"] = report.Uint(sums[1])
		if r.byBytes {
			more["old_bytes"] = report.Uint(sums[2])
			more["new_bytes"] = report.Uint(sums[3])
		}
		s.Add(more)
	}
	total := map[string]string{"growth_error": whole(r.Error)}
	if r.Seconds > 0 {
		total["seconds"] = report.Float(r.Seconds)
	}
	add("total", "", r.Growth, [4]uint64{r.Old.Keys, r.New.Keys, r.Old.Bytes, r.New.Bytes}, total)
	for _, k := range r.Kinds {
		more := map[string]string{
			"state": k.State, "growth_by_keys": whole(k.ByKeys), "growth_by_size": whole(k.BySize), "growth_error": whole(k.Error),
		}
		if k.Forever != nil {
			more["never_expire_share"] = report.Float(*k.Forever)
		}
		add("kind", k.Name, k.Growth, [4]uint64{k.OldKeys, k.NewKeys, k.OldBytes, k.NewBytes}, more)
	}
	if t := r.Trend; t != nil {
		s.Add(map[string]string{"row": "trend", "name": "lasting", "growth": whole(t.Lasting.Bytes)})
		s.Add(map[string]string{"row": "trend", "name": "ending", "growth": whole(t.endingBytes())})
		s.Add(map[string]string{"row": "trend", "name": "one_time", "growth": whole(t.OneTimeBytes)})
	}
	if o := r.Outside; o != nil {
		s.Add(map[string]string{"row": "outside_keys", "growth": whole(o.Growth)})
	}
	for _, g := range r.Gates {
		s.Add(map[string]string{"row": "gate", "name": g.Gate, "state": g.Outcome})
	}
	for _, n := range r.Nodes {
		add("node", n.Name, n.Growth, [4]uint64{n.OldKeys, n.NewKeys, n.OldBytes, n.NewBytes}, map[string]string{})
	}
	for _, k := range r.Keys {
		cells := map[string]string{"row": "key", "name": k.Name, "state": Grew, "new_bytes": report.Uint(k.Bytes)}
		if k.OldBytes == 0 {
			cells["state"] = Appeared
		}
		if !k.AtMost {
			cells["old_bytes"] = report.Uint(k.OldBytes)
			cells["growth"] = report.Uint(k.Bytes - k.OldBytes)
		}
		s.Add(cells)
	}
	return s.Rows()
}

func whole(x float64) string { return fmt.Sprint(int64(math.Round(x))) }
