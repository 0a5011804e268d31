package node

import (
	"cmp"
	"context"
	"io"
	"time"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/server"
	"slotbench/server/internal/ancestry"
	"slotbench/server/internal/command"
	"slotbench/server/internal/journal"
	"slotbench/server/internal/persist"
	"slotbench/server/internal/replication"
	"slotbench/server/internal/store"
)

// newPrimary returns the part of the node that sends the data to replicas.
func (n *Node) newPrimary(log *journal.Log) *replication.Primary {
	return replication.NewPrimary(replication.PrimaryConfig{
		Journal:  log,
		Snapshot: n.snapshotForReplicas,
		Dir:      n.config.Server.Dir,
		Moment:   n.control.moment,
		Record:   func(on bool) { n.control.record(forReplicas, on) },
		OnAppend: n.server.PassChanges,
		Follows:  func() bool { return n.replica.Follows() }, // a function, because n.replica does not exist yet
		Held:     func() bool { return n.control.dispatcher.Held() },
		OnTooFew: func(few bool) {
			n.control.restrict(func(s *command.Standing) { s.FewReplicas = few })
		},
		Settings: func() replication.PrimarySettings {
			return replication.PrimarySettings(n.server.Config().Primary)
		},
		OnRename:  func() { n.aof.file.Renamed() },
		Lasting:   n.raft != nil,
		NowMillis: nowMillis,
		Log:       n.config.Log,
	})
}

// snapshotForReplicas writes a snapshot for a full sync. It contains the id and
// the offset of the replication history.
func (n *Node) snapshotForReplicas(ctx context.Context, w io.Writer, atMoment func()) error {
	n.synchronising.Store(true)
	defer n.synchronising.Store(false)
	return n.snapshots.Write(ctx, w, persist.SnapshotOptions{At: atMoment, Replication: n.primary.History})
}

// newReplica returns the part of the node that receives a primary's data.
func (n *Node) newReplica() *replication.Replica {
	return replication.NewReplica(replication.ReplicaConfig{
		History: history{n.primary, n},
		Data:    replicaData{n},
		SetRole: n.changeRole,
		Linked:  n.linkChanged,
		Settings: func() replication.ReplicaSettings {
			c := n.server.Config()
			id := ""
			if n.cluster != nil && n.cluster.Gossips() {
				id = n.cluster.Map().Self().ID
			}
			clusterID := ""
			if n.raft != nil {
				clusterID = n.raft.ClusterID()
			}
			return replication.ReplicaSettings{
				ClusterID: clusterID,
				SyncIntroduction: resp.SyncIntroduction{User: c.Replica.User, Password: c.Replica.Password,
					Port: cmp.Or(c.Replica.AnnouncePort, c.Port), AnnounceIP: c.Replica.AnnounceIP, NodeID: id},
				Timeout:       time.Duration(c.Primary.TimeoutSeconds) * time.Second,
				Dir:           n.config.Server.Dir,
				LoadWhenEmpty: c.Replica.LoadsWhenEmpty(),
				Priority:      c.Replica.Priority,
				ReadOnly:      c.Replica.ReadOnly,
			}
		},
		Dial: n.dial,
		Log:  n.config.Log,
	})
}

// history is the replication history of a node that is a replica.
type history struct {
	*replication.Primary
	node *Node
}

// Adopt records the id and offset of the primary's history after a full sync.
// The data have been replaced, so a new append-only file is started.
func (h history) Adopt(id string, offset int64) {
	at := ancestry.Position{ID: id, Offset: offset, Changed: offset}
	if header := h.node.received.Swap(nil); header != nil && header.ID == id {
		at = header.At(offset)
	}
	h.Primary.Adopt(at)
	if id == "" {
		h.node.aof.outdated.Store(true)
	} else {
		h.node.aof.renew()
	}
}

// following implements the commands that concern the node's primary, such as
// REPLICAOF.
type following struct {
	*replication.Replica
	server *server.Server
}

// Follow makes the node a replica of the server at host and port, or a primary
// if host is "". It also updates the parameter replicaof.
func (f following) Follow(host string, port int) (changed bool) {
	changed = f.Replica.Follow(host, port)
	f.server.SetPrimary(host, port)
	return changed
}

