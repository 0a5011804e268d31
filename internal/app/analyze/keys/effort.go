package keys

import (
	"fmt"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/commandtime"
	"slotbench/internal/text/human"
)

// The table of commands has the busiest nodes, and the costliest commands of each.
const (
	maxEffortNodes    = 6
	maxEffortCommands = 2
)

// effortSection shows on which commands the sorted nodes spent their time.
func effortSection(nodes []commandtime.Node) human.Section {
	s := human.Section{Title: "The costliest commands of the primaries (INFO commandstats)"}
	t := human.NewTable("node", "command", "calls", "of the time").Texts(1).Named("commands")
	for _, n := range nodes[:min(len(nodes), maxEffortNodes)] {
		for _, c := range n.Commands[:min(len(n.Commands), maxEffortCommands)] {
			t.Put(human.Text("node", n.Addr), human.Text("command", report.Printable(c.Name)), human.Value("requests", c.Calls, human.Count),
				human.Value("busy_share", float64(c.Micros)/1e6/n.Seconds, human.Percent))
			s.Table = t
		}
	}
	if s.Table != nil {
		s.Notes = human.Say("The other tables count only requests that name a slot, and each as one, whatever it costs.")
	}
	return s
}

// busiestNode names the first of the sorted nodes if it is far busier than the others.
func busiestNode(nodes []commandtime.Node) []human.Line {
	if !commandtime.StandsOut(nodes) {
		return nil
	}
	n := &nodes[0]
	text := fmt.Sprintf("%s is the busiest node: it spent at least %s of the time in commands, most in %s.",
		n.Addr, human.Percent(n.Busy()), report.Printable(n.Commands[0].Name))
	return []human.Line{{Text: text, Tone: human.Fair}}
}
