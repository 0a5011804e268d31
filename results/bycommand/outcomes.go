package bycommand

import (
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/combine"
	"slotbench/results/tables"
)

// OutcomesName is the name of the table of outcomes, and the ID of its section.
const OutcomesName = "outcomes"

// Outcomes returns a row for each system, command and name of its replies. The counts are sums over
// the system's runs. The only system of a report needs no name.
func Outcomes(systems []System) human.Section {
	t := human.NewTable("", "command", "outcome", "replies", "share", "rate", "before", "in migration").Texts(1, 2).Shortening(0, 1, 2)
	var runs []*results.Record
	for _, s := range systems {
		runs = append(runs, s.Runs...)
		system := human.Shown("")
		if s.Name != "" {
			system = human.Text("system", s.Name)
		}
		for _, o := range combine.Outcomes(s.Runs) {
			cells := []human.Cell{
				system, human.Text("command", o.Operation), human.Text("outcome", o.Name),
				human.Value("replies", o.Count, human.Count), human.OptionalValue("share", o.Share, human.Percent),
				human.Value("replies_per_s", o.PerSec, human.Rate),
			}
			t.Put(append(cells, migrationCells(o, s.Runs)...)...)
		}
	}
	if len(t.Rows) == 0 {
		return human.Section{}
	}
	section := human.Section{ID: OutcomesName, Gap: true, Table: t.Named(OutcomesName).WithoutEmpty()}
	section.Notes = append(unmatchedNotes(runs), unlikeNotes(systems)...)
	if slices.ContainsFunc(runs, hasUncountedRequests) {
		section.Notes = append(section.Notes, human.Line{Text: uncountedNote(runs)})
	}
	if systems[0].Name != "" {
		section.Title = "Outcomes by command"
		section.Role = human.Answer
	}
	return section
}

// migrationCells returns the shares of an outcome before the migrations of some runs with iterations, and in them.
func migrationCells(o results.OutcomeCount, runs []*results.Record) []human.Cell {
	during := slices.Concat(lists.Map(runs, assess.OutcomesInMigration)...)
	if len(during) == 0 || runs[0].Totals.Iterations == nil {
		return []human.Cell{human.Shown(""), human.Shown("")}
	}
	cell := func(period string, all []results.OutcomeCount) human.Cell {
		ofCommand := lists.Where(all, func(other results.OutcomeCount) bool { return other.Operation == o.Operation })
		replies := assess.ShareOf(assess.OutcomeMetric(o.Name), ofCommand)
		return human.OptionalValue("share_"+period, tables.If(replies.Among > 0, replies.Share()), human.Percent).With("replies_"+period, replies.Count)
	}
	return []human.Cell{cell("before", slices.Concat(lists.Map(runs, assess.OutcomesBeforeMigration)...)), cell("during", during)}
}

// uncountedNote explains why a limiter may allow nothing: its quota was gone before the measurement.
func uncountedNote(runs []*results.Record) string {
	const note = "Requests before the measurement are not counted, but may have changed the keys. "
	if slices.ContainsFunc(runs, func(rec *results.Record) bool { return rec.SlowStartRequests > 0 }) {
		return note + "With --rate N --warmup 0s, only those of the slow start remain, which guards a server with other data."
	}
	return note + "To send none, use --rate N --warmup 0s."
}

// hasUncountedRequests reports whether a run with outcomes sent its load before the measurement too.
func hasUncountedRequests(rec *results.Record) bool {
	return len(rec.Totals.Outcomes) > 0 && (rec.Probe != nil || rec.Config.WarmupSeconds > 0 || rec.SlowStartRequests > 0)
}

// unlikeShares is the difference between two systems' shares of an outcome from which their requests
// are not the same work.
const unlikeShares = 0.05

// unlikeNotes returns a note if replies have decided what was sent, and the systems' replies differ.
func unlikeNotes(systems []System) []human.Line {
	branches := func(rec *results.Record) bool {
		return rec.Totals.ConditionalPerSec() > 0 || rec.Totals.MeanStepWaitSeconds() > 0
	}
	if !slices.ContainsFunc(systems, func(s System) bool { return slices.ContainsFunc(s.Runs, branches) }) {
		return nil
	}
	all := slices.Concat(lists.Map(systems, func(s System) []results.OutcomeCount { return combine.Outcomes(s.Runs) })...)
	for _, same := range lists.GroupBy(all, func(o results.OutcomeCount) [2]string { return [2]string{o.Operation, o.Name} }) {
		shares := lists.Map(same, func(o results.OutcomeCount) float64 { return lists.ValueOr(o.Share, 0) })
		if slices.Max(shares)-slices.Min(shares) >= unlikeShares {
			return human.Say("The outcomes differ, so equal ops/s are not equal work: compare their rates, as --primary " +
				assess.OutcomeMetric(same[0].Name) + " does.")
		}
	}
	return nil
}

// unmatchedNotes returns a note about the commands whose replies were all "other", if there are any.
func unmatchedNotes(runs []*results.Record) []human.Line {
	unmatched := lists.Where(combine.Outcomes(runs), func(o results.OutcomeCount) bool {
		return o.Name == "other" && lists.ValueOr(o.Share, 0) == 1
	})
	if len(unmatched) == 0 {
		return nil
	}
	commands := lists.Map(unmatched, func(o results.OutcomeCount) string { return o.Operation })
	return human.Say(fmt.Sprintf("No reply to %s matched an outcome; the form is NAME: REPLY, as in ok: 1", human.Enumerate(commands, "or")))
}
