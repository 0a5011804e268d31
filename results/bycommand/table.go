package bycommand

import (
	"cmp"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results/assess"
	"slotbench/results/tables"
)

// maxCommands is the number of commands that people are shown. CSV has all.
const maxCommands = 12

// Footnotes gives the table the marks of the report in which it stands.
type Footnotes interface {
	// Mark returns the mark of a system's figure, or "".
	Mark(system string, f assess.Figure) string
	// FewSamples returns the mark of tables.FewSamplesNote.
	FewSamples() string
	// Lines explains the marks that were given.
	Lines() []human.Line
}

// Sections returns a table with a row for each command and system, once for a terminal and once for
// the other media. A load of one command needs none.
func Sections(systemHead string, systems []System, notes Footnotes, role human.Role) []human.Section {
	commands := lists.GroupBy(rowsOf(systems), func(r row) string { return r.Name })
	if len(commands) < 2 {
		return nil
	}
	legend := human.Say(legendOf(systems))
	if rest := len(commands) - maxCommands; rest > 0 {
		requests := func(rows []row) int64 { return lists.SumOf(rows, func(r row) int64 { return r.Requests }) }
		slices.SortStableFunc(commands, func(a, b []row) int { return cmp.Compare(requests(b), requests(a)) })
		commands = commands[:maxCommands]
		legend = append(legend, human.Say("--format csv-operations has "+human.Counted(rest, "more command")+".")...)
	}
	heads := slices.Concat([]string{"ops/s"}, assess.PublishedLatencies, []string{"errors"})
	wide := human.NewTable(append([]string{"command", systemHead}, heads...)...).Texts(1)
	narrow := human.NewTable(append([]string{"command"}, heads...)...) // a folded table repeats only one column
	short, names := tables.ShortNames(lists.Map(systems, func(s System) string { return s.Name }))
	if len(systems) == 1 {
		names = nil
	}
	for _, r := range slices.Concat(commands...) {
		cells := r.cells(notes)
		wide.Add(append([]string{r.Name, r.system.Name}, cells...)...)
		label := r.Name
		if len(systems) > 1 {
			label += ", " + short[r.system.Name]
		}
		narrow.Add(append([]string{label}, cells...)...)
	}
	const title = "Throughput and latency by command"
	legend = append(notes.Lines(), legend...)
	return []human.Section{
		{Only: human.OnTerminal, Role: role, Title: title, Table: narrow.WithoutEmpty(), Notes: append(names, legend...)},
		{Only: human.OffTerminal, Role: role, Title: title, Table: wide.WithoutEmpty(), Notes: legend},
	}
}

func (r row) cells(notes Footnotes) []string {
	cells := []string{human.Number(r.OpsPerSec)}
	if !assess.RateIsChosen(r.system.Runs[0]) { // otherwise that figure is the peak
		cells[0] += notes.Mark(r.system.Name, r.system.Figure("throughput"))
	}
	for _, metric := range assess.PublishedLatencies {
		cells = append(cells, r.latencyText(metric, notes))
	}
	if r.Errors == 0 {
		return append(cells, "")
	}
	return append(cells, human.Count(r.Errors))
}

func (r row) latencyText(metric string, notes Footnotes) string {
	if r.Response.Count == 0 {
		return human.None
	}
	text := human.Micros(assess.Named(metric).Of(r.Response))
	if whole := r.system.Figure(metric); r.isLowerBound(metric, whole) && !whole.HidesBound() {
		text = "≥" + text
	}
	mark := notes.Mark(r.system.Name, r.system.Figure(metric))
	if mark == "" && r.hasTooFew(metric) {
		mark = notes.FewSamples()
	}
	return text + mark
}

// legendOf says which requests the rows describe.
func legendOf(systems []System) string {
	text := "Each row covers the whole run"
	if repeated := lists.Find(systems, func(s *System) bool { return len(s.Runs) > 1 }); repeated != nil {
		text = "Rates are typical, latencies of all runs"
		if repeated.PoolsRates {
			text = "Each row covers all runs together"
		}
	}
	if slices.ContainsFunc(systems, func(s System) bool { return len(s.Runs) > 0 && len(s.Runs[0].Migrations) > 0 }) {
		text += ", including the migration"
	}
	if len(systems) == 1 {
		return text + "."
	}
	return text + ". Small differences may be chance."
}
