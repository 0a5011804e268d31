package diff

import (
	"math"
	"slices"

	"slotbench/internal/app/analyze/size"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/prefixtree"
	"slotbench/internal/redis/rdb"
)

// This file decides how far the sizes from a server's MEMORY USAGE can be compared with those of a
// dump. The witness is the server's used_memory.

// The errors of a MEMORY USAGE that miscounts, rounded up from those of Redis 8.8.
const (
	miscountShare     = 0.45 // of what it reports for a collection
	missedStreamBytes = 5000 // the unused room in a stream's last node
)

// possibleError returns by how much such a MEMORY USAGE may be wrong about some keys.
func possibleError(kind rdb.Kind, keys, bytes uint64) float64 {
	switch kind {
	case rdb.String:
		return 0
	case rdb.Stream:
		return missedStreamBytes * float64(keys)
	}
	return miscountShare * float64(bytes)
}

func isMeasured(s *keyset.Summary) bool { return !s.HasModelledMemory() && s.NoSizes == "" }

// mayMiscount reports whether the sizes come from a MEMORY USAGE that is wrong for some collections.
func mayMiscount(s *keyset.Summary) bool {
	return isMeasured(s) && slices.ContainsFunc(s.Servers(), func(n footprint.Server) bool { return n.Miscounts })
}

// isMiscounted reports whether sizes from MEMORY USAGE are too far from those of a dump to compare them:
// much of the memory is in keys that it may misjudge, and used_memory does not confirm their sum.
func isMiscounted(s *keyset.Summary) bool {
	confirmed := footprint.Sum(s.Servers()).Compared &&
		!slices.ContainsFunc(s.Servers(), func(n footprint.Server) bool { return n.Disagrees() })
	if isMeasured(s) && size.DoubtPending(s) != nil {
		// Pending entries can be wrong by a multiple, which the used_memory of a small server does not show.
		const leastConfirmedBytes = 5 * footprint.NotableBytes
		return !confirmed || s.Bytes < leastConfirmedBytes
	}
	possible := 0.0
	for kind, encodings := range s.Values.Kinds {
		for _, t := range encodings {
			possible += possibleError(rdb.Kind(kind), t.Keys, t.Bytes)
		}
	}
	return mayMiscount(s) && !confirmed && footprint.IsNotable(possible, float64(s.Bytes))
}

// smallMiscount describes a server whose MEMORY USAGE may have errors that are too small to show in
// its used_memory.
type smallMiscount struct {
	isOld bool    // the server is OLD, and the dump NEW
	bytes float64 // of all its keys
}

// smallMiscountOf returns nil unless one keyset is a dump, and the other such a server.
func smallMiscountOf(older, newer *keyset.Summary) *smallMiscount {
	switch {
	case older.HasModelledMemory() && mayMiscount(newer):
		return &smallMiscount{bytes: float64(newer.Bytes)}
	case newer.HasModelledMemory() && mayMiscount(older):
		return &smallMiscount{bytes: float64(older.Bytes), isOld: true}
	}
	return nil
}

// doubted returns the growth in the size of a pattern's keys if such an error may explain it, or else 0.
func (j judge) doubted(p *prefixtree.Pair) float64 {
	_, bySize := j.split(p.Old.Keys, p.New.Keys, p.Old.Bytes, p.New.Bytes)
	if j.miscount == nil || bySize == 0 {
		return 0
	}
	server, dump := &p.New, &p.Old
	if j.miscount.isOld {
		server, dump = dump, server
	}
	excess := float64(server.Bytes) - float64(dump.Bytes)*float64(server.Keys)/float64(dump.Keys)
	switch off := math.Abs(excess); {
	case dump.Type() == rdb.Stream && excess > 0, // it counts too little for those
		off > possibleError(dump.Type(), server.Keys, server.Bytes),
		footprint.IsNotable(off, j.miscount.bytes):
		return 0
	}
	return bySize
}
