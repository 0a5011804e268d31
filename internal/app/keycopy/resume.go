package keycopy

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
)

// resumeState collects the state of an earlier copy from its log.
type resumeState struct {
	owned   *owned
	now     LogLine            // first line of the run that reads the log
	byPath  bool               // that run deletes only keys that came from its own path
	begin   *LogLine           // first line of the latest run; earlier runs may name other nodes
	pending map[int64][]LogKey // batches not yet logged as written
	twice   map[uint64]bool    // hashes of keys whose last value is unknown: they were written twice, or refused

	source, target *Lineage // from the last EventOrigins
	wrote          string   // when the last run began that wrote keys or was complete

	relation backupfiles.Relation // of the latest run's source to the last one with other files
	ties     tie                  // of the keys that the latest run writes
	guessed  bool                 // some run was matched to the log only by its keys
	mixed    bool                 // some run has read other files than this one
	moved    bool                 // the latest run's files are at another path than those before; repeating that run does not change it
}

// start reads the first line of a run.
func (r *resumeState) start(l *LogLine) {
	r.ties = 0
	if l.Schema > 1 && l.Filters != r.now.Filters {
		r.ties = otherFilters
	}
	if r.byPath && l.Backup != nil && !l.Backup.SharesPath(r.now.Backup) {
		r.ties |= otherPath
	}
	if l.Backup == nil || r.now.Backup == nil || l.Backup.Content != r.now.Backup.Content {
		r.mixed = true
	} else if r.mixed {
		r.ties |= sameFiles
	}
	if r.begin != nil {
		if relation := l.relationTo(r.begin); relation.Proof != backupfiles.SameContent {
			r.relation = relation
		}
		r.moved = r.hasMoved(l)
		// Version 1 has no filters. Its keys count as copied with those of the next run.
		if r.begin.Schema == 1 && r.ties&otherFilters != 0 {
			for at := range r.owned.earlier {
				r.owned.ties[at] |= otherFilters
			}
			clear(r.owned.deleted)
		}
	}
	r.guessed = r.guessed || l.Guessed
	r.begin = l
	r.pending = map[int64][]LogKey{}
	r.twice = map[uint64]bool{}
}

// hasMoved returns the value of r.moved for a run that follows the latest one.
func (r *resumeState) hasMoved(l *LogLine) bool {
	if l.Backup == nil || r.begin.Backup == nil {
		return false
	}
	repeats := l.relationTo(r.begin).Proof == backupfiles.SameContent
	return !l.Backup.SharesPath(r.begin.Backup) || (repeats && r.moved)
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
	switch l.Event {
	case EventBegin:
		r.start(l)
	case EventOrigins:
		r.source = l.OfSource
		r.target = l.OfTarget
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
			ties := r.ties
			if _, known := o.earlier[at]; known && o.ties[at]&sameFiles == 0 {
				ties &^= sameFiles
			}
			o.setTies(at, ties)
			o.earlier[at] = entry{sum: unknownSum, slot: slot.Of(k.Name)}
			o.history.add(at, k.version())
			delete(o.deleted, at)
		}
	case EventUnwritten:
		for _, k := range l.Keys {
			r.twice[o.hash(k.Name)] = true
		}
	case EventFound:
		for _, k := range l.Keys {
			at := o.hash(k.Name)
			ended := (otherFilters | otherPath | lacked) &^ r.ties
			o.setTies(at, o.ties[at]&^ended)
		}
	case EventLacked:
		for _, k := range l.Keys {
			o.addTie(k.Name, lacked)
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
		return fmt.Errorf("clients were told at %s to switch to the target: another copy would overwrite what they have written there since. "+
			"If none of them did, name another log with --log, and --on-conflict replace", l.Time)
	case EventDeleted:
		for _, k := range l.Keys {
			o.forget(k.Name)
			o.history.outdate(o.hash(k.Name), 0)
			if r.ties&otherFilters != 0 { // so this run does not delete it again
				delete(o.deleted, o.hash(k.Name))
			}
		}
	case EventKept, EventRefused:
		for _, k := range l.Keys {
			o.history.drop(o.hash(k.Name))
			delete(o.earlier, o.hash(k.Name))
			delete(o.deleted, o.hash(k.Name))
		}
	}
	return nil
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
