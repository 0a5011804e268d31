package rdb

import (
	"errors"
	"fmt"
	"io"
	"strconv"
)

// A snapshot of Dragonfly (.dfs) consists of a summary without keys, and a file for
// each thread, or shard. All are RDB files without a checksum. A shard's file wraps
// its records in up to two layers:
//
//	file  = header { frame | piece | record } end
//	frame = compressed { piece | record }          see dfsframe.go
//	piece = id, and the next bytes of one record   see dfspieces.go

// The opcodes of snapshots. Dragonfly sends others from firstOfDragonfly on only to
// its replicas.
const (
	firstOfDragonfly = 200

	opZstdFrame   = 201
	opLZ4Frame    = 202
	opVectorIndex = 222
	opDocumentIDs = 223
	opPiece       = 224
)

// DragonflyInfo is what a file of Dragonfly says about itself. Old versions write
// fewer fields.
type DragonflyInfo struct {
	Version    string // "" if Dragonfly has not written the file
	SnapshotID string // the same in all files of a snapshot; "" in a file of SAVE RDB
	Shards     int    // the number of files with keys, which only the summary has; 0 if unknown
	Shard      int    // the shard whose file is being read
}

// ErrSummary is the error for the summary of a snapshot that is read without its shards.
var ErrSummary = errors.New("the summary of a Dragonfly snapshot, which holds no keys: " +
	"it must be a file NAME-summary.dfs, next to NAME-0000.dfs and the other numbered files")

var errWrongShard = errors.New("the file is of another thread or snapshot: it was renamed, or a new snapshot has replaced it")

// shardFiles is the position of a Skimmer in the files of a snapshot.
type shardFiles struct {
	names  []string
	open   func(name string) (io.Reader, error)
	opened int // 0 while the summary is read
}

// ReadShards makes a Skimmer of a summary go on with the files of its shards, as if all
// were one file. names must be in the order of the shards. Offsets refer to the current
// file, and a file is no longer used once the next is opened.
func (s *Skimmer) ReadShards(names []string, open func(name string) (io.Reader, error)) {
	s.shards = shardFiles{names: names, open: open}
}

// nextShard is called at the end of a file. It begins the next one, if there is any.
func (s *Skimmer) nextShard() {
	files, about := &s.shards, &s.info.Dragonfly
	switch {
	case about.Shards > 0 && about.Shards != len(files.names):
		s.w.fail(ErrSummary)
	case s.frame.open || (files.opened > 0 && (s.sum != 0 || s.w.fill(BlockBytes))):
		s.w.fail(errors.New("the file is damaged: there is more data after its end"))
	case len(s.pieces.open) > 0:
		s.w.fail(errors.New("the file is damaged: a big value lacks its last piece"))
	case files.opened < len(files.names) && s.w.err == nil:
		in, err := files.open(files.names[files.opened])
		about.Shard = files.opened
		files.opened++
		s.w = window{in: in}
		s.entry = Entry{}
		s.db = 0
		s.start = 0
		s.ended = false
		if err != nil {
			s.w.fail(stop{err})
		}
		s.magic()
	}
}

// dragonflyAux records an auxiliary field, if it is one of Dragonfly's.
func (s *Skimmer) dragonflyAux(name, value string) {
	about := s.info.Dragonfly
	number, _ := strconv.ParseUint(value, 10, 16) // 0 if it is no number
	switch name {
	case "df-ver":
		about.Version = value
	case "snapshot-id":
		about.SnapshotID = value
	case "shard-count":
		about.Shards = int(number)
	case "shard-id":
		about.Shard = int(number)
	}
	if s.shards.opened > 0 && about != s.info.Dragonfly {
		s.w.fail(errWrongShard)
		return
	}
	s.info.Dragonfly = about
}

// snapshotOpcode reads the data of an opcode that only snapshots have. It reports
// whether that has completed a key.
func (s *Skimmer) snapshotOpcode(op byte) bool {
	switch {
	case s.version() != versionOfDragonfly:
		s.w.fail(s.unknown("opcode", op))
	case s.whole:
		s.w.fail(errors.New("a Dragonfly snapshot (.dfs) cannot be loaded: use loadgen copy, or have Dragonfly write an RDB file with SAVE RDB"))
	case op == opPiece:
		return s.piece()
	case op == opLZ4Frame || op == opZstdFrame:
		s.enterFrame(op)
	case op == opVectorIndex:
		s.vectorIndex()
	case op == opDocumentIDs:
		s.documentIDs()
	default:
		s.w.fail(fmt.Errorf("opcode %d, which the snapshots of Dragonfly 1.40 do not have: the file is damaged, or of a newer version", op))
	}
	return false
}

// vectorIndex skips the graph of a search index.
func (s *Skimmer) vectorIndex() {
	w := &s.w
	w.skipString() // name of the index
	w.count()      // entry point
	for nodes := w.count(); nodes > 0 && w.err == nil; nodes-- {
		w.skip(4 + 8) // two ids
		for levels := 1 + w.fixed32(); levels > 0 && w.err == nil; levels-- {
			w.skip(4 * w.fixed32()) // links
		}
		s.countElement()
	}
}

// documentIDs skips the numbers that a search index has given to keys.
func (s *Skimmer) documentIDs() {
	w := &s.w
	w.count()      // shard
	w.skipString() // name of the index
	for keys := w.count(); keys > 0 && w.err == nil; keys-- {
		w.skipString()
		w.count()
		s.countElement()
	}
}
