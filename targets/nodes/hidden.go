package nodes

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// Since it has atomic migrations, Redis counts 0 keys in a slot that it neither owns nor imports,
// whatever it holds. Such a node imports the slot for the moment of counting. A connection that
// breaks can leave the slot open, so it must be in a log of moves by then.

// hidesKeys reports whether a node may be such a Redis.
func (n *Nodes) hidesKeys(ctx context.Context, asked node) (bool, error) {
	const ofRedis = 1 // in listMigrations
	_, err := n.askForList(ctx, asked, ofRedis)
	if err != nil && !IsErrorReply(err) {
		return false, err
	}
	return (err == nil || isRefusal(err, "NOPERM")) && !asked.servesDuringMigrate(ctx), nil
}

// countHidden counts the keys that one side of a move holds of its slot, in all databases.
func (m *mover) countHidden(ctx context.Context, s slot.Slot, own side, peer string) (int64, error) {
	n := m.nodes[own.node]
	counts, err := n.countEverywhere(ctx, []slot.Slot{s})
	if err != nil {
		return 0, err
	}
	if counts[0] > 0 || own.claims(s) || own.hasOpen(s) || peer == own.id() {
		return counts[0], nil
	}
	if hides, err := m.all.hidesKeys(ctx, n); err != nil || !hides {
		return 0, err
	}
	if counts, err = n.countImporting(ctx, []slot.Slot{s}, peer, func(error) bool { return false }); err != nil {
		return 0, err
	}
	return counts[0], nil
}

// refuseHidden returns an error if a destination hides keys in the slots of moves. An atomic
// move would delete them. hiding holds the result of hidesKeys for each destination.
func (n *Nodes) refuseHidden(ctx context.Context, moves []targets.Move, hiding map[int]bool) error {
	moves = slices.DeleteFunc(slices.Clone(moves), func(m targets.Move) bool { return !hiding[m.To] })
	if len(moves) == 0 {
		return nil
	}
	nodes, err := n.checkMoves(ctx, moves) // counting would close a slot that somebody else has opened
	if err != nil {
		return err
	}
	for _, b := range batches(moves) {
		for part := range slices.Chunk(b.Moves, maxPipeline) {
			counts, err := nodes[b.To].countImporting(ctx, Batch{Moves: part}.slots(), nodes[b.From].ID, allowsAtomicMove)
			if err != nil {
				return fmt.Errorf("migrate: slots %s stay where they are: %w", slot.Text(b.Ranges), err)
			}
			if err := n.refuseLeftovers(ctx, part, counts, true); err != nil {
				return err
			}
		}
	}
	return nil
}

// allowsAtomicMove reports whether a slot may move although its destination has refused SETSLOT:
// the node is deleting its copies from an earlier atomic move, or this user can never count them.
func allowsAtomicMove(refusal error) bool {
	return strings.Contains(refusal.Error(), "pending trim job") || redisclient.HasCode(refusal, "NOPERM") || lacksCommand(refusal)
}

// countImporting counts the keys of closed slots in one pipeline, in which the node imports each
// from peer. A slot whose refusal is tolerated counts as empty.
func (n node) countImporting(ctx context.Context, slots []slot.Slot, peer string, tolerated func(error) bool) ([]int64, error) {
	var commands [][]any
	for _, s := range slots {
		commands = append(commands, []any{"CLUSTER", "SETSLOT", int(s), "IMPORTING", peer}, countCommand(s), []any{"CLUSTER", "SETSLOT", int(s), "STABLE"})
	}
	answers, err := n.pipeline(ctx, CallTimeout, commands)
	if err != nil {
		return nil, err
	}
	var counts []*redisclient.Reply
	for three := range slices.Chunk(answers, 3) {
		if err := cmp.Or(three[0].Err(), three[2].Err()); err != nil && !tolerated(err) {
			return nil, fmt.Errorf("node %s: count the keys of slot %d: %w", n.Addr(), slots[len(counts)], err)
		}
		counts = append(counts, three[1])
	}
	return n.counted(counts, slots)
}
