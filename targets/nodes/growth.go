package nodes

import (
	"errors"
	"fmt"

	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
)

// A value may need far more memory at its destination than at its source, because
// each node chooses the encoding by its own settings. So what is sent at once to
// a node that can evict must fit even if it grows by worstGrowth. Whether a move
// goes on at all depends on the growth that was measured.
const (
	worstGrowth     = 40       // an intset of small numbers that becomes a hash table
	growthNoise     = 64 << 10 // growth that connections and their buffers explain
	unknownKeyBytes = 64 << 10 // assumed size of a key that MEMORY USAGE does not measure
)

// ErrEvicted means that a node has evicted keys while slots moved to it.
var ErrEvicted = errors.New("while slots moved to it")

// errNoRoom means that a move has stopped because its destination would lose keys.
var errNoRoom = errors.New("it would lose keys")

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
func checkRoom(n serverinfo.Stats, bytes int64, g growth) error {
	r := memoryfit.Of(n)
	need := float64(bytes) * g.factor()
	if !r.NeedsBudget() || need <= r.Spendable() {
		return nil
	}
	grown := ""
	if g.factor() >= 2 {
		grown = fmt.Sprintf(" (values have taken %.0f times their size there: compare the nodes' *-max-listpack-* and *-max-intset-* settings)",
			g.factor())
	}
	return fmt.Errorf("%s has %s left, and the keys need about %s%s, so %w: raise its %s, %s",
		n.Addr, human.Bytes(max(0, r.Spendable())), human.Bytes(need), grown, errNoRoom, r.Limit(), r.AtLimit())
}
