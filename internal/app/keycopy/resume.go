package keycopy

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
)

// resumeState collects the state of earlier copies from their log.
type resumeState struct {
	logHead
	owned   *owned
	old     oldLog
	pending map[int64][]LogKey // batches not yet logged as written
	twice   map[uint64]bool    // hashes of keys whose last value is unknown: they were written twice, or refused
	wrote   string             // when the last run began that wrote keys or was complete

	switched string // when the latest run told clients to switch, if it did
}

// newResumeState returns the state for a copy with some options, which reads its log into keys.
func newResumeState(keys *owned, o *Options) *resumeState {
	return &resumeState{owned: keys, old: oldLog{filters: o.filterText(), byType: o.Kinds != nil, disowned: map[uint64]bool{}}}
}

// lineages returns what the log knows about the data of both sides.
func (r *resumeState) lineages() (source, target Lineage) {
	if r.target != nil {
		target = *r.target
	} else if r.wrote != "" { // an earlier release wrote the log
		target.Suspect = allSlots
	}
	if r.source != nil {
		source = *r.source
	} else if at, err := time.Parse(time.RFC3339, r.wrote); err == nil {
		source = *lineageSince(at)
	}
	return source, target
}

// line reads the next line of the log.
func (r *resumeState) line(l *LogLine) error {
	o := r.owned
	r.logHead.line(l)
	r.old.line(l, o)
	switch l.Event {
	case EventBegin:
		r.pending = map[int64][]LogKey{}
		r.twice = map[uint64]bool{}
		r.switched = ""
	case EventEnd:
		r.wrote = r.begin.Time
	case EventWrite:
		r.wrote = r.begin.Time
		r.pending[l.Batch] = l.Keys
		for _, k := range l.Keys {
			at := o.hash(k.Name)
			if k.Sum == unknownSum {
				r.twice[at] = true
			}
			o.earlier[at] = entry{sum: unknownSum, slot: slot.Of(k.Name)}
			o.history.add(at, k.version())
			delete(o.deleted, at)
		}
	case EventUnwritten:
		for _, k := range l.Keys {
			r.twice[o.hash(k.Name)] = true
		}
	case EventWritten:
		for _, k := range r.pending[l.Batch] {
			at := o.hash(k.Name)
			if e, ours := o.earlier[at]; ours && !r.twice[at] {
				e.sum = k.Sum
				o.earlier[at] = e
				o.history.outdate(at, 1)
			}
		}
		delete(r.pending, l.Batch)
	case EventSwitched:
		r.switched = l.Time
	case EventDeleted:
		for _, k := range l.Keys {
			o.forget(k.Name)
			o.history.outdate(o.hash(k.Name), 0)
		}
	case EventKept, EventRefused:
		for _, k := range l.Keys {
			r.drop(o.hash(k.Name))
		}
	}
	return nil
}

// drop makes a key the target's own.
func (r *resumeState) drop(at uint64) {
	r.owned.history.drop(at)
	delete(r.owned.earlier, at)
	delete(r.owned.deleted, at)
}

// dropDisowned ends the reading of the log.
func (r *resumeState) dropDisowned() {
	for at := range r.old.disowned {
		r.drop(at)
	}
}

// describeFilters returns the result of filterText for a message.
func describeFilters(text string) string {
	if text == "" {
		return "no filter"
	}
	return "the filters " + text
}

// filterText returns the filters in one spelling, whatever their order. It returns "" if they select all keys.
func (o *Options) filterText() string {
	var parts []string
	add := func(name string, values []string) {
		if len(values) > 0 {
			parts = append(parts, fmt.Sprintf("%s %q", name, slices.Compact(slices.Sorted(slices.Values(values)))))
		}
	}
	if !slices.Contains(o.Names.Match, "*") {
		add("match", o.Names.Match)
	}
	add("exclude", o.Names.Exclude)
	add("type", lists.Map(o.Kinds, rdb.Kind.String))
	if o.Slots != nil && slices.Contains(o.Slots[:], false) {
		var slots SlotSet
		for s, wanted := range o.Slots {
			if wanted {
				slots.add(slot.Slot(s))
			}
		}
		add("slot", lists.Map(slots.ranges(), slot.Range.String))
	}
	return strings.Join(parts, " ")
}
