package nodes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// Since Redis 7.0.13, a server marks a slot as unclaimed when a message of its owner lacks it. Any
// claim to a marked slot wins, whatever its epoch. Before 7.2.4, the mark stays when the server
// itself takes the slot (redis/redis#12564). The source's last claim then wins, and the server
// deletes the keys.
//
// A mark can come from any earlier move, by any tool, and stay for ever. No command shows or clears
// it. Only a message of the owner does, and only if its slots differ from what the server knows.

var keepingReleases = regexp.MustCompile(`^redis 7\.(0\.(1[3-9]|[2-9]\d)|2\.[0-3])$`)

// busTraits says how a server uses the cluster bus.
type busTraits struct {
	// How a message of the source that lacks a slot misleads it as a destination:
	keepsMarks   bool // it marks the slot, and keeps the mark
	takesImports bool // it takes the slot if it is importing it

	broadcastsEachSlot bool // see take.go
}

func (n node) busTraits(ctx context.Context) (busTraits, error) {
	info, err := n.info(ctx, "server")
	if IsErrorReply(err) {
		info, err = n.reader().Hello(ctx) // which no ACL forbids
	}
	if err != nil && !lacksCommand(err) {
		return busTraits{}, err
	}
	name, version := info.Product()
	release := name + " " + version
	return busTraits{
		keepsMarks:         keepingReleases.MatchString(release),
		takesImports:       info.Traits().TakesImports,
		broadcastsEachSlot: eagerReleases.MatchString(release),
	}, nil
}

// busTraitsOf returns the traits of the sources and destinations of moves.
func busTraitsOf(ctx context.Context, nodes []node, moves []targets.Move) (map[int]busTraits, error) {
	traits := map[int]busTraits{}
	for _, b := range batches(moves) {
		for _, i := range []int{b.From, b.To} {
			if _, known := traits[i]; known {
				continue
			}
			var err error
			if traits[i], err = nodes[i].busTraits(ctx); err != nil {
				return nil, err
			}
		}
	}
	return traits, nil
}

// clearMarks clears the marks that the destination of a pair has on the source's slots, or returns
// errMarksStay. It may set a new one, which it returns. moves are those of all pairs.
//
// The source must broadcast other slots than the destination expects. If it omits one, it marks
// that one at all servers. A replica that took over would lose the slot and its keys to the last
// claim of its old primary. So if there is a third primary, the destination is misled instead, which
// leaves no mark. And of only two primaries, one that has replicas omits nothing.
//
// The source must be of a release that keeps marks. A later one may broadcast only after the
// transaction, when the slot is no longer omitted.
func (g *busGuard) clearMarks(ctx context.Context, b *bus, pair Batch, moves []targets.Move) (marked []slot.Range, err error) {
	source := g.nodes[pair.From]
	if err := awaitEpochs(ctx, g.nodes, targets.Move{From: pair.From, To: pair.From}); err != nil { // its epoch is about to rise
		return nil, err
	}
	g.all.plainMover(g.nodes, targets.Migration{}).awaitOthers(ctx, pair.Moves)
	view, err := source.view(ctx)
	if err != nil {
		return nil, err
	}
	own := lists.Where(moves, func(m targets.Move) bool { return m.From == pair.From })
	if failed, err := checkUnmoved(source, view, own, ""); err != nil {
		return nil, fmt.Errorf("slot %d: %w", own[failed].Slot, err)
	}
	switch {
	case len(view.Primaries) > 2:
		return nil, g.misleadDestination(ctx, b, pair.Moves[0])
	case slices.ContainsFunc(view.Replicas, func(r clusternodes.Replica) bool { return r.Of == source.ID }):
		return nil, errMarksStay
	}
	return g.omitSlot(ctx, b, view, own)
}

