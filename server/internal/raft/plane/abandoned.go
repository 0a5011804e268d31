package plane

import (
	"slices"
	"time"

	"go.etcd.io/bbolt"
	pb "go.etcd.io/raft/v3/raftpb"
)

// IsAbandoned reports whether the file at path is the log of a node that has had
// other nodes in its cluster, and that does not run now. It changes nothing, and
// returns false for a file that it cannot read.
func IsAbandoned(path string) (abandoned bool) {
	_ = guarded(func() error {
		db, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: time.Nanosecond, ReadOnly: true}) // 0 would wait for the lock
		if err != nil {
			return err
		}
		defer db.Close()
		_, d, err := (&File{db: db, path: path}).Load()
		members := d.Snapshot.GetMetadata().GetConfState()
		abandoned = len(members.GetVoters())+len(members.GetLearners()) > 1 ||
			slices.ContainsFunc(d.Entries, func(e *pb.Entry) bool { return e.GetType() != pb.EntryNormal })
		return err
	})
	return abandoned
}
