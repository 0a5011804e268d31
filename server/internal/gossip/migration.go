package gossip

import "cmp"

// migrationMillis is how long a primary must be without working replicas before
// it gets one from another primary. After a failover, its own replicas need
// that time to return.
const migrationMillis = 5000

// migrateReplica moves this replica to a primary that has lost its replicas.
// Only one replica of the cluster moves: it belongs to a primary with the most
// replicas, and has the smallest id of all such replicas.
func (m *Machine) migrateReplica() {
	if !m.settings.ReplicaMigration || m.self.of == nil {
		return
	}
	most, orphans := 0, false
	for _, n := range m.nodes {
		if n.is(Primary) && !n.is(Failed|Handshake|NoAddress) {
			most = max(most, n.working(Failed))
			orphans = orphans || isOrphan(n)
		}
	}
	primary := m.self.of
	if !orphans || most < 2 || primary.working(Failed) != most ||
		m.state.down || primary.working(Failed|Suspected) <= m.settings.MigrationBarrier {
		return
	}
	var target *node
	chosen := m.self // the replica that has to move
	for _, n := range m.nodes {
		if !isOrphan(n) {
			n.orphaned = 0
		} else {
			if n.orphaned == 0 {
				n.orphaned = m.now()
			}
			target = cmp.Or(target, n)
		}
		if n.is(Primary) && n.working(Failed) == most {
			for _, r := range n.replicas {
				if r.id < chosen.id {
					chosen = r
				}
			}
		}
	}
	if target != nil && chosen == m.self && m.now()-target.orphaned > migrationMillis {
		m.note("This replica moves to node %s, which has no replica.", target.id)
		m.follow(target)
	}
}

// isOrphan reports whether a primary without a working replica needs one from
// another primary. That is the case if it had a replica before, or has replaced
// a primary that had some.
func isOrphan(n *node) bool {
	return n.is(Primary) && !n.is(Failed) && n.is(MigratesTo) && n.owned > 0 && n.working(Failed) == 0
}
