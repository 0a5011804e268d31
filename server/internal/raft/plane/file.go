package plane

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"time"

	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
)

// File stores a node's part of the replicated log on disk, with the last
// snapshot of the state. The file is locked, so that no other node can use it.
type File struct {
	db   *bbolt.DB
	path string
}

// fileFormat is the version of the file's format.
const fileFormat = 1

var (
	nodeBucket  = []byte("node")
	logBucket   = []byte("log")
	formatKey   = []byte("format")
	idKey       = []byte("id")
	hardKey     = []byte("hard")
	snapshotKey = []byte("snapshot")
)

// lockTimeout is how long OpenFile waits for another node to unlock the file.
// That node may be about to exit.
const lockTimeout = time.Second

// OpenFile opens a file, or creates it.
func OpenFile(path string) (*File, error) {
	f := &File{path: path}
	err := guarded(func() (err error) {
		if err = checkLength(path); err == nil {
			f.db, err = bbolt.Open(path, 0o600, &bbolt.Options{Timeout: lockTimeout, NoStatistics: true})
		}
		return err
	})
	if errors.Is(err, bolterrors.ErrTimeout) {
		return nil, fmt.Errorf("cluster state %s: another node uses this file: give each node its own with --cluster-config-file or --dir", path)
	}
	if err != nil {
		return nil, f.explain(err)
	}
	err = f.change(func(node, _ *bbolt.Bucket) error {
		switch format := node.Get(formatKey); {
		case format == nil:
			return node.Put(formatKey, []byte{fileFormat})
		case len(format) != 1 || format[0] != fileFormat:
			return fmt.Errorf("it has format %d, and this program knows format %d: use a newer program", format, fileFormat)
		}
		return nil
	})
	if err != nil {
		_ = f.db.Close() // keep the first error, which is more informative
		return nil, err
	}
	return f, nil
}

func (f *File) change(do func(node, log *bbolt.Bucket) error) error {
	update := func(tx *bbolt.Tx) error {
		node, err := tx.CreateBucketIfNotExists(nodeBucket)
		if err != nil {
			return err
		}
		log, err := tx.CreateBucketIfNotExists(logBucket)
		if err != nil {
			return err
		}
		return do(node, log)
	}
	err := guarded(func() error { return f.db.Update(update) })
	if errors.Is(err, errUnreadable) {
		return f.explain(err)
	}
	if err != nil {
		return fmt.Errorf("cluster state %s: %w", f.path, err)
	}
	return nil
}

// Load returns the content of the file. id is the node's id, or "" if the node
// has never started.
func (f *File) Load() (id string, d raft.Disk, err error) {
	read := func(tx *bbolt.Tx) error {
		node := tx.Bucket(nodeBucket)
		id = string(node.Get(idKey))
		if text := node.Get(hardKey); text != nil {
			d.Hard = new(pb.HardState)
			if err := proto.Unmarshal(text, d.Hard); err != nil {
				return err
			}
		}
		if text := node.Get(snapshotKey); text != nil {
			d.Snapshot = new(pb.Snapshot)
			if err := proto.Unmarshal(text, d.Snapshot); err != nil {
				return err
			}
		}
		return tx.Bucket(logBucket).ForEach(func(_, text []byte) error {
			e := new(pb.Entry)
			d.Entries = append(d.Entries, e)
			return proto.Unmarshal(text, e)
		})
	}
	if err := guarded(func() error { return f.db.View(read) }); err != nil {
		return "", raft.Disk{}, f.explain(err)
	}
	return id, d, nil
}

// Slots returns the slot count of the node's cluster, or 0 if the node has no
// cluster.
func (f *File) Slots() (slot.Count, error) {
	_, d, err := f.Load()
	if err != nil || d.Snapshot == nil {
		return 0, err
	}
	s, err := raft.Decode(d.Snapshot.GetData())
	if err != nil {
		return 0, f.explain(err)
	}
	return s.Count(), nil
}

// Begin replaces the content of the file with a new id and new data.
func (f *File) Begin(id string, d raft.Disk) error {
	return f.change(func(node, log *bbolt.Bucket) error {
		if err := errors.Join(node.Put(idKey, []byte(id)), node.Delete(hardKey), node.Delete(snapshotKey), deleteEntries(log, 0, math.MaxUint64)); err != nil {
			return err
		}
		return put(node, log, d)
	})
}

// Store adds data to the file. When Store returns, the data are on disk. After
// an error, nothing has changed.
func (f *File) Store(d raft.Disk) error {
	if d.Hard == nil && d.Snapshot == nil && len(d.Entries) == 0 {
		return nil
	}
	return f.change(func(node, log *bbolt.Bucket) error {
		if d.Snapshot != nil { // the snapshot replaces the whole log
			if err := deleteEntries(log, 0, math.MaxUint64); err != nil {
				return err
			}
		}
		return put(node, log, d)
	})
}

// Compact replaces the log entries up to a snapshot with the snapshot.
func (f *File) Compact(s *pb.Snapshot) error {
	return f.change(func(node, log *bbolt.Bucket) error {
		if err := deleteEntries(log, 0, s.GetMetadata().GetIndex()); err != nil {
			return err
		}
		return put(node, log, raft.Disk{Snapshot: s})
	})
}

func put(node, log *bbolt.Bucket, d raft.Disk) error {
	if d.Hard != nil {
		if err := putMessage(node, hardKey, d.Hard); err != nil {
			return err
		}
	}
	if d.Snapshot != nil {
		if err := putMessage(node, snapshotKey, d.Snapshot); err != nil {
			return err
		}
	}
	for _, e := range d.Entries {
		if err := putMessage(log, entryKey(e.GetIndex()), e); err != nil {
			return err
		}
	}
	if n := len(d.Entries); n > 0 { // drop old entries with higher indices: their leader was replaced
		return deleteEntries(log, d.Entries[n-1].GetIndex()+1, math.MaxUint64)
	}
	return nil
}

func putMessage(b *bbolt.Bucket, key []byte, m proto.Message) error {
	text, err := proto.Marshal(m)
	if err != nil {
		return err
	}
	return b.Put(key, text)
}

func entryKey(index uint64) []byte { return binary.BigEndian.AppendUint64(nil, index) }

// deleteEntries deletes the entries from index first to index last, inclusive.
func deleteEntries(log *bbolt.Bucket, first, last uint64) error {
	var keys [][]byte // collect the keys first: deleting while the cursor moves would skip some
	c := log.Cursor()
	for key, _ := c.Seek(entryKey(first)); key != nil && binary.BigEndian.Uint64(key) <= last; key, _ = c.Next() {
		keys = append(keys, key)
	}
	for _, key := range keys {
		if err := log.Delete(key); err != nil {
			return err
		}
	}
	return nil
}

// Close unlocks the file.
func (f *File) Close() error { return f.db.Close() }
