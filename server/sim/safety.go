package sim

import (
	"fmt"
	"math/bits"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/gossip"
)

// Invariant is a rule that no run may break.
type Invariant string

// The invariants.
const (
	// OneWriter means that no two primaries serve a slot under the same config
	// epoch. It is checked only while all epochs come from elections. It also
	// means that a replaced primary does not serve again under its old epoch.
	OneWriter Invariant = "one writer"
	// OneVote means that no node votes twice in an epoch.
	OneVote Invariant = "one vote"
	// EpochsRise means that a node never sends a lower current epoch than
	// before, even if it restarts.
	EpochsRise Invariant = "epochs rise"
	// ViewsConverge means that the nodes agree within SettleBound of the last
	// fault. They see the same live nodes, roles, slot owners and config epochs,
	// and serve all slots.
	ViewsConverge Invariant = "views converge"
	// CollisionsEnd means that, SettleBound after the last fault, no two
	// primaries have the same config epoch. This holds regardless of any admin
	// commands.
	CollisionsEnd Invariant = "collisions end"
	// ServedAgain means that all slots are served again within TakeoverBound of a
	// failure. This applies if a majority of the primaries is alive, and each
	// missing one has a replica with fresh data.
	ServedAgain Invariant = "served again"
	// MinorityStops means that a primary that reaches only a minority of the
	// primaries stops accepting writes within MinorityBound.
	MinorityStops Invariant = "a minority stops"
	// RestartsFromDisk means that a node can read the file that it has saved.
	RestartsFromDisk Invariant = "restarts from disk"
	// NoPanic means that no step of a machine panics.
	NoPanic Invariant = "no panic"
)

// Violation is a broken invariant.
type Violation struct {
	Invariant Invariant     // "" in runs of package raft
	At        time.Duration // since the run began
	Text      string        // what the processes have done
	Nodes     []string      // names of the processes
}

// claim records that a primary serves slots under a config epoch.
type claim struct {
	process *process
	term    int // the primary's writes.term
	epoch   uint64
	slots   *gossip.Slots // nil: no slots
}

// overlaps returns a slot that is in both claims. It returns false if there is
// none.
func (c *claim) overlaps(other *claim) (slot.Slot, bool) {
	for i, octet := range c.slots {
		if both := octet & other.slots[i]; both != 0 {
			return slot.Slot(i*8 + bits.TrailingZeros8(both)), true
		}
	}
	return 0, false
}

// fail records a broken invariant, and ends the run.
func (w *world) fail(i Invariant, who []*process, format string, args ...any) {
	if w.violation == nil {
		w.violation = &Violation{Invariant: i, At: w.now, Text: fmt.Sprintf(format, args...), Nodes: lists.Map(who, (*process).String)}
	}
}

// observe records the slots that the process serves, after its machine has
// changed.
func (p *process) observe() {
	w, s := p.world, p.machine.Standing()
	p.catchUp()
	before := p.claim
	p.claim = claim{process: p, term: p.writes.term}
	if s.Of == "" && s.Serves {
		p.claim.epoch, p.claim.slots = s.ConfigEpoch, s.Slots
	}
	p.writes.accepting = p.claim.slots != nil
	if p.writes.accepting && !w.ordered && p.claim != before {
		w.register(p.claim)
	}
}

// register checks that a claim does not overlap an earlier one under the same
// epoch, and records it.
func (w *world) register(c claim) {
	known := w.claims[c.epoch]
	for i := range known {
		if known[i].process == c.process && known[i].term == c.term {
			continue
		}
		if s, both := c.overlaps(&known[i]); both {
			what := fmt.Sprintf("and %s both serve slot %d under config epoch %d", known[i].process, s, c.epoch)
			if known[i].process == c.process {
				what = fmt.Sprintf("serves slot %d again under config epoch %d, although it was replaced since", s, c.epoch)
			}
			w.fail(OneWriter, []*process{c.process, known[i].process}, "%s %s", c.process, what)
			return
		}
	}
	w.claims[c.epoch] = append(known, c)
}

// checkSent checks the invariants on a message before the process sends it.
func (p *process) checkSent(to *process, m *gossip.Message) {
	w := p.world
	if m.CurrentEpoch < p.announcedEpoch {
		w.fail(EpochsRise, []*process{p}, "%s tells %s that the current epoch is %d, although it announced %d earlier", p, to, m.CurrentEpoch, p.announcedEpoch)
	}
	p.announcedEpoch = m.CurrentEpoch
	if m.Type != gossip.AuthAck {
		return
	}
	if first, voted := p.votes[m.CurrentEpoch]; voted {
		w.fail(OneVote, []*process{p, first, to}, "%s votes for %s in epoch %d, although it has already voted for %s", p, to, m.CurrentEpoch, first)
	}
	if p.votes == nil {
		p.votes = map[uint64]*process{}
	}
	p.votes[m.CurrentEpoch] = to
	w.result.Votes++
}
