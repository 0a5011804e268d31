package report

import "slotbench/internal/text/human"

// Pattern is a key pattern in a flat list, in which each key counts once.
type Pattern struct {
	Pattern string   `json:"pattern"`
	Type    string   `json:"type,omitempty"`
	Keys    uint64   `json:"keys"`
	Bytes   uint64   `json:"bytes"`
	Ops     uint64   `json:"ops"`
	Forever *uint64  `json:"keys_without_ttl"` // null if that is unknown
	Margin  *float64 `json:"margin_share"`     // the relative error of an estimate; null if that is unknown
}

// Others is the name of the keys that no listed pattern has.
const Others = "others"

// PatternSummary returns the summary of a report on key patterns.
func (t *Totals) PatternSummary(patterns []Pattern) human.Section {
	s := Summary()
	for _, p := range patterns {
		row := append([]human.Cell{Data("pattern", p.Pattern).With("type", p.Type)}, t.Loads(p.Keys, p.Bytes, p.Ops)...)
		s.Table.PutHidden(append(row, Data("keys_without_ttl", p.Forever).With("margin_share", p.Margin))...)
	}
	return s
}
