package keyset

import (
	"context"
	"fmt"

	"slotbench/internal/lists"
	"slotbench/internal/unpack"
)

// cumulative holds the fields of slot statistics that only grow. For these, the
// difference between two statistics gives the operations in between. All other
// fields describe the present state.
var cumulative = map[string]bool{
	"cpu-usec": true, "network-bytes-in": true, "network-bytes-out": true, "total_reads": true, "total_writes": true,
}

// snapshot holds the counters in earlier statistics, as sums over all servers.
type snapshot map[counter]uint64

type counter struct {
	slot uint64
	name string
}

// readSnapshot reads earlier slot statistics.
func readSnapshot(ctx context.Context, names []string, o *Options) (snapshot, error) {
	before := snapshot{}
	for _, name := range names {
		err := eachFile(ctx, member{name: name}, o, func(p member, file *unpack.File) error { return before.readFile(p, file, o) })
		if err != nil {
			return nil, fmt.Errorf("%s: %w", inputName(name), err)
		}
	}
	return before, nil
}

func (b snapshot) readFile(p member, file *unpack.File, o *Options) error {
	in, err := open(p, file, o)
	if err != nil {
		return err
	}
	defer in.close()
	if in.note.Format != SlotStats {
		return fmt.Errorf("%s: an earlier snapshot can only be of slot statistics", in.note.Format)
	}
	stats, err := in.slotStats()
	for _, s := range stats {
		for name, n := range s.fields {
			if cumulative[name] && n > 0 {
				b[counter{s.slot, name}] = lists.AddUp(b[counter{s.slot, name}], min(n, MaxAmount))
			}
		}
	}
	return err
}

// subtractFrom subtracts the earlier counters of a slot from the present ones.
// Several servers may have counters for the same slot. The earlier sum is then
// subtracted from the first of these, and what is left of it from the next.
func (b snapshot) subtractFrom(s *slotStat) {
	for name, n := range s.fields {
		at := counter{s.slot, name}
		taken := min(n, b[at])
		if taken == 0 {
			continue
		}
		s.fields[name] = n - taken
		b[at] -= taken
		if b[at] == 0 {
			delete(b, at)
		}
	}
}

// left returns the number of slots whose present counters are lower than the
// earlier ones. These counters were reset in between, so the number of
// operations is a lower bound.
func (b snapshot) left() int {
	slots := map[uint64]bool{}
	for at := range b {
		slots[at.slot] = true
	}
	return len(slots)
}
