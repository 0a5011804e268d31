// A Witness finds outages as clients see them: the periods in which requests
// failed because no server served their slots. It looks at each request of the
// load after the request has ended.
//
// It looks at parts, which are groups of slots that usually fail and recover
// together. A part receives more requests than a single slot does. So its
// requests show the start and end of an outage more exactly. If only some slots
// of a part fail, the Witness also looks at each of these slots.
//
// An outage never begins before the part's latest successful request ended,
// however long its victims had been waiting in the client by then.
//
// A demoted primary refuses writes and still answers reads. From its first refusal
// on, only a write counts as a successful request.

// Package outage finds the periods in which servers did not serve requests. A
// Witness looks only at the requests and answers of the clients, and contacts no
// server.
package outage

import (
	"bytes"
	"cmp"
	"encoding/gob"
	"sync/atomic"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/results/assess"
)

// The limits of a Witness. A disruption is a period in which requests to a part
// fail or have to wait.
const (
	// Quiet is how long a part must go without failures for a disruption to
	// be over.
	Quiet = 500 * time.Millisecond
	// Patience is how long a client may take to report a failure, or to follow
	// other clients to a new primary.
	Patience = time.Second
	// shortestWait is the shortest gap between successful requests that
	// counts as a disruption even if no request failed. Requests that were
	// sent during the gap had to wait.
	shortestWait = assess.ShortestOutage
	// maxDisruptions is the largest number of disruptions that a worker
	// keeps for each part. Beyond that, a longer disruption replaces the
	// shortest one.
	maxDisruptions = 32
	// maxKinds is the largest number of error kinds that a disruption counts
	// separately.
	maxKinds = 16
)

// ReadOnlyError is the answer to a write of a primary that has become a replica.
const ReadOnlyError = "READONLY"

// Witness is a sink for requests that detects when slots fail and recover.
// Record takes no lock. The methods that read the Health of parts may be called
// while workers record, but Parts only after they have stopped. All timestamps
// come from the recorded requests.
type Witness struct {
	division  atomic.Pointer[Division]
	moving    [][]slot.Slot
	mostParts int // the number of each shard's tracks
	shards    []shard
	latest    atomic.Int64 // when the latest failed request ended, across all workers
	begins    func(sent, done int64)
}

type shard struct {
	tracks []track
	_      [64]byte // keeps the workers' tracks on separate cache lines
}

// NewWitness returns a Witness for the slots of a topology. If begins is not
// nil, Record calls it for each failed request that comes more than Quiet after
// the previous failure. Each list in moving holds slots that will move to one
// node.
func NewWitness(t *slot.Topology, workers int, begins func(sent, done int64), moving ...[]slot.Slot) *Witness {
	d := divide(t, moving)
	w := &Witness{moving: moving, mostParts: len(d.owner) + spareParts, shards: make([]shard, workers), begins: begins}
	w.division.Store(d)
	w.latest.Store(-int64(2 * Quiet))
	for i := range w.shards {
		w.shards[i].tracks = make([]track, w.mostParts)
	}
	return w
}

// Moving returns the lists of moving slots with which the Witness was created.
func (w *Witness) Moving() [][]slot.Slot { return w.moving }

// Division returns the present parts, or nil if w is nil.
func (w *Witness) Division() *Division {
	if w == nil {
		return nil
	}
	return w.division.Load()
}

// Regroup records that somebody has moved slots to the node that owns some others, or to one that
// had none. It may be called while workers record, but only by one goroutine.
func (w *Witness) Regroup(slots, others []slot.Slot) {
	if len(slots) > 0 {
		w.division.Store(w.Division().regrouped(slots, others, w.mostParts))
	}
}

// Record adds a request that has ended.
func (w *Witness) Record(worker int, r *request.Request) {
	t := &w.shards[worker].tracks[w.division.Load().part[r.Slot]]
	t.requests++
	if !r.Status.Succeeded() {
		w.failed(t, r)
		return
	}
	if !t.routine(r.Due, r.Done) {
		t.succeeded(r)
		return
	}
	t.good = max(t.good, r.Done)
}

// RecordBatch adds requests that succeeded at the same time.
func (w *Witness) RecordBatch(worker int, b *request.Batch) {
	tracks := w.shards[worker].tracks
	d := w.division.Load()
	if d.sole > 0 {
		if t := &tracks[d.sole]; t.routine(b.Due, b.Done) {
			t.requests += int64(len(b.Items))
			t.good = max(t.good, b.Done)
			return
		}
	}
	for i := range b.Items {
		t := &tracks[d.part[b.Items[i].Slot]]
		t.requests++
		if !t.routine(b.Due, b.Done) {
			t.succeeded(b.Request(i))
			continue
		}
		t.good = max(t.good, b.Done)
	}
}

// failed adds a failed request. It ignores failures that were not caused by an
// unserved slot.
func (w *Witness) failed(t *track, r *request.Request) {
	kind := unserved(r)
	if kind == "" || leftOver(t, r) {
		return
	}
	latest := w.latest.Load()
	afterQuiet := r.Done-latest > int64(Quiet) && r.Status != request.CutOff
	if afterQuiet && w.latest.CompareAndSwap(latest, r.Done) && w.begins != nil { // only one worker wins the swap
		w.begins(t.sentAt(r), r.Done)
	} else if r.Done > latest {
		w.latest.Store(r.Done)
	}
	t.fail(r, kind)
}

// leftOver reports whether a request failed only because the load ended while
// its part was still working through a backlog. That is no outage.
func leftOver(t *track, r *request.Request) bool {
	switch r.Status {
	case request.Unsent:
		return !t.refused
	case request.CutOff:
		return !t.refused && r.Done-max(t.good, offeredAt(r)) <= int64(shortestWait) && r.Done-t.sentAt(r) <= int64(Patience)
	}
	return false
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
		case "CLUSTERDOWN", "MASTERDOWN", "LOADING", ReadOnlyError, "MOVED", "NOREPLICAS", request.ClassUnreplicated:
			return r.Err
		}
	}
	return ""
}

// trackState is the encoded form of what all workers saw of a part. An agent
// sends it to the process that started the run.
type trackState struct {
	Requests    int64
	Disruptions []Disruption
}

// AddFailure adds a failure that another process saw after a period without
// failures.
func (w *Witness) AddFailure(sent, done int64) {
	latest := w.latest.Load()
	if done-latest > int64(Quiet) && w.latest.CompareAndSwap(latest, done) && w.begins != nil {
		w.begins(sent, done)
	}
}

// State encodes all records; Add reads them in another process. Call State only
// after all workers have stopped recording.
func (w *Witness) State() ([]byte, error) {
	tracks := make([]trackState, len(w.Division().owner))
	for i := range w.shards {
		for part := range tracks {
			t, into := &w.shards[i].tracks[part], &tracks[part]
			into.Requests += t.requests
			into.Disruptions = append(into.Disruptions, t.all()...)
		}
	}
	var text bytes.Buffer
	err := gob.NewEncoder(&text).Encode(tracks)
	return text.Bytes(), err
}

// Add adds the state of another Witness with the same topology. It stores the
// records as those of the given worker.
func (w *Witness) Add(worker int, text []byte) error {
	var tracks []trackState
	if err := gob.NewDecoder(bytes.NewReader(text)).Decode(&tracks); err != nil {
		return err
	}
	for part := range min(len(tracks), len(w.Division().owner)) {
		t, from := &w.shards[worker].tracks[part], &tracks[part]
		t.since.Store(0)
		t.requests += from.Requests
		t.disruptions = append(t.disruptions, from.Disruptions...)
	}
	return nil
}
