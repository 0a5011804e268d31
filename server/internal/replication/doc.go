// Package replication contains both sides of replication, with the protocol of
// Redis 7.0. It does not decide which node is the primary.
//
// The type Primary serves the replicas of a node. A new replica gets a snapshot
// of all data, and then every change from the node's journal. If a replica was
// disconnected for a short time, it gets only the changes that it has missed.
// There are two conditions: the journal must still contain these changes, and
// the replica's data must come from the same history of changes (see lineage).
//
// The roster decides when a snapshot begins, and which replicas get it. It is a
// step machine without clock, lock or socket. Event loops own the connections
// to the replicas, and take the bytes for each replica from its delivery.
//
// The type Replica keeps a node's data equal to a primary's. It connects
// to the primary, receives all data or the missed changes, and then applies
// every later change. The handshake is carried out by another step machine,
// resp.SyncHandshake.
package replication
