package keys

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/commandtime"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
)

// Document implements report.Report. The gates and groups that the user has asked for follow the
// opening lines. Below groups, a terminal shows the rest only with --details.
func (r *Report) Document() *human.Document {
	doc := r.overview()
	grouped := r.groupSections()
	if grouped != nil && !r.details {
		keepOffTerminal(doc.Sections[1:])
		grouped = append(grouped, human.Section{Only: human.OnTerminal, Gap: true, Lead: human.Say("Add --details for the report on all keys.")})
	}
	if r.Gates != nil {
		grouped = slices.Insert(grouped, 0, gate.Section(r.Gates))
	}
	doc.Sections = slices.Insert(doc.Sections, 1, grouped...)
	return doc
}

// overview returns the report on all keys. A terminal shows slots, nodes, types and hash tags
// only with --details.
func (r *Report) overview() *human.Document {
	doc := &human.Document{Title: "Keyspace by key pattern, slot and node"}
	add := func(sections ...human.Section) { doc.Sections = append(doc.Sections, sections...) }
	memory, surprising := r.memorySection()
	commands, hot := effortSection(r.Efforts), commandtime.StandsOut(r.Efforts)
	if r.Keys == 0 && r.Ops == 0 {
		lead := slices.Concat(busiestNode(r.Efforts), human.Say(r.describeNone()), r.usedMemory())
		add(human.Section{Lead: lead}, r.PatternSummary(r.Patterns), memory, commands, r.clientsSection())
		return doc
	}
	var treemap, outline human.Section
	if r.Prefixes != nil && len(r.Prefixes.Tree) > 0 {
		treemap, outline = r.Prefixes.PageSections()
	}
	belowPrefix := r.Prefixes != nil && r.Prefixes.Prefix != "" && !r.details
	add(human.Section{Lead: r.lead()}, r.PatternSummary(r.Patterns), r.tableSection())
	actual := r.actualSection()
	if r.serversLead() {
		add(actual)
		actual = human.Section{}
		treemap.Title = "Key patterns" // or it would seem to show the servers
	}
	balance := r.balanceSection()
	if len(r.ByNodes) > 0 { // it is the answer
		add(balance)
		balance = human.Section{}
	}
	var later []human.Section
	if r.serversLead() && !r.nodesGiven { // they show assumed nodes
		later = append(later, r.picturesSection())
	} else if !belowPrefix {
		add(r.picturesSection())
	}
	add(treemap)
	addIf := func(matters bool, s human.Section) {
		if matters {
			add(s)
		} else {
			later = append(later, report.Detail(s))
		}
	}
	addIf(surprising, memory)
	addIf(hot, commands)
	addIf(r.clientsMatter(), r.clientsSection())
	if len(r.Threads) > 0 {
		matters := r.hotThread() != nil || r.supposesThreads()
		addIf(matters, r.threadBalanceSection())
		addIf(matters, r.threadsSection())
	}
	if r.Prefixes != nil {
		kinds := r.Prefixes.Section(r.kindRows)
		kinds.Title += r.ofSelection()
		add(kinds)
		if belowPrefix {
			add(outline)
			return doc
		}
	}
	add(r.databasesSection())
	for i := range doc.Sections { // Markdown folds what follows, except for the nodes
		doc.Sections[i].Role = cmp.Or(doc.Sections[i].Role, human.Evidence)
	}
	add(r.adviceSections()...)
	add(actual, r.barsSection(), balance)
	add(later...)
	add(report.Detail(human.Section{Title: "Inputs", Notes: human.Say(r.describeInputs()...)}))
	for _, s := range r.detailSections() {
		if !r.details {
			s.Only = human.OffTerminal
		}
		add(s)
	}
	if !r.details {
		add(r.nextSteps()...)
	}
	add(outline)
	return doc
}

func (r *Report) detailSections() []human.Section {
	nodes := r.nodesSection()
	if !r.serversLead() || r.nodesGiven {
		nodes.Role = human.Answer // Markdown does not fold the figures behind the slot skew
	}
	all := append([]human.Section{nodes}, r.attributionSections()...)
	all = append(all, r.slotsSection(), r.hottestSection())
	return append(append(all, r.valueSections()...), r.tagsSection())
}

// notableExpiredShare is the share of keys or bytes from which the lead mentions expired keys.
const notableExpiredShare = 0.01

