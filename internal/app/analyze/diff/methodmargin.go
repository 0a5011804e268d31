package diff

import (
	"slotbench/internal/keys/prefixtree"
	"slotbench/internal/redis/rdb"
)

// methodMargin returns by how much two ways of measuring may falsify the difference of some totals.
// pairs holds their patterns, if those are known. m is nil unless the server may miscount.
func methodMargin(pairs []prefixtree.Pair, all totals, m *miscount) (bytes float64) {
	if len(pairs) == 0 {
		return max(all.tolerance(), m.errorOf(rdb.None, all))
	}
	for i := range pairs {
		was, is := &pairs[i].Old, &pairs[i].New
		kind := is.Type()
		if m != nil && m.serverIsOld {
			kind = was.Type()
		}
		own := totals{oldKeys: was.Keys, newKeys: is.Keys, oldBytes: was.Bytes, newBytes: is.Bytes}
		bytes += max(own.tolerance(), m.errorOf(kind, own))
	}
	return bytes
}

// tolerance returns by how much the smaller side may differ if it is measured as the other was.
func (t totals) tolerance() float64 {
	const shareOfSmaller = methodShare / (1 - methodShare)
	return shareOfSmaller*float64(min(t.oldBytes, t.newBytes)) + methodBytes*float64(min(t.oldKeys, t.newKeys))
}

// errorOf returns by how much the server may be wrong about its side of some totals, or 0 if m is nil.
// The kind is rdb.None if the types are mixed or unknown.
func (m *miscount) errorOf(kind rdb.Kind, t totals) float64 {
	if m == nil {
		return 0
	}
	keys, bytes := t.newKeys, t.newBytes
	if m.serverIsOld {
		keys, bytes = t.oldKeys, t.oldBytes
	}
	possible := possibleError(kind, keys, bytes)
	if kind == rdb.None {
		streams := min(keys, totalOf(m.server, rdb.Stream).Keys)
		possible += possibleError(rdb.Stream, streams, 0)
	}
	return min(possible, possibleErrorOf(m.server))
}
