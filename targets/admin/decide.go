package admin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// plan lists the steps that can be done now, and the reasons why other changes
// cannot be undone.
type plan struct {
	promote []string     // ids of replicas that must become primaries again
	closing []move       // interrupted moves, which must be completed or undone
	moves   []move       // moves of slots back to their old nodes
	follow  []newReplica // servers that must become replicas or empty primaries again
	stuck   []string     // reasons why the other changes cannot be undone now
	theirs  []string     // changes that others made in the meantime; they are kept
}

type move struct {
	slot     slot.Slot
	from, to string // ids of servers
}

type newReplica struct{ id, of string }

func (p *plan) idle() bool {
	return len(p.promote)+len(p.closing)+len(p.moves)+len(p.follow) == 0
}

// clusterView describes the cluster as its servers currently report it.
type clusterView struct {
	before map[string]ServerBefore
	byID   map[string]targets.Member
	owners [slot.DefaultCount][]string // ids of the servers that claim each slot
}

func newClusterView(before []ServerBefore, members []targets.Member) *clusterView {
	v := &clusterView{before: map[string]ServerBefore{}, byID: map[string]targets.Member{}}
	for _, s := range before {
		v.before[s.ID] = s
	}
	for _, m := range members {
		v.byID[m.ID] = m
		for s := range slot.In(m.Owned) {
			v.owners[s] = append(v.owners[s], m.ID)
		}
	}
	return v
}

// root returns the id of the server that was the primary of id's shard before
// the run. A shard is a primary with its replicas.
func (v *clusterView) root(id string) string { return cmp.Or(v.before[id].Of, id) }

// sameShard reports whether two servers belonged to the same shard.
func (v *clusterView) sameShard(a, b string) bool { return v.root(a) == v.root(b) }

// serving returns the id of the current primary in a server's shard, or "" if
// there is none.
func (v *clusterView) serving(id string) string {
	if m, there := v.byID[id]; there && m.Of == "" && len(m.Owned) > 0 {
		return id
	}
	best := ""
	for _, other := range slices.Sorted(maps.Keys(v.byID)) {
		m := v.byID[other]
		if m.Of != "" || !v.sameShard(id, other) {
			continue
		}
		if best == "" || len(m.Owned) > len(v.byID[best].Owned) || other == id && len(m.Owned) == len(v.byID[best].Owned) {
			best = other
		}
	}
	return best
}

// name returns the address of a server, or its id if that is unknown.
func (v *clusterView) name(id string) string {
	if m, there := v.byID[id]; there {
		return cmp.Or(v.before[id].Addr, m.Addr())
	}
	return cmp.Or(v.before[id].Addr, id)
}

// decide returns the next steps. The set leftover holds slots that belong to one
// node of their move and have keys on the other. The set lost holds slots that
// no server owns.
func decide(c *RunChanges, members []targets.Member, leftover, lost map[slot.Slot]bool) plan {
	v := newClusterView(c.Servers, members)
	var p plan
	v.primaries(c, &p)
	if len(p.promote) > 0 {
		return p // first restore the primaries, because slots move to them
	}
	v.slots(c, leftover, lost, &p)
	if len(p.closing)+len(p.moves) == 0 {
		v.roles(c, &p)
	}
	return p
}

// primaries adds steps to restore the primaries that were replaced by a replica
// during the run.
func (v *clusterView) primaries(c *RunChanges, p *plan) {
	for _, id := range c.Promoted {
		m, there := v.byID[id]
		switch {
		case !there:
			p.stuck = append(p.stuck, fmt.Sprintf("%s, which was a primary before the run, does not answer", v.name(id)))
		case m.Of == "":
		case v.sameShard(id, m.Of):
			p.promote = append(p.promote, id)
		default:
			p.theirs = append(p.theirs, fmt.Sprintf("%s now replicates %s, which belonged to another shard", v.name(id), v.name(m.Of)))
		}
	}
}

