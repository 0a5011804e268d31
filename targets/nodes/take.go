package nodes

import (
	"context"
	"fmt"
	"regexp"

	"slotbench/internal/redis/redisclient"
	"slotbench/targets"
)

// Up to release 8.2, Redis sends every server a message for each slot that it takes while it imports
// it. The receivers read all these messages, and save their configuration, before they serve a client
// again. Later releases send one message for all commands that they have read at once (redis/redis#14504).
//
// Each message lists all slots of its sender, so the last one of a group would do. A destination
// therefore ends the import of all other slots before it takes them, and takes only the last as usual.
// That also raises its epoch, without which the source's claim would win. Since no client and no message
// may see the state in between, all of this is one transaction.
//
// The conditions of busguard.go hold as before. The one message is the last of those that the
// destination would have sent anyway, and the others, which lacked some of its slots, do not exist.

var eagerReleases = regexp.MustCompile(`^redis (7\.|8\.[0-2]\.)`)

// takesAtOnce reports whether a destination should take the slots of a group in a transaction, and
// runs an empty one. An ACL or rename-command can prevent that.
func (n node) takesAtOnce(ctx context.Context, traits busTraits) (bool, error) {
	if !traits.broadcastsEachSlot {
		return false, nil
	}
	n = n.pinned() // without EXEC, the connection would stay in the transaction
	defer n.client.Close()
	answers, err := n.pipeline(ctx, CallTimeout, [][]any{{"MULTI"}, {"EXEC"}})
	return err == nil && redisclient.Batch(answers).Err() == nil, err
}

// take makes the destination the owner of slots that it imports, in its own view.
func (m *mover) take(ctx context.Context, moves []targets.Move) (failed int, err error) {
	to := m.nodes[moves[0].To]
	if len(moves) == 1 || !m.takesAtOnce[moves[0].To] {
		return to.setSlots(ctx, moves, "NODE", to.ID)
	}
	answers, err := to.pipeline(ctx, CallTimeout, takingTransaction(moves, to.ID))
	if err != nil {
		return 0, err
	}
	if redisclient.HasCode(answers[len(answers)-1].Err(), "EXECABORT") { // Redis 7.0 runs no transaction above maxmemory
		return to.setSlots(ctx, moves, "NODE", to.ID)
	}
	if err := transactionError(answers); err != nil {
		return 0, fmt.Errorf("node %s: CLUSTER SETSLOT: %w", to.Addr(), err)
	}
	return 0, nil
}

// takingTransaction returns the commands by which the node with an id takes slots with one message.
func takingTransaction(moves []targets.Move, id string) [][]any {
	commands := [][]any{{"MULTI"}}
	for i, move := range moves {
		if i < len(moves)-1 {
			commands = append(commands, []any{"CLUSTER", "SETSLOT", int(move.Slot), "STABLE"})
		}
		commands = append(commands, []any{"CLUSTER", "SETSLOT", int(move.Slot), "NODE", id})
	}
	return append(commands, []any{"EXEC"})
}
