package main

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/text/human"
)

// document returns the report in a readable form, with the answer first. The
// rest follows only with --details.
func (r *report) document() *human.Document {
	doc := &human.Document{Title: "Keyset over slots and nodes"}
	if r.Keys == 0 && r.Ops == 0 {
		return emptyDocument(doc.Title, r.Partial)
	}
	doc.Sections = []human.Section{{Lead: r.lead()}}
	if r.Prefixes != nil {
		doc.Sections = append(doc.Sections, r.Prefixes.section(r.kindRows))
		if r.Prefixes.Prefix != "" && !r.details {
			return doc
		}
	}
	doc.Sections = append(doc.Sections, r.adviceSection(), r.balanceSection(), human.Section{Notes: r.remarks()})
	if !r.details {
		doc.Sections = append(doc.Sections, r.nextSteps())
		return doc
	}
	doc.Sections = append(doc.Sections, r.nodesSection())
	doc.Sections = append(doc.Sections, r.attributionSections()...)
	doc.Sections = append(doc.Sections, r.slotsSection(), r.hottestSection(), r.heat())
	doc.Sections = append(doc.Sections, r.valueSections()...)
	if r.TagTotal.TaggedKeys > 0 {
		doc.Sections = append(doc.Sections, r.tagsSection())
	}
	return doc
}

// emptyDocument returns a report on an empty keyset.
func emptyDocument(title string, partial bool) *human.Document {
	return &human.Document{Title: title, Sections: []human.Section{{Lead: append(partialWarning(partial), human.Say(noKeys)...)}}}
}

// noKeys is the text of a report on an empty keyset.
const noKeys = "There are no keys."

// partialWarning returns a warning if the inputs were not read to their end.
func partialWarning(partial bool) []human.Line {
	if !partial {
		return nil
	}
	return []human.Line{{Text: "PARTIAL: the inputs were not read to their end.", Tone: human.Bad}}
}

// lead returns the report's opening lines: the count and size of all keys, of
// those that never expire, and of idle ones.
func (r *report) lead() []human.Line {
	text := human.Counted(r.Keys, "key")
	if r.HasBytes {
		text += fmt.Sprintf(" take %s", human.Bytes(r.Bytes))
	}
	text += fmt.Sprintf(" on %s.", human.Counted(len(r.Nodes), "node"))
	if r.Keys == 0 && r.LoggedOps > 0 {
		text = fmt.Sprintf("%s, after which none of their keys is left.", human.Counted(r.LoggedOps, "operation"))
	}
	lines := append(partialWarning(r.Partial), human.Say(text)...)
	if r.Values == nil {
		return lines
	}
	for _, t := range r.Values.TTLs {
		if t.TTL == keyset.NoTTL.String() {
			lines = append(lines, human.Say(r.describeTotal("never expire", t.Total))...)
		}
	}
	if r.Values.Idle != nil {
		lines = append(lines, human.Say(r.describeTotal("were not used for 30 days", *r.Values.Idle))...)
	}
	return lines
}

func (r *report) describeTotal(what string, t keyset.Total) string {
	text := fmt.Sprintf("%s %s", human.Counted(t.Keys, "key"), what)
	if r.HasBytes {
		text += fmt.Sprintf(": %s, %s of the memory", human.Bytes(t.Bytes), human.Percent(shareOf(t.Bytes, r.Bytes)))
	}
	return text + "."
}

func (r *report) adviceSection() human.Section {
	return human.Section{Title: "Worth a change", Lead: lists.Map(r.Advice, func(a advice) human.Line { return human.Item(a.Text) })}
}

// balanceSection returns a table with a row for each measure. It compares the
// skew of the nodes with that of random hashing, and names the cause.
func (r *report) balanceSection() human.Section {
	s := human.Section{Title: "Balance of the nodes"}
	if len(r.Nodes) < 2 {
		return s
	}
	s.Table = human.NewTable("by", "in all", "fullest node", "over mean", "by chance", "because of").Texts(5)
	for i, n := range r.Skew.known() {
		if n.MaxOverMean == 0 {
			continue // the logged commands deleted every key, so there is no load
		}
		band, because := human.None, ""
		if n.BandHigh > 0 {
			band = human.Ratio(n.BandLow) + "–" + human.Ratio(n.BandHigh)
		}
		if i < len(r.Attribution) {
			because = r.Attribution[i].mainCause(r.Keys)
		}
		s.Table.Add(n.by, human.Count(n.measure.Of(r.Keys, r.Bytes, r.Ops)), r.Nodes[n.Fullest].name(), human.Ratio(n.MaxOverMean), band, because)
	}
	return s
}

