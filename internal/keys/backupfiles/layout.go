package backupfiles

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strconv"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/clustermap"
	"slotbench/internal/redis/slot"
)

// Layout is the cluster whose nodes have written the saves.
type Layout struct {
	// Owners lacks the nodes whose data is missing, so that they do not count as empty. A node without
	// an address has the name of its file as its Hostname.
	Owners *slot.Topology
	// From is the path of the topology. Without one, empty slots are given to their neighbours.
	From string
	// Guessed is set if there are such slots.
	Guessed bool

	emptyFiles int // the saves without keys that exported rows name
}

// Holders returns the node of a topology that has written each path. It returns nil unless the
// saves are nodes of that cluster.
func (v *Inventory) Holders(t *slot.Topology) map[string]int {
	if v.Layout == nil || t == nil {
		return nil
	}
	nodes, _ := holders(v.Saves, t)
	if nodes == nil {
		return nil
	}
	byPath := map[string]int{}
	for i, node := range nodes {
		byPath[v.Saves[i].path] = node
	}
	return byPath
}

// HasStrays reports whether a save has keys in a slot that a topology does not give to its node among the Holders.
func (v *Inventory) HasStrays(t *slot.Topology, holders map[string]int) bool {
	for _, s := range v.Saves {
		node, known := holders[s.path]
		for at := range s.used.all {
			if known && t.Owner(at) != node {
				return true
			}
		}
	}
	return false
}

func (v *Inventory) findLayout(maps []slotMap) {
	if slices.ContainsFunc(v.files, func(f *file) bool { return f.fate == read && !f.isSave() && !f.isTraffic() }) {
		return
	}
	if best := v.bestMap(maps); best != nil {
		v.Layout = v.describedLayout(best)
		return
	}
	if len(maps) > 0 {
		v.Notices.Addf(OtherLayout, "%s is ignored, since its nodes are not those of the files. To use it anyway, pass it as --topology.", maps[0].path)
	}
	if v.o.Plain && len(v.Saves) == 1 && !v.Saves[0].header.Standalone {
		if gaps := Gaps(lists.Map(v.Saves[0].bySlot, func(n uint32) uint64 { return uint64(n) }), nil); gaps != nil {
			v.Notices.Add(Missing(gaps))
		}
	}
	if haveOwnSlots(v.Saves...) || isOneNodeWithEmptyOnes(v.Saves) || (areTaggedNodes(v.Saves) && len(byTime(v.Saves)) == 1) {
		v.Layout = v.inferredLayout(v.Saves, nodesOfFiles)
		return
	}
	withAny := func(related func(a, b *Save) bool) []*Save {
		return filtered(v.Saves, func(s *Save) bool {
			return slices.ContainsFunc(v.Saves, func(other *Save) bool { return other != s && related(s, other) })
		})
	}
	areShards := func(a, b *Save) bool { return !overlap(a, b) && haveOwnSlots(a, b) }
	if rivals := withAny(overlap); len(rivals) > 0 && len(withAny(areShards)) > 0 {
		v.Notices.Addf(Ambiguous, "Some files are shards, but not all of one cluster at one time: the slots of %s overlap. "+
			"All are counted%s.", someOf(namesOf(rivals)), v.advise("to read one backup", rank(findBackups(v.Saves), shardsOf(v.Saves))[0]))
	} else if together := withAny(func(a, b *Save) bool { return a.argument == b.argument }); len(together) > 0 && !areStandaloneServers(v.Saves) {
		v.Notices.Addf(Ambiguous, "%s are added up, since no slot has keys in two of them. They may be saves of one server%s.",
			someOf(namesOf(together)), v.advise("to read the latest", []*Save{slices.MaxFunc(together, byAge)}))
	}
}

