package plane

import (
	"slices"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/gossip"
	"slotbench/server/internal/topology"
)

const (
	errTooLate     = topology.Refusal("The target could not take the slots in time: its disk is slow, or its process was suspended")
	errHandingOver = topology.Refusal("The target node is handing over to its replica")
	errGranting    = topology.Refusal("The target node waits for the outcome of a migration of its own slots")
)

// claimPause is the interval at which TakeSlots checks whether this node's grants have ended.
const claimPause = time.Millisecond

// TakeSlots makes this node the owner of slots, and returns the epoch of its
// claim. Call it when the old owner has agreed and all keys have arrived.
//
// It fails after untilMillis, since the claim would replace writes that the old owner
// has confirmed since. The time counts after every wait for the disk: for an earlier
// step, and for a new epoch.
func (p *Plane) TakeSlots(_ string, slots []slot.Slot, least uint64, untilMillis int64) (epoch uint64, err error) {
	p.acting.Lock()
	defer p.acting.Unlock()
	for ready := false; ; {
		if err := p.act(func(l gossip.Local) error { ready = p.machine.PrepareClaim(l, least); return nil }); err != nil {
			return 0, err
		}
		if ready {
			break
		}
		if p.config.Node.NowMillis() > untilMillis {
			return 0, errGranting
		}
		p.acting.Unlock()
		time.Sleep(claimPause)
		p.acting.Lock()
	}
	err = p.act(func(l gossip.Local) (err error) {
		if l.NowMillis > untilMillis {
			return errTooLate
		}
		if l.NowMillis < p.heldUntil.Load() { // the replica may already be asking for votes, without these slots
			return errHandingOver
		}
		epoch, err = p.machine.TakeSlots(l, slots)
		return err
	})
	return epoch, err
}

// Grant records in the node's file that another node may take slots, and returns
// the lowest epoch for that.
func (p *Plane) Grant(target string, slots []slot.Slot) (least uint64, err error) {
	err = p.order(func(l gossip.Local) (err error) {
		least, err = p.machine.Grant(l, target, slots)
		return err
	})
	return least, err
}

// Undecided reports whether it is unknown if a granted slot was taken. Once it has
// returned false, Map shows the owner.
func (p *Plane) Undecided(s slot.Slot) (undecided bool) {
	err := p.order(func(gossip.Local) error { undecided = p.machine.Undecided(s); return nil })
	return undecided || err != nil
}

// Reclaim does nothing: slots that are no longer Undecided cannot be taken.
func (p *Plane) Reclaim(string) {}

// Concede records that another node has taken slots of this node under the
// given epoch.
func (p *Plane) Concede(id string, epoch uint64, slots []slot.Slot) {
	p.step(func(l gossip.Local) { p.machine.Concede(l, id, epoch, slots) })
}

// ObserveEpoch raises the current epoch to the given one, if that is higher,
// and stores it on disk.
func (p *Plane) ObserveEpoch(epoch uint64) {
	p.step(func(l gossip.Local) { p.machine.ObserveEpoch(l, epoch) })
}

// AwaitSlots prepares this node to receive the keys of other nodes' slots, and
// deletes old keys in these slots. Call TakeSlots or EmptySlots at the end. If
// the node crashes before that, it deletes the keys at its next start.
func (p *Plane) AwaitSlots(slots []slot.Slot) {
	p.step(func(l gossip.Local) { p.machine.Await(l, slots) })
	p.empty(slots)
}

// EmptySlots deletes the keys that this node has received for other nodes'
// slots, unless they may be the only copy.
func (p *Plane) EmptySlots(slots []slot.Slot) {
	var kept gossip.Slots
	p.step(func(l gossip.Local) { kept = p.machine.Abandon(l, slots) })
	p.empty(slices.DeleteFunc(slices.Clone(slots), kept.Has))
}

// empty deletes this node's keys in other nodes' slots at once. It does not
// wait for the background deletion that earlier steps may have scheduled.
func (p *Plane) empty(slots []slot.Slot) {
	for _, s := range slots {
		p.sweeper.Empty(s, func(s slot.Slot) bool { return p.Map().Foreign(s) })
	}
}
