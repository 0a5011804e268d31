package nodes

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/nodeidentity"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// shards remembers where each server was last seen, and whose replica it was.
// Once a replica has replaced a dead primary, the cluster itself no longer says
// that the two belonged together.
type shards struct {
	servers   map[string]slot.Node // by id
	replicaOf map[string]string    // by id; an entry stays when the replica becomes a primary
}

// note records a server. The id of its primary is "" if it is no replica.
func (s *shards) note(server slot.Node, of string) {
	if s.servers == nil {
		s.servers = map[string]slot.Node{}
		s.replicaOf = map[string]string{}
	}
	s.servers[server.ID] = server
	if of != "" && of != "-" {
		s.replicaOf[server.ID] = of
	}
}

// learn records the servers of a view.
func (s *shards) learn(view clusternodes.View) {
	for _, primary := range slices.Concat(view.Failed, view.Primaries) {
		s.note(primary.Node, "")
	}
	for _, replica := range view.Replicas {
		s.note(replica.Node, replica.Of)
	}
}

// mates returns the ids of the servers that could replace the given one.
func (s *shards) mates(id string) []string {
	var mates []string
	primary := s.replicaOf[id]
	for _, other := range slices.Sorted(maps.Keys(s.servers)) {
		of := s.replicaOf[other]
		if other != id && (of == id || primary != "" && (other == primary || of == primary)) {
			mates = append(mates, other)
		}
	}
	return mates
}

// Recall tells n what an earlier program knew when it began to move slots: the
// servers, each primary as a Replica of "", and the time, which may be zero.
// CloseSlot can then tell who has replaced a dead server, and whether a server
// has restarted since.
func (n *Nodes) Recall(servers []targets.Member, since time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, server := range servers {
		if now, seen := n.shards.servers[server.ID]; seen {
			server.Node = now
		}
		n.shards.note(server.Node, server.Of)
	}
	n.movingSince = since
}

// server returns the address of the server with an id, and the ids of its mates.
func (n *Nodes) server(id string) (at slot.Node, mates []string, seen bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	at, seen = n.shards.servers[id]
	if i := indexByID(n.nodes, id); i >= 0 {
		at, seen = n.nodes[i].Node, true
	}
	return at, n.shards.mates(id), seen
}

// Name returns the address of the server with an id, for messages. It returns
// the id only if the server was never seen.
func (n *Nodes) Name(id string) string {
	if at, _, seen := n.server(id); seen {
		return at.Addr()
	}
	if id == "" {
		return "nobody"
	}
	return "node " + id
}

// silentAfter is how long a server may take to answer before its mates are asked
// whether one of them has replaced it.
const silentAfter = 3 * time.Second

// viewOf asks the server with an id for its view, whether it is a primary or not.
func (n *Nodes) viewOf(ctx context.Context, id string) (clusternodes.View, error) {
	at, _, seen := n.server(id)
	if !seen {
		return clusternodes.View{}, fmt.Errorf("the cluster has no node %s", id)
	}
	ctx, cancel := context.WithTimeout(ctx, silentAfter)
	defer cancel()
	asked, i := n, indexByID(n.all(), id)
	if i < 0 {
		asked, i = n.Beside(at), 0
		defer asked.Close()
	}
	view, err := asked.View(ctx, i)
	if err != nil {
		return clusternodes.View{}, err
	}
	if view.Myself != id {
		return clusternodes.View{}, fmt.Errorf("node %s was reset, or another server has its address now", at.Addr())
	}
	n.remember(view)
	return view, nil
}

// KnownReplicas returns the servers that were seen as replicas, and are not in the list.
// It asks nobody.
func (n *Nodes) KnownReplicas() (replicas []slot.Node) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(n.shards.replicaOf)) {
		if indexByID(n.nodes, id) < 0 {
			replicas = append(replicas, n.shards.servers[id])
		}
	}
	return replicas
}

// anyPrimaryView is FirstView, but goes on to the replicas, one of which may have been
// promoted. In a cluster of one shard, nobody else can tell.
func (n *Nodes) anyPrimaryView(ctx context.Context) (clusternodes.View, error) {
	servers := slices.Clone(n.all())
	for _, replica := range n.KnownReplicas() {
		servers = append(servers, node{Node: replica})
	}
	return anyMemberView(ctx, servers, func(ctx context.Context, asked node) (clusternodes.View, error) {
		if asked.client != nil {
			return asked.view(ctx)
		}
		view, err := n.viewOf(ctx, asked.ID)
		if own, _ := view.Primary(asked.ID); err == nil && len(own.Owned) == 0 {
			return clusternodes.View{}, fmt.Errorf("replica %s has not taken over", asked.Addr())
		}
		return view, err
	})
}

// remember records the servers of a view.
func (n *Nodes) remember(view clusternodes.View) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.learn(view)
}

// learn does the work of remember. The caller holds n.mu.
func (n *Nodes) learn(view clusternodes.View) {
	n.shards.learn(view)
	n.options.Roster.Learn(nodeidentity.MembersOf(view), view.Myself)
}

// silentShard is the error of a shard in which no primary answers.
type silentShard struct {
	why      error
	replicas bool // a replica may still take over
}

func (e silentShard) Error() string {
	if e.replicas {
		return e.why.Error() + ", and no replica has taken over"
	}
	return e.why.Error()
}

func (e silentShard) Unwrap() error { return e.why }

// primaryFor returns the view of the primary that now serves in the place of the
// server with an id: that server, the primary that it follows, or the replica
// that has replaced it.
func primaryFor(id string, mates []string, ask func(id string) (clusternodes.View, error)) (clusternodes.View, error) {
	view, err := ask(id)
	if err == nil {
		own, isReplica := view.Replica(id)
		if !isReplica {
			return view, nil
		}
		if view, err = ask(own.Of); err == nil && !view.IsReplica() {
			return view, nil
		}
		if err == nil {
			err = fmt.Errorf("node %s follows a node that is a replica too", own.Addr())
		}
		return clusternodes.View{}, silentShard{err, true}
	}
	for _, mate := range mates {
		if view, err := ask(mate); err == nil && !view.IsReplica() {
			return view, nil
		}
	}
	return clusternodes.View{}, silentShard{err, len(mates) > 0}
}

// presentPrimary works like primaryFor, and asks the servers.
func (n *Nodes) presentPrimary(ctx context.Context, id string) (clusternodes.View, error) {
	_, mates, _ := n.server(id)
	return primaryFor(id, mates, func(id string) (clusternodes.View, error) { return n.viewOf(ctx, id) })
}

// enlist returns the index of the primary that returned a view. It adds the
// primary to the list if it is new.
func (n *Nodes) enlist(view clusternodes.View) int {
	at, _, _ := n.server(view.Myself)
	n.mu.Lock()
	defer n.mu.Unlock()
	i := n.indexOf(at)
	n.nodes[i].passive = false
	return i
}
