package keys

import (
	"slices"
	"strings"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/commandtime"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
)

// nextSteps returns up to two commands that show more than the report.
func (r *Report) nextSteps() (steps []human.Section) {
	input := "INPUT"
	if len(r.arguments) > 0 && len(r.arguments) <= 2 && !slices.Contains(r.arguments, "-") {
		input = strings.Join(lists.Map(r.arguments, shell.Path), " ")
	}
	input += flags(r.access)
	if r.monitor > 0 {
		input += " --monitor " + r.monitor.String()
	}
	if command, purpose := r.firstStep(input); command != "" {
		steps = append(steps, report.Detail(report.Commands("Next: "+purpose, command)))
	}
	details := report.Commands("Slots, nodes, hash tags and types", "analyze keys "+input+flags(r.selection, r.layout, r.whatIf)+" --details")
	details.Only = human.OnTerminal
	return append(steps, report.Detail(details))
}

// flags returns words for a shell, each after a space.
func flags(words ...[]string) string {
	return strings.Join(lists.Map(slices.Concat(words...), func(word string) string { return " " + shell.Word(word) }), "")
}

// Below evenOps times the mean, the number of operations cannot explain a node that
// stands out by time.
const evenOps = 1.25

// firstStep returns the most useful command to run next, with its purpose. It
// returns "" if there is none.
func (r *Report) firstStep(input string) (command, purpose string) {
	live := len(r.arguments) == 1 && keyset.IsLive(r.arguments[0])
	if live && r.monitor == 0 && report.HaveEvicted(r.Servers) {
		return "analyze cache " + input + " --monitor 1m", "the hit ratio that more memory would give"
	}
	if a := r.attributionBy(r.focus); a != nil && a.isNotable() && !r.supposed && r.covered == nil {
		switch {
		case r.focus == keyset.Ops && commandtime.StandsOut(r.Efforts) && a.MaxOverMean < evenOps: // its commands cost more
		case r.focus == keyset.Ops && !a.beyondChance && a.kind == "": // moving slots would only follow the noise of this log
		case r.focus == keyset.Ops && r.monitor > 0:
			return "analyze balance " + input + " --by ops", "which slots to migrate for balance"
		case r.focus == keyset.Ops:
			return "analyze plan " + input + flags(r.oneLayout()) + " --by ops", "which slots to migrate for balance"
		case r.focus == keyset.Bytes && a.kind != bigKeys:
			return "analyze plan " + input + flags(r.oneLayout()) + " --by bytes", "which slots to migrate for balance"
		}
	}
	for i := 0; r.Prefixes != nil && i < len(r.Prefixes.Tree); i++ {
		if n := r.Prefixes.Tree[i]; n.IsPrefix() && len(n.Kinds) > 0 && n.Share > 0.1 && n.Name != r.Prefixes.Prefix {
			return "analyze keys " + input + flags(r.selection, r.layout) + " --prefix " + shell.Word(n.Name), "the key patterns below " + report.Shorten(n.Name)
		}
	}
	input += flags(r.selection)
	if slices.Contains(r.layout, "--topology") { // top has no --nodes
		input += flags(r.layout)
	}
	if r.focus == keyset.Ops {
		return "analyze top " + input + " --by ops", "the hot keys"
	}
	if r.HasBytes {
		return "analyze top " + input, "the big keys"
	}
	return "", ""
}
