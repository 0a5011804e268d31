package plan

import (
	"fmt"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// Giant is a heavy slot, with what makes it heavy.
type Giant struct {
	Slot     slot.Slot `json:"slot"`
	Load     float64   `json:"load"`
	Share    float64   `json:"slot_share"`          // of the load of all slots
	Tag      string    `json:"tag,omitempty"`       // its heaviest hash tag
	TagShare float64   `json:"tag_share,omitempty"` // Tag's share of Load (a lower bound)
	Key      string    `json:"key,omitempty"`       // the key that has most of Load

	noun string // "key", or "channel" if Key is one
}

// GiantIn describes a slot. loads holds the load of every slot by the measure m.
func GiantIn(s *keyset.Summary, m Measure, loads []float64, at slot.Slot) Giant {
	g := Giant{Slot: at, Load: loads[at], Share: loads[at] / lists.Sum(loads)}
	count, by := slot.Count(len(loads)), keyset.Measure(m)
	for _, tag := range s.Tags.Top(s.Tags.Len()) {
		share := float64(by.Of(tag.Keys, tag.Bytes, tag.Ops)) / g.Load
		if share > g.TagShare && count.FromCRC(tag.ID.CRC()) == at {
			g.Tag = report.Printable(tag.Text)
			g.TagShare = share
			if tag.Text == "" {
				g.Tag = report.Unnamed(tag.ID)
			}
		}
	}
	for _, k := range s.Heavy.By(by) {
		if count.FromCRC(k.ID.CRC()) == at && !k.Unnamed && 2*float64(k.Load(by)) > g.Load {
			g.noun = k.Noun()
			g.Key = report.Printable(k.Text)
		}
	}
	return g
}

// leastCause is the share of a slot from which a hash tag explains its load.
const leastCause = 0.25

// Cause returns a sentence that names the key or hash tag behind the load, or "".
func (g *Giant) Cause() string {
	switch {
	case g.Key != "":
		return fmt.Sprintf("Most of that is the %s %s.", g.noun, report.Shorten(g.Key))
	case g.TagShare >= leastCause:
		return fmt.Sprintf("Hash tag {%s} has %s of that.", report.Shorten(g.Tag), human.Percent(g.TagShare))
	}
	return ""
}
