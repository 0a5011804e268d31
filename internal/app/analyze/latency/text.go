package latency

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/app/diagnosis"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results/overtime"
	runreport "slotbench/results/report"
)

// The limits of the document. JSON and CSV have every row.
const (
	maxRows    = 10 // of a table of nodes or slow commands
	maxFailing = 3  // nodes whose failures the answer describes
	// The causes in the answer take at most causeLines lines of causeColumns.
	causeLines   = 6
	causeColumns = 80
)

// Tables names the tables that a report may have besides its summary.
var Tables = []string{"gates", "stalls", "slow-log", "slow-log-before", "counters", "events", "commands", "account", overtime.NodesName}

// Document implements report.Report.
func (r *Report) Document() *human.Document {
	d := *r.Diagnosis
	d.NotRead = nil // the notices have that
	parts := runreport.DiagnosisSections(&d)
	causes, stalls, account := parts[0], parts[1], parts[2]
	if len(d.Causes) == 0 {
		causes = human.Section{}
	}
	sections := []human.Section{
		{Lead: r.answer()},
		gate.Section(r.Gates),
		account,
		report.Detail(human.Section{Title: "Latency of PINGs", Table: r.nodeTable(), Notes: r.nodeNotes()}),
		{Title: "What to do", Lead: r.remedies()},
		report.Detail(r.connectionsSection()),
		r.seriesSection(),
		{Only: human.InCSV, Table: overtime.NodesTable(r.NodeSeries)},
		r.timelineSection(),
		report.Detail(causes),
		stalls,
		report.Detail(slowLogSection("slow-log", "The slow log during the measurement", r.SlowLog)),
	}
	sections = append(sections, r.Before.sections(r.product)...)
	return &human.Document{Title: "Latency of " + r.URL, Sections: sections}
}

// answer says what happened, and why.
func (r *Report) answer() []human.Line {
	lines := slices.Concat(r.failureLines(), r.findings(), r.migrationLines(), r.largeItems())
	if len(r.Diagnosis.TargetCauses()) == 0 && len(r.SlowLog) > 0 {
		lines = append(lines, human.Line{Text: "Meanwhile the slow log gained " + describeLog(r.SlowLog) + "."})
	}
	if len(r.Before.SlowLog) > 0 {
		lines = append(lines, human.Line{Text: "From before this measurement, the slow log holds " + describeLog(r.Before.SlowLog) + "."})
	}
	return lines
}

// findings names the causes of the slow PINGs, or says that there are none.
func (r *Report) findings() []human.Line {
	d := r.Diagnosis
	if text := runreport.DiagnosisText(d, causeLines, causeColumns); text != "" {
		return []human.Line{{Text: text, Tone: human.Strong}}
	}
	if r.failed() > 0 {
		return nil
	}
	if r.pings() == 0 {
		return human.Say("No PING was sent.")
	}
	slowest := human.Micros(highest(slices.MaxFunc(r.Nodes, byMax)))
	if d.StallCount > 0 {
		text := fmt.Sprintf("No cause found for %s in %s, of up to %s. The slowest PING took %s.",
			human.Counted(d.StallCount, "stall"), human.Seconds(r.Seconds), human.Millis(r.longestStall().Millis), slowest)
		for _, own := range d.Causes {
			text += " There were " + own.Text + "."
		}
		return human.Say(text)
	}
	return []human.Line{{Text: fmt.Sprintf("No stall in %s: the slowest of %s took %s.", human.Seconds(r.Seconds), human.Counted(r.pings(), "PING"), slowest), Tone: human.Good}}
}

// largeItems says what took much of a node's time, unless a cause on that node does.
func (r *Report) largeItems() []human.Line {
	var texts []string
	for _, a := range r.Diagnosis.Accounts {
		if items := diagnosis.LargeItems(a); len(items) > 0 && r.causesOn(a.Node) == "" {
			texts = append(texts, fmt.Sprintf("Of %s, %s spent %s.", human.Seconds(a.Seconds), a.Node, human.Enumerate(items, "and")))
		}
	}
	if len(texts) > maxFailing {
		texts = []string{fmt.Sprintf("%s %d more nodes were busy too.", texts[0], len(texts)-1)}
	}
	return human.Say(texts...)
}