// remarks returns notes that a reader needs to interpret the figures.
func (r *report) remarks() (notes []human.Line) {
	if r.OrphanSlots > 0 {
		notes = append(notes, human.Say(fmt.Sprintf("No node owns %s, which hold %s.", human.Counted(r.OrphanSlots, "slot"), human.Counted(r.OrphanKeys, "key")))...)
	}
	notes = append(notes, human.Say(r.describeInputs()...)...)
	if r.QuotedLines > 0 && r.QuotedLines < int64(r.Keys) {
		notes = append(notes, human.Say(fmt.Sprintf("Only %s in quotes, which analyze removed. If the quotes belong to the keys, use --input raw.", areLines(r.QuotedLines)))...)
	}
	if r.BadLines > 0 {
		notes = append(notes, human.Line{Text: human.Counted(r.BadLines, "bad line") + " left out.", Tone: human.Fair})
	}
	return notes
}

func areLines(n int64) string {
	if n == 1 {
		return "1 line is"
	}
	return human.Count(n) + " lines are"
}

// cells returns the cells of those measures that the inputs contain.
func (r *report) cells(keys, bytes, ops string) []string {
	cells := []string{keys}
	if r.HasBytes {
		cells = append(cells, bytes)
	}
	if r.HasOps {
		cells = append(cells, ops)
	}
	return cells
}

// maxNodeRows is the largest number of nodes in a table. If there are more, the
// table shows the fullest.
const maxNodeRows = 48

func (r *report) nodesSection() human.Section {
	s := human.Section{Title: "Nodes"}
	nodes := r.Nodes
	if len(nodes) > maxNodeRows {
		nodes = slices.Clone(nodes)
		slices.SortStableFunc(nodes, func(a, b nodeReport) int { return cmp.Compare(b.Keys, a.Keys) })
		nodes = nodes[:maxNodeRows]
		s.Title = fmt.Sprintf("Nodes (the %d fullest of %s)", maxNodeRows, human.Count(len(r.Nodes)))
	}
	heads := append([]string{"node", "range", "slots"}, r.cells("keys", "bytes", "ops")...)
	s.Table = human.NewTable(append(heads, "keys share", "over mean")...).Texts(1)
	if len(nodes) > 0 && nodes[0].Addr == "" {
		s.Table.Numbers(0)
	}
	for _, n := range nodes {
		row := append([]string{n.name(), shorten(n.Range), human.Count(n.Slots)}, r.cells(human.Count(n.Keys), human.Count(n.Bytes), human.Count(n.Ops))...)
		s.Table.Add(append(row, human.Percent(n.KeysShare), human.Ratio(n.OverMean))...)
	}
	return s
}

// name returns the node's number, and its address if that is known.
func (n *nodeReport) name() string {
	if n.Addr == "" {
		return strconv.Itoa(n.Node)
	}
	return fmt.Sprintf("%d %s", n.Node, n.Addr)
}

// slotsSection returns a table with a column for each slot count and measure.
// The values expected from random hashing are in parentheses.
func (r *report) slotsSection() human.Section {
	s := human.Section{Title: "Slots (in brackets: what random hashing gives)", Table: human.NewTable("")}
	rows := [][]string{{"fullest over mean"}, {""}, {"empty slots"}, {"coefficient of variation"}, {"Gini coefficient"}, {"share of the fullest 1 %"}, {"share of the fullest 12 %"}, {"χ², as z"}}
	add := func(n int, by string, k *rebalance.SlotSkew) {
		if k == nil {
			return
		}
		name := human.Count(n) + " by " + by
		s.Table.Columns = append(s.Table.Columns, human.Column{Head: name})
		for i, cell := range []string{
			human.Ratio(k.MaxOverMean), "(" + human.Ratio(k.BandLow) + "–" + human.Ratio(k.BandHigh) + ")",
			withExpected(float64(k.Empty), k.ExpectedEmpty, func(x float64) string { return human.Count(uint64(x + 0.5)) }),
			withExpected(k.CV, k.ExpectedCV, human.Ratio), withExpected(k.Gini, k.ExpectedGini, human.Ratio),
			withExpected(k.Top1Share, k.ExpectedTop1Share, human.Percent), withExpected(k.Top12Share, k.ExpectedTop12Share, human.Percent),
			signed(k.ChiSquareZ),
		} {
			rows[i] = append(rows[i], cell)
		}
		s.Lead = append(s.Lead, human.Say(fmt.Sprintf("%s: %s.", name, k.Reading))...)
	}
	for i := range r.BySlots {
		b := &r.BySlots[i]
		add(b.Slots, "keys", &b.Skew)
		add(b.Slots, "bytes", b.BytesSkew)
		add(b.Slots, "ops", b.OpsSkew)
	}
	s.Table.Rows = rows
	return s
}

