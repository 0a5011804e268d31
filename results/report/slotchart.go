package report

import (
	"fmt"
	"slices"
	"strconv"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
	"slotbench/results"
)

// slotsPicture shows the requests by slot and node, or nothing if the record has none.
func slotsPicture(rec *results.Record) []human.Picture {
	loads := lists.Map(rec.Skew.Slots, func(ops int64) float64 { return float64(max(ops, 0)) })
	if lists.Sum(loads) == 0 {
		return nil
	}
	c := plot.Slots{
		Title:   "Requests by slot",
		Measure: "requests",
		Loads:   loads,
		Names:   slotTags(rec.Skew),
		Owners:  slotOwners(rec, func(n results.Node) []results.SlotRange { return n.Ranges }),
	}
	before := slotOwners(rec, func(n results.Node) []results.SlotRange { return n.RangesStart })
	if slices.Max(before) < 0 { // the ranges at the start are unknown
		before = c.Owners
	}
	if !slices.Equal(before, c.Owners) {
		c.OwnersBefore = before
	}
	c.Nodes = lists.Map(rec.Nodes, func(n results.Node) plot.SlotOwner { return plot.SlotOwner{Name: n.Addr} })
	c.Joined = max(0, len(rec.Nodes)-max(1, rec.NodesAtStart()))
	for s, owner := range before { // as in the slot skew
		if owner >= 0 {
			c.Nodes[owner].Load += loads[s]
		}
	}
	for i := range c.Nodes {
		if c.Nodes[i].Load > c.Nodes[c.Fullest].Load {
			c.Fullest = i
		}
	}
	c.Finding = slotsFinding(&c, before, rec)
	if skewIsNotTheUsers(rec) {
		c.Finding = generatedSkewText + " " + c.Finding
	}
	return picture("slots", c, hottestSlotsTable(rec))
}

// slotOwners returns the index of each slot's node, or -1 if none has it in its ranges.
func slotOwners(rec *results.Record, ranges func(results.Node) []results.SlotRange) []int {
	owners := slices.Repeat([]int{-1}, len(rec.Skew.Slots))
	for i, node := range rec.Nodes {
		for _, r := range ranges(node) {
			for s := max(0, r[0]); s <= min(r[1], len(owners)-1); s++ {
				owners[s] = i
			}
		}
	}
	return owners
}

// slotTags returns, by slot, the hash tag that has more than half of its requests.
func slotTags(k results.Skew) map[int]string {
	names := map[int]string{}
	for _, h := range k.HottestTags {
		if h.Tag != "" && h.Slot >= 0 && h.Slot < len(k.Slots) && 2*(h.Ops-h.Error) > k.Slots[h.Slot] {
			names[h.Slot] = "{" + h.Tag + "}"
		}
	}
	return names
}

// slotsFinding names the busiest node under the owners of the start. Its hottest slot or its number
// of slots is the cause if half of what the node has above the mean would go without that, as in analyze.
func slotsFinding(c *plot.Slots, owners []int, rec *results.Record) string {
	total := lists.SumOf(c.Nodes, func(n plot.SlotOwner) float64 { return n.Load })
	nodes := len(c.Nodes) - c.Joined
	if nodes < 2 || total == 0 {
		return fmt.Sprintf("The slots got %s.", human.Counted(int64(lists.Sum(c.Loads)), "request"))
	}
	busiest := c.Nodes[c.Fullest]
	which := "The busiest of %d nodes is"
	if c.OwnersBefore != nil {
		which = "Before the moves, the busiest of %d nodes is"
	}
	text := fmt.Sprintf(which+" %s, with %s of the requests.", nodes, busiest.Name, human.Percent(busiest.Load/total))
	hottest, most := 0, 0.0
	ownedShare := 0.0
	for s, load := range c.Loads {
		if owners[s] != c.Fullest {
			continue
		}
		if ownedShare += 1 / float64(len(c.Loads)); load > most {
			hottest, most = s, load
		}
	}
	slotExcess := most * (1 - 1/float64(nodes))
	ownedExcess := (total - most) * (ownedShare - 1/float64(nodes))
	nodeExcess := busiest.Load - total/float64(nodes)
	switch {
	case ownedShare*float64(nodes) > maxEqualSlots && ownedExcess >= max(slotExcess, nodeExcess/2):
		return text + " Cause: it owns more slots."
	case dominantText(rec) != "":
		return text + " Cause: " + dominantText(rec) + "."
	case !uneven(rec.Skew.Ops) || 2*slotExcess < nodeExcess:
		return text
	case skewIsNotTheUsers(rec):
		return text + fmt.Sprintf(" The load's own keys in slot %d cause that.", hottest)
	case c.Names[hottest] != "":
		return text + " Cause: the hash tag " + c.Names[hottest] + "."
	}
	return text + fmt.Sprintf(" Cause: slot %d.", hottest)
}

// hottestSlotsTable lists the slots with the most requests, and their latency if the record has it.
func hottestSlotsTable(rec *results.Record) *human.Table {
	t := human.NewTable("slot", "node", "requests", "share", "response p99").Numbers(0).Texts(1)
	for _, h := range rec.Skew.HottestSlot {
		p99 := ""
		if by := rec.BySlot; by != nil && h.Slot >= 0 && h.Slot < len(by.P99US) {
			p99 = human.Micros(by.P99US[h.Slot])
		}
		t.Add(strconv.Itoa(h.Slot), h.Node, human.Count(h.Ops), human.Percent(h.Share), p99)
	}
	return t.WithoutEmpty()
}
