package reshardings

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/scripts/trials.d/trial"
)

// inventory records what a cluster holds, and where.
type inventory struct {
	owners  []string          // address by slot
	keys    []int64           // by slot, according to its owner
	total   int64             // keys of all nodes, including those in slots of other nodes
	lengths map[string]string // of the big keys, by name
}

func (c *cluster) takeInventory(bigKeys []bigKey) (*inventory, error) {
	owners, err := c.owners()
	if err != nil {
		return nil, err
	}
	inv := &inventory{owners: owners, keys: make([]int64, len(owners)), total: c.KeyCount(), lengths: map[string]string{}}
	nodes := connections{}
	defer nodes.close()
	for s, owner := range owners {
		if inv.keys[s], err = nodes.sum(owner, []string{"CLUSTER", "COUNTKEYSINSLOT", strconv.Itoa(s)}); err != nil {
			return nil, err
		}
	}
	for _, k := range bigKeys {
		inv.lengths[k.name] = c.Ask(k.length, k.name).Text
	}
	return inv, c.Err()
}

// compare returns an error unless a later inventory has the same contents.
func (inv *inventory) compare(later *inventory) error {
	var faults []error
	if later.total != inv.total {
		faults = append(faults, fmt.Errorf("the nodes have %d keys, and had %d", later.total, inv.total))
	}
	for name, length := range inv.lengths {
		if later.lengths[name] != length {
			faults = append(faults, fmt.Errorf("%s has the length %s, and had %s", name, later.lengths[name], length))
		}
	}
	for s, keys := range inv.keys {
		if later.keys[s] != keys && len(faults) < trial.ShownKeys {
			faults = append(faults, fmt.Errorf("slot %d has %s, and had %d", s, human.Counted(later.keys[s], "key"), keys))
		}
	}
	return errors.Join(faults...)
}

// moved holds the contents of the slots that have changed owner.
type moved struct {
	slots   int
	keys    int64
	bytes   int64
	bigKeys []string
}

// measureMoved asks the new owners for the exact size of every key that has moved.
func measureMoved(ctx context.Context, before, after *inventory) (m moved, err error) {
	nodes := connections{}
	defer nodes.close()
	for s, owner := range after.owners {
		if ctx.Err() != nil {
			return m, ctx.Err()
		}
		if owner == before.owners[s] {
			continue
		}
		names, err := nodes.send(owner, []string{"CLUSTER", "GETKEYSINSLOT", strconv.Itoa(s), strconv.FormatInt(after.keys[s], 10)})
		if err != nil {
			return m, err
		}
		bytes, err := nodes.sum(owner, lists.Map(names[0].Elems, func(name resp.Value) []string {
			return []string{"MEMORY", "USAGE", name.Text, "SAMPLES", "0"}
		})...)
		if err != nil {
			return m, err
		}
		m.slots++
		m.keys += after.keys[s]
		m.bytes += bytes
	}
	for _, name := range slices.Sorted(maps.Keys(after.lengths)) {
		if s := slot.Of([]byte(name)); after.owners[s] != before.owners[s] {
			m.bigKeys = append(m.bigKeys, name)
		}
	}
	return m, nil
}
