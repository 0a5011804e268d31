package main

import (
	"strconv"

	"slotbench/internal/human"
)

// sheet returns the whole report, with every slot. The column "kind" names what
// a row describes: total, skew, node, type, ttl, tag, prefix (a kind of keys,
// or a group of kinds) or slot (one slot, for the slot count in the row). The
// column "value" holds the skew, the elements of a type, or the share of a
// prefix or tag. Rows of kind skew also have the band of random hashing, if it
// is known.
func (r *report) sheet() [][]string {
	s := newSheet("kind", "slot_count", "name", "slot", "keys", "bytes", "ops", "keys_share", "value", "band_low", "band_high", "error", "never_expire")
	s.add(map[string]string{"kind": "total", "keys": whole(r.Keys), "bytes": whole(r.Bytes), "ops": whole(r.Ops), "error": strconv.FormatInt(r.BadLines, 10)})
	r.addSkew(s)
	for _, n := range r.Nodes {
		s.add(map[string]string{
			"kind": "node", "slot_count": strconv.Itoa(n.Slots), "name": strconv.Itoa(n.Node), "slot": n.Range,
			"keys": whole(n.Keys), "bytes": whole(n.Bytes), "ops": whole(n.Ops), "keys_share": decimal(n.KeysShare),
		})
	}
	r.Values.addTo(s)
	for _, t := range r.Tags {
		s.add(map[string]string{
			"kind": "tag", "name": human.SheetText(t.Tag), "slot": strconv.Itoa(t.Slot),
			"keys": whole(t.Keys), "bytes": whole(t.Bytes), "ops": whole(t.Ops), "value": decimal(t.Share), "error": whole(t.Error),
		})
	}
	if r.Prefixes != nil {
		s.addKinds(r.Prefixes.Tree)
	}
	for _, b := range r.BySlots {
		for at, keys := range b.Histogram {
			row := map[string]string{"kind": "slot", "slot_count": strconv.Itoa(b.Slots), "slot": strconv.Itoa(at), "keys": whole(keys)}
			if b.BytesHistogram != nil {
				row["bytes"] = whole(b.BytesHistogram[at])
			}
			if b.OpsHistogram != nil {
				row["ops"] = whole(b.OpsHistogram[at])
			}
			s.add(row)
		}
	}
	return s.rows
}

// addSkew adds the skew of the nodes and of the slots.
func (r *report) addSkew(s *sheetRows) {
	add := func(slots int, name string, value, low, high float64) {
		row := map[string]string{"kind": "skew", "slot_count": strconv.Itoa(slots), "name": name, "value": decimal(value)}
		if high > 0 {
			row["band_low"], row["band_high"] = decimal(low), decimal(high)
		}
		s.add(row)
	}
	for _, n := range r.Skew.known() {
		add(len(r.clientSlotKeys), n.by+".node_max_over_mean", n.MaxOverMean, n.BandLow, n.BandHigh)
	}
	for _, b := range r.BySlots {
		k := &b.Skew
		add(b.Slots, "keys.slot_max_over_mean", k.MaxOverMean, k.BandLow, k.BandHigh)
		add(b.Slots, "keys.cv", k.CV, 0, 0)
		add(b.Slots, "keys.gini", k.Gini, 0, 0)
		add(b.Slots, "keys.top_1_percent_share", k.Top1Share, 0, 0)
		add(b.Slots, "keys.top_12_percent_share", k.Top12Share, 0, 0)
		add(b.Slots, "keys.entropy_bits", k.EntropyBits, 0, 0)
		add(b.Slots, "keys.chi_square", k.ChiSquare, 0, 0)
		add(b.Slots, "keys.chi_square_z", k.ChiSquareZ, 0, 0)
		add(b.Slots, "keys.empty_slots", float64(k.Empty), 0, 0)
	}
}

// addTo adds the types and times to live.
func (v *valuesReport) addTo(s *sheetRows) {
	if v == nil {
		return
	}
	for _, t := range v.Types {
		s.add(map[string]string{"kind": "type", "name": t.Type + "/" + t.Encoding, "keys": whole(t.Keys), "bytes": whole(t.Bytes), "value": whole(t.Elements)})
	}
	for _, t := range v.TTLs {
		s.add(map[string]string{"kind": "ttl", "name": t.TTL, "keys": whole(t.Keys), "bytes": whole(t.Bytes)})
	}
}
