package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// The limits of the table of accounts. JSON has all nodes and commands.
const (
	maxAccounts        = 6
	maxAccountCommands = 3
)

// accountSection returns the table of where each node's time went. Of many nodes it shows
// those with a cause, and then the busiest.
func accountSection(d *results.Diagnosis) human.Section {
	if len(d.Accounts) == 0 {
		return human.Section{}
	}
	accounts := slices.Clone(d.Accounts)
	s := human.Section{Title: "Where the main thread's time went"}
	if !slices.ContainsFunc(accounts, func(a results.TimeAccount) bool { return a.OutsideSeconds != nil }) {
		s.Title = "What the nodes counted (the times of commands may overlap)"
	}
	if len(accounts) > maxAccounts {
		rank := func(a results.TimeAccount) float64 {
			busy := *cmp.Or(a.BusySeconds, a.CommandSeconds, new(0.0)) / a.Seconds
			if slices.ContainsFunc(d.Causes, func(c results.LatencyCause) bool { return c.Node == a.Node }) {
				return 1 + busy
			}
			return busy
		}
		slices.SortStableFunc(accounts, func(a, b results.TimeAccount) int { return cmp.Compare(rank(b), rank(a)) })
		s.Notes = human.Say(fmt.Sprintf("These are %d of %d nodes: those with a cause, and the busiest.", maxAccounts, len(accounts)))
	}
	s.Table = human.NewTable("node", "watched", "in commands", "other CPU", "not running", "CPU").Names(0).Named("account")
	for i, a := range accounts {
		put := s.Table.PutHidden
		if i < maxAccounts {
			put = s.Table.Put
			if text := joinTexts("; ", commandsText(a), changesText(a)); text != "" {
				s.Notes = append(s.Notes, human.Item(a.Node+": "+text))
			}
		}
		put(human.Text("node", a.Node), human.Value("duration_s", a.Seconds, human.Seconds),
			human.OptionalValue("command_s", a.CommandSeconds, human.Seconds),
			human.OptionalValue("outside_s", a.OutsideSeconds, human.Seconds),
			human.OptionalValue("not_running_s", a.NotRunningSeconds, human.Seconds),
			human.OptionalValue("busy_s", a.BusySeconds, human.Seconds).With("commands", commandsText(a)).With("changes", changesText(a)))
	}
	return s
}

func joinTexts(separator string, texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), separator)
}

func commandsText(a results.TimeAccount) string {
	shown := a.Commands[:min(len(a.Commands), maxAccountCommands)]
	parts := lists.Map(shown, func(c results.CommandTime) string { return c.Command + " " + human.Seconds(c.Seconds) })
	if rest := a.Commands[len(shown):]; len(rest) > 0 {
		took := lists.SumOf(rest, func(c results.CommandTime) float64 { return c.Seconds })
		parts = append(parts, fmt.Sprintf("%d more %s", len(rest), human.Seconds(took)))
	}
	if a.NestedSeconds > 0 {
		parts = append(parts, "less "+human.Seconds(a.NestedSeconds)+" nested or in the background")
	}
	return strings.Join(parts, ", ")
}

func changesText(a results.TimeAccount) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(a.Changes)) {
		if direction, isBytes := strings.CutPrefix(name, "bytes_"); isBytes {
			parts = append(parts, human.Bytes(a.Changes[name])+" "+direction)
		} else if work, isTime := strings.CutSuffix(name, "_ms"); isTime {
			parts = append(parts, human.Millis(float64(a.Changes[name]))+" "+strings.ReplaceAll(work, "_", " "))
		} else {
			parts = append(parts, human.Counted(a.Changes[name], strings.TrimSuffix(strings.ReplaceAll(name, "_", " "), "s")))
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(a.Errors)) {
		noun := " error"
		if slices.Contains(redirectKinds, kind) {
			noun = " redirect"
		}
		parts = append(parts, human.Counted(a.Errors[kind], kind+noun))
	}
	return strings.Join(parts, ", ")
}

// evidenceCell returns a stall's evidence with its account.
func evidenceCell(s results.Stall) human.Cell {
	a := cmp.Or(s.Account, &results.TimeAccount{})
	cell := human.Text("evidence", s.Evidence)
	if a.OutsideSeconds != nil && a.CommandSeconds != nil && a.NotRunningSeconds != nil {
		cell.Text += fmt.Sprintf("; ms in commands %.0f, outside %.0f, not running %.0f",
			*a.CommandSeconds*1e3, *a.OutsideSeconds*1e3, *a.NotRunningSeconds*1e3)
	}
	return cell.With("command_s", a.CommandSeconds).With("outside_s", a.OutsideSeconds).With("not_running_s", a.NotRunningSeconds).
		With("busy_s", a.BusySeconds).With("changes", changesText(*a))
}
