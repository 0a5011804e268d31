package backupfiles

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/clustermap"
	"slotbench/internal/redis/slot"
)

// listsOfKeys returns the inputs with keys, or else the MONITOR logs, if no server has written any of them and the nodes are still unknown.
func (v *Inventory) listsOfKeys() []*file {
	files := filtered(v.files, func(f *file) bool { return f.fate == read && !f.isTraffic() })
	if len(files) == 0 && !v.o.Complete {
		files = filtered(v.files, func(f *file) bool { return f.fate == read && f.kind == monitorLog })
	}
	if len(v.Saves) > 0 || v.Layout != nil || slices.ContainsFunc(files, func(f *file) bool { return f.size == 0 }) {
		return nil
	}
	return files
}

// SlotCounter returns the keys of a list by slot, or nil if it cannot be of a shard. Only the caller can read lists.
type SlotCounter func(path string, isSummary bool) []uint64

// FindNodesInLists sets the Layout if the inputs are lists of keys, logs or summary files with disjoint slots.
func (v *Inventory) FindNodesInLists(count SlotCounter) {
	if shards := v.disjointLists(count); haveOwnSlots(shards...) || areTaggedNodes(shards) {
		v.Layout = v.inferredLayout(shards, nodesOfFiles)
	}
}

// disjointLists returns several lists as saves, or nil if they share a slot.
func (v *Inventory) disjointLists(count SlotCounter) (shards []*Save) {
	files := v.listsOfKeys()
	if len(files) < 2 {
		return nil
	}
	holders := make([]*Save, slot.DefaultCount)
	for _, f := range files {
		s := &Save{file: f, naming: naming{name: v.Name(f.path)}, census: census{bySlot: make([]uint32, slot.DefaultCount)}}
		bySlot := count(f.path, f.kind == summary)
		for at, keys := range bySlot {
			if keys > 0 && !s.claim(slot.Slot(at), holders) {
				return nil
			}
			s.bySlot[at] = uint32(keys)
		}
		s.keys = lists.Sum(bySlot)
		if s.keys == 0 && (bySlot == nil || f.kind != monitorLog) { // a node may be idle
			return nil
		}
		shards = append(shards, s)
	}
	return shards
}

// RowNodes is what the rows of analyze dump say about their cluster.
type RowNodes struct {
	BySlot  []string // the NodeName of each slot; "" for a slot without keys
	Cluster string   // the clustermap.Cell that a row has; "" if none has one
}

// FindNodesInRows sets the Layout if the inputs name the node of each key, as the rows of analyze dump do. Only the
// caller can read those: nodesIn returns nil if a file does not tell.
func (v *Inventory) FindNodesInRows(nodesIn func(path string) *RowNodes) {
	var shards []*Save
	var clusters []string
	byName := map[string]*Save{}
	shard := func(name string) *Save {
		if byName[name] == nil {
			byName[name] = &Save{naming: naming{name: name}, census: census{bySlot: make([]uint32, slot.DefaultCount)}}
			shards = append(shards, byName[name])
		}
		return byName[name]
	}
	holders := make([]*Save, slot.DefaultCount)
	files := v.listsOfKeys()
	for _, f := range files {
		if f.kind == summary || f.isTraffic() {
			return
		}
		rows := nodesIn(f.path)
		if rows == nil {
			return
		}
		clusters = append(clusters, rows.Cluster)
		for at, name := range rows.BySlot {
			if name != "" && !shard(name).claim(slot.Slot(at), holders) {
				return
			}
		}
	}
	if clusters = slices.Compact(clusters); len(clusters) == 1 {
		names, owners := clustermap.ParseCell(clusters[0])
		if owners != nil && holdersAgree(holders, names, owners) {
			v.Layout = &Layout{Owners: owners, From: files[0].path}
			return
		}
		if owners == nil && len(shards) > 0 {
			for _, name := range names { // also the nodes without keys
				shard(name)
			}
		}
	}
	if len(shards) > 1 {
		v.Layout = v.inferredLayout(shards, func(saves []*Save) []slot.Node { return lists.Map(namesOf(saves), clustermap.NodeNamed) })
		if t := v.Layout.Owners; t.Slots(slot.NoOwner) > 0 { // only the name of a file shows that a node without keys was read; these come last
			t.Nodes = slices.DeleteFunc(t.Nodes, func(n slot.Node) bool {
				return slices.ContainsFunc(shards, func(s *Save) bool { return s.keys == 0 && n.Port > 0 && s.name == n.Addr() })
			})
			v.Layout.emptyFiles = len(t.Nodes) - len(filtered(shards, func(s *Save) bool { return s.keys > 0 }))
		}
	}
}

// holdersAgree reports whether the holder of each slot with keys is its owner.
func holdersAgree(holders []*Save, names []string, owners *slot.Topology) bool {
	for at, s := range holders {
		if owner := owners.Owner(slot.Slot(at)); s != nil && (owner == slot.NoOwner || names[owner] != s.name) {
			return false
		}
	}
	return true
}

// claim counts a slot as one key of a save. It reports false if another of the holders has it.
func (s *Save) claim(at slot.Slot, holders []*Save) bool {
	if holders[at] != nil {
		return holders[at] == s
	}
	holders[at] = s
	s.bySlot[at] = 1
	s.used.add(at)
	s.keys++
	return true
}