// lead returns the report's opening lines: the slot skew, the count and size of all
// keys, and what is known of their memory. The answer comes first.
func (r *Report) lead() []human.Line {
	all := human.Say(r.describeAll())
	if r.memoryLeads() {
		return slices.Concat(all, r.totalsLead(), r.skewLead(), r.tagsLead(), r.threadLead())
	}
	skews := slices.Concat(r.skewLead(), r.actualLead())
	if r.serversLead() {
		skews = slices.Concat(r.actualLead(), r.skewLead())
	}
	return slices.Concat(skews, busiestNode(r.Efforts), all, r.tagsLead(), r.totalsLead(), r.threadLead())
}

// totalsLead returns the lines on the operations, on keys that never expire, have expired or are
// idle, and on the servers' own figure.
func (r *Report) totalsLead() (lines []human.Line) {
	if r.HasOps && r.LoggedRequests == 0 && !r.OpsAreMicros {
		lines = append(lines, human.Say("They get "+human.Counted(r.Ops, "operation")+".")...)
	}
	if v := r.Values; v != nil {
		for _, t := range v.TTLs {
			if t.TTL == keyset.NoTTL.String() {
				lines = append(lines, human.Say(r.describeTotal(neverExpire(t.Keys), t.Total, v.ForeverError))...)
			}
			if t.TTL == keyset.Expired.String() && max(report.Share(t.Keys, r.Keys), report.Share(t.Bytes, r.Bytes)) >= notableExpiredShare {
				lines = append(lines, human.Say(r.describeTotal(r.hadExpired(), t.Total, keyset.Total{}))...)
			}
		}
		if v.Idle != nil && (v.Idle.Keys > 0 || r.Measured == 0) {
			lines = append(lines, human.Say(r.describeTotal(notUsed(v.Idle.Keys), *v.Idle, v.IdleError))...)
		}
	}
	return append(lines, r.usedMemory()...)
}

// onlyWatched reports whether the keys are just those that MONITOR showed, and
// not all that the servers hold.
func (r *Report) onlyWatched() bool {
	return r.monitor > 0 && !slices.ContainsFunc(r.Read, func(in inputReport) bool { return in.Format != keyset.Monitor.String() })
}

// describeNone returns the sentence on inputs without keys.
func (r *Report) describeNone() string {
	if r.onlyWatched() {
		return fmt.Sprintf("No key was requested in %s.", r.monitored)
	}
	return report.NoKeys
}

// describeAll returns the sentence on all keys.
func (r *Report) describeAll() string {
	if r.Keys == 0 && r.LoggedOps > 0 {
		return fmt.Sprintf("%s, after which none of their keys is left.", human.Counted(r.LoggedOps, "operation"))
	}
	text := human.Counted(r.Keys, "key")
	if r.HasBytes && r.Keys == 1 {
		text += " takes " + human.Bytes(r.Bytes)
	} else if r.HasBytes {
		text += " take " + human.Bytes(r.Bytes)
	}
	if r.onlyWatched() {
		text += " requested in " + r.monitored.String()
	}
	if r.supposed {
		text += " in " + human.Counted(len(r.Inputs), "file")
	} else if r.serversLead() {
		text += " on " + human.Counted(len(r.Actual.Nodes), "server")
	} else if r.UnknownNodes > 0 {
		text += " in the input"
	} else if len(r.ByNodes) > 0 { // the slot skew has named the sizes
		text += " in all"
	} else if r.Assumed && len(r.Nodes) > 1 {
		text += " on " + r.describeSizes() + " assumed nodes"
	} else {
		text += " on " + human.Counted(len(r.Nodes), "node")
	}
	switch {
	case r.BytesError > 0:
		text += fmt.Sprintf(" (an estimate: ± %s)", human.Bytes(r.BytesError))
	case r.ByLength:
		text += " (a rough estimate)"
	}
	return text + "."
}

// ofSelectedKeys follows a share if only some keys were read.
const ofSelectedKeys = " of the selected keys"

// ofSelection returns the end of a title above shares, or "" if all keys were read.
func (r *Report) ofSelection() string {
	if !r.narrowed {
		return ""
	}
	return " (shares" + ofSelectedKeys + ")"
}

