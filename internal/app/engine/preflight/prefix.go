package preflight

import (
	"slices"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
)

// checkPrefix warns if the prefix moves keys to other slots of a cluster. Only one that the
// user has typed, or that kept keys have, can do that.
func (s *Statement) checkPrefix() {
	r := s.run
	if r.Unprefixed || slot.CRC16([]byte(r.Prefix)) == 0 || len(r.Target.Topology.Nodes) < 2 || !r.hasUntaggedKeys() {
		return
	}
	n := prefixMovesKeys.Newf("the prefix %q moves keys without a hash tag to other slots, so the slot skew is not "+
		"that of the same keys without it; the prefix %q would move none", r.Prefix, slot.NeutralPrefix(r.Prefix))
	s.Notices.Add(n)
	s.Warnings.Add(n)
}

// hasUntaggedKeys reports whether the first requests have a key without a hash tag. So does
// the workload that stands in for a trace.
func (r *Run) hasUntaggedKeys() bool {
	untagged := func(key []byte) bool {
		_, tagged := slot.Tag(key)
		return !tagged
	}
	for _, words := range slices.Concat(exampleRequests(r.Workload)...) {
		if slices.ContainsFunc(keysOf(words), untagged) {
			return true
		}
	}
	var q request.Request
	for stream, n := r.Workload.Stream(0), 0; n < permitRequests && stream.Next(&q); n++ {
		if q.KeyLen > 0 && untagged(q.Key()) {
			return true
		}
	}
	return false
}
