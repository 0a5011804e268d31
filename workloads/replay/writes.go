package replay

import (
	"encoding/binary"
	"io/fs"
	"maps"
	"os"
	"path/filepath"

	"slotbench/internal/redis/keyspec"
)

// To find the keys that a replay has written, its removal would have to parse the logs once more.
// The survey reads them anyway, so it lists those keys. A removal still reads the logs where the
// list may differ from them: see Options.listedWrites.

const (
	// maxWriteListBytes limits the memory in which a survey lists the written keys.
	maxWriteListBytes = 64 << 20
	// listedKeyBytes is about what a key takes there, apart from the two copies of its name.
	listedKeyBytes = 80
)

// writeList holds each key that MONITOR logs write, in the order of the first writes. It stays in
// memory during the measurement, so it has no pointers for the garbage collector to follow.
type writeList struct {
	keys  []firstWrite
	names []byte               // those of the keys, one after the other
	waits bool                 // some write may wait for other clients
	files map[string]fileState // from before they were read
}

// firstWrite describes a key of a writeList.
type firstWrite struct {
	after   int64 // the number of lines before the pipeline that first writes it
	db      int
	nameEnd int // its name begins where that of the key before it ends
}

// writeLister makes a writeList.
type writeLister struct {
	list      *writeList      // nil once it is clear that the list cannot be complete
	known     map[string]bool // by database and name
	id        []byte          // such a key of known; kept for its memory
	roomBytes int
}

func newWriteLister(files []string, roomBytes int) *writeLister {
	states, err := statesOf(files)
	if err != nil {
		return &writeLister{}
	}
	return &writeLister{list: &writeList{files: states}, known: map[string]bool{}, roomBytes: roomBytes}
}

// giveUp drops the list, and frees its memory.
func (w *writeLister) giveUp() { *w = writeLister{} }

// add lists the keys that a line writes. after is as in firstWrite.
func (w *writeLister) add(l *line, after int64) {
	if l.role == roleScript { // whether it is sent, or its calls are, depends on the target
		w.giveUp()
	}
	for _, k := range l.keys {
		if w.list != nil && !l.called && k.Effect.Has(keyspec.Writes) {
			w.list.waits = w.list.waits || l.blocks()
			w.addKey(l.db, l.args[k.Arg], after)
		}
	}
}

func (w *writeLister) addKey(db int, name []byte, after int64) {
	w.id = append(binary.AppendUvarint(w.id[:0], uint64(db)), name...)
	if w.known[string(w.id)] {
		return
	}
	w.roomBytes -= 2*len(name) + listedKeyBytes
	if w.roomBytes < 0 {
		w.giveUp()
		return
	}
	w.known[string(w.id)] = true
	w.list.names = append(w.list.names, name...)
	w.list.keys = append(w.list.keys, firstWrite{after: after, db: db, nameEnd: len(w.list.names)})
}

// fileState differs after a file has been changed.
type fileState struct{ bytes, modifiedNanos int64 }

// statesOf returns the state of each file, and of those within the directories among them.
func statesOf(names []string) (map[string]fileState, error) {
	states := map[string]fileState{}
	add := func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := os.Stat(path) // of a link's target
		if err == nil {
			states[path] = fileState{bytes: info.Size(), modifiedNanos: info.ModTime().UnixNano()}
		}
		return err
	}
	for _, name := range names {
		target, err := filepath.EvalSymlinks(name)
		if err != nil {
			return nil, err
		}
		if err := filepath.WalkDir(target, add); err != nil {
			return nil, err
		}
	}
	return states, nil
}

// listedWrites returns the survey's list of written keys, or nil unless a replay with these
// options writes exactly those.
func (o *Options) listedWrites() *writeList {
	if o.Survey == nil || o.Survey.writes == nil || o.Limit > o.Survey.Lines {
		return nil
	}
	list := o.Survey.writes
	if o.ReadOnly || (list.waits && o.Clients == 0) { // see player.refusal
		return nil
	}
	if states, err := statesOf(o.Files); err != nil || !maps.Equal(states, list.files) { // a log may still grow
		return nil
	}
	return list
}

// removeListed makes a DEL for each copy of each key that the logs write before Options.Limit.
func (d *dispatcher) removeListed(list *writeList) error {
	o := &d.trace.options
	from := 0
	for _, key := range list.keys {
		if key.after >= o.Limit {
			break
		}
		remove := func(name []byte, _ int32) { d.removeKey(name, o.database(key.db)) }
		if err := d.eachName(key.db, list.names[from:key.nameEnd], []int32{0}, remove); err != nil {
			return err
		}
		from = key.nameEnd
	}
	return nil
}