// neverExpire returns the words that follow a number of keys without a time to live.
func neverExpire(keys uint64) string {
	if keys == 1 {
		return "never expires"
	}
	return "never expire"
}

// hadExpired returns the words that follow a number of expired keys. They name the time, unless it is the input's own.
func (r *Report) hadExpired() string {
	if r.ExpiredByUnix == 0 {
		return "had already expired"
	}
	return "had expired by " + time.Unix(r.ExpiredByUnix, 0).UTC().Format("2006-01-02 15:04") + " UTC, when analyze read the input"
}

// notUsed returns the words that follow a number of idle keys.
func notUsed(keys uint64) string {
	if keys == 1 {
		return "was not used for 30 days"
	}
	return "were not used for 30 days"
}

// describeTotal returns a sentence on some keys. Guesses may make their sums wrong
// by doubt.
func (r *Report) describeTotal(what string, t, doubt keyset.Total) string {
	text := fmt.Sprintf("%s %s", human.Counted(t.Keys, "key"), what)
	if r.HasBytes {
		text += fmt.Sprintf(": %s, %s of the memory", human.Bytes(t.Bytes), human.Percent(report.Share(t.Bytes, r.Bytes)))
		if r.narrowed {
			text += ofSelectedKeys
		} else if r.usedMemory() != nil { // the next line speaks of the server's memory
			text += " of all keys"
		}
	}
	if doubt.Keys > 0 {
		text += fmt.Sprintf(" (± %s, %s)", human.Counted(doubt.Keys, "key"), human.Bytes(doubt.Bytes))
	}
	return text + "."
}

// adviceSections returns the findings. On a terminal each is a section, so that a short screen
// leaves out the least important ones, instead of scrolling the slot skew away.
func (r *Report) adviceSections() []human.Section {
	title := "Findings" + r.ofSelection()
	items := lists.Map(r.Advice, func(a advice) human.Line { return human.Item(a.Text) })
	sections := []human.Section{{Only: human.OffTerminal, Title: title, Lead: items}}
	for i, a := range r.Advice {
		s := human.Section{Only: human.OnTerminal, Role: human.Detail, Lead: []human.Line{human.Item(cmp.Or(a.brief, a.Text))}}
		if i == 0 {
			s.Title = title
			s.Role = human.Body
		}
		sections = append(sections, s)
	}
	return sections
}

// balanceSection returns a table with a row for each measure and number of nodes. It compares the
// skew of the nodes with that of random hashing, and names the cause.
func (r *Report) balanceSection() human.Section {
	s := human.Section{Role: human.Detail, Title: "Slot skew"}
	several := len(r.ByNodes) > 0
	if len(r.Nodes) < 2 && !several && r.covered == nil {
		return s
	}
	if r.Assumed {
		s.Title += " of " + r.describeSizes() + " assumed nodes"
	}
	if r.covered != nil {
		s.Title += ", among the covered ones"
	}
	if several || commandtime.StandsOut(r.Efforts) { // the bars show neither
		s.Role = human.Body
	}
	t := human.NewTable("nodes", "by", "fullest node", "slot skew", "by chance", "because of").Numbers(0).Texts(1, 5).Named("skew")
	count := func(nodes int) human.Cell {
		shown := ""
		if several {
			shown = human.Count(nodes)
		}
		return human.Shown(shown)
	}
	withCluster := func(last human.Cell, nodes int) human.Cell {
		return last.With("nodes", nodes).With("covered_slots", r.CoveredSlots)
	}
	for i, own := range r.Skew.known() {
		for _, size := range r.sizes() {
			if !r.hasSkew(size) || i >= len(size.Skew.known()) {
				t.PutHidden(report.Data("metric", own.by).With("node", "").With("skew_ratio", report.Known(0.0, false)),
					chanceCell(0, 0), withCluster(new(attributionReport).causeCell(), size.Count))
				continue
			}
			n := size.Skew.known()[i]
			if n.MaxOverMean == 0 {
				continue // the logged commands deleted every key, so there is no load
			}
			cause := size.causes(n.measure).causeCell()
			if r.leadHasEveryCause() {
				cause.Text = ""
			}
			t.Put(count(size.Count), human.Text("metric", n.by), size.Nodes[n.Fullest].cell(),
				human.Value("skew_ratio", n.MaxOverMean, human.Ratio), chanceCell(n.BandLow, n.BandHigh),
				withCluster(cause, size.Count))
		}
	}
	if commandtime.StandsOut(r.Efforts) {
		n := &r.Efforts[0]
		mean := lists.SumOf(r.Efforts, func(n commandtime.Node) float64 { return n.Busy() }) / float64(len(r.Efforts))
		t.Put(count(len(r.Efforts)), human.Text("metric", "time"), human.Text("node", n.Addr), human.Value("skew_ratio", n.Busy()/mean, human.Ratio),
			human.Shown(human.None), withCluster(human.Text("cause", report.Printable(n.Commands[0].Name)), len(r.Efforts)))
	}
	s.Table = t.WithoutEmpty()
	return s
}

