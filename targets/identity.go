package targets

import (
	"slices"
	"time"

	"slotbench/internal/redis/slot"
)

// Identity says which server answered for a standalone target. Ids that the server does not
// report are empty.
type Identity struct {
	Addr           string      `json:"addr"` // to which the client connected; a host name is resolved
	RunID          string      `json:"run_id,omitempty"`
	ReplicationIDs []string    `json:"replication_ids,omitempty"` // the present id, and the one before a promotion
	Seen           time.Time   `json:"seen"`
	Started        time.Time   `json:"-"` // zero if unknown
	Replicas       []slot.Node `json:"-"` // those that it listed
}

// Kinship is the relation of a server to one that answered earlier.
type Kinship int

// The values of Kinship.
const (
	SameServer      Kinship = iota // the same process, or the same address if there are no ids
	ReplicaServer                  // another process with a common replication id
	RestartedServer                // a process that has since started at the same address
	OtherServer                    // nothing connects the two
)

// KinshipTo returns the relation of the server to one that answered earlier.
func (now Identity) KinshipTo(earlier Identity) Kinship {
	related := slices.ContainsFunc(now.ReplicationIDs, func(id string) bool { return slices.Contains(earlier.ReplicationIDs, id) })
	hasRunIDs := now.RunID != "" && earlier.RunID != ""
	hasReplicationIDs := len(now.ReplicationIDs) > 0 && len(earlier.ReplicationIDs) > 0
	switch {
	case hasRunIDs && now.RunID == earlier.RunID, !hasRunIDs && related:
		return SameServer
	case related:
		return ReplicaServer
	case now.Addr != earlier.Addr:
		return OtherServer
	case !hasRunIDs && !hasReplicationIDs:
		return SameServer
	case now.Started.After(earlier.Seen.Add(-time.Second)): // the uptime is in whole seconds
		return RestartedServer
	case !hasReplicationIDs: // nothing shows that it was no replica
		return ReplicaServer
	}
	return OtherServer
}
