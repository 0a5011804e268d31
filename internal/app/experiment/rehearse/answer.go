package rehearse

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"slotbench/internal/app/analyze/balance"
	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// answer returns a line with the cost of the resharding, and then what else the user must know.
func (r *Report) answer() (lines []human.Line) {
	m := r.recommended()
	lines = append(lines, human.Line{Text: r.cost(m), Tone: human.Strong})
	for _, other := range r.Methods {
		if other.Method != m.Method && other.Seconds != nil {
			lines = append(lines, human.Line{Text: "It would take " + other.timeText() + "."})
		}
	}
	if r.Notices.Has(disturbed) {
		lines = append(lines, human.Line{Text: "All times are from a disturbed machine, and may be far too long.", Tone: human.Fair})
	}
	if text := r.leaving(); text != "" {
		lines = append(lines, human.Line{Text: text})
	}
	if text := r.impact(m); text != "" {
		lines = append(lines, human.Line{Text: text})
	}
	for _, method := range r.Methods {
		lines = append(lines, plan.OpenWarning(method.LongestOpen)...)
	}
	if len(r.Staying) > 0 {
		lines = append(lines, human.Line{Text: r.blocks(&r.Staying[0], "would") + " The plan therefore leaves it in place.", Tone: human.Fair})
	}
	if m.Method == methodKeys && len(r.Methods) > 1 && r.Methods[1].Error == "" {
		lines = append(lines, human.Line{Text: "Your servers are not known to migrate atomically, so the command moves key by key."})
	}
	for _, other := range r.Methods {
		if k := r.dangerous(&other); len(k) > 0 && !other.Recommended {
			lines = append(lines, human.Line{Text: "Do not move key by key: " + r.blocks(&k[0], "would"), Tone: human.Fair})
		}
	}
	return lines
}

// newNodes returns the number of primaries that have yet to join.
func (r *Report) newNodes() int {
	return len(slices.DeleteFunc(slices.Clone(r.Nodes), func(n Node) bool { return !n.New }))
}

