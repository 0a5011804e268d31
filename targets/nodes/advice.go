package nodes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/shell"
	"slotbench/targets"
)

// Remedy returns the end of an error, with the commands that repair the cluster. It returns ""
// for temporary servers, on which nobody could run them.
func (n *Nodes) Remedy(text string) string {
	if n.Temporary {
		return ""
	}
	return text
}

// leftOpen returns the error of moves that could not be ended, or nil if there are none.
// It wraps ErrLeftOpen. For each pair of nodes, it has the commands that end the first.
func (m *mover) leftOpen(moves []*unfinished) error {
	var errs []error
	for len(moves) > 0 {
		first := moves[0]
		var alike []slot.Slot
		moves = slices.DeleteFunc(moves[1:], func(u *unfinished) bool {
			_, differ := errors.AsType[duplicatesDiffer](u.err) // it names keys that the commands would replace
			same := u.source == first.source && u.destination == first.destination && !differ
			if same {
				alike = append(alike, u.Slot)
			}
			return same
		})
		advice := ""
		if len(alike) > 0 {
			advice = fmt.Sprintf(". Nor could slots %s, which need the same remedy", slot.Text(slot.Ranges(alike)))
		}
		if min(first.From, first.To) >= 0 && first.From != first.To {
			advice += m.all.Remedy(".\n" + m.manualCommands(first.Move))
		}
		errs = append(errs, fmt.Errorf("between %s and %s, slot %d %w: %w%s",
			m.all.Name(first.source), m.all.Name(first.destination), first.Slot, ErrLeftOpen, first.err, advice))
	}
	return errors.Join(errs...)
}

// manualCommands returns shell commands that complete a move, wherever it has
// stopped. Each runs only if the one before has succeeded. The source gives the
// slot away first, because it refuses to while it holds a key in any database.
func (m *mover) manualCommands(move targets.Move) string {
	from, to := m.nodes[move.From], m.nodes[move.To]
	source, destination := m.all.cli(from), m.all.cli(to)
	setSlot := func(at, state, peer string) string {
		return fmt.Sprintf(`%s -e CLUSTER SETSLOT %d %s "$(%s CLUSTER MYID)"`, at, move.Slot, state, peer)
	}
	databases := "0"
	if !from.others.none.Load() {
		databases = fmt.Sprintf(`0 $(%s INFO keyspace | sed -n 's/^db\([1-9][0-9]*\):.*/\1/p')`, source)
	}
	auth, password := "", ""
	switch len(m.auth) {
	case 2:
		auth = ` AUTH "$REDISCLI_AUTH"`
	case 3:
		auth = fmt.Sprintf(` AUTH2 %s "$REDISCLI_AUTH"`, shell.Quote(fmt.Sprint(m.auth[1])))
	}
	if auth != "" {
		password = " (with the password in the environment: export REDISCLI_AUTH)"
	}
	drain := fmt.Sprintf(`for n in %[1]s; do while [ "$(%[2]s CLUSTER COUNTKEYSINSLOT %[3]d)" -gt 0 ]; do `+
		`%[2]s CLUSTER GETKEYSINSLOT %[3]d %[4]d | tr '\n' '\0' | xargs -0 %[2]s -e MIGRATE %[5]s %[6]d "" "$n" %[7]d REPLACE%[8]s KEYS || break; `+
		`done; done`,
		databases, source+` -n "$n"`, move.Slot, m.batchKeys(), to.Host, m.knownPort(move), m.how.Timeout.Milliseconds(), auth)
	lines := []string{
		setSlot(source, "MIGRATING", destination),
		setSlot(destination, "NODE", source), // see tellOwner
		setSlot(destination, "IMPORTING", source),
		drain,
		setSlot(source, "NODE", destination),
		setSlot(destination, "NODE", destination),
	}
	for _, n := range m.others(move) {
		lines = append(lines, setSlot(m.all.cli(n), "NODE", destination))
	}
	return fmt.Sprintf("When both nodes answer, run these commands to close the slot%s. If a replica has replaced a node, use its address. "+
		"If a key is on both nodes, the value on %s is kept:\n  %s", password, from.Addr(), strings.Join(lines, " &&\n  "))
}

// fixCommand returns the command with which the servers' own tool closes slots.
// redis-cli would lose the keys of all databases but 0.
func (n node) fixCommand(ctx context.Context) string {
	if n.reach(ctx, 1) == nil {
		return "valkey-cli --cluster fix " + n.Addr()
	}
	return "redis-cli --cluster fix " + n.Addr()
}

// FixCommand returns the command with which the servers' own tool closes a slot
// that is open between the servers with the given ids.
func (n *Nodes) FixCommand(ctx context.Context, from, to string) string {
	all := n.all()
	i := slices.IndexFunc(all, func(n node) bool { return !n.passive && !n.gone && (n.ID == from || n.ID == to) })
	return n.node(max(i, 0)).fixCommand(ctx)
}

// cli returns the redis-cli command line that connects to a node.
func (n *Nodes) cli(at node) string {
	text := "redis-cli " + endpoint.CLIAddress(at.Node)
	if n.options.Username != "" {
		text += " --user " + shell.Quote(n.options.Username)
	}
	if n.options.TLS != nil {
		text += " --tls"
	}
	return text
}
