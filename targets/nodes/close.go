package nodes

import (
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// close ends the unfinished move of a slot, and returns a description of the
// outcome. closed reports whether that succeeded. If the source does not
// answer, close waits until the deadline for a replica to replace it.
func (m *mover) close(ctx context.Context, p *movingSlot, deadline time.Time) (outcome string, closed bool) {
	completed, err := m.tryClose(ctx, p)
	for err != nil && time.Now().Before(deadline) && ctx.Err() == nil && m.isReachable(ctx, p.To) && !m.isReachable(ctx, p.From) {
		_ = Pause(ctx, settlePoll)
		completed, err = m.tryClose(ctx, p)
	}
	p.completed = completed
	switch {
	case err != nil:
		return fmt.Sprintf("and slot %d could not be closed: %v.\n%s", p.Slot, err, m.manualCommands(p.Move)), false
	case completed:
		return "the move of the slot was completed", true
	}
	return "the slot was closed and stays where it was", true
}

// replacementLimit is the longest wait for a replica to replace the source.
const replacementLimit = 10 * time.Second

func (m *mover) isReachable(ctx context.Context, node int) bool {
	_, err := m.nodes[node].do(ctx, "PING")
	return err == nil
}

// tryClose ends the unfinished move of a slot without losing keys, even while
// clients write. It does not rely on earlier replies, because a command may
// have been carried out although its reply was lost.
//
// tryClose first asks the destination, and stops the import, so that no further
// key can arrive. If the destination has no key of the slot, the slot stays at
// the source. Otherwise tryClose completes the move.
func (m *mover) tryClose(ctx context.Context, p *movingSlot) (completed bool, err error) {
	move := p.Move
	to := m.nodes[move.To]
	view, err := to.view(ctx)
	if err != nil {
		return false, err
	}
	owner := view.Owner(move.Slot)
	if owner == to.ID {
		return true, m.handOverOne(ctx, move)
	}
	if source, _ := view.Primary(m.nodes[move.From].ID); owner != "" && owner != source.ID && len(source.Owned) > 0 {
		return false, m.leaveSlot(ctx, move, owner)
	}
	if move, err = m.followFailover(ctx, move, view); err != nil {
		return false, err
	}
	from := m.nodes[move.From]
	own, err := from.view(ctx)
	if err != nil {
		return false, err
	}
	if id := newOwner(own, move.Slot, from, to); id != "" {
		return false, m.leaveSlot(ctx, move, id)
	}
	if own.Owner(move.Slot) == "" { // releaseLastSlot made the source give up the slot; the source holds none of its keys
		return true, m.handOverOne(ctx, move)
	}
	if _, importing := view.Open[move.Slot]; importing {
		if err := to.setSlot(ctx, move.Slot, "STABLE"); err != nil {
			return false, err
		}
	}
	counts, err := to.countKeys(ctx, []slot.Slot{move.Slot})
	if err != nil {
		return false, err
	}
	if counts[0] == 0 {
		if _, migrating := own.Open[move.Slot]; migrating {
			err = from.setSlot(ctx, move.Slot, "STABLE")
		}
		return false, err
	}
	m.awaitNewOwner(ctx, move)
	again := []*movingSlot{{Move: move, replace: !p.busy}}
	_, err = m.open(ctx, again)
	if err == nil {
		_, err = m.moveKeys(ctx, again)
	}
	p.keys += again[0].keys
	if err != nil {
		return false, err
	}
	return true, m.handOverOne(ctx, move)
}

// followFailover returns the move with its current source. The source changes
// if a replica has taken over the slot.
func (m *mover) followFailover(ctx context.Context, move targets.Move, view View) (targets.Move, error) {
	from, owner := m.nodes[move.From], view.Owner(move.Slot)
	if owner == "" || owner == from.ID {
		return move, nil
	}
	if _, err := m.all.Topology(ctx); err != nil { // add the new primary to the list
		return move, err
	}
	m.nodes = m.all.all()
	move.From = indexByID(m.nodes, owner)
	if move.From < 0 {
		return move, fmt.Errorf("the new owner of slot %d is not known yet", move.Slot)
	}
	return move, nil
}

// awaitNewOwner waits until the destination is healthy again and reports the
// slot's new owner. While a node imports a slot, it ignores changes of the
// slot's owner. If the source has died in that time, the destination considers
// the cluster down and accepts no keys.
//
// awaitNewOwner waits for a limited time and returns no error. The next MIGRATE
// then reports the problem.
func (m *mover) awaitNewOwner(ctx context.Context, move targets.Move) {
	from, to := m.nodes[move.From], m.nodes[move.To]
	_ = settle(ctx, settleLimit, func(ctx context.Context) error {
		view, err := to.view(ctx)
		if err != nil {
			return err
		}
		info, err := to.fields(ctx, "CLUSTER", "INFO")
		if err != nil {
			return err
		}
		if state := info["cluster_state"]; view.Owner(move.Slot) != from.ID || state != "ok" {
			return fmt.Errorf("node %s: cluster_state %s, slot %d is owned by %q", to.Addr(), state, move.Slot, view.Owner(move.Slot))
		}
		return nil
	})
}

// CloseSlot ends an unfinished move of a slot between two primaries. Afterwards
// one of them has the slot and all of its keys.
func (n *Nodes) CloseSlot(ctx context.Context, s slot.Slot, from, to string) error {
	if _, err := n.Topology(ctx); err != nil {
		return err
	}
	nodes := n.all()
	move := targets.Move{Slot: s, From: indexByID(nodes, from), To: indexByID(nodes, to)}
	if min(move.From, move.To) < 0 || move.From == move.To {
		return fmt.Errorf("close slot %d: %s and %s are not two primaries of the cluster", s, from, to)
	}
	m := &mover{all: n, nodes: nodes, how: withDefaults(targets.Migration{KeepPrimary: true}), auth: n.auth(), owned: map[int]int{}, ports: map[[2]int]int{}}
	err := m.assignOwner(ctx, move)
	if err == nil {
		_, err = m.tryClose(ctx, &movingSlot{Move: move})
	}
	if err != nil {
		return fmt.Errorf("close slot %d between %s and %s: %w", s, nodes[move.From].Addr(), nodes[move.To].Addr(), err)
	}
	return nil
}

// assignOwner gives an owner to a slot that no node owns. It chooses the source
// if the source has keys in the slot. Otherwise it chooses the node with the
// most keys, or the destination if no node has any.
//
// A slot can lose its owner when two programs move slots of the same nodes:
// each node then considers another one the owner. If the owner may be a node
// that does not answer, assignOwner changes nothing.
func (m *mover) assignOwner(ctx context.Context, move targets.Move) error {
	newOwner, most := move.To, int64(0)
	answers, owners := map[string]bool{}, map[string]bool{}
	for i, n := range m.nodes {
		if n.gone || n.passive {
			continue
		}
		view, err := n.view(ctx)
		if err != nil {
			continue
		}
		id := view.Owner(move.Slot)
		if id == n.ID {
			return nil
		}
		answers[n.ID] = true
		if id != "" {
			owners[id] = true
		}
		held, err := n.countKeys(ctx, []slot.Slot{move.Slot})
		if err != nil {
			return err
		}
		if held[0] > 0 && i == move.From {
			newOwner, most = i, math.MaxInt64
		} else if held[0] > most {
			newOwner, most = i, held[0]
		}
	}
	for id := range owners {
		if !answers[id] {
			return nil
		}
	}
	other := move.From
	if newOwner == other {
		other = move.To
	}
	return m.handOverOne(ctx, targets.Move{Slot: move.Slot, From: other, To: newOwner})
}

// manualCommands returns shell commands for the user to run once the slot's
// nodes are reachable again. The commands complete the move, which is safe no
// matter where it stopped.
func (m *mover) manualCommands(move targets.Move) string {
	from, to := m.nodes[move.From], m.nodes[move.To]
	var text strings.Builder
	line := func(n node, format string, args ...any) {
		fmt.Fprintf(&text, "  %s %s\n", m.all.cli(n), fmt.Sprintf(format, args...))
	}
	text.WriteString("When both nodes answer, run these commands to close the slot; if a key is on both nodes, the source's value is kept")
	if m.auth != nil {
		text.WriteString(" (with the password in the environment: export REDISCLI_AUTH)")
	}
	text.WriteString(":\n")
	line(to, "CLUSTER SETSLOT %d IMPORTING %s", move.Slot, from.ID)
	line(from, "CLUSTER SETSLOT %d MIGRATING %s", move.Slot, to.ID)
	auth := ""
	switch len(m.auth) {
	case 2:
		auth = ` AUTH "$REDISCLI_AUTH"`
	case 3:
		auth = fmt.Sprintf(` AUTH2 %s "$REDISCLI_AUTH"`, quoted(fmt.Sprint(m.auth[1])))
	}
	fmt.Fprintf(&text, `  while [ "$(%[1]s CLUSTER COUNTKEYSINSLOT %[2]d)" -gt 0 ]; do %[1]s CLUSTER GETKEYSINSLOT %[2]d %[3]d | tr '\n' '\0' | xargs -0 %[1]s -e MIGRATE %[4]s %[5]d "" 0 %[6]d REPLACE%[7]s KEYS || break; done`+"\n",
		m.all.cli(from), move.Slot, m.how.Batch, to.Host, m.knownPort(move), m.how.Timeout.Milliseconds(), auth)
	for _, n := range append([]node{to, from}, m.others(move)...) {
		line(n, "CLUSTER SETSLOT %d NODE %s", move.Slot, to.ID)
	}
	return strings.TrimRight(text.String(), "\n")
}

// cli returns the redis-cli command line that connects to a node.
func (n *Nodes) cli(at node) string {
	text := fmt.Sprintf("redis-cli -h %s -p %d", at.Host, at.Port)
	if n.options.Username != "" {
		text += " --user " + quoted(n.options.Username)
	}
	if n.options.TLS != nil {
		text += " --tls"
	}
	return text
}

// quoted quotes a word for a shell.
func quoted(word string) string {
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// others returns the primaries that are neither source nor destination of a
// move. It leaves out replicas, because they refuse SETSLOT and get the new
// owner from other nodes.
func (m *mover) others(move targets.Move) []node {
	var others []node
	for i, node := range m.nodes {
		if i != move.To && i != move.From && !node.passive && !node.gone {
			others = append(others, node)
		}
	}
	return others
}
