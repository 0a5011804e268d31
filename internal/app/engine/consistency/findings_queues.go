package consistency

import (
	"fmt"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// A queue that lacks jobs has lost them only if nothing else can have removed them. With 1,000
// pushes and 400 pops, of which 5 more got no reply, a list should hold 595 to 600 jobs:
//
//	it holds 560    at least 35 are lost, unless other clients may have taken as many
//	it holds 640    after an outage, 40 pops were undone; otherwise somebody else has added jobs
//	it holds 600    none is lost, but after an outage each undone pop may hide a lost push

// Queues says which queues can be judged by their number of jobs.
type Queues struct {
	Lists, Streams bool
	// RolledBackAt is the ledger's time of the first outage other than the run's own orderly failover, or 0.
	RolledBackAt int64
	// TakenByOthers is the most jobs that other clients may have removed from all lists together.
	TakenByOthers int64
	// DeletedByOthers says that they may have renamed or deleted keys, as a worker does that takes a whole list at once.
	DeletedByOthers bool
	// AddedByOthers says that they may have pushed jobs, so that a long list shows no undone pops.
	AddedByOthers bool
}

// QueueOf returns the type of a key that AddCounters can judge by its number of jobs, or None.
func (f *Findings) QueueOf(a *Account) rdb.Kind {
	if a.Counters == nil {
		return rdb.None
	}
	if kind := a.Counters.Queue.Kind; (kind == rdb.List && f.Queues.Lists) || (kind == rdb.Stream && f.Queues.Streams) {
		return kind
	}
	return rdb.None
}

// addQueue is AddCounters for a key of QueueOf.
func (f *Findings) addQueue(key string, a *Account, final []byte, out *results.Integrity) bool {
	q := a.Counters.Queue
	mayHideMore := q.Taken > 0 && f.Queues.RolledBackAt > 0
	if q.Kind == rdb.Stream { // a later entry shows whether the writes of its consumers have survived
		mayHideMore = mayHideMore && a.Newest < f.Queues.RolledBackAt
		q.Taken = 0
		q.UnsureTaken = 0
	}
	left, _ := resp.ParseInt(final)
	short := q.Added - q.Taken - left
	lost := short - q.UnsureTaken
	returned := -short - q.UnsureAdded
	s := slot.Of([]byte(key))
	isRisked := f.Risked[s]
	mayHaveUndonePops := isRisked && f.Queues.RolledBackAt > 0 && !f.Queues.AddedByOthers
	switch {
	case q.Added+q.Taken == 0, lost > 0 && f.Evicts[s]:
		return false
	case returned > 0 && (!mayHaveUndonePops || returned > q.Taken): // somebody else has added jobs
		return false
	case lost > 0 && f.MayEvictAny[s]:
		f.countUnexplained(key, &f.shortByEviction, out)
		return true
	case lost > 0 && q.Kind == rdb.List && lost <= f.Queues.TakenByOthers:
		f.Queues.TakenByOthers -= lost
		f.countUnexplained(key, &f.shortByOthers, out)
		return true
	case lost > 0 && q.Kind == rdb.List && f.Queues.DeletedByOthers:
		f.countDeleted(key, a, left, out)
		return true
	}
	least := max(0, lost, returned)
	most := least
	if isRisked { // only an outage undoes single writes
		most = max(least, min(q.Added, short+q.UnsureAdded))
	}
	text := "lacks " + human.Counted(least, "job")
	if returned > 0 {
		text = fmt.Sprintf("has %s too many", human.Counted(least, "job"))
	}
	out.Keys++
	f.countShortfall(key, text, least, most, out)
	if mayHideMore && isRisked {
		f.unchecked(key, out)
		f.mixed++
	}
	return true
}

// countDeleted counts a list that lacks jobs, and that another client may have renamed or deleted. How
// many it has lost is unknown. But if it has vanished from a slot that moved, it is lost like any other key.
func (f *Findings) countDeleted(key string, a *Account, left int64, out *results.Integrity) {
	mustHaveStayed := !a.Exempt && f.hasOnlyMoved(key)
	switch {
	case mustHaveStayed && left == 0:
		f.countRestarted(key, "absent", out)
	case mustHaveStayed && left < a.preloaded.length:
		f.countRestarted(key, shortText(left), out)
	default:
		f.countUnexplained(key, &f.shortByOthers, out)
	}
}

// countUnexplained counts a queue that lacks jobs which need not be lost, also under the reason.
func (f *Findings) countUnexplained(key string, reason *int64, out *results.Integrity) {
	*reason++
	out.Keys++
	f.unchecked(key, out)
}

// QueueDoubt says why queues may have lost more jobs than were counted, or returns "".
func (f *Findings) QueueDoubt() string {
	switch {
	case f.shortByOthers > 0:
		return fmt.Sprintf("jobs are missing from %s, but loadgen cannot rule out that other clients took them", human.Counted(f.shortByOthers, "list"))
	case f.shortByEviction > 0:
		return fmt.Sprintf("jobs are missing from %s, but a node that was away may have evicted them", human.Counted(f.shortByEviction, "queue"))
	case f.mixed > 0:
		return fmt.Sprintf("the outage may have undone pops or other changes to %s, and an undone pop hides a lost push", human.Counted(f.mixed, "queue"))
	}
	return ""
}
