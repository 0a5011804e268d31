package watch

import (
	"context"
	"slices"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// RollCall holds what the servers said of their roles at one time. It serves the wait for calm, the
// variables of programs, and the account of what they have done.
type RollCall struct {
	At      time.Time      // zero: none was taken
	Members []nodes.Member // those that told their roles
	Refused []nodes.Member // those that answered with an error
}

// CallRoll asks all servers for their roles, and also those that answered some earlier calls.
func (n *Nodes) CallRoll(ctx context.Context, earlier ...RollCall) RollCall {
	call := RollCall{At: time.Now()}
	cluster, can := n.Target.Cluster.(nodes.RollCaller)
	if !can {
		return call
	}
	var known []slot.Node
	for _, e := range earlier {
		for _, m := range e.Members {
			known = append(known, m.Names()...)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, AskAwayLimit)
	defer cancel()
	for _, m := range cluster.RollCall(ctx, known...) {
		if m.Refused {
			call.Refused = append(call.Refused, m)
		} else {
			call.Members = append(call.Members, m)
		}
	}
	return call
}

// Member returns the answer of the server with an address, or nil.
func (c RollCall) Member(addr string) *nodes.Member {
	return lists.Find(c.Members, func(m *nodes.Member) bool { return m.HasAddr(addr) })
}

// Primaries returns the servers that called themselves primaries.
func (c RollCall) Primaries() []nodes.Member {
	return lists.Where(c.Members, func(m nodes.Member) bool { return m.Primary })
}

// Replicas returns the other servers.
func (c RollCall) Replicas() []nodes.Member {
	return lists.Where(c.Members, func(m nodes.Member) bool { return !m.Primary })
}

// Missing returns the addresses of the servers that answered an earlier call, but not this one.
func (c RollCall) Missing(earlier ...RollCall) (addrs []string) {
	accounted := slices.Concat(c.Members, c.Refused)
	for _, e := range earlier {
		for _, m := range e.Members {
			sharesAddr := func(other nodes.Member) bool {
				return slices.ContainsFunc(m.Names(), func(name slot.Node) bool { return other.HasAddr(name.Addr()) })
			}
			if !slices.ContainsFunc(accounted, sharesAddr) {
				addrs = append(addrs, m.Addr())
			}
			accounted = append(accounted, m)
		}
	}
	return addrs
}

// Restarted reports whether a primary of an earlier call has another process in this one, and is still a
// primary. One that has become a replica was failed over.
func (c RollCall) Restarted(addr string, earlier RollCall) bool {
	was, is := earlier.Member(addr), c.Member(addr)
	return was != nil && is != nil && was.Primary && is.Primary && was.RunID != "" && is.RunID != "" && was.RunID != is.RunID
}
