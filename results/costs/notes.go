package costs

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/text/human"
)

// The values of OperatorTask.Task that reports and claims treat specially.
const (
	CreateCluster = "create a cluster"
	AddNode       = "add a node with its share"
	RemoveNode    = "remove a node"
	MoveSlots     = "move 100 slots"
	RestartNodes  = "restart the primaries one by one"
	UpgradeNodes  = "upgrade the nodes one by one"
	LoseNode      = "lose a node, and start it again"
	ReplaceNode   = "replace a dead node"
)

// System names the row's system in reports.
func (r *OperatorTask) System() string { return systemText(r.Target, r.Control) }

// systemsWhere returns the names of the systems that have a matching row with figures.
func (all *OperatingCosts) systemsWhere(match func(r *OperatorTask) bool) (names []string) {
	for i := range all.Tasks {
		r := &all.Tasks[i]
		if r.Product != "" && match(r) && !slices.Contains(names, r.System()) {
			names = append(names, r.System())
		}
	}
	return names
}

// differences says what differs between the rows of a task, besides the control
// plane, and what their figures contain.
func (all *OperatingCosts) differences() (notes []string) {
	say := func(systems []string, format string, args ...any) {
		if len(systems) > 0 {
			notes = append(notes, strings.Join(systems, "; ")+": "+fmt.Sprintf(format, args...))
		}
	}
	atomic := all.systemsWhere(func(r *OperatorTask) bool { return r.Strategy == "atomic" })
	byKey := all.systemsWhere(func(r *OperatorTask) bool { return r.Strategy == "key-by-key" })
	say(atomic, "slots move atomically.")
	if len(atomic) == 0 {
		say(byKey, "slots move key by key.")
	} else {
		say(byKey, "slots move key by key (*). The times of these rows compare the two methods, not the control planes.")
	}

	timeout := "the node timeout"
	if all.NodeTimeoutSeconds > 0 {
		timeout += " (" + human.Seconds(all.NodeTimeoutSeconds) + ")"
	}
	waits := func(control string) []string {
		return all.systemsWhere(func(r *OperatorTask) bool {
			return r.losesNode() && r.Control == control && (r.TakenOver || r.IncludesWait())
		})
	}
	say(waits("gossip"), "no service lasts for all of %s, and then for an election.", timeout)
	say(waits("raft"), "no service lasts for about 75 %% of %s, when the dead node's lease ends.", timeout)
	say(all.systemsWhere(func(r *OperatorTask) bool { return r.losesNode() && !r.TakenOver && !r.IncludesWait() }),
		"no replica took over from the lost node, so no service is the fixed time for which it was kept down.")
	for _, r := range all.Tasks {
		if r.Task == UpgradeNodes && r.Product != "" {
			say([]string{r.System()}, "%s", r.upgradeText())
		}
	}
	say(all.systemsWhere(func(r *OperatorTask) bool { return r.restartsNodes() && r.Control == "pushed" }),
		"a restarted primary reads its append-only file, since no replica takes over first.")
	say(all.systemsWhere((*OperatorTask).IncludesWait), "the times of losing and restarting nodes are mostly a fixed wait.")
	if replaced := all.systemsWhere(func(r *OperatorTask) bool { return r.Task == ReplaceNode }); len(replaced) > 0 {
		say(all.systemsWhere(func(r *OperatorTask) bool { return r.Control == "pushed" }),
			"no dead node is replaced, since no replica takes over.")
	}
	return notes
}

// upgradeText says how many servers an upgrade has reached, and names both versions.
func (r *OperatorTask) upgradeText() string {
	if r.Upgraded == 0 {
		return "no server was upgraded from " + r.Product + "."
	}
	text := fmt.Sprintf("%d of %s were upgraded from %s to %s", r.Upgraded, human.Counted(r.Servers, "server"), r.Product, r.UpgradedTo)
	if r.Error == "" && r.Upgraded < r.Servers {
		text += "; replicas that cannot take over keep their version"
	}
	return text + "."
}

func (r *OperatorTask) restartsNodes() bool { return r.Task == RestartNodes || r.Task == UpgradeNodes }

func (r *OperatorTask) losesNode() bool { return r.Task == LoseNode || r.Task == ReplaceNode }