// leadHasEveryCause reports whether the cause in the report's first line is that of all measures.
func (r *Report) leadHasEveryCause() bool {
	if len(r.ByNodes) > 0 || r.covered != nil || commandtime.StandsOut(r.Efforts) {
		return false
	}
	own, causes := r.ownSize(), map[string]bool{}
	for _, n := range r.Skew.known() {
		causes[own.causes(n.measure).causeCell().Text] = true
	}
	return len(causes) == 1
}

// chanceCell returns the band of random hashing, which is unknown if high is 0.
func chanceCell(low, high float64) human.Cell {
	band := human.None
	if high > 0 {
		band = human.Ratio(low) + "–" + human.Ratio(high)
	}
	return human.Shown(band).With("chance_low_ratio", report.Known(low, high > 0)).With("chance_high_ratio", report.Known(high, high > 0))
}

// nodesSection lists the nodes by the headline's measure. Its CSV is always by keys.
func (r *Report) nodesSection() human.Section {
	s := r.nodesBy(r.shown.by)
	s.Table.Data = r.nodesBy(keyset.Keys).Table.Data
	return s
}

func (r *Report) nodesBy(m keyset.Measure) human.Section {
	load := func(n nodeReport) uint64 { return m.Of(n.Keys, n.Bytes, n.Ops) }
	total := lists.SumOf(r.Nodes, load)
	s := human.Section{Title: "Nodes"}
	nodes := r.Nodes
	if len(nodes) > report.MaxNodeRows {
		nodes = slices.Clone(nodes)
		slices.SortStableFunc(nodes, func(a, b nodeReport) int { return cmp.Compare(load(b), load(a)) })
		s.Title = fmt.Sprintf("Nodes (the %d fullest of %s)", report.MaxNodeRows, human.Count(len(r.Nodes)))
	}
	s.Table = human.NewTable("node", "name", "range", "slots", "keys", "bytes", "ops", "of "+m.String(), "× mean").Numbers(0).Texts(1, 2).Named("nodes")
	for _, n := range nodes {
		row := append([]human.Cell{
			human.Shown(strconv.Itoa(n.Node)).With("node", n.name()), human.Shown(n.Addr + n.File),
			report.Guess(r.SlotsGuessed, human.Value("ranges", n.Range, report.Shorten)),
			report.Guess(r.SlotsGuessed, human.Value("slots", n.Slots, human.Count).With("slots_guessed", r.SlotsGuessed).With("covered_slots", r.CoveredSlots)),
		}, r.Loads(n.Keys, n.Bytes, n.Ops)...)
		share := report.Share(load(n), total)
		s.Table.Put(append(row, human.Shown(human.Percent(share)).With("keys_share", n.KeysShare),
			report.If(r.hasSkew(r.ownSize()), human.Shown(human.Ratio(share*float64(len(r.Nodes)))).With("keys_skew_ratio", n.OverMean)))...)
	}
	s.Table = report.First(report.MaxNodeRows, s.Table)
	return s
}

// name returns the node's address, or else its file or its number.
func (n *nodeReport) name() string { return cmp.Or(n.Addr, n.File, strconv.Itoa(n.Node)) }

// cell names the node in a column where a bare number would read as a count.
func (n *nodeReport) cell() human.Cell {
	return human.Shown(cmp.Or(n.Addr, n.File, "node "+strconv.Itoa(n.Node))).With("node", n.name())
}