// PartOf treats a given topology like one among the files. It returns a layout and a notice if each file is of one node, and other
// nodes have none. keys has the sums of all files by slot, and ofCluster is set if a file says that a cluster's node wrote it.
func (v *Inventory) PartOf(t *slot.Topology, keys []uint64, ofCluster bool, count SlotCounter) (*Layout, notice.List) {
	all := &Save{census: census{bySlot: lists.Map(keys, func(n uint64) uint32 { return uint32(min(n, 1)) })}}
	all.used = slotsWith(all.bySlot)
	all.keys = uint64(all.used.count)
	inUse := map[int]bool{}
	for at := range all.used.all {
		inUse[t.Owner(at)] = true
	}
	if len(inUse) == 0 || len(inUse) == len(t.Nodes) || (v.Layout != nil && v.Layout.From != "") {
		return nil, nil
	}
	nodes := &Inventory{Saves: v.Saves}
	if node, _ := holders([]*Save{all}, t); len(v.Saves) < 2 && node != nil && (ofCluster || isNoChance(all.used.count, t.Slots(node[0]))) {
		nodes.Saves = []*Save{all}
	}
	if shards := v.disjointLists(count); shards != nil {
		nodes.Saves = shards
	}
	if held, _ := holders(nodes.Saves, t); held == nil || len(nodes.Saves)-nodes.EmptySaves() < len(inUse) {
		return nil, nil
	}
	l := nodes.describedLayout(&slotMap{file: &file{path: "--topology"}, owners: t})
	return l, nodes.Notices
}

// isNoChance reports whether a whole keyspace would hardly have all its used slots on one node.
func isNoChance(usedSlots, nodeSlots int) bool {
	const fewTags, chance = 3, 0.001
	return usedSlots > fewTags && math.Pow(float64(nodeSlots)/float64(slot.DefaultCount), float64(usedSlots-1)) < chance
}

// describedLayout returns the layout of a topology that fits the saves.
func (v *Inventory) describedLayout(m *slotMap) *Layout {
	held, _ := holders(v.Saves, m.owners)
	var absent []int
	for i := range m.owners.Serving() {
		if !slices.Contains(held, i) {
			absent = append(absent, i)
		}
	}
	empty := slices.DeleteFunc(slices.Clone(held), func(node int) bool { return node != slot.NoOwner })
	if len(empty) >= len(absent) {
		absent = nil
	}
	l := &Layout{Owners: slot.NewTopology(slot.DefaultCount, nil), From: m.path}
	names := shortNames(v.Saves)
	for i, node := range m.owners.Nodes {
		gone := m.owners.Slots(i) == 0 && !slices.Contains(held, i) && len(empty) == 0 // as after a failover
		if gone || slices.Contains(absent, i) {
			continue
		}
		if at := slices.Index(held, i); at >= 0 && node.Host == "" {
			node = slot.Node{ID: node.ID, Hostname: names[at]}
		}
		for _, r := range m.owners.Owned(i) {
			l.Owners.SetRange(r, len(l.Owners.Nodes))
		}
		l.Owners.Nodes = append(l.Owners.Nodes, node)
	}
	if absent != nil {
		missing := lists.Map(absent, func(i int) string { return cmp.Or(clustermap.NodeName(m.owners.Nodes[i]), m.owners.Nodes[i].ID) })
		v.Notices.Addf(MissingKeys, "The data of %s is missing, with the slots %s according to %s. The totals are too small: "+
			"give the files of all primaries.", someOf(missing), DescribeGaps(l.Owners.Owned(slot.NoOwner)), m.path)
	}
	return l
}

