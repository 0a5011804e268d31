package nodes

import (
	"context"
	"errors"
	"regexp"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// Some releases of Redis mark a slot as unclaimed when a message of its owner lacks it, and keep
// that mark when the owner changes (redis/redis#12564). If such a node later takes the slot, any old
// claim wins against it, whatever its epoch, and it deletes the slot's keys.
//
// A destination announces each slot of a group in a message of its own. A node that is told the new
// owner before it has read them all would keep the mark of the last slot. So it is told afterwards.

var keepingReleases = regexp.MustCompile(`^redis 7\.(0\.(1[3-9]|[2-9]\d)|2\.[0-3])$`)

// The wait for the destination's messages. They usually arrive within a millisecond, but
// Nagle's algorithm holds back those of about one group in ten for up to 40 ms.
const (
	claimLimit = 2 * time.Second
	claimPoll  = 200 * time.Microsecond
)

func keepsUnclaimedMark(info Info) bool {
	name, version := info.Product()
	return keepingReleases.MatchString(name + " " + version)
}

// awaitClaims waits until a node has heard that the destination owns a group, if its release needs
// that. Once gossip has failed to arrive, it waits no more.
func (m *mover) awaitClaims(ctx context.Context, n node, moves []targets.Move) {
	last := moves[len(moves)-1]
	if len(moves) == 1 || !m.sources[last.From].keepsMark || m.shared.noGossip.Load() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, claimLimit)
	defer cancel()
	heard := n.hasHeard(last.Slot, m.nodes[last.To].Node)
	err := await.Until(ctx, claimPoll, func(ctx context.Context) error {
		if heard(ctx) {
			return nil
		}
		m.endTurn() // the keys have moved, so another source can use the time
		return errors.New("not heard yet")
	})
	if err != nil {
		m.shared.noGossip.Store(true)
	}
}

// hasHeard returns a function that reports whether the node names owner as that of a slot. It
// asks for a key of the slot, since that takes the node 3 µs, and CLUSTER NODES 100. The latter
// only decides what a redirect leaves open: the node may know the owner by another
// address, or refuse the key.
func (n node) hasHeard(s slot.Slot, owner slot.Node) func(context.Context) bool {
	key := "slotbench:{" + SlotTags()[s] + "}:probe"
	outdated := "" // a redirect from before a CLUSTER NODES that had another owner
	return func(ctx context.Context) bool {
		_, err := n.do(ctx, "EXISTS", key)
		reply, _ := redisclient.ErrorReply(err)
		switch word, addr := resp.Redirect([]byte(reply), n.Addr()); {
		case word == "MOVED" && addr == owner.Addr():
			return true
		case word == "ASK", word == "MOVED" && reply == outdated:
			return false
		}
		outdated = reply
		view, err := n.view(ctx)
		return err != nil || view.Owner(s) == owner.ID // the next command reports an error
	}
}
