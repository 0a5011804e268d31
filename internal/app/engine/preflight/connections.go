package preflight

import (
	"cmp"
	"fmt"
	"slices"

	"slotbench/internal/app/engine/events"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/clients"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
)

// connectionsMargin is the factor by which a search stays below each limit on connections. The
// rest is left to other clients, and to connections that are still closing.
const connectionsMargin = 2

// maxSearchSockets limits the connections of a search to all nodes together.
const maxSearchSockets = 1 << 15

// Connections returns the most connections that the run may open to a node.
func (s *Statement) Connections() int { return s.run.Connections }

// SpareConnections returns how many connections the run may open to each node although its load
// might not need them.
func (s *Statement) SpareConnections() int {
	most := int64(s.run.Connections)
	for _, node := range s.run.Target.Before {
		switch {
		case node.MaxClients > 0:
			most = min(most, s.run.freeConnections(node)/connectionsMargin)
		case s.Shared: // they might lock an application out
			return 0
		}
	}
	return int(most)
}

// RateConnections returns Run.RateConnections.
func (s *Statement) RateConnections() int { return s.run.RateConnections }

// observerConnections is the number of connections that a run opens to watch a node: for the causes
// of slow requests, and for pauses.
const observerConnections = 2

// eventConnections is the number that events add in a cluster, beside a pause probe for each: two
// that follow a failover, and one for a source's MIGRATE.
const eventConnections = 3

// freeConnections returns how many more connections a node with a known limit accepts.
func (r *Run) freeConnections(node serverinfo.Stats) int64 {
	busLinks := node.BusLinks
	if busLinks < 0 {
		busLinks = int64(2 * max(0, len(r.Target.Topology.Nodes)-1))
	}
	return max(0, node.MaxClients-max(0, node.Clients)-max(0, node.Copies)-busLinks)
}

// checkClients refuses a load that would leave an application no connection, and warns if that
// depends on a pool of unknown size. A search for the peak lowers its connections by itself.
func (s *Statement) checkClients() {
	r := s.run
	limited := lists.Where(r.Target.Before, func(node serverinfo.Stats) bool { return node.MaxClients > 0 })
	if !s.Shared || s.ofBenchmarks || r.RaisesConnections || len(limited) == 0 {
		return
	}
	fullest := slices.MinFunc(limited, func(a, b serverinfo.Stats) int { return cmp.Compare(r.freeConnections(a), r.freeConnections(b)) })
	free := r.freeConnections(fullest)
	besidesLoad := int64(r.receiverLinks()/max(1, len(r.Target.Topology.Nodes)) + observerConnections)
	if len(r.Events) > 0 && r.Target.IsCluster() {
		besidesLoad += int64(eventConnections + min(len(r.Events), events.MaxProbedEvents))
	}
	needed := int64(min(r.Connections, cmp.Or(r.LibraryPool, r.Connections))) + besidesLoad
	if needed < free {
		return
	}
	if r.UsesLibrary && r.LibraryPool == 0 && besidesLoad+1 < free { // a library opens at least one
		s.Warnings.Addf(clientsLimitNear, "%s accepts only %d more connections, so other clients are locked out if the library opens one "+
			"for each of its %d concurrent calls: make sure that its pool is smaller, or raise maxclients", fullest.Addr, free, r.Connections)
		return
	}
	reason := fmt.Sprintf("it opens up to %d connections to %s, which accepts only %d more, so other clients would be locked out",
		needed, fullest.Addr, free)
	remedy := "lower --connections, or raise maxclients"
	if r.LibraryPool > 0 {
		remedy = "give the library a smaller pool, " + remedy
	}
	if besidesLoad >= free && r.receiverLinks() > 0 {
		remedy = "give the workload fewer receivers, or raise maxclients"
	}
	s.need("", reason, remedy)
}

// ConnectionWarnings returns the warning that a client library may lock other clients out, if it applies.
func (s *Statement) ConnectionWarnings() notice.List { return s.Warnings.Of(clientsLimitNear) }

// allowConnections raises the run's connections to the most that its rate or a search for the peak
// may take, so that the rest of the statement counts them. A run never needs consent for that.
func (s *Statement) allowConnections() {
	r := s.run
	if !r.RaisesConnections && r.RateConnections == 0 {
		return
	}
	search := clients.Search{From: r.Connections}
	search.Most = mostSearched(len(r.Target.Topology.Nodes) + r.Replicas)
	if r.RateConnections > 0 {
		search.Most = min(search.Most, r.RateConnections)
	}
	for _, node := range r.Target.Before {
		switch {
		case node.MaxClients > 0 && node.Clients >= 0:
			search.Most = int(min(int64(search.Most), (r.freeConnections(node)-int64(r.receiverLinks()))/connectionsMargin))
		case s.Shared: // the search might lock an application out
			return
		}
	}
	for ; search.Raises(); search.Most /= 2 {
		if s.hasRoomFor(connectionsMargin * search.Most) {
			r.Connections = search.Most
			return
		}
	}
}

func mostSearched(servers int) int {
	return min(clients.MaxConnections, maxSearchSockets/max(1, servers))
}

// ClientsByFiles returns the most connections to each server that a search from some number may
// try with a limit on open files, the most without that limit, and the files that those need.
func ClientsByFiles(servers, from int, files uint64) (allowed, most int, needed uint64) {
	filesFor := func(connections int) uint64 { return uint64(connectionsMargin*connections*servers + spareFiles) }
	search := clients.Search{From: from, Most: mostSearched(servers)}
	if !search.Raises() {
		return from, from, 0
	}
	most = search.Most
	for ; search.Raises(); search.Most /= 2 {
		if filesFor(search.Most) <= files {
			return search.Most, most, filesFor(most)
		}
	}
	return from, most, filesFor(most)
}

// hasRoomFor reports whether this machine and the nodes' memory are sure to have room for
// the run with so many connections.
func (s *Statement) hasRoomFor(connections int) bool {
	run := *s.run
	run.Connections = connections
	run.Reservations = nil
	unknown := func(node serverinfo.Stats) bool {
		_, err := memoryfit.Of(node).Left(0).Get()
		return err != nil
	}
	if run.checkSockets() != nil || (s.Shared && slices.ContainsFunc(run.Target.Before, unknown)) {
		return false
	}
	larger := Statement{run: &run, Writes: s.Writes, Shared: s.Shared}
	larger.estimateMemory()
	m := larger.Memory
	return len(larger.Needs) == 0 && len(m.lacks(m.before, m.planned)) == 0 && !m.HasBudget() && !m.StartsSlowly()
}