// inferredLayout gives each slot to the save that has most of its keys. Nodes are in the order of their slots.
func (v *Inventory) inferredLayout(saves []*Save, nodesOf func([]*Save) []slot.Node) *Layout {
	keys := make([]uint64, slot.DefaultCount)
	fullest := make([]*Save, slot.DefaultCount)
	for _, s := range saves {
		for at := range s.used.all {
			if n := uint64(s.bySlot[at]); n > keys[at] {
				keys[at] = n
				fullest[at] = s
			}
		}
	}
	t := slot.NewTopology(slot.DefaultCount, nil)
	var order []*Save
	for at, s := range fullest {
		if s != nil {
			if !slices.Contains(order, s) {
				order = append(order, s)
			}
			t.SetOwner(slot.Slot(at), slices.Index(order, s))
		}
	}
	t.Nodes = nodesOf(append(order, filtered(saves, func(s *Save) bool { return !slices.Contains(order, s) })...))
	gaps := gapsBetweenNodes(t, Gaps(keys, nil))
	if len(gaps) > 0 {
		v.Notices.Add(Missing(gaps))
	}
	even := slot.Even(slot.DefaultCount, t.Nodes)
	if len(gaps) == 0 && len(order) < len(saves) && fitEvenCluster(saves) { // the empty nodes have slots too
		held, _ := holders(order, even)
		placed := filtered(saves, func(s *Save) bool { return s.keys == 0 })
		for i, node := range held {
			placed = slices.Insert(placed, node, order[i])
		}
		return &Layout{Owners: slot.Even(slot.DefaultCount, nodesOf(placed)), Guessed: true}
	}
	l := &Layout{Owners: t}
	for _, r := range t.Owned(slot.NoOwner) {
		if !slices.Contains(gaps, r) {
			fill(t, r, even)
			l.Guessed = true
		}
	}
	return l
}

// backupName matches the files of redis-cli --cluster backup.
var backupName = regexp.MustCompile(`^(?:redis|valkey)-node-(.+)-(\d+)-([0-9a-f]{40})\.rdb`)

func nodesOfFiles(saves []*Save) []slot.Node { return lists.Map(shortNames(saves), nodeNamed) }

func nodeNamed(file string) slot.Node {
	if m := backupName.FindStringSubmatch(file); m != nil {
		port, _ := strconv.Atoi(m[2]) // it consists of digits
		return slot.Node{Host: m[1], Port: port, ID: m[3]}
	}
	return slot.Node{Hostname: file}
}

// fill divides a range of empty slots between its neighbours: as in an even cluster if that has
// their border in it, or else in the middle.
func fill(t *slot.Topology, r slot.Range, even *slot.Topology) {
	below, above := r.First-1, r.Last+1
	if r.First == 0 {
		below = above
	} else if int(above) == int(t.Count()) {
		above = below
	}
	left, right := t.Owner(below), t.Owner(above)
	isEven := right == left+1 && even.Owner(below) == left && even.Owner(above) == right
	for s := range slot.In([]slot.Range{r}) {
		switch {
		case isEven:
			t.SetOwner(s, even.Owner(s))
		case s-r.First <= r.Last-s:
			t.SetOwner(s, left)
		default:
			t.SetOwner(s, right)
		}
	}
}

// Owners returns those of the Layout, or nil.
func (v *Inventory) Owners() *slot.Topology {
	if v.Layout == nil {
		return nil
	}
	return v.Layout.Owners
}

// SlotsGuessed reports whether the Layout is Guessed.
func (v *Inventory) SlotsGuessed() bool { return v.Layout != nil && v.Layout.Guessed }

// EmptySaves returns the number of Saves without keys, if there are several.
func (v *Inventory) EmptySaves() int {
	if v.Layout != nil && len(v.Saves) == 0 {
		return v.Layout.emptyFiles
	}
	return len(filtered(v.Saves, func(s *Save) bool { return s.bySlot != nil && s.keys == 0 && !s.damaged }))
}

// SavedByCluster reports whether the Saves are those of servers in cluster mode.
func (v *Inventory) SavedByCluster() bool { return v.Layout != nil && len(v.Saves) > 0 }

// Whole returns the owners of the slots if the saves are all nodes of a cluster, or else nil.
func (v *Inventory) Whole() *slot.Topology {
	if v.Layout == nil || v.Layout.Owners.Slots(slot.NoOwner) > 0 {
		return nil
	}
	return v.Layout.Owners
}