// slots adds steps to clean up interrupted moves and to move the run's slots
// back.
func (v *clusterView) slots(c *RunChanges, leftover, lost map[slot.Slot]bool, p *plan) {
	missing, theirs := map[string][]slot.Slot{}, map[string][]slot.Slot{}
	changes := c.SlotChanges()
	for _, s := range slices.Sorted(maps.Keys(changes)) {
		change := changes[s]
		home, at := v.serving(change.Home), v.serving(change.At)
		open := v.isOurs(s, home, change) || v.isOurs(s, at, change)
		owner := ""
		if len(v.owners[s]) == 1 {
			owner = v.owners[s][0]
		}
		via := ""
		if change.Via != "" {
			via = v.serving(change.Via)
		}
		onVia := via != "" && owner == via
		lastMove := SlotChange{Home: change.Via, At: change.At}
		lastOpen := via != "" && (v.isOurs(s, via, lastMove) || v.isOurs(s, at, lastMove))
		switch {
		case at != "" && (lastOpen || (onVia && leftover[s])):
			p.closing = append(p.closing, move{s, via, at})
		case onVia && home != "" && home != via:
			p.moves = append(p.moves, move{s, via, home})
		case home == "" && (owner == at || owner == ""):
			missing[change.Home] = append(missing[change.Home], s)
		case at == "" && (owner == "" || open):
			missing[change.At] = append(missing[change.At], s)
		case len(v.owners[s]) > 1:
			p.stuck = append(p.stuck, fmt.Sprintf("slot %d is claimed by %d nodes", s, len(v.owners[s])))
		case home == at: // one node has replaced the other: nothing to move
		case owner == "" && (open || lost[s]), owner == at && (open || leftover[s]):
			p.closing = append(p.closing, move{s, at, home})
		case owner == home && (open || leftover[s]):
			p.closing = append(p.closing, move{s, home, at})
		case owner == "":
			p.stuck = append(p.stuck, fmt.Sprintf("slot %d has no owner that answers", s))
		case owner == home || change.Stay:
		case owner == at:
			p.moves = append(p.moves, move{s, at, home})
		default:
			theirs[owner] = append(theirs[owner], s)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(missing)) {
		p.stuck = append(p.stuck, fmt.Sprintf("no reachable primary has taken over from %s: %s", v.name(id), ShortSlots(missing[id])))
	}
	for _, id := range slices.Sorted(maps.Keys(theirs)) {
		p.theirs = append(p.theirs, fmt.Sprintf("%s stay on %s, where somebody else moved them", ShortSlots(theirs[id]), v.name(id)))
	}
}

// isOurs reports whether a slot is marked as moving at a server because of the
// run's own move.
func (v *clusterView) isOurs(s slot.Slot, at string, change SlotChange) bool {
	peer, open := v.byID[at].Open[s]
	return open && (v.sameShard(peer, change.Home) || v.sameShard(peer, change.At))
}

// roles adds steps that restore the roles of servers. Moves of slots can change
// them: a primary that loses its last slot becomes a replica of the slot's new
// owner, and a replica may switch to a primary without replicas. A replica that
// has replaced its own primary keeps its new role.
func (v *clusterView) roles(c *RunChanges, p *plan) {
	involved := map[string]bool{} // the shards from which or to which the run moved slots
	for _, s := range c.Slots {
		involved[v.root(s.Home)], involved[v.root(s.At)] = true, true
	}
	for _, was := range c.Servers {
		m, there := v.byID[was.ID]
		if !there || m.Of == "" || v.sameShard(was.ID, m.Of) || !involved[v.root(was.ID)] && !involved[v.root(m.Of)] {
			continue
		}
		if of := v.serving(was.ID); was.Of != "" && of != "" {
			p.follow = append(p.follow, newReplica{was.ID, of})
		} else if was.Of == "" {
			p.follow = append(p.follow, newReplica{was.ID, ""})
		}
	}
}

// maxShownRanges is the largest number of slot ranges in one line.
const maxShownRanges = 8

// ShortSlots formats the number of slots and their first few ranges.
func ShortSlots(slots []slot.Slot) string {
	if len(slots) == 1 {
		return fmt.Sprintf("1 slot (%d)", slots[0])
	}
	ranges, more := slot.Ranges(slots), ""
	if len(ranges) > maxShownRanges {
		ranges, more = ranges[:maxShownRanges], " …"
	}
	text := fmt.Sprint(ranges)
	return fmt.Sprintf("%d slots (%s%s)", len(slots), text[1:len(text)-1], more)
}