// misleadDestination tells the destination of a move that its slot belongs to a third primary, and lets
// the source broadcast the truth. A client that believes the destination meanwhile is redirected
// once more. If we end half way, the next pings of the source and the third set the destination right.
func (g *busGuard) misleadDestination(ctx context.Context, b *bus, move targets.Move) error {
	if err := b.look(ctx); err != nil {
		return err
	}
	source, destination := b.server(g.nodes[move.From].ID), b.server(g.nodes[move.To].ID)
	third := settledThird(b, source, destination)
	if _, open := destination.view.Open[move.Slot]; third == nil || open || destination.view.Owner(move.Slot) != source.ID {
		return errMarksStay
	}
	if err := destination.setSlot(ctx, move.Slot, "NODE", third.ID); err != nil {
		return err
	}
	if err := source.transact(ctx, broadcast(move.Slot, source.ID, destination.ID)); err != nil {
		_ = destination.setSlot(context.WithoutCancel(ctx), move.Slot, "NODE", source.ID) // or else the pings do that
		return err
	}
	if err := b.look(ctx); err != nil {
		return err
	}
	return b.until(ctx, busLimit, func() error {
		for _, l := range b.linksFrom([]string{source.ID}) { // the next source must not raise its epoch to the same
			isMisled := l.to == destination && l.to.view.Owner(move.Slot) != source.ID
			if isMisled || l.to.view.Statuses[source.ID].Epoch < source.view.OwnEpoch() {
				return fmt.Errorf("%s has not heard the broadcast of %s over the cluster bus", l.to.Addr(), source.Addr())
			}
		}
		return nil
	})
}

// settledThird returns a primary that the destination may name as the owner of a slot of the source, or nil.
//
// The destination will pass that on to the source and its replicas, who ignore it only if they know the
// primary's epoch already. So all servers must know it, and no other primary may share it, since one of the two would raise it.
// Of those, it takes the one with the lowest epoch, against which any ping of the source is likeliest to win.
func settledThird(b *bus, source, destination *busServer) (lowest *busServer) {
	for _, third := range b.servers {
		if third == source || third == destination || !(link{third, destination}).matters() {
			continue
		}
		epoch := third.view.OwnEpoch()
		_, isPrimary := destination.view.Primary(third.ID)
		isUnknown := slices.ContainsFunc(b.servers, func(s *busServer) bool { return !s.silent && s.view.Statuses[third.ID].Epoch != epoch })
		isShared := slices.ContainsFunc(third.view.Primaries, func(p clusternodes.Primary) bool {
			return p.ID != third.ID && third.view.Statuses[p.ID].Epoch == epoch
		})
		isSettled := isPrimary && !isUnknown && !isShared
		if isSettled && (lowest == nil || epoch < lowest.view.OwnEpoch()) {
			lowest = third
		}
	}
	return lowest
}

// omitSlot makes a source broadcast all of its slots but one, which it returns. A marked slot
// that moves is unserved for a moment (mover.release), so one that stays is omitted if possible.
func (g *busGuard) omitSlot(ctx context.Context, b *bus, view clusternodes.View, moves []targets.Move) ([]slot.Range, error) {
	source, destination := b.server(g.nodes[moves[0].From].ID), b.server(g.nodes[moves[0].To].ID)
	omitted, found := idleSlot(view, moves, source.shardChannelSlots(ctx))
	if !found {
		if len(moves) == 1 {
			return nil, errMarksStay
		}
		omitted = moves[len(moves)-1].Slot
		g.marked[omitted] = true
	}
	if err := source.transact(ctx, broadcastWithout(omitted, moves[0].Slot, source.ID, destination.ID)); err != nil {
		return nil, err
	}
	links := []link{{source, destination}}
	if err := b.awaitEchoes(ctx, links); err != nil {
		return nil, err
	}
	return []slot.Range{{First: omitted, Last: omitted}}, cmp.Or(b.awaitPingsWithoutEchoes(ctx, links), b.look(ctx))
}

// idleSlot returns a closed slot of a source that does not move and has no subscribers. It takes the
// highest, since tools move the lowest first.
func idleSlot(source clusternodes.View, moves []targets.Move, subscribed map[slot.Slot]bool) (_ slot.Slot, found bool) {
	var moving [slot.DefaultCount]bool
	for _, move := range moves {
		moving[move.Slot] = true
	}
	own, _ := source.Primary(source.Myself)
	for _, s := range slices.Backward(slices.Collect(slot.In(own.Owned))) {
		if _, open := source.Open[s]; !open && !moving[s] && !subscribed[s] {
			return s, true
		}
	}
	return 0, false
}

