package backupfiles

import (
	"context"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/base/unpack"
	"slotbench/internal/redis/clustermap"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
)

// slotMap is a topology among the files.
type slotMap struct {
	*file
	owners  *slot.Topology
	servers map[string]clusternodes.Line // unless it is a nodes.conf: the ids, with those of the replicas
	source  string
}

// readMaps returns the topologies.
func (v *Inventory) readMaps(ctx context.Context) (maps []slotMap) {
	for _, f := range v.files {
		if f.kind != topology || len(v.Saves) == 0 {
			continue
		}
		if m, err := readMap(ctx, f); err != nil {
			v.Notices.Addf(OtherLayout, "%s is ignored: %v.", f.path, err)
		} else {
			f.fate = used
			maps = append(maps, m)
		}
	}
	return maps
}

var nodeID = regexp.MustCompile(`[0-9a-f]{40}`)

func readMap(ctx context.Context, f *file) (slotMap, error) {
	text, err := f.text(ctx)
	m := slotMap{file: f, source: string(text)}
	if err == nil {
		m.owners, _, err = clustermap.Parse(text)
	}
	if f.base() != "nodes.conf" && !strings.Contains(m.source, "\nvars ") { // the answer of just any node
		m.servers = map[string]clusternodes.Line{}
		for _, id := range nodeID.FindAllString(m.source, -1) {
			m.servers[id] = clusternodes.Line{}
		}
	}
	return m, err
}

// identify gives each save the identity in its nodes.conf. That is the nearest one, provided that it has the slots of the keys, and
// that no other save is as near to it. A save with an id in its name learns its slots and its cluster from the nearest topology.
func (v *Inventory) identify(ctx context.Context, maps []slotMap) {
	below := map[string][]*slotMap{}
	for i, m := range maps {
		for folder, last := filepath.Dir(m.path), ""; folder != last; folder, last = filepath.Dir(folder), folder {
			below[folder] = append(below[folder], &maps[i])
		}
	}
	claims := map[*slotMap][]*Save{}
	for _, s := range v.Saves {
		folders := s.dataFolders()
		folder := folders[len(folders)-1]
		if beside := filepath.Join(folder, "nodes.conf"); s.named && s.hasDefaultName() && below[folder] == nil && len(v.Saves) > 1 && unpack.Exists(beside) {
			if m, err := readMap(ctx, recognise(ctx, beside)); err == nil { // otherwise the saves decide, as without that file
				below[folder] = []*slotMap{&m}
			}
		}
		for below[folder] == nil && folder != filepath.Dir(folder) {
			folder = filepath.Dir(folder)
		}
		fitting := filtered(below[folder], func(m *slotMap) bool { return (s.id == "") == (m.servers == nil) })
		if m := nearest(s.name, fitting, func(m *slotMap) string { return v.Name(m.path) }); m != nil && s.id != "" {
			if node := slices.IndexFunc(m.owners.Nodes, s.isOf); node >= 0 {
				s.slots, s.cluster = m.owners.Owned(node), m.servers
			}
		} else if m != nil {
			claims[m] = append(claims[m], s)
		}
	}
	for m, saves := range claims {
		own := identityIn(m.source)
		if s := nearest(v.Name(m.path), filtered(saves, own.fits), (*Save).label); s != nil {
			s.identity = own
		}
	}
}

// holders returns the node of each save in a topology, and the number of keys in slots of their own
// nodes. An empty save may have slot.NoOwner. The result is nil unless each save is another node.
func holders(saves []*Save, t *slot.Topology) (nodes []int, atHome uint64) {
	needed := most
	if len(saves) == 1 { // it may be of a server that has all slots
		needed = nearlyAll
	}
	for _, s := range saves {
		if s.bySlot == nil || t.Count() != slot.DefaultCount {
			return nil, 0
		}
		keys := make([]uint64, len(t.Nodes))
		for at := range s.used.all {
			if owner := t.Owner(at); owner != slot.NoOwner {
				keys[owner] += uint64(s.bySlot[at])
			}
		}
		node := slices.IndexFunc(t.Nodes, s.isOf)
		fullest := slices.Index(keys, slices.Max(keys))
		if importing := node >= 0 && t.Slots(node) == 0; s.keys > 0 && !importing {
			if float64(keys[fullest]) <= needed*float64(s.keys) {
				return nil, 0
			}
			node = fullest
			atHome += keys[node]
		}
		if node != slot.NoOwner && slices.Contains(nodes, node) {
			return nil, 0
		}
		nodes = append(nodes, node)
	}
	return nodes, atHome
}

// bestMap returns the topology that explains most keys. Of equal ones, it prefers that which knows
// the saves' primaries, as it does not from before a failover, and then that nearest to the saves.
func (v *Inventory) bestMap(maps []slotMap) (best *slotMap) {
	var highest []uint64
	for i, m := range maps {
		nodes, atHome := holders(v.Saves, m.owners)
		var known uint64
		for at, node := range nodes {
			if node != slot.NoOwner && v.Saves[at].isOf(m.owners.Nodes[node]) {
				known++
			}
		}
		score := []uint64{atHome, known, uint64(len(commonFolder([]string{v.Name(m.path), v.Saves[0].name})))}
		if nodes != nil && slices.Compare(score, highest) > 0 {
			best = &maps[i]
			highest = score
		}
	}
	return best
}
