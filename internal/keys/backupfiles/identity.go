package backupfiles

import (
	"slices"
	"strings"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
)

// identity is what a server of a cluster knew about itself, by its nodes.conf.
// The name that redis-cli gives to a file tells its id, and the nodes.json all but the epochs.
type identity struct {
	id        string // "": unknown
	primary   string // the id of its primary, or its own
	replica   bool
	members   []string                     // the ids of the primary and its replicas
	slots     []slot.Range                 // of the primary
	epoch     uint64                       // of the primary; a failover raises it
	cluster   map[string]clusternodes.Line // all servers, by id
	hasEpochs bool
}

func identityIn(nodesConf string) identity {
	myself, found := clusternodes.Find(nodesConf, clusternodes.Line.IsMyself)
	if !found {
		return identity{}
	}
	own := identity{id: myself.ID, primary: myself.ID, replica: myself.IsReplica(), cluster: map[string]clusternodes.Line{}, hasEpochs: true}
	if own.replica {
		own.primary = myself.Of
	}
	for line, err := range clusternodes.Lines(nodesConf) {
		if err != nil {
			continue
		}
		own.cluster[line.ID] = line
		if line.ID == own.primary || line.Of == own.primary {
			own.members = append(own.members, line.ID)
		}
	}
	own.slots, _ = own.cluster[own.primary].Owned() // the text has been parsed as a topology
	own.epoch = own.cluster[own.primary].Epoch
	return own
}

// fits reports whether most keys of a save are in the slots of a server's shard. One without slots may be importing any.
func (i identity) fits(s *Save) bool {
	var atHome uint64
	for at := range slot.In(i.slots) {
		atHome += uint64(s.bySlot[at])
	}
	return len(i.slots) == 0 || float64(atHome) >= most*float64(s.keys)
}

// isOf reports whether a node is the server's primary, or the server itself as a primary.
func (i *identity) isOf(n slot.Node) bool { return n.ID != "" && n.ID == i.primary }

// isOfOtherCluster reports whether two servers know no server in common.
func (s *Save) isOfOtherCluster(other *Save) bool {
	if s.cluster == nil || other.cluster == nil {
		return false
	}
	for id := range s.cluster {
		if _, known := other.cluster[id]; known {
			return false
		}
	}
	return true
}

// isPeerOf reports whether two saves lie in one folder or in two side by side, and their nodes.conf agree on both shards.
func (s *Save) isPeerOf(other *Save) bool {
	knows := func(a, b *Save) bool {
		line, known := a.cluster[b.primary]
		owned, _ := line.Owned()
		return known && line.Epoch == b.epoch && slices.Equal(owned, b.slots)
	}
	own, others := strings.Split(s.folder(), "/"), strings.Split(other.folder(), "/")
	differences := 0 // a second one may be the name of a run, as in mon/a and tue/b
	for i := range max(len(own), len(others)) {
		if pieceAt(own, i) != pieceAt(others, i) {
			differences++
		}
	}
	return differences <= 1 && knows(s, other) && knows(other, s)
}

// sharesShard reports whether two servers have served one shard. A primary may have died before it
// knew the replica that succeeded it, but that one has its slots.
func (s *Save) sharesShard(other *Save) bool {
	if slices.ContainsFunc(s.members, func(id string) bool { return slices.Contains(other.members, id) }) {
		return true
	}
	return len(s.slots) > 0 && slices.Equal(s.slots, other.slots) && !s.isOfOtherCluster(other)
}

// checkEpochs warns of a save whose shard has had a failover since, according to another node.
func (v *Inventory) checkEpochs() {
	for _, s := range v.Saves {
		for _, witness := range v.Saves {
			if successor, found := witness.successorOf(s); found {
				v.Notices.Addf(MissingKeys, "%s is from before a failover: by the epochs in the nodes.conf of %s, node %s has taken over its slots. "+
					"Later changes are missing: give the files of that node.", s.name, witness.name, successor)
				break
			}
		}
	}
}

// successorOf returns the id of the node that has the slots of another save at a newer epoch.
func (s *Save) successorOf(other *Save) (id string, found bool) {
	if len(other.slots) == 0 || s.cluster[other.primary].ListsSlots() || s.isOfOtherCluster(other) {
		return "", false
	}
	for _, line := range s.cluster {
		if owned, _ := line.Owned(); line.Epoch > other.epoch && slices.Equal(owned, other.slots) {
			return line.ID, true
		}
	}
	return "", false
}
