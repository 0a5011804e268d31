package bycommand

import (
	"slotbench/internal/text/human"
	"slotbench/results/combine"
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
		for _, o := range combine.Outcomes(s.Runs) {
			t.Put(system, human.Text("command", o.Operation), human.Text("outcome", o.Name),
				human.Value("replies", o.Count, human.Count), human.OptionalValue("share", o.Share, human.Percent))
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
