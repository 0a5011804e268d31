package nodes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"slotbench/internal/slot"
	"slotbench/targets"
)

// maxAsked is the largest number of servers that Members asks at the same time.
const maxAsked = 32

// Members asks every server of the cluster for its role and slots, including
// replicas. It leaves out servers that do not answer. It returns an error if
// none does.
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
func (n *Nodes) viewsOf(ctx context.Context, servers []slot.Node) ([]View, []error) {
	views, errs := make([]View, len(servers)), make([]error, len(servers))
	places := make(chan struct{}, maxAsked)
	var asking sync.WaitGroup
	for i, server := range servers {
		asking.Go(func() {
			places <- struct{}{}
			defer func() { <-places }()
			one := n.Beside(server)
			defer one.Close()
			views[i], errs[i] = one.View(ctx, 0)
		})
	}
	asking.Wait()
	return views, errs
}

// member returns the role and slots that a server reports for itself in its
// view of the cluster. The address is the one at which the server answered.
func member(view View, at slot.Node) targets.Member {
	at.ID = view.Myself
	primary, _ := view.Primary(at.ID)
	replica, _ := view.Replica(at.ID)
	return targets.Member{Node: at, Owned: primary.Owned, Of: replica.Of, Open: view.Open}
}
