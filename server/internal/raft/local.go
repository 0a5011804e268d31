package raft

import "slotbench/server/internal/ancestry"

// Local holds what the machine needs to know about its node in each step.
type Local struct {
	NowMillis int64 // Unix time
	Nanos     int64 // monotonic clock with any starting point; never 0
	Copy
}

// Copy describes a node's data.
type Copy struct {
	Offset    int64 `json:"offset"`        // replication offset
	Complete  bool  `json:"complete"`      // a replica has all of its primary's data
	AgeMillis int64 `json:"age,omitempty"` // time since the primary's last sign of life
	Loading   bool  `json:"loading,omitempty"`
	Keys      bool  `json:"keys,omitempty"` // the node has keys
	// NoFailover means that the node replaces its primary only at an operator's
	// request.
	NoFailover bool `json:"noFailover,omitempty"`
	Password   bool `json:"password,omitempty"` // the node asks its clients for a password
	// HeldFor is the Node.HandingAt of the handover for which this primary
	// holds back writes, or 0. While it holds them back, Offset stays the same.
	HeldFor uint64 `json:"still,omitempty"`
	// Snapshot means that the node has loaded its keys from a snapshot file, which
	// was made at SnapshotOffset. That is 0 if the node had no replica then.
	Snapshot       bool  `json:"snapshot,omitempty"`
	SnapshotOffset int64 `json:"snapshotOffset,omitempty"`
	// AppendOnly means that the node has loaded its keys from an append-only file.
	AppendOnly bool `json:"appendOnly,omitempty"`
	// History is the position of the data. With Snapshot or AppendOnly, it is that of
	// the file.
	History ancestry.Position `json:"history,omitzero"`
	// Unwritable is the reason why the node cannot write its data files, or "". As a
	// primary, it refuses writes meanwhile.
	Unwritable string   `json:"unwritable,omitempty"`
	Warnings   []string `json:"warnings,omitempty"` // other problems; see Warning.Text
}
