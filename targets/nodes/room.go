package nodes

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"slotbench/internal/text/human"
	"slotbench/targets"
)

// A value may need far more memory at its destination than at its source, because
// each node chooses the encoding by its own settings. So what is sent at once to
// a node that can evict must fit even if it grows by worstGrowth. Whether a move
// goes on at all depends on the growth that was measured.
const (
	worstGrowth     = 40       // an intset of small numbers that becomes a hash table
	growthNoise     = 64 << 10 // growth that connections and their buffers explain
	spareShare      = 0.01     // share of maxmemory that a move leaves free,
	spareBytes      = 64 << 10 // and this much more
	unknownKeyBytes = 64 << 10 // assumed size of a key that MEMORY USAGE does not measure
)

// ErrEvicted means that a node has evicted keys while slots moved to it.
var ErrEvicted = errors.New("while slots moved to it")

// errNoRoom means that a move has stopped because its destination would evict keys.
var errNoRoom = errors.New("it would evict keys")

// canEvict reports whether a node may delete keys to make room.
func canEvict(n targets.NodeStats) bool { return n.LimitBytes != 0 && n.Policy != "noeviction" }

// roomToEviction returns how many bytes a move may add to a node. It is +Inf if
// the node never evicts, or does not tell when.
func roomToEviction(n targets.NodeStats) float64 {
	if !canEvict(n) || n.LimitBytes < 0 || n.UsedBytes < 0 {
		return math.Inf(1)
	}
	return float64(n.LimitBytes)*(1-spareShare) - spareBytes - float64(n.UsedBytes-n.UncountedBytes)
}

// growth relates the bytes that have left one node to those that another has gained.
type growth struct{ sent, gained int64 }

// with returns g with one more measurement. It bounds what clients may have
// added or deleted meanwhile.
func (g growth) with(sent, gained int64) growth {
	most := worstGrowth * sent
	return growth{g.sent + sent, g.gained + max(-most, min(gained, most))}
}

// factor returns the bytes that the destination needs for a byte of the source.
func (g growth) factor() float64 {
	return max(1, float64(g.gained-growthNoise)/float64(max(1, g.sent)))
}

// checkRoom returns errNoRoom if a node cannot take keys of the given size.
func checkRoom(n targets.NodeStats, bytes int64, g growth) error {
	need, room := float64(bytes)*g.factor(), roomToEviction(n)
	if need <= room {
		return nil
	}
	grown := ""
	if g.factor() >= 2 {
		grown = fmt.Sprintf(" (values have taken %.0f times their size there: compare the nodes' *-max-listpack-* and *-max-intset-* settings)",
			g.factor())
	}
	return fmt.Errorf("%s has %s left below its maxmemory, and the keys need about %s%s, so %w: raise its maxmemory first",
		n.Addr, human.Bytes(int64(max(0, room))), human.Bytes(int64(need)), grown, errNoRoom)
}

// surelyFitting returns how many of the first keys fit into room however they
// grow, but at least one. A size of 0 is unknown.
func surelyFitting(sizes []int64, room float64) int {
	for i, size := range sizes {
		if room -= worstGrowth * float64(cmp.Or(size, unknownKeyBytes)); room < 0 {
			return max(1, i)
		}
	}
	return len(sizes)
}
