package keyset

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/redis/clustermap"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// StrayKeys says that a node holds keys of slots that it does not own.
var StrayKeys = notice.Define("stray_keys", notice.Warning)

// Stray sums up the keys of a slot on a node that does not own it.
type Stray struct {
	Slot        slot.Slot
	Node        int
	Keys, Bytes uint64
}

// Literal reports whether choosing a format means that no server has written the named files.
func (f Format) Literal() bool { return f != Auto && f != RDB && f != AOF }

// strays returns those of the input that was just read. keys has the sums of all inputs so far.
func (all *fingerprints) strays(name string, keys *[1 << 16]uint64, workers []*worker) (found []Stray) {
	o := workers[0].o
	if o.holders == nil {
		return nil
	}
	node, isNode := o.holders[name]
	for at := range all.bytes {
		stray := Stray{Slot: slot.Slot(at), Node: node}
		for crc := at; crc < len(keys); crc += len(all.bytes) {
			stray.Keys += keys[crc] - all.before[crc]
			for _, w := range workers {
				stray.Bytes += w.ownBins().Bytes[crc]
			}
		}
		stray.Bytes -= all.bytes[at]
		all.bytes[at] += stray.Bytes
		if stray.Keys > 0 && isNode && node != slot.NoOwner && o.Owners.Owner(stray.Slot) != node {
			found = append(found, stray)
		}
	}
	return found
}

// addInventory adds what the inventory has noticed, and gives unpacked files the names that the user knows.
func (s *Summary) addInventory(o *Options) {
	v := o.Inventory
	s.nodes = nodeFiles{v.Layout, v.EmptySaves(), o.Owners, o.holders}
	s.missing = v.Notices.Of(MissingKeys)
	s.overlaps = append(v.Notices.Where(func(n notice.Notice) bool { return n.Code != MissingKeys.Code }), s.overlaps...)
	v.Rename(s.overlaps)
	for i := range s.Names {
		s.Names[i] = v.Name(s.Names[i])
	}
	for i := range s.Inputs {
		in := &s.Inputs[i]
		in.Packed = strings.Trim(v.Packed(in.Name)+", "+in.Packed, ", ")
		in.Name = v.Name(in.Name)
	}
	for i := range s.Bad {
		s.Bad[i].Input = v.Name(s.Bad[i].Input)
	}
	if len(s.Strays) > 0 {
		nodes := slices.Compact(lists.Map(s.Strays, func(stray Stray) string {
			return cmp.Or(clustermap.NodeName(o.Owners.Nodes[stray.Node]), fmt.Sprint("node ", stray.Node))
		}))
		s.strayNotice.Addf(StrayKeys, "Found %s in slots that their node does not own: on %s, slots %s. A migration was under way, "+
			"or the topology is of another time. analyze keys counts them where they are; plans and lists of keys follow the slot's owner.",
			human.Counted(lists.SumOf(s.Strays, func(stray Stray) uint64 { return stray.Keys }), "key"), human.Enumerate(nodes, "and"),
			slot.Text(slot.Ranges(lists.Map(s.Strays, func(stray Stray) slot.Slot { return stray.Slot }))))
	}
}

// FindNodes completes an inventory whose inputs are the lists or summary files of a cluster's nodes, or rows that name them.
func FindNodes(ctx context.Context, v *backupfiles.Inventory, format Format, threads int) {
	v.FindNodesInRows(func(path string) *backupfiles.RowNodes { return nodesOfRows(ctx, v, path) })
	v.FindNodesInLists(slotCounter(ctx, format, threads))
}

// slotCounter reads a whole list only if its beginning avoids a range of slots, or has too few slots to tell.
func slotCounter(ctx context.Context, format Format, threads int) backupfiles.SlotCounter {
	const headBytes, fewSlots = 1 << 20, 32
	bySlot := func(input string, stdin io.Reader) []uint64 {
		s, _ := Read(ctx, []string{input}, Options{Format: format, Threads: threads, Stdin: stdin, BinsOnly: true}) // the real reading reports errors
		return s.Bins.BySlot(Keys, slot.DefaultCount)
	}
	return func(path string, isSummary bool) []uint64 {
		file, err := os.Open(path)
		if err != nil {
			return nil
		}
		defer file.Close()
		if info, err := file.Stat(); err == nil && info.Size() > headBytes && !isSummary {
			head := bySlot("-", io.LimitReader(file, headBytes))
			if lists.SumOf(head, func(n uint64) uint64 { return min(n, 1) }) > fewSlots && backupfiles.Gaps(head, nil) == nil {
				return nil
			}
		}
		return bySlot(path, nil)
	}
}
