// A Witness finds outages as clients see them: the periods in which requests
// failed because no server served their slots. It looks at each request of the
// load after the request has ended.
//
// The slots that a node owns at the start form a part, because they usually
// fail and recover together. A part receives more requests than a single slot
// does. So its requests show the start and end of an outage more exactly. If
// only some slots of a part fail, the Witness also looks at each of these
// slots.

package faults

import (
	"bytes"
	"cmp"
	"encoding/gob"
	"slices"
	"sync/atomic"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
)

// The limits of a Witness. A disruption is a period in which requests to a part
// fail or have to wait.
const (
	// Quiet is how long a part must go without failures for a disruption to
	// be over.
	Quiet = time.Second
	// shortestWait is the shortest gap between successful requests that
	// counts as a disruption even if no request failed. Requests that were
	// due during the gap had to wait.
	shortestWait = 50 * time.Millisecond
	// maxDisruptions is the largest number of disruptions that a worker
	// keeps for each part. Beyond that, a longer disruption replaces the
	// shortest one.
	maxDisruptions = 32
	// maxKinds is the largest number of error kinds that a disruption counts
	// separately.
	maxKinds = 16
)

// unownedPart is the index of the part that holds the unowned slots.
const unownedPart = 0

// Witness is a sink for requests that detects when slots fail and recover.
// Record takes no lock. The Failing method may be called while workers record,
// but Parts only after they have stopped. All timestamps come from the recorded
// requests.
type Witness struct {
	part   []uint16 // for each slot, the number of its part: 1 + the index of its owner
	parts  int
	sole   int // the part that holds all slots; 0 if there are several
	shards []shard
	latest atomic.Int64 // when the latest failed request ended, across all workers
	begins func(due, done int64)
}

type shard struct {
	tracks []track
	_      [64]byte // keeps the workers' tracks on separate cache lines
}

// track holds what one worker has seen of one part.
type track struct {
	good        int64 // time when the latest successful request ended
	requests    int64
	now         *disruption  // the disruption that is not over yet; nil if requests succeed
	disruptions []disruption // the disruptions that are over, and all that agents reported
	since       atomic.Int64 // start of the current failure; 0: none
}

// NewWitness returns a Witness for the slots of a topology. If begins is not
// nil, Record calls it for each failed request that comes more than Quiet after
// the previous failure.
func NewWitness(t *slot.Topology, workers int, begins func(due, done int64)) *Witness {
	w := &Witness{part: make([]uint16, slot.MaxCount), parts: len(t.Nodes) + 1, shards: make([]shard, workers), begins: begins}
	for s := range int(t.Count()) {
		w.part[s] = uint16(t.Owner(slot.Slot(s)) + 1)
	}
	if all := w.part[:t.Count()]; len(all) > 0 && slices.Min(all) == slices.Max(all) {
		w.sole = int(all[0])
	}
	w.latest.Store(-int64(2 * Quiet))
	for i := range w.shards {
		w.shards[i].tracks = make([]track, w.parts)
	}
	return w
}

// Record adds a request that has ended.
func (w *Witness) Record(worker int, r *request.Request) {
	t := &w.shards[worker].tracks[w.part[r.Slot]]
	t.requests++
	if !r.Status.Succeeded() {
		w.failed(t, r)
		return
	}
	if t.now != nil || r.Done-t.good > int64(shortestWait) {
		t.succeeded(r)
	}
	t.good = max(t.good, r.Done)
}

// RecordBatch adds requests that succeeded at the same time.
func (w *Witness) RecordBatch(worker int, b *request.Batch) {
	tracks := w.shards[worker].tracks
	if w.sole > 0 {
		if t := &tracks[w.sole]; t.now == nil && b.Done-t.good <= int64(shortestWait) {
			t.requests += int64(len(b.Items))
			t.good = max(t.good, b.Done)
			return
		}
	}
	for i := range b.Items {
		t := &tracks[w.part[b.Items[i].Slot]]
		t.requests++
		if t.now != nil || b.Done-t.good > int64(shortestWait) {
			t.succeeded(b.Request(i))
		}
		t.good = max(t.good, b.Done)
	}
}

// failed adds a failed request. It ignores failures that were not caused by an
// unserved slot.
func (w *Witness) failed(t *track, r *request.Request) {
	kind := unserved(r)
	if kind == "" || r.Status == request.Unsent && (t.now == nil || !t.now.Open) {
		return // requests that still waited in a queue at the end do not show an outage
	}
	latest := w.latest.Load()
	afterQuiet := r.Done-latest > int64(Quiet) && r.Status != request.CutOff
	if afterQuiet && w.latest.CompareAndSwap(latest, r.Done) && w.begins != nil { // only one worker wins the swap
		w.begins(r.Due, r.Done)
	} else if r.Done > latest {
		w.latest.Store(r.Done)
	}
	if t.now != nil && !t.now.Open && r.Due-t.now.Last > int64(Quiet) {
		t.end()
	}
	if t.now == nil {
		t.now = &disruption{Disruption: Disruption{First: r.Due, Last: r.Due, Kinds: map[string]int64{}}, slots: map[slot.Slot]stretch{}}
	}
	t.now.fail(r, kind, t.good)
	if t.since.Load() == 0 {
		t.since.Store(max(1, t.now.OpenSince))
	}
}

