package sim

import (
	"slices"
	"time"

	"slotbench/server/internal/ancestry"
	"slotbench/server/internal/raft"
)

// data describes the writes that a node has. A primary accepts one write per
// millisecond, and a replica copies the writes of its primary.
type data struct {
	content
	asOf   time.Duration
	of     string // id of the primary that the node copies; "": it is a primary
	link   int    // 1 + the life of the primary to which the replica is connected; 0: none
	heard  time.Duration
	whole  bool               // the node has completed a full sync with its primary
	loaded *ancestry.Position // the position of the node's file, until it has had a lease; nil: none
	fresh  bool               // the node has not served since it restarted

	appendOnly bool // the node keeps its data in an append-only file, and otherwise in a snapshot or not at all
	anonymous  bool // its files have no position, like those of older versions
	stalled    bool // the replica reaches its primary, but copies nothing
	unwritable bool // the node cannot write its files, and accepts no writes
}

// content is the part of data that files store and replicas copy. It has the
// position that nodes report, and the truth by which the checks judge them.
type content struct {
	offset   int64
	position ancestry.Position
	stints   []stint // oldest first; the last one ends at offset
}

// stint is a series of writes that one primary has accepted without a restart.
type stint struct {
	id    string
	first int64 // offset before its first write
}

// branch makes later writes a new stint.
func (c *content) branch(id string) {
	c.position = c.position.Renamed(id)
	c.stints = append(slices.Clone(c.stints), stint{id, c.offset})
}

// write adds writes to the last stint.
func (c *content) write(count int64) {
	if count > 0 {
		c.offset += count
		c.position.Offset = c.offset
		c.position.Changed = c.offset
	}
}

// author returns the id of the stint to which the write before an offset belongs.
func (c *content) author(offset int64) (id string) {
	for _, s := range c.stints {
		if s.first < offset {
			id = s.id
		}
	}
	return id
}

// has reports whether c has all writes of other.
func (c *content) has(other content) bool {
	return c.offset >= other.offset && c.author(other.offset) == other.author(other.offset)
}

// load begins the data of a new process. It has lost them if blank is true.
func (p *raftProcess) load(blank bool) {
	d := &p.data
	d.asOf = p.world.now
	d.heard = -time.Hour
	d.whole = false
	d.link = 0
	d.loaded = nil
	d.fresh = p.life > 0
	switch {
	case blank:
		d.content = content{}
	case d.anonymous:
		d.position = ancestry.Position{Offset: d.offset, Changed: d.offset}
		d.loaded = &ancestry.Position{}
	case p.life > 0:
		d.loaded = new(d.position)
	}
	d.branch(p.world.newID())
}

// report returns what the node tells the leader about its data.
func (p *raftProcess) report() raft.Copy {
	d := &p.data
	c := raft.Copy{Offset: d.offset, Complete: d.whole, AgeMillis: (p.world.now - d.heard).Milliseconds(), HeldFor: p.heldFor,
		Keys: d.offset > 0, History: d.position}
	if d.loaded != nil {
		c.History = *d.loaded
		c.AppendOnly = d.appendOnly
		c.Snapshot = !d.appendOnly
		c.SnapshotOffset = d.loaded.Offset
	}
	if d.unwritable {
		c.Unwritable = "no space left on device"
	}
	return c
}

// catchUp updates p.data with the writes made since the previous call.
func (p *raftProcess) catchUp() {
	w, d := p.world, &p.data
	if p.machine == nil || p.asleep || d.asOf == w.now {
		return
	}
	from := d.asOf
	d.asOf = w.now
	s := p.machine.State()
	if s == nil {
		return
	}
	me, _ := s.Node(p.id())
	if me.Of != "" {
		p.copyFrom(me.Of)
		return
	}
	if d.of != "" {
		d.of = ""
		d.branch(w.newID())
	}
	if p.serves() && p.heldFor == 0 && !d.unwritable {
		d.write(w.now.Milliseconds() - from.Milliseconds())
	}
	d.whole = true
}

// copyFrom copies the writes of the replica's primary, if it can. A node saves its
// keys if the positions show that it would lose writes, so they must show that.
func (p *raftProcess) copyFrom(primary string) {
	w, d := p.world, &p.data
	if d.of != primary {
		d.of = primary
		d.whole = false
		d.link = 0
	}
	q := w.byID(primary)
	if d.stalled || q == nil || q.machine == nil || q.asleep || w.blocked[p.index][q.index] || w.blocked[q.index][p.index] {
		return
	}
	q.catchUp()
	connects := d.link != 1+q.life
	if q.data.of != "" || connects && !q.serves() { // a primary accepts no replicas without a lease
		return
	}
	if connects && !q.data.has(d.content) && q.data.position.Includes(d.position) {
		w.fail("%s gives up writes without a copy: its position is %v, and that of %s is %v", p, d.position, q, q.data.position)
	}
	d.content = q.data.content
	d.link = 1 + q.life
	d.heard = w.now
	d.whole = true
}

// checkCopiesKept checks a restarted primary that begins to serve. No replica may
// have more of the same writes, because it would delete them. Replicas that the
// leader may not have reached are not checked.
func (w *raftWorld) checkCopiesKept(p *raftProcess) {
	if p.machine.Lease() > 0 {
		p.data.loaded = nil
	}
	if !p.data.fresh || !p.serves() {
		return
	}
	p.data.fresh = false
	s := p.machine.State()
	if p.disturbed() || p.data.anonymous || len(s.SlotsOf(p.id())) == 0 {
		return
	}
	for _, i := range s.Replicas(p.id()) {
		q := w.byID(s.Nodes[i].ID)
		reached := q.machine != nil && !q.disturbed() && !s.Nodes[i].Failed
		if reached && q.data.offset > p.data.offset && q.data.has(p.data.content) {
			w.fail("%s serves clients with %d writes, although its replica %s has %d", p, p.data.offset, q, q.data.offset)
		}
	}
}
