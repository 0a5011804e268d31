package keyset

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/slot"
)

// This file says which servers hold the keys.

// keySources returns the inputs that have keys of their own. The files of an append-only folder are one.
func (s *Summary) keySources() (sources []Note) {
	for _, in := range s.Inputs {
		if last := len(sources) - 1; in.ContinuesLog() && last >= 0 {
			sources[last].DBs = slices.Concat(sources[last].DBs, in.DBs)
		} else if in.Format != Monitor {
			sources = append(sources, in)
		}
	}
	return sources
}

// RunningCluster returns the topology of the running cluster that holds all keys, or nil if there is none.
func (s *Summary) RunningCluster() *slot.Topology {
	sources := s.keySources()
	if len(sources) == 0 {
		sources = s.Inputs // only the commands were watched
	}
	if len(sources) != 1 {
		return nil
	}
	if t := sources[0].topology; t != nil && len(t.Nodes) > 1 && t.Count() == slot.DefaultCount {
		return t
	}
	return nil
}

// ServerLoad sums up the keys that were read from one server, or from one whole cluster.
type ServerLoad struct {
	Addr, File  string // one of them names it
	Keys, Bytes uint64
	Cluster     bool // it has several nodes

	firstAddr string // the lowest address of its nodes, which all its URLs have in common; "" for a file
}

// ByServer returns the keys of each server, if the inputs are several servers that form no cluster.
// A cluster that was read through its URL counts as one server. Otherwise it returns nil.
func (s *Summary) ByServer() (servers []ServerLoad) {
	doubts := s.overlaps.Of(Overlap, backupfiles.Ambiguous, backupfiles.MixedDates)
	mayBeSavesOfOne := len(doubts) > 0 && !s.hasOnly(Live, Monitor)
	if s.Partial || mayBeSavesOfOne {
		return nil
	}
	for _, in := range s.keySources() {
		isShard := in.Format != Live && in.Dump.Cluster
		if !in.Format.withDBs() || isShard {
			return nil
		}
		named := in.emptyLoad()
		// Several URLs may name databases of one server.
		at := slices.IndexFunc(servers, func(other ServerLoad) bool { return named.firstAddr != "" && other.firstAddr == named.firstAddr })
		if at < 0 {
			at = len(servers)
			servers = append(servers, named)
		}
		for _, db := range in.DBs {
			servers[at].Keys += uint64(db.Keys)
			servers[at].Bytes += db.Bytes
		}
	}
	if len(servers) < 2 || lists.SumOf(servers, func(l ServerLoad) uint64 { return l.Keys }) != s.Keys {
		return nil
	}
	return servers
}

// emptyLoad returns the server of an input, without its keys. A cluster is named by the node in its URL.
func (n *Note) emptyLoad() ServerLoad {
	if n.topology == nil {
		return ServerLoad{File: n.Name, Cluster: len(n.Servers) > 1}
	}
	first := slices.Min(lists.Map(n.topology.Nodes, slot.Node.Addr))
	load := ServerLoad{Addr: first, Cluster: len(n.topology.Nodes) > 1, firstAddr: first}
	if u, err := endpoint.Parse(n.Name); err == nil && load.Cluster && len(u.Hosts) == 1 {
		load.Addr = u.Hosts[0].Addr()
	}
	return load
}