// succeeded handles a successful request after a failure or a long wait. It
// closes the current gap between successes.
func (t *track) succeeded(r *request.Request) {
	if t.now == nil {
		if from := max(t.good, r.Due); t.good != 0 && r.Done-from > int64(shortestWait) {
			t.now = &disruption{Disruption: Disruption{From: from, Until: r.Done}}
			t.end()
		}
		return
	}
	t.now.succeed(r)
	t.since.Store(0)
	if r.Due-t.now.Last > int64(Quiet) {
		t.end()
	}
}

// end stores the current disruption, because it is over.
func (t *track) end() {
	if len(t.disruptions) < maxDisruptions {
		t.disruptions = append(t.disruptions, *t.now)
	} else {
		shortest := 0
		for i := range t.disruptions {
			if t.disruptions[i].Nanos() < t.disruptions[shortest].Nanos() {
				shortest = i
			}
		}
		if t.now.Nanos() > t.disruptions[shortest].Nanos() {
			t.disruptions[shortest] = *t.now
		}
	}
	t.now = nil
}

// unserved returns the kind of a failure if no server served the slot. For
// other failures it returns "".
func unserved(r *request.Request) string {
	switch r.Status {
	case request.Unknown, request.TimedOut, request.CutOff, request.Unsent:
		return r.Status.String()
	case request.Failed:
		if r.Unreached() {
			return cmp.Or(r.Err, r.Status.String())
		}
		switch r.Err {
		case "CLUSTERDOWN", "MASTERDOWN", "LOADING", "READONLY", "MOVED", "NOREPLICAS", request.ClassUnreplicated:
			return r.Err
		}
	}
	return ""
}

// Failing returns the nodes whose slots have served no request for at least the
// given duration, although requests were sent. It maps each node's index to the
// start of the failure.
func (w *Witness) Failing(now int64, least time.Duration) map[int]int64 {
	var failing map[int]int64
	for part, since := range w.Since() {
		if part != unownedPart && since != 0 && now-since >= int64(least) {
			if failing == nil {
				failing = map[int]int64{}
			}
			failing[part-1] = since
		}
	}
	return failing
}

// Node returns the index of the node that owned a slot when the Witness was
// created.
func (w *Witness) Node(s slot.Slot) int { return int(w.part[s]) - 1 }

// trackState is the encoded form of what all workers saw of a part (the slots
// of one node). An agent sends it to the process that started the run.
type trackState struct {
	Requests    int64
	Disruptions []disruption
}

// Since returns for each part when its requests began to fail, or 0 if they
// succeed. If workers disagree, it returns the latest time. It may be called
// while workers record.
func (w *Witness) Since() []int64 {
	since := make([]int64, w.parts)
	for i := range w.shards {
		for part := range since {
			since[part] = max(since[part], w.shards[i].tracks[part].since.Load())
		}
	}
	return since
}

// SetSince stores what Since returned in another process, under the given
// worker.
func (w *Witness) SetSince(worker int, since []int64) {
	for part := range min(len(since), w.parts) {
		w.shards[worker].tracks[part].since.Store(since[part])
	}
}

// AddFailure adds a failure that another process saw after a period without
// failures.
func (w *Witness) AddFailure(due, done int64) {
	latest := w.latest.Load()
	if done-latest > int64(Quiet) && w.latest.CompareAndSwap(latest, done) && w.begins != nil {
		w.begins(due, done)
	}
}

// State encodes all records; Add reads them in another process. Call State only
// after all workers have stopped recording.
func (w *Witness) State() ([]byte, error) {
	tracks := make([]trackState, w.parts)
	for i := range w.shards {
		for part := range tracks {
			t, into := &w.shards[i].tracks[part], &tracks[part]
			into.Requests += t.requests
			into.Disruptions = append(into.Disruptions, t.disruptions...)
			if t.now != nil {
				into.Disruptions = append(into.Disruptions, *t.now)
			}
		}
	}
	return encode(tracks)
}

// Add adds the state of another Witness with the same topology. It stores the
// records as those of the given worker.
func (w *Witness) Add(worker int, text []byte) error {
	var tracks []trackState
	if err := gob.NewDecoder(bytes.NewReader(text)).Decode(&tracks); err != nil {
		return err
	}
	for part := range min(len(tracks), w.parts) {
		t, from := &w.shards[worker].tracks[part], &tracks[part]
		t.since.Store(0)
		t.requests += from.Requests
		t.disruptions = append(t.disruptions, from.Disruptions...)
	}
	return nil
}
