package nodes

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"

	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// View asks a node for its view of the cluster.
func (n *Nodes) View(ctx context.Context, i int) (clusternodes.View, error) {
	return n.node(i).view(ctx)
}

func (n node) view(ctx context.Context) (clusternodes.View, error) {
	return n.reader().View(ctx, n.Host)
}

// viewIn returns the view in the node's reply to CLUSTER NODES.
func (n node) viewIn(reply *redisclient.Reply) (clusternodes.View, error) {
	var view clusternodes.View
	text, err := reply.Text()
	if err == nil {
		view, err = clusternodes.ParseView(text, n.Host)
	}
	if err != nil {
		return clusternodes.View{}, fmt.Errorf("node %s: CLUSTER NODES: %w", n.Addr(), err)
	}
	return view, nil
}

// OwnSlots returns the number of slots into which the cluster divides its keys.
// Only the reference server can differ from the protocol's slot count.
func (n *Nodes) OwnSlots(ctx context.Context) (slot.Count, error) {
	info, err := askAny(ctx, n.all(), func(ctx context.Context, asked node) (serverinfo.Info, error) { return asked.reader().ClusterInfo(ctx) })
	if err != nil {
		return 0, err
	}
	if own := slot.Count(info.Int("cluster_slots_total")); own.Validate() == nil {
		return own, nil
	}
	return slot.DefaultCount, nil
}

// Topology returns the owner of each slot, as the first node that answers
// reports it. It adds new primaries, such as promoted replicas, to the end of
// the list of nodes. The indexes of nodes never change.
func (n *Nodes) Topology(ctx context.Context) (*slot.Topology, error) {
	if !n.options.Cluster {
		t := slot.NewTopology(slot.DefaultCount, n.List())
		alone := n.Alone()
		for i := range t.Nodes {
			t.Nodes[i].Away = i != alone
		}
		t.SetRange(slot.Range{First: 0, Last: slot.Slot(slot.DefaultCount - 1)}, alone)
		return t, nil
	}
	view, err := n.currentView(ctx)
	if err != nil {
		return nil, err
	}
	return n.topologyFrom(view), nil
}

// FirstView returns the view of the first node that answers. It prefers one that knows of slots.
func (n *Nodes) FirstView(ctx context.Context) (clusternodes.View, error) {
	return anyMemberView(ctx, n.all(), func(ctx context.Context, asked node) (clusternodes.View, error) { return asked.view(ctx) })
}

// anyMemberView is askAny for a view. It prefers one that knows of slots, since a node that was
// removed from the cluster still answers.
func anyMemberView(ctx context.Context, servers []node, ask func(context.Context, node) (clusternodes.View, error)) (clusternodes.View, error) {
	first, err := askAny(ctx, servers, ask)
	if err != nil || first.HasSlots() {
		return first, err
	}
	member, err := askAny(ctx, servers, func(ctx context.Context, asked node) (clusternodes.View, error) {
		view, err := ask(ctx, asked)
		if err == nil && !view.HasSlots() {
			err = errors.New("it knows no slots")
		}
		return view, err
	})
	if err == nil {
		first = member
	}
	return first, nil
}

// TopologyOf returns the owner of each slot, as one node reports it.
func (n *Nodes) TopologyOf(ctx context.Context, i int) (*slot.Topology, error) {
	view, err := n.View(ctx, i)
	if err != nil {
		return nil, err
	}
	return n.topologyFrom(view), nil
}

// topologyFrom returns a topology with the nodes of the list and the slots of a
// view.
func (n *Nodes) topologyFrom(view clusternodes.View) *slot.Topology {
	n.mu.Lock()
	n.learn(view)
	index := make([]int, len(view.Primaries))
	for i := range n.nodes {
		n.nodes[i].passive = true
	}
	for i, primary := range view.Primaries {
		index[i] = n.indexOf(primary.Node)
		n.nodes[index[i]].passive = false
	}
	n.mu.Unlock()
	t := slot.NewTopology(slot.DefaultCount, n.List())
	for i := range t.Nodes {
		t.Nodes[i].Away = true
	}
	for i, primary := range view.Primaries {
		t.Nodes[index[i]].Away = false
		for _, r := range primary.Owned {
			t.SetRange(r, index[i])
		}
	}
	return t
}

// indexOf returns the index of the primary with this address or id. It adds an
// unknown primary to the list. If a node's id has changed because the node was
// reset, indexOf records the new id. The caller holds n.mu.
func (n *Nodes) indexOf(primary slot.Node) int {
	for i := range n.nodes {
		if sameHost(n.nodes[i].Host, primary.Host) && n.nodes[i].Port == primary.Port {
			n.nodes[i].ID, n.nodes[i].Hostname = primary.ID, primary.Hostname
			return i
		}
	}
	for i := range n.nodes {
		if primary.ID != "" && n.nodes[i].ID == primary.ID {
			return i
		}
	}
	n.add(primary)
	return len(n.nodes) - 1
}

// sameHost reports whether two hosts are the same. It recognises different
// spellings of the same IP address.
func sameHost(a, b string) bool {
	ip := net.ParseIP(a)
	return a == b || ip != nil && ip.Equal(net.ParseIP(b))
}

// Members asks every server of the cluster for its role and slots, including
// replicas. It leaves out servers that do not answer. It returns an error if no
// server answers.
func (n *Nodes) Members(ctx context.Context) ([]targets.Member, error) {
	if err := n.clusterOnly("list its members"); err != nil {
		return nil, err
	}
	asked := map[string]bool{}
	var members []targets.Member
	var errs []error
	next := n.List()
	for len(next) > 0 {
		views, failures := n.viewsOf(ctx, next)
		errs = append(errs, failures...)
		var found []slot.Node
		for i, view := range views {
			asked[next[i].Addr()] = true
			if view.Myself == "" {
				continue
			}
			members = append(members, member(view, next[i]))
			found = append(found, view.Servers()...)
		}
		next = nil
		for _, node := range found {
			if !asked[node.Addr()] && !slices.ContainsFunc(members, func(m targets.Member) bool { return m.ID == node.ID }) {
				asked[node.Addr()] = true
				next = append(next, node)
			}
		}
	}
	if len(members) == 0 {
		return nil, fmt.Errorf("no server of the cluster answers: %w", errors.Join(errs...))
	}
	return members, nil
}

// viewsOf asks servers for their views of the cluster. For a server that does
// not answer, the view's field Myself is empty.
func (n *Nodes) viewsOf(ctx context.Context, servers []slot.Node) ([]clusternodes.View, []error) {
	views, errs := make([]clusternodes.View, len(servers)), make([]error, len(servers))
	_ = fanout.Each(ctx, servers, fanout.NoTimeout, func(ctx context.Context, i int, server slot.Node) error {
		one := n.Beside(server)
		defer one.Close()
		views[i], errs[i] = one.View(ctx, 0)
		return nil
	})
	return views, errs
}

// member returns the role and slots that a server reports for itself in its
// view of the cluster. The address is the one at which the server answered.
func member(view clusternodes.View, at slot.Node) targets.Member {
	at.ID = view.Myself
	primary, _ := view.Primary(at.ID)
	replica, _ := view.Replica(at.ID)
	return targets.Member{Node: at, Owned: primary.Owned, Of: replica.Of, Open: view.Open}
}