func highest(n Node) float64 { return *cmp.Or(n.MaxUS, new(float64)) }

func byMax(a, b Node) int { return cmp.Compare(highest(a), highest(b)) }

// failureLines describes the nodes that have failed PINGs, or got none.
func (r *Report) failureLines() (lines []human.Line) {
	for _, n := range r.Nodes {
		if text := n.describeFailures(); text != "" {
			lines = append(lines, human.Line{Text: text, Tone: human.Bad})
		}
	}
	if more := len(lines) - maxFailing; more > 1 {
		lines = append(lines[:maxFailing], human.Line{Text: fmt.Sprintf("%d more nodes have failed.", more), Tone: human.Bad})
	}
	return lines
}

func (n Node) describeFailures() string {
	errors := strings.Join(n.errors(), ", ")
	switch {
	case n.Skipped != "":
		return "Not measured: " + n.Skipped + "."
	case n.Failed == 0:
		return ""
	case !n.Answered():
		return fmt.Sprintf("%s answered no PING (%s).", n.Addr, errors)
	}
	longest := slices.MaxFunc(n.Outages, func(a, b Outage) int { return cmp.Compare(a.Millis, b.Millis) })
	when := fmt.Sprintf("for %s from second %.1f on", human.Millis(longest.Millis), longest.AtSeconds)
	if len(n.Outages) > 1 {
		when = fmt.Sprintf("in %d outages, the longest %s", len(n.Outages), when)
	}
	did := "failed"
	if n.Restarted {
		did = "restarted, and failed"
	} else if n.Replica && slices.Contains(n.errors(), "LOADING") {
		did = "loaded its data again, as in a full sync, and failed"
	}
	return fmt.Sprintf("%s %s %s (%s), %s.", n.Addr, did, human.Counted(n.Failed, "PING"), errors, when)
}

// errors lists the ways in which the node's PINGs failed.
func (n Node) errors() (classes []string) {
	for _, o := range n.Outages {
		for _, class := range o.Errors {
			classes = addOnce(classes, class)
		}
	}
	return classes
}

func (r *Report) nodeTable() *human.Table {
	t := human.NewTable("node", "PINGs", "failed", "min", "p50", "p99", "max").Names(0).Named(human.Summary)
	outcome, gates := gate.Cells(r.Gates)
	worst := slices.SortedStableFunc(slices.Values(r.Nodes), func(a, b Node) int { return cmp.Or(cmp.Compare(b.Failed, a.Failed), byMax(b, a)) })
	worst = worst[:min(len(worst), maxRows)]
	for _, n := range r.Nodes {
		put := t.PutHidden
		if slices.ContainsFunc(worst, func(w Node) bool { return w.Addr == n.Addr }) {
			put = t.Put
		}
		last := human.OptionalValue("max_us", n.MaxUS, human.Micros).With("causes", r.causesOn(n.Addr)).
			With("connections", n.Connections)
		last.Fields = slices.Concat(last.Fields, outcome.Fields, gates.Fields)
		put(
			human.Shown(n.name()).With("node", n.Addr).With("replica", n.Replica).With("duration_s", r.Seconds),
			human.Value("requests", n.Pings, human.Count[int]),
			human.Value("errors", n.Failed, human.Count[int]),
			human.OptionalValue("min_us", n.MinUS, human.Micros),
			human.OptionalValue("p50_us", n.P50US, human.Micros),
			human.OptionalValue("p99_us", n.P99US, human.Micros),
			last,
		)
	}
	return t
}