// withExpected formats a value, followed in parentheses by the value expected
// from random hashing, if that is known.
func withExpected(seen, expected float64, format func(float64) string) string {
	if expected == 0 {
		return format(seen)
	}
	return fmt.Sprintf("%s (%s)", format(seen), format(expected))
}

func (r *report) hottestSection() human.Section {
	heads := append([]string{"slot", "node"}, r.cells("keys", "bytes", "ops")...)
	t := human.NewTable(append(heads, "share", "over mean", "mostly")...).Numbers(0)
	t.Names(len(t.Columns) - 1)
	for _, h := range r.Hottest {
		row := append([]string{strconv.Itoa(h.Slot), strconv.Itoa(h.Node)}, r.cells(human.Count(h.Keys), human.Count(h.Bytes), human.Count(h.Ops))...)
		t.Add(append(row, human.Percent(h.Share), human.Ratio(h.OverMean), h.Cause)...)
	}
	return human.Section{Title: "Hottest slots by " + r.RankedBy, Table: t.WithoutEmpty()}
}

func (r *report) tagsSection() human.Section {
	total := &r.TagTotal
	text := fmt.Sprintf("%s have a hash tag. ", human.Counted(total.TaggedKeys, "key"))
	if total.TaggedKeys == 1 {
		text = "1 key has a hash tag. "
	}
	if total.Error > 0 {
		text += fmt.Sprintf("There are too many different tags to count each: the %s below are lower bounds, and up to %s too low.", r.RankedBy, human.Count(total.Error))
	} else if r.NamesLeftOut {
		text += fmt.Sprintf("%s. A tag that several parts contain counts once for each.", human.Counted(total.Known, "different tag"))
	} else {
		text += fmt.Sprintf("%s, counted exactly.", human.Counted(total.Known, "different tag"))
	}
	if total.LongTags > 0 {
		text += fmt.Sprintf(" The ranking leaves out %s whose tags are too long.", human.Counted(total.LongTags, "key"))
	}
	heads := append([]string{"tag", "slot"}, r.cells("keys", "bytes", "ops")...)
	t := human.NewTable(append(heads, "share")...).Names(0)
	for _, tag := range r.Tags {
		row := append([]string{shorten(tag.Tag), strconv.Itoa(tag.Slot)}, r.cells(human.Count(tag.Keys), human.Count(tag.Bytes), human.Count(tag.Ops))...)
		t.Add(append(row, human.Percent(tag.Share))...)
	}
	return human.Section{Title: "Heaviest hash tags by " + r.RankedBy, Lead: human.Say(text), Table: t}
}

// maxNameRunes limits the length of a tag or template in a table.
const maxNameRunes = 48

func shorten(name string) string {
	runes := []rune(name)
	if len(runes) <= maxNameRunes {
		return name
	}
	return string(runes[:maxNameRunes]) + "…"
}

// The map shows the 16384 slots as heatRows lines of heatColumns cells.
const (
	heatRows    = 8
	heatColumns = 64
	heatCells   = heatRows * heatColumns
)