// shardChannelSlots returns the slots in which clients of a node have subscribed to a shard channel,
// as far as the user may know that.
func (n node) shardChannelSlots(ctx context.Context) map[slot.Slot]bool {
	slots := map[slot.Slot]bool{}
	if answers, err := n.pipeline(ctx, CallTimeout, [][]any{{"PUBSUB", "SHARDCHANNELS"}}); err == nil {
		channels, _ := answers[0].StringSlice()
		for _, channel := range channels {
			slots[slot.Of([]byte(channel))] = true
		}
	}
	return slots
}

// broadcast returns a transaction in which a node broadcasts its slots. A node does that only when it
// takes a slot that it imports, so it gives one up and takes it again.
//
// The keys stay in place, and no request runs in between. But the node's epoch rises, and the
// subscribers of shard channels in that slot have to subscribe again.
func broadcast(retaken slot.Slot, id, anyPeer string) [][]any {
	return [][]any{
		ownerCheck(retaken),
		{"CLUSTER", "DELSLOTS", int(retaken)},
		{"CLUSTER", "SETSLOT", int(retaken), "IMPORTING", anyPeer},
		{"CLUSTER", "SETSLOT", int(retaken), "NODE", id},
	}
}

// broadcastWithout returns such a transaction in which the node omits a slot, with the same effects on that one.
func broadcastWithout(omitted, retaken slot.Slot, id, anyPeer string) [][]any {
	return [][]any{
		ownerCheck(omitted),
		{"CLUSTER", "DELSLOTS", int(retaken), int(omitted)},
		{"CLUSTER", "SETSLOT", int(retaken), "IMPORTING", anyPeer},
		{"CLUSTER", "SETSLOT", int(retaken), "NODE", id},
		{"CLUSTER", "ADDSLOTS", int(omitted)},
	}
}

// ownerCheck returns a command that makes a node refuse a transaction unless it serves a slot.
func ownerCheck(s slot.Slot) []any { return []any{"EXISTS", "slotbench:{" + SlotTags()[s] + "}:probe"} }

// missingToClearMarks returns the ACL rules for commands that the user lacks for clearMarks at a node.
// For a user who may not read the key of ownerCheck, the marks stay.
func (n node) missingToClearMarks(ctx context.Context) ([]string, error) {
	traits, err := n.busTraits(ctx)
	if err != nil || !traits.keepsMarks {
		return nil, err
	}
	answers, err := n.pipeline(ctx, CallTimeout, [][]any{{"MULTI"}, {"EXEC"}})
	if err != nil {
		return nil, err
	}
	var rules []string
	for i, rule := range []string{"+multi", "+exec"} {
		if err := answers[i].Err(); err != nil && isRefusal(err, "NOPERM") { // that of EXEC follows EXECABORT
			rules = append(rules, rule)
		}
	}
	answers, err = n.queueAndDiscard(ctx, [][]any{ownerCheck(0), {"CLUSTER", "DELSLOTS", "none"}, {"CLUSTER", "ADDSLOTS", "none"}})
	return append(rules, commandRules(answers)...), err
}

// errMarksStay means that a source has not broadcast its slots, and is unchanged. That may have had
// no use, or it has refused the transaction. Redis 7.0 refuses all while it is above maxmemory.
var errMarksStay = errors.New("the marks cannot be cleared")

// transact carries out commands between MULTI and EXEC. If the node runs none, it returns errMarksStay.
func (n node) transact(ctx context.Context, commands [][]any) error {
	n = n.pinned()
	defer n.client.Close()
	_, err := n.do(ctx, "MULTI") // alone, or a refusal would let the commands run one by one
	if IsErrorReply(err) {
		return errMarksStay
	}
	if err != nil {
		return err
	}
	answers, err := n.pipeline(ctx, CallTimeout, append(commands, []any{"EXEC"}))
	if err != nil {
		return err
	}
	if redisclient.HasCode(answers[len(commands)].Err(), "EXECABORT") {
		return errMarksStay
	}
	if err := transactionError(answers); err != nil {
		return fmt.Errorf("node %s: announce its slots: %w", n.Addr(), err)
	}
	return nil
}

// transactionError returns the errors in some replies, of which the last is that to EXEC.
func transactionError(answers []*redisclient.Reply) error {
	err := redisclient.Batch(answers).Err()
	results, _ := answers[len(answers)-1].Slice()
	for _, result := range results {
		if refusal, is := result.(error); is {
			err = errors.Join(err, refusal)
		}
	}
	return err
}