// connectionsSection lists the open connections of the nodes that report them, the most first.
func (r *Report) connectionsSection() human.Section {
	nodes := lists.Where(r.Nodes, func(n Node) bool { return n.Connections != nil })
	if len(nodes) == 0 {
		return human.Section{}
	}
	slices.SortStableFunc(nodes, func(a, b Node) int { return cmp.Compare(*b.Connections, *a.Connections) })
	t := human.NewTable("node", "connections").Names(0)
	for _, n := range nodes[:min(len(nodes), maxRows)] {
		t.Add(n.name(), human.Count(*n.Connections))
	}
	note := "The most that were open at once, with those of analyze."
	if len(nodes) > maxRows {
		note += fmt.Sprintf(" These are %d of %d nodes; --format csv-summary has all.", maxRows, len(nodes))
	}
	return human.Section{Title: "Open connections", Table: t, Notes: human.Say(note)}
}

// causesOn names the causes of a node's stalls.
func (r *Report) causesOn(addr string) string {
	var labels []string
	for _, c := range r.Diagnosis.Causes {
		if c.Node == addr {
			labels = addOnce(labels, c.Label)
		}
	}
	return strings.Join(labels, "; ")
}

func (n Node) name() string {
	if n.Replica {
		return n.Addr + " (replica)"
	}
	return n.Addr
}

func (r *Report) nodeNotes() []human.Line {
	notes := human.Say(fmt.Sprintf("%d a second for %s. A stall may be missed if it is under %s, and may have begun that much before a PING met it.",
		r.Rate, human.Seconds(r.Seconds), human.Seconds(2/float64(r.Rate))))
	if len(r.Nodes) > maxRows {
		notes = append(notes, human.Say(fmt.Sprintf("These are the slowest %d of %d nodes; --format csv has all.", maxRows, len(r.Nodes)))...)
	}
	return notes
}

// lacksP99 reports whether a node has answered, but got too few PINGs for a p99.
func (r *Report) lacksP99() bool {
	return slices.ContainsFunc(r.Nodes, func(n Node) bool { return n.Answered() && n.P99US == nil })
}

// errorRemedies holds the advice for the errors of PINGs.
var errorRemedies = map[string]string{
	"BUSY":   "a script or function runs for longer than busy-reply-threshold: end it with SCRIPT KILL or FUNCTION KILL, and shorten it",
	"NOAUTH": "give the user and password that the node wants",
}

const otherErrorRemedy = "check that the node runs and that its address is reachable from here (--map), and read its log"

// remedies returns one remedy for each cause and each kind of error, or else the next step.
func (r *Report) remedies() []human.Line {
	var texts []string
	for _, c := range r.Diagnosis.TargetCauses() {
		if c.Remedy != "" {
			texts = addOnce(texts, c.Label+": "+c.Remedy+".")
		}
	}
	var others []string
	for _, n := range r.Nodes {
		if n.Restarted { // that is a cause
			continue
		}
		for _, class := range n.errors() {
			if remedy, has := errorRemedies[class]; has {
				texts = addOnce(texts, class+": "+remedy+".")
			} else if class == "LOADING" {
				texts = addOnce(texts, class+": "+diagnosis.LoadingRemedy(r.product)+".")
			} else {
				others = addOnce(others, class)
			}
		}
	}
	if len(others) > 0 {
		texts = append(texts, strings.Join(others, ", ")+": "+otherErrorRemedy+".")
	}
	if len(texts) > 0 || len(r.Diagnosis.TargetCauses()) > 0 {
		return lists.Map(texts, human.Item)
	}
	if r.Diagnosis.Unexplained != "" && len(r.MissingRights) > 0 {
		return human.Say("Allow the user " + strings.Join(r.MissingRights, " ") + ", and measure again.")
	}
	if r.Diagnosis.Unexplained != "" && !r.product.MainThread { // it may have no latency monitor
		return human.Say("Measure again for longer, and on the node's own host, which leaves out the network.")
	}
	if r.Diagnosis.Unexplained != "" {
		return human.Say("Measure again on the node's own host, which leaves out the network, and with latency-monitor-threshold set on the node.")
	}
	return human.Say("If it is slow at other times, measure then, or with a longer --duration. A higher --rate finds shorter stalls.")
}

// sentence returns a phrase with a capital letter and a full stop.
func sentence(phrase string) string {
	first, size := utf8.DecodeRuneInString(phrase)
	return string(unicode.ToUpper(first)) + phrase[size:] + "."
}