// heat draws a map of the slots, and marks ranges with more or fewer keys than
// random hashing would give them.
func (r *report) heat() human.Section {
	perCell, mean := len(r.clientSlotKeys)/heatCells, float64(r.Keys)/heatCells
	var cells []byte
	for keys := range slices.Chunk(r.clientSlotKeys, perCell) {
		cells = append(cells, heatCharacter((float64(lists.Sum(keys))-mean)/math.Sqrt(mean)))
	}
	s := human.Section{Title: "Map of the slots by keys"}
	if string(cells) == strings.Repeat(".", heatCells) {
		s.Lead = human.Say(fmt.Sprintf("Each of the %d ranges of %d slots is within ±4σ of random hashing.", heatCells, perCell))
		return s
	}
	for first := 0; first < heatCells; first += heatColumns {
		s.Drawing = append(s.Drawing, fmt.Sprintf("%6d %s", first*perCell, cells[first:first+heatColumns]))
	}
	s.Lead = human.Say(fmt.Sprintf("Each character stands for %d slots: . within ±4σ of random hashing, - below, + above, # from 16σ, @ from 64σ.", perCell))
	return s
}

// heatCharacter returns the character for a cell that deviates from random
// hashing by the given number of standard deviations. With random hashing,
// fewer than one map in a hundred has a cell beyond four standard deviations.
func heatCharacter(deviations float64) byte {
	switch {
	case deviations >= 64:
		return '@'
	case deviations >= 16:
		return '#'
	case deviations >= 4:
		return '+'
	case deviations >= -4:
		return '.'
	}
	return '-'
}

// sheet returns the whole report, with every slot. The column "kind" names what
// a row describes: total, skew, node, type, ttl, tag, prefix (a kind of keys,
// or a group of kinds) or slot (one slot, for the slot count in the row). The
// column "value" holds the skew, the elements of a type, or the share of a
// prefix or tag. Rows of kind skew also have the band of random hashing, if it
// is known.
func (r *report) sheet() [][]string {
	s := newSheet("kind", "slot_count", "name", "slot", "keys", "bytes", "ops", "keys_share", "value", "band_low", "band_high", "error", "never_expire")
	s.add(map[string]string{"kind": "total", "keys": formatUint(r.Keys), "bytes": formatUint(r.Bytes), "ops": formatUint(r.Ops), "error": strconv.FormatInt(r.BadLines, 10)})
	r.addSkew(s)
	for _, n := range r.Nodes {
		s.add(map[string]string{
			"kind": "node", "slot_count": strconv.Itoa(n.Slots), "name": strconv.Itoa(n.Node), "slot": n.Range,
			"keys": formatUint(n.Keys), "bytes": formatUint(n.Bytes), "ops": formatUint(n.Ops), "keys_share": formatFloat(n.KeysShare),
		})
	}
	r.Values.addTo(s)
	for _, t := range r.Tags {
		s.add(map[string]string{
			"kind": "tag", "name": human.SheetText(t.Tag), "slot": strconv.Itoa(t.Slot),
			"keys": formatUint(t.Keys), "bytes": formatUint(t.Bytes), "ops": formatUint(t.Ops), "value": formatFloat(t.Share), "error": formatUint(t.Error),
		})
	}
	if r.Prefixes != nil {
		s.addKinds(r.Prefixes.Tree)
	}
	for _, b := range r.BySlots {
		for at, keys := range b.Histogram {
			row := map[string]string{"kind": "slot", "slot_count": strconv.Itoa(b.Slots), "slot": strconv.Itoa(at), "keys": formatUint(keys)}
			if b.BytesHistogram != nil {
				row["bytes"] = formatUint(b.BytesHistogram[at])
			}
			if b.OpsHistogram != nil {
				row["ops"] = formatUint(b.OpsHistogram[at])
			}
			s.add(row)
		}
	}
	return s.rows
}

// addSkew adds the skew of the nodes and of the slots.
func (r *report) addSkew(s *sheetRows) {
	add := func(slots int, name string, value, low, high float64) {
		row := map[string]string{"kind": "skew", "slot_count": strconv.Itoa(slots), "name": name, "value": formatFloat(value)}
		if high > 0 {
			row["band_low"], row["band_high"] = formatFloat(low), formatFloat(high)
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
		s.add(map[string]string{"kind": "type", "name": t.Type + "/" + t.Encoding, "keys": formatUint(t.Keys), "bytes": formatUint(t.Bytes), "value": formatUint(t.Elements)})
	}
	for _, t := range v.TTLs {
		s.add(map[string]string{"kind": "ttl", "name": t.TTL, "keys": formatUint(t.Keys), "bytes": formatUint(t.Bytes)})
	}
}
