package keycopy

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/known"
	"slotbench/internal/base/lists"
)

// observedSide is what a copy has seen of its source or target so far. Only the
// goroutine that runs the passes changes it, and never during a pass.
type observedSide struct {
	Lineage
	primaries    []primary        // at the last look
	replicas     map[string]bool  // addresses of all replicas since the primaries last changed
	peakReplicas int              // the largest number of them at one time
	evicted      map[string]int64 // evicted_keys of each process when it was first seen
}

// update records a look at the primaries. It returns the possible losses since the last
// one, and reports whether the log must learn of a change.
func (w *observedSide) update(now []primary, rule failoverRule) (b possibleLosses, changed bool) {
	origins := originsOf(now)
	changed = !sameOrigins(originsOf(w.primaries), origins)
	b = w.advance(origins, rule)
	sameProcess := func(a, b primary) bool { return a.Node == b.Node && a.Run == b.Run }
	if w.replicas == nil || !slices.EqualFunc(w.primaries, now, sameProcess) {
		w.replicas = map[string]bool{}
		w.peakReplicas = 0
	}
	w.primaries = now
	for _, addr := range w.connected() {
		w.replicas[addr] = true
	}
	w.peakReplicas = max(w.peakReplicas, len(w.connected()))
	return b, changed
}

// connected returns the addresses of the replicas at the last look.
func (w *observedSide) connected() (addrs []string) {
	for _, p := range w.primaries {
		addrs = append(addrs, p.servers()...)
	}
	return addrs
}

// evictions returns how many keys a node has evicted since it was first seen.
func (w *observedSide) evictions(p *primary) known.Value[int64] {
	now, err := p.info.Number("evicted_keys").Get()
	if err != nil {
		return known.Not[int64](err)
	}
	if w.evicted == nil {
		w.evicted = map[string]int64{}
	}
	if _, seen := w.evicted[p.Node+p.Run]; !seen {
		w.evicted[p.Node+p.Run] = now
	}
	return known.Is(now - w.evicted[p.Node+p.Run])
}

// hasEvicted reports whether a node is known to have evicted keys since it was
// first seen.
func (w *observedSide) hasEvicted(p *primary) bool {
	keys, err := w.evictions(p).Get()
	return err == nil && keys > 0
}

// ownersOf returns the addresses of the primaries that own any of the slots.
func (w *observedSide) ownersOf(slots SlotSet) string {
	owners := slices.DeleteFunc(slices.Clone(w.primaries), func(p primary) bool { return p.Slots.within(slots).isEmpty() })
	return strings.Join(lists.Map(owners, func(p primary) string { return p.Node }), ", ")
}

// observeTarget looks at the target's primaries. Slots that may have lost keys
// become stale. It returns the slots for which that is unknown.
func (c *copying) observeTarget(ctx context.Context) (unsure SlotSet, err error) {
	now, err := c.to.readPrimaries(ctx)
	if err != nil {
		return unsure, err
	}
	first := c.target.primaries == nil
	b, changed := c.target.update(now, anyFailoverLoses)
	for i := range now {
		c.target.evictions(&now[i])
	}
	c.target.Suspect = c.target.Suspect.with(b.ownerLeft)
	lost := b.restarted.with(b.ownerLeft)
	c.stale = c.stale.with(lost)
	if owners := c.target.ownersOf(lost); owners != "" && first {
		c.tell(fmt.Sprintf("%s of the target took over or was restarted since the last copy: its values are compared", owners))
	} else if owners != "" {
		c.tell(fmt.Sprintf("%s took over or was restarted, and may have lost keys: the keys in its slots are copied again", owners))
	}
	if changed {
		err = c.logLineages()
	}
	return b.unknown, err
}

// observeSource looks at the primaries of a running source. Slots that may have
// lost keys become stale, because reading them may have missed some.
func (c *copying) observeSource(ctx context.Context) error {
	if c.from == nil {
		return nil
	}
	now, err := c.from.readPrimaries(ctx)
	if err != nil {
		return err
	}
	if !c.Follow && len(now) > 0 {
		if err := checkInStep(c.from.all, now[0].info); err != nil {
			return err
		}
	}
	rule := lateFailoverLoses
	if c.following {
		rule = noFailoverLoses
	}
	b, changed := c.source.update(now, rule)
	c.stale = c.stale.with(b.restarted).with(b.ownerLeft)
	if owners := c.source.ownersOf(b.restarted); owners != "" {
		c.warn(sourceRestarted.Newf("%s of the source took over or was restarted, and may have lost writes that were copied before", owners))
	}
	if changed {
		return c.logLineages()
	}
	return nil
}

// logLineages records in the log where the data of both sides come from.
func (c *copying) logLineages() error {
	line := &LogLine{Event: EventOrigins, OfTarget: &c.target.Lineage}
	if c.from != nil || !c.source.Suspect.isEmpty() {
		line.OfSource = &c.source.Lineage
	}
	return c.journal.write(line)
}
