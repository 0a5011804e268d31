// Package raft is a control plane whose nodes agree on their state by
// consensus. It decides which nodes belong to the cluster, which slots each
// owns, and which replica replaces a failed primary. go.etcd.io/raft orders the
// decisions, and Apply (apply.go) carries them out. Everything that reads the
// state or proposes changes uses the interface in control.go.
//
// A Machine is a step machine: messages and ticks go in; messages, changes of
// the state and data for the disk come out. It opens no socket, reads no clock
// and starts no goroutine. Package plane runs it in a server, and server/sim in
// virtual time.
//
// The leader grants each node a lease, which the node needs to serve clients.
// The leader gives a primary's slots to other nodes only after the primary's
// lease has ended. So no two primaries accept writes for a slot at the same
// time. A node that reaches no leader accepts none. See lease.go. A node that has
// lost only its link to the leader reaches it through others (relay.go). A
// restarted primary gets a lease only if no replica has newer data (stale.go).
//
// A node is its id (identity.go), and its address may change (addresses.go).
// recovery.go has the ways out of an old log and of a lost majority.
package raft
