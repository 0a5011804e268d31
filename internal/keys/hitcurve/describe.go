package hitcurve

import (
	"cmp"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/rdb"
)

// Recorded is what the log itself shows of the server that it is from.
type Recorded struct {
	// The hit ratio of the counted requests is between these, since a write after a read
	// may be a fill or an update.
	AtLeast, AtMost float64
	// Full is set if the server evicted keys from the beginning of the log on.
	Full bool
}

const (
	// A server is full if this share of the requests refills a key that had not expired.
	fullEvictions = 0.01
	// alwaysWritten is the share of a pattern's reads with a write after them, from which
	// the writes are taken to renew the keys, as with sessions.
	alwaysWritten = 0.9
)

// describeRecorded sets s.Recorded.
func (s *Sample) describeRecorded() {
	reads, writes := make([]float64, len(s.patterns.all)), make([]float64, len(s.patterns.all))
	for i := range s.events {
		e := &s.events[i]
		at := s.keys[e.key].pattern
		if e.action.reads() {
			reads[at] += float64(e.times)
		}
		if e.action == refill || e.action == rewrite {
			writes[at]++
		}
	}
	const earlyShare = 0.1
	early := s.markAt(earlyShare)
	var misses, maybe, evicted, evictedEarly float64
	for i := range s.events {
		e := &s.events[i]
		k := &s.keys[e.key]
		renews := e.action == refill && writes[k.pattern] >= alwaysWritten*reads[k.pattern]
		evicts := e.action == refill && !renews && (e.missed == Evicted || (e.missed == noMiss && k.dump.form == dumped))
		if evicts && i < early.event {
			evictedEarly++
		}
		switch {
		case i < s.from.event:
		case renews, e.action == rewrite:
			maybe++
		case e.action == refill:
			misses++
		case e.action == lookup, e.action == peek && e.missed != noMiss:
			misses += float64(e.times)
		}
		if evicts && i >= s.from.event {
			evicted++
		}
	}
	sampled := s.Rate * float64(s.CountedReads)
	atMost := 1 - misses/sampled - lists.Sum(s.hotMisses[:])/float64(s.CountedReads)
	s.Recorded = Recorded{
		AtLeast: max(0, atMost-maybe/sampled), AtMost: max(0, atMost),
		Full: evicted >= fullEvictions*sampled && evictedEarly >= fullEvictions*s.Rate*early.requests() && s.refillsFollowIdleness(),
	}
}

// refillsFollowIdleness reports whether keys were idle for longer before they were refilled
// than before a hit. That holds for evicted keys under every policy, but not for keys that
// an application happens to write again with the same value.
func (s *Sample) refillsFollowIdleness() bool {
	const longer = 1.5
	var beforeHits, hits, beforeRefills, refills float64
	used := make([]int32, len(s.keys)) // 1 + the index of a key's last event
	for i := range s.events {
		e := &s.events[i]
		idle := float64(int32(i+1) - used[e.key])
		switch {
		case used[e.key] == 0:
		case e.action == read:
			beforeHits += idle
			hits++
		case e.action == refill && e.missed == Evicted:
			beforeRefills += idle
			refills++
		}
		used[e.key] = int32(i + 1)
	}
	return beforeRefills*hits > longer*beforeHits*refills
}

// Growth describes the collections that the log adds to, and that never expire.
type Growth struct {
	Keys    int64  `json:"keys"`
	Bytes   int64  `json:"bytes"`   // by how much they grow during the log
	Pattern string `json:"pattern"` // that grows most
}

// Opaque is a command whose effect on the size of a key the log does not show.
type Opaque struct {
	Command string `json:"command"`
	Bytes   int64  `json:"bytes"` // the memory that depends on it, at most
}

// describeParts sets the facts about keys that are changed in parts.
func (s *Sample) describeParts() {
	var growing, partial float64
	growth, opaque := make([]float64, len(s.patterns.all)), make([]float64, len(s.opaque))
	s.eachKey(func(k *key, weight float64) {
		if k.presence != present {
			return
		}
		inParts := k.now.form == grown || k.now.form == collection
		last := float64(s.memoryAt(k, k.now))
		if k.opaque != 0 {
			if k.dump.form != dumped {
				opaque[k.opaque] += weight * max(last, float64(k.now.bytes))
			} else if inParts || k.now.form == text {
				opaque[k.opaque] += weight * float64(k.now.bytes)
			}
			return
		}
		if k.now.form == grown && k.first.form == grown && !s.hasDump {
			partial += weight
		}
		first := float64(s.memoryAt(k, value{form: grown}))
		if k.first.form != dumped && !k.assumed {
			first = 0
		}
		if inParts && k.edits > 1 && k.expires == 0 && k.dump.ttl == forever && last > first {
			growing += weight
			growth[k.pattern] += weight * (last - first)
		}
	})
	s.Partial = round(partial)
	if growing > 0 {
		most := slices.Index(growth, slices.Max(growth))
		s.Growth = &Growth{Keys: round(growing), Bytes: round(lists.Sum(growth)), Pattern: s.patterns.all[most].name}
	}
	for at, bytes := range opaque {
		if bytes > 0 {
			s.Opaque = append(s.Opaque, Opaque{s.opaque[at], round(bytes)})
		}
	}
	slices.SortStableFunc(s.Opaque, func(a, b Opaque) int { return cmp.Compare(b.Bytes, a.Bytes) })
}

// Pattern holds the requests for one family of keys.
type Pattern struct {
	Name  string  // such as user:*:cart
	Reads float64 // a share of the counted requests
	Hits  float64
}

// minPatternKeys is the number of sampled keys from which a pattern has a hit ratio.
const minPatternKeys = 100

// Patterns returns the hit ratios of a point by key pattern, the most requested first.
// It leaves out patterns of which the sample has too few keys.
func (s *Sample) Patterns(p *Point) (all []Pattern) {
	type sums struct{ keys, reads, misses, hotReads float64 }
	by := make([]sums, len(s.patterns.all))
	for i := range s.keys {
		by[s.keys[i].pattern].keys++
	}
	for _, e := range s.events[s.from.event:] {
		if e.action.reads() {
			by[s.keys[e.key].pattern].reads += float64(e.times) / s.Rate
		}
	}
	counted := float64(s.CountedReads) / s.now.requests()
	for _, h := range s.hotKeys() {
		by[h.pattern].hotReads += counted * float64(h.reads)
		by[h.pattern].misses += counted * float64(s.missesOf(h))
	}
	for i, sum := range by {
		reads := sum.reads + sum.hotReads
		if reads == 0 || (s.sampling() && sum.keys < minPatternKeys && sum.reads > sum.hotReads/10) {
			continue
		}
		misses := sum.misses + float64(p.patternMisses[i])/s.Rate
		all = append(all, Pattern{s.patterns.all[i].name, reads / float64(s.CountedReads), max(0, 1-misses/reads)})
	}
	slices.SortStableFunc(all, func(a, b Pattern) int { return cmp.Compare(b.Reads, a.Reads) })
	return all
}

// missesOf returns the misses of a hot key in the whole log.
func (r *Recorder) missesOf(h *hotKey) int64 {
	if r.hasDump && h.dump.form != dumped {
		return h.misses + h.inherited
	}
	return h.misses
}

// DumpBytes returns the memory of all keys of the dump, with their share of the server's
// tables.
func (r *Recorder) DumpBytes(server rdb.Info) int64 {
	m := newMemoryModel(server, r.owners != nil)
	return r.dump.bytes + r.dump.keys*int64(m.keyBytes) + r.dump.expiring*int64(m.expiryBytes)
}
