package main

import (
	"slotbench/internal/keys/accesses"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
)

// slotUse holds which slots the inputs of analyze cache use. Its logs are not read
// as a keyset, so they have no Summary that could doubt them.
type slotUse struct {
	requests [slot.DefaultCount]uint64
	keys     []uint64 // nil without a keyspace
}

// noting returns a function that calls add, and counts the slots of all early accesses
// and of a sample of the later ones.
func (u *slotUse) noting(add func(*accesses.Access)) func(*accesses.Access) {
	const early, oneIn = 1 << 20, 61
	seen := 0
	return func(a *accesses.Access) {
		if seen++; seen <= early || seen%oneIn == 0 {
			u.requests[slot.Of(a.Key)]++
		}
		add(a)
	}
}

// doubtTraffic adds the doubt that the logs of analyze cache lack a node. The log and
// the keys of one node are complete if that node alone is asked about.
func (p *program) doubtTraffic(o *cacheOptions, cluster bool) {
	if !cluster {
		p.dropNotices(keyset.MissingKeys)
	}
	if (cluster || o.slots.keys != nil) && o.reading.monitor == 0 && len(p.recorded) == 0 {
		missing := keyset.RequestCoverage(o.slots.requests[:], o.slots.keys)
		p.notices.Add(missing...)
		o.report.LacksNodes = len(missing) > 0 || p.notices.Has(keyset.MissingKeys)
	}
}