// changeRole makes the node a replica or a primary while no command is running,
// so that every change belongs either to the old replication history or to the new
// one.
func (n *Node) changeRole(replica bool) {
	n.control.exclusively(func() {
		n.control.setRole(replica)
		if !replica { // from now on, the node's own changes follow the old primary's in the backlog
			n.primary.Rename("")
			n.control.record(forReplicas, n.primary.State().Backlog)
		}
	})
	if !replica {
		if n.aof.outdated.Load() { // a full sync has failed halfway
			n.aof.renew()
		}
		n.endArrivals()
	}
}

// linkChanged updates the restrictions for clients of a replica. They depend on
// whether the replica is connected to its primary.
func (n *Node) linkChanged(up bool) { n.restrictReplica(n.server.Config().Replica, up) }

func (n *Node) restrictReplica(c server.ReplicaConfig, up bool) {
	n.control.restrict(func(s *command.Standing) { s.Writable, s.Stale = !c.ReadOnly, !c.ServeStale && !up })
}

// replicaData gives the replication.Replica access to the node's data.
type replicaData struct{ node *Node }

// flushAll deletes all keys. It uses FLUSHDB, because FLUSHALL would also save
// the empty data set.
var flushAll = [][]byte{[]byte("FLUSHDB")}

// Empty reports whether the node has no keys.
func (m replicaData) Empty() bool { return store.Keys(m.node.commands.Store) == 0 }

// Check reads an RDB file. It returns the error that loading the file would
// return, if any.
func (m replicaData) Check(rdb io.Reader) error { return persist.Check(rdb) }

// Preserve saves the keys of a member of a Raft cluster if they have changes that
// an RDB file lacks.
func (m replicaData) Preserve(ctx context.Context, rdb io.Reader) error {
	if m.node.raft == nil {
		return nil
	}
	return m.node.diverged.keepCopy(ctx, rdb)
}

// Replace deletes all keys, calls emptied, and loads the keys from an RDB file.
// Clients wait meanwhile. If loading takes longer than loadPatience, they get
// the error LOADING.
func (m replicaData) Replace(rdb io.Reader, emptied func()) error {
	return m.node.snapshots.Alone(func() error {
		w := &m.node.control
		defer w.beginLoading()()
		applier := w.dispatcher.NewApplier()
		applier.Apply(flushAll, 0)
		emptied()
		loaded, err := m.node.loadKeys(context.Background(), rdb, persist.LoadOptions{KeepDue: true}) // no context is needed, since reading fails when the node ends
		if err != nil {
			applier.Apply(flushAll, 0)
			return err
		}
		m.node.received.Store(new(persist.PositionOf(loaded.Info)))
		return nil
	})
}

// NewApplier returns an Applier, which applies the changes from one connection
// to a primary.
func (m replicaData) NewApplier() replication.Applier {
	d := m.node.control.dispatcher
	d.ForgetImportNotes()
	return d.NewApplier()
}

// Record adds the primary's changes to the journal. The node's own replicas and
// its append-only file read them from there.
func (m replicaData) Record(changes []byte) {
	m.node.primary.Record(changes)
	m.node.server.PassChanges()
}

// startsAsReplica reports whether the node begins as a replica. In a cluster,
// this depends on the control plane's file, and otherwise on the parameter
// replicaof.
func (n *Node) startsAsReplica() bool {
	if n.cluster != nil {
		_, copies := n.cluster.Map().Primary()
		return copies
	}
	return n.config.Server.Replica.Host != ""
}

// resumeHistory makes the node continue the replication history that is named
// in its snapshot file. After a restart, a replica then requests only the
// changes that it has missed. The replicas of a restarted primary do the same.
// Otherwise, all data would be sent again.
func (n *Node) resumeHistory(ctx context.Context, o *persist.LoadOptions) {
	if n.startsAsReplica() {
		o.KeepDue = true // keep expired keys until the primary deletes them
		o.Begin = func(file rdb.Info) error {
			if persist.PositionOf(file).Known() {
				n.primary.Adopt(persist.PositionOf(file))
			}
			return nil
		}
		return
	}
	resumed := false
	o.Begin = func(file rdb.Info) error {
		resumed = persist.PositionOf(file).Known()
		if !resumed {
			return nil
		}
		return n.control.moment(ctx, func() { n.primary.Inherit(persist.PositionOf(file)) })
	}
	o.OnExpired = func(key []byte) { // expired keys are not loaded, but replicas still have them and must delete them
		if resumed {
			n.commands.Journal.Append(resp.AppendCommand(nil, "DEL", string(key)))
		}
	}
}
