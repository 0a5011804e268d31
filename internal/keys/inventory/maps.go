package inventory

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"slotbench/internal/redis/clustermap"
	"slotbench/internal/redis/slot"
)

// slotMap is a topology among the files.
type slotMap struct {
	*file
	owners *slot.Topology
}

// readMaps returns the topologies, and gives the saves their identities.
func (v *Inventory) readMaps(ctx context.Context) (maps []slotMap) {
	for _, f := range v.files {
		if f.kind != topology || len(v.Saves) == 0 {
			continue
		}
		var owners *slot.Topology
		text, err := f.text(ctx)
		if err == nil {
			owners, _, err = clustermap.Parse(text)
		}
		if err != nil {
			v.Notices.Addf(OtherLayout, "%s is ignored: %v.", f.path, err)
			continue
		}
		f.fate = used
		maps = append(maps, slotMap{f, owners})
		if f.base() == "nodes.conf" || strings.Contains(string(text), "\nvars ") { // not the answer of just any node
			for _, s := range v.onlyServerIn(filepath.Dir(f.path)) {
				s.identity = identityIn(string(text))
			}
		}
	}
	v.identifyNamed(ctx)
	return maps
}

// identifyNamed gives each of several named saves the identity in the nodes.conf next to it. Under other
// names than the defaults, several servers may share that folder.
func (v *Inventory) identifyNamed(ctx context.Context) {
	for _, s := range v.Saves {
		isDefault := s.base() == "dump.rdb" || strings.HasPrefix(s.base(), "appendonly.aof")
		if len(v.Saves) < 2 || !s.named || s.cluster != nil || !isDefault {
			continue
		}
		folder := filepath.Dir(s.path)
		if s.kind == manifest {
			folder = filepath.Dir(folder)
		}
		path := filepath.Join(folder, "nodes.conf")
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || v.onlyServerIn(folder) == nil {
			continue
		}
		text, err := recognise(ctx, path).text(ctx)
		if err == nil {
			_, _, err = clustermap.Parse(text)
		}
		if err == nil { // otherwise the saves decide, as without that file
			s.identity = identityIn(string(text))
		}
	}
}

// onlyServerIn returns the saves of a data folder, or nil if they may be of several servers.
func (v *Inventory) onlyServerIn(folder string) []*Save {
	saves := slices.DeleteFunc(slices.Clone(v.Saves), func(s *Save) bool { return !s.isIn(folder) })
	if len(saves) > 2 || (len(saves) == 2 && saves[0].isLog() == saves[1].isLog()) {
		return nil
	}
	return saves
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
