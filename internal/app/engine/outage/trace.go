package outage

import (
	"cmp"

	"slotbench/internal/load/request"
)

// Trace is a Witness for the requests of one client to one slot.
type Trace struct{ track track }

// Record adds a request that has ended.
func (t *Trace) Record(r *request.Request) {
	t.track.good = cmp.Or(t.track.good, max(1, r.Due)) // even the first request may wait
	if r.Status.Succeeded() {
		t.track.succeeded(r)
	} else if IsUnserved(r) && !leftOver(&t.track, r) {
		t.track.fail(r, unserved(r))
	}
}

// Disruptions returns them in chronological order.
func (t *Trace) Disruptions() []Disruption { return join(t.track.all()) }

// IsUnserved reports whether a request failed because no server served its slot.
func IsUnserved(r *request.Request) bool { return unserved(r) != "" }