// leaving names the nodes that the plan empties, or returns "".
func (r *Report) leaving() string {
	var names []string
	for _, n := range r.Nodes {
		if n.leaves() {
			names = append(names, n.Name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	text := "The plan empties " + human.Enumerate(names, "and")
	if n := r.newNodes(); n > 0 {
		text += ", and needs " + human.Counted(n, "new node")
	}
	if r.PlanGiven {
		return text + "."
	}
	return text + " (--remove chooses the nodes)."
}

// impact explains the p99 and the pause of a method.
func (r *Report) impact(m *Method) string {
	var sentences []string
	if m.P99DuringUS != nil && m.Verdict == results.ClientBound {
		sentences = append(sentences, "Part of the p99 is the lag of the load generator.")
	}
	k := lists.Find(m.BigKeys, func(k *BigKey) bool { return k.Key == m.PauseKey })
	switch {
	case m.PauseSeconds == nil:
	case k != nil && m.Method == methodKeys:
		sentences = append(sentences, r.blocks(k, "will"))
	case k != nil:
		sentences = append(sentences, fmt.Sprintf("The longest pause comes while %s moves.", k.title()))
	}
	return strings.Join(sentences, " ")
}

func (k *BigKey) title() string {
	return fmt.Sprintf("%s (%s)", report.Shorten(k.Key), human.Bytes(k.Bytes))
}

// titles names the first few of some keys.
func titles(keys []BigKey) string {
	const named = 3
	names := lists.Map(keys[:min(len(keys), named)], func(k BigKey) string { return k.title() })
	if len(keys) > named {
		names = append(names, human.Counted(len(keys)-named, "more key"))
	}
	return human.Enumerate(names, "and")
}

// blocks says how long a key blocks its nodes if it moves key by key, and what follows from that.
func (r *Report) blocks(k *BigKey, verb string) string {
	text := fmt.Sprintf("%s %s block its nodes", k.title(), verb)
	if k.PauseSeconds != nil {
		text += " for about " + about(*k.PauseSeconds)
	}
	switch timeout := r.Source.NodeTimeoutSeconds; {
	case timeout == nil && k.NeededTimeoutSeconds > 0:
		return text + fmt.Sprintf("; that needs a node timeout of %s, and yours is unknown (--node-timeout).", about(k.safeTimeout()))
	case !k.endangers(timeout):
		return text + "."
	case k.PauseSeconds != nil && *k.PauseSeconds > *timeout:
		effect := "a failover"
		if replicas := r.Source.Replicas; replicas != nil && *replicas == 0 {
			effect = "them to be marked as failed"
		}
		return text + fmt.Sprintf("; that is above your node timeout of %s, so expect %s.", about(*timeout), effect)
	default:
		return text + fmt.Sprintf("; at your node timeout of %s, analyze balance takes that for a risk of failover.", about(*timeout))
	}
}

// safeTimeout returns a node timeout, in whole seconds, at which a key can move key by key.
func (k *BigKey) safeTimeout() float64 {
	seconds := k.NeededTimeoutSeconds
	if k.PauseSeconds != nil {
		seconds = max(seconds, *k.PauseSeconds*2) // nodes ping each other twice per timeout
	}
	return math.Ceil(seconds)
}

// dangerous returns the keys that are too big for a method.
func (r *Report) dangerous(m *Method) []BigKey {
	return slices.DeleteFunc(slices.Clone(m.BigKeys), func(k BigKey) bool { return m.Method != methodKeys || !k.endangers(r.Source.NodeTimeoutSeconds) })
}

// obstacles returns what keeps the command from carrying out all of the plan, each with its remedy.
func (r *Report) obstacles() (lines []human.Line) {
	if full := slices.DeleteFunc(slices.Clone(r.Nodes), func(n Node) bool { return !n.overflows() }); len(full) > 0 {
		needed := slices.Max(lists.Map(full, func(n Node) float64 { return n.neededBytes() }))
		lines = append(lines, human.Line{Tone: human.Bad, Text: fmt.Sprintf(
			"The keys do not fit on %s: %s would use %s of its maxmemory of %s, of which analyze balance keeps %s free. "+
				"First raise maxmemory to more than %s, or choose more nodes.",
			human.Counted(r.To, "node"), full[0].Name, human.Bytes(full[0].UsedAfter), human.Bytes(*full[0].LimitBytes),
			human.Percent(balance.DefaultHeadroom), human.Bytes(needed))})
	}
	if keys := r.dangerous(r.recommended()); len(keys) > 0 {
		lines = append(lines, human.Line{Tone: human.Bad, Text: fmt.Sprintf("analyze balance will refuse to move %s. First %s.",
			titles(keys), remedy(keys))})
	}
	if r.PlanRefused {
		lines = append(lines, human.Line{Tone: human.Bad, Text: fmt.Sprintf("analyze balance will refuse the plan, because its inputs are in doubt "+
			"and it leaves the bytes uneven. First %s.", doubtsRemedy)})
	}
	return lines
}

const doubtsRemedy = "make the plan again from inputs without warnings, or add --accept-doubts to the command"

// remedies returns the obstacles, and what may become one.
func (r *Report) remedies() []human.Line {
	lines := r.obstacles()
	if r.PlanDoubted && !r.PlanRefused {
		lines = append(lines, human.Line{Tone: human.Fair, Text: "The inputs are in doubt, so analyze balance refuses the plan if it would " +
			"leave the real keys uneven. In that case, " + doubtsRemedy + "."})
	}
	return lines
}

// remedy says how keys that are too big become movable.
func remedy(keys []BigKey) string {
	timeout := slices.Max(lists.Map(keys, func(k BigKey) float64 { return k.safeTimeout() }))
	them := "the key"
	if len(keys) > 1 {
		them = "the keys"
	}
	return fmt.Sprintf("split or delete %s, or raise the node timeout on all nodes (CONFIG SET cluster-node-timeout %.0f) until the move has ended", them, timeout*1e3)
}

// instructions returns the remedies, and then the commands.
func (r *Report) instructions() []human.Line {
	lines := r.remedies()
	if len(r.Staying) > 0 {
		lines = append(lines, human.Line{Tone: human.Fair, Text: fmt.Sprintf(
			"The plan leaves %s in place, so the %s will be %s. Otherwise, %s, and rehearse again.",
			titles(r.Staying), r.skewName(), human.Ratio(r.Imbalance), remedy(r.Staying))})
	}
	if r.Source.Standalone {
		lines = append(lines, human.Line{Text: fmt.Sprintf("The source is no cluster. The steps apply once its keys are in one of %s: see loadgen copy.",
			human.Counted(r.From, "node"))})
	}
	password := ""
	if r.CLINeedsPassword || r.NeedsPassword {
		password = ", with the password in the variable " + endpoint.PasswordVariable
	}
	text := "Carry out the plan"
	if len(r.Before) > 0 {
		text = fmt.Sprintf("Start %s in cluster mode, and add each by its address%s:", human.Counted(len(r.Before), "empty server"), password)
		lines = append(lines, human.Line{Text: text, Script: strings.Join(r.Before, "\n")})
		text = "Then carry out the plan"
	}
	if r.isPushed() && r.newNodes() > 0 {
		lines = append(lines, r.pushedJoining())
		text = "Then carry out the plan"
	}
	if r.NeedsPassword {
		text += password
	}
	if strings.Contains(r.Command, unknownAddress) {
		text += ", with a node's address for " + unknownAddress
	}
	lines = append(lines, human.Line{Text: text + ":", Script: r.Command})
	if slices.Contains(r.BalancedBy, plan.Ops.String()) {
		lines = append(lines, human.Line{Text: "That command reports the skew by bytes. For that by requests, run analyze plan URL --by ops afterwards."})
	}
	if r.isPushed() {
		return append(lines, pushedConsent(), r.pushedAfterwards())
	}
	if len(r.After) > 0 {
		lines = append(lines, human.Line{Text: "Then remove the emptied nodes and their replicas" + password + ":", Script: strings.Join(r.After, "\n")})
	}
	if replicas := r.Source.Replicas; r.newNodes() > 0 && r.newNodes() == len(r.Before) && (replicas == nil || *replicas > 0) {
		lines = append(lines, human.Line{Text: "If your primaries have replicas, give the new ones theirs before the plan: --replicas adds the commands."})
	}
	return lines
}

// about formats a time with the two digits that an estimate deserves.
func about(seconds float64) string {
	if seconds < 1 {
		return twoDigits(seconds*1e3) + " ms"
	}
	return twoDigits(seconds) + " s"
}

// pauseText formats the range of a pause.
func pauseText(seconds float64) string {
	low, high := pauseRange(seconds)
	return about(low) + " to " + about(high)
}

func twoDigits(x float64) string {
	if x >= 10 {
		return human.Count(int64(math.Round(x)))
	}
	return strings.TrimSuffix(fmt.Sprintf("%.1f", x), ".0")
}

// timeRange formats a range of times in one unit, rounded outwards.
func timeRange(low, high float64) string {
	unit, name := 1.0, "seconds"
	switch {
	case low >= 2*3600:
		unit, name = 3600, "hours"
	case low >= 2*60:
		unit, name = 60, "minutes"
	}
	return fmt.Sprintf("%.0f to %.0f %s", max(1, math.Floor(low/unit)), max(2, math.Ceil(high/unit)), name)
}