// slotsSection returns a table with a column for each slot count and measure.
// The values expected from random hashing are in parentheses.
func (r *Report) slotsSection() human.Section {
	s := human.Section{Title: "Slots (in brackets: what random hashing of single keys gives)", Table: human.NewTable("").Named("spread")}
	rows := [][]string{
		{"fullest over mean"}, {""}, {"empty slots"}, {"coefficient of variation"},
		{"share of the fullest 1 %"}, {"share of the fullest 12 %"},
	}
	add := func(n int, by string, k *rebalance.SlotSkew) {
		if k == nil {
			return
		}
		name := human.Count(n) + " by " + by
		s.Table.Columns = append(s.Table.Columns, human.Column{Head: name})
		for i, cell := range []string{
			human.Ratio(k.MaxOverMean), "(" + human.Ratio(k.BandLow) + "–" + human.Ratio(k.BandHigh) + ")",
			withExpected(float64(k.Empty), k.ExpectedEmpty, func(x float64) string { return human.Count(uint64(x + 0.5)) }),
			withExpected(k.CV, k.ExpectedCV, human.Ratio),
			withExpected(k.Top1Share, k.ExpectedTop1Share, human.Percent),
			withExpected(k.Top12Share, k.ExpectedTop12Share, human.Percent),
		} {
			rows[i] = append(rows[i], cell)
		}
		s.Table.PutHidden(report.Data("slots", n).With("metric", by).With("skew_ratio", k.MaxOverMean).
			With("chance_low_ratio", k.BandLow).With("chance_high_ratio", k.BandHigh).With("empty_slots", k.Empty).With("variation_ratio", k.CV).
			With("gini", k.Gini).With("top_1_percent_share", k.Top1Share).With("top_12_percent_share", k.Top12Share).With("chi_square_z", k.ChiSquareZ))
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

// hottestSection lists the hottest slots. Its CSV goes on with all others, if they were asked for.
func (r *Report) hottestSection() human.Section {
	t := human.NewTable("slot", "node", "keys", "bytes", "ops", "share", "× mean", "mostly").Numbers(0).Names(7).Named("slots")
	putRanked(t, r.shown.slots, slices.Concat(r.Hottest, r.otherSlots), r.slotCells)
	return human.Section{Title: "Hottest slots by " + r.shown.by.String(), Table: t.WithoutEmpty()}
}

// putRanked fills a table with one ranking for people, and another for CSV.
func putRanked[T any](t *human.Table, shown, exported []T, cells func(T) []human.Cell) {
	for _, row := range shown {
		t.Put(cells(row)...)
	}
	t.Data = nil
	for _, row := range exported {
		t.PutHidden(cells(row)...)
	}
}

func (r *Report) slotCells(h hotSlot) []human.Cell {
	node, number := "", h.Node
	if h.Node != slot.NoOwner && (!r.SlotsGuessed || h.Keys > 0) {
		node = r.Nodes[h.Node].name()
		number = r.Nodes[h.Node].Node
	}
	return slices.Concat(
		[]human.Cell{human.Value("slot", h.Slot, strconv.Itoa), human.Shown(strconv.Itoa(number)).With("node", node)},
		r.Loads(h.Keys, h.Bytes, h.Ops),
		[]human.Cell{human.Value("load_share", h.Share, human.Percent), human.Value("skew_ratio", h.OverMean, human.Ratio), human.Text("cause", h.Cause)})
}

func (r *Report) tagsSection() human.Section {
	total := &r.TagTotal
	if total.TaggedKeys == 0 {
		return human.Section{}
	}
	tags := human.Counted(total.Known, "different tag")
	if total.Error > 0 {
		tags = "more than " + tags
	}
	t := human.NewTable("tag", "slot", "keys", "bytes", "ops", "share").Names(0).Named("tags")
	putRanked(t, r.shown.tags, r.Tags, func(tag tagReport) []human.Cell {
		row := append([]human.Cell{human.Value("tag", tag.Tag, report.Shorten), human.Value("slot", tag.Slot, strconv.Itoa)}, r.Loads(tag.Keys, tag.Bytes, tag.Ops)...)
		return append(row, human.Value("load_share", tag.Share, human.Percent))
	})
	lead := human.Say(human.Counted(total.TaggedKeys, "key") + " with " + tags + ".")
	return human.Section{Title: "Heaviest hash tags by " + r.shown.tagsBy.String(), Lead: lead, Table: t.WithoutEmpty()}
}
