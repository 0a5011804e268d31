package bycommand

import (
	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/tables"
)

// OutcomesName is the name of the table of outcomes, and the ID of its section.
const OutcomesName = "outcomes"

// Outcomes returns a row for each system, command and name of its replies. The counts are sums over
// the system's runs. The only system of a report needs no name.
func Outcomes(systems []System) human.Section {
	t := human.NewTable("", "command", "outcome", "replies", "share").Texts(1, 2)
	for _, s := range systems {
		system := human.Shown("")
		if s.Name != "" {
			system = human.Text("system", s.Name)
		}
		var all []results.OutcomeCount
		for _, rec := range s.Runs {
			all = append(all, rec.Totals.Outcomes...)
		}
		for _, command := range lists.GroupBy(all, func(o results.OutcomeCount) string { return o.Operation }) {
			total := repliesOf(command)
			for _, runs := range lists.GroupBy(command, func(o results.OutcomeCount) string { return o.Name }) {
				replies := repliesOf(runs)
				share := tables.If(total > 0, float64(replies)/float64(total))
				t.Put(system, human.Text("command", runs[0].Operation), human.Text("outcome", runs[0].Name),
					human.Value("replies", replies, human.Count), human.OptionalValue("share", share, human.Percent))
			}
		}
	}
	if len(t.Rows) == 0 {
		return human.Section{}
	}
	section := human.Section{ID: OutcomesName, Gap: true, Table: t.Named(OutcomesName).WithoutEmpty()}
	if systems[0].Name != "" {
		section.Title = "Outcomes by command"
		section.Role = human.Answer
	}
	return section
}

func repliesOf(outcomes []results.OutcomeCount) int64 {
	return lists.SumOf(outcomes, func(o results.OutcomeCount) int64 { return o.Count })
}
