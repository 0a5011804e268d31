package node

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/ancestry"
	"slotbench/server/internal/persist"
)

// divergence keeps the keys that a member of a Raft cluster gives up in a full
// sync, if they have changes that its primary lacks. Each copy is an RDB file in
// the node's folder. Only the operator deletes it, and health names it until then.
type divergence struct {
	node *Node

	mu      sync.Mutex
	copies  []string // names of the files
	failure error    // why the last copy could not be written, or nil
	loaded  *loadedData
}

// loadedData describes the data that the node has loaded from its files.
type loadedData struct {
	position ancestry.Position
	changes  int64 // the store's count of changes after loading
}

// position returns the position of the node's data, as it is stored with them. Only
// a Raft cluster compares positions, so it is unknown outside of one.
func (n *Node) position() ancestry.Position {
	if n.raft == nil {
		return ancestry.Position{}
	}
	return n.primary.Ancestry()
}

// fileName returns the name of one of the node's copies. Several nodes may share a
// folder.
func (d *divergence) fileName(history string) string {
	return fmt.Sprintf("diverged-%.8s-%s.rdb", d.node.raft.Map().Self().ID, history)
}

// findCopies looks for the copies that earlier processes have written.
func (d *divergence) findCopies() {
	names, _ := fs.Glob(os.DirFS(filepath.Clean(d.node.config.Server.Dir)), d.fileName("*")) // the pattern is valid
	d.mu.Lock()
	defer d.mu.Unlock()
	d.copies = names
}

func (d *divergence) path(name string) string { return filepath.Join(d.node.config.Server.Dir, name) }

// noteLoaded records the position of the file that the node has just loaded.
func (d *divergence) noteLoaded(at ancestry.Position) {
	loaded := &loadedData{at, d.node.commands.Store.Changes()}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.loaded = loaded
}

// ownPosition returns the position of the data that a full sync would replace. Keys
// that have expired since the start are no change that is worth a copy.
func (d *divergence) ownPosition() ancestry.Position {
	d.mu.Lock()
	loaded := d.loaded
	d.mu.Unlock()
	if loaded != nil && loaded.changes == d.node.commands.Store.Changes() {
		return loaded.position
	}
	return d.node.position()
}

// holdsPrimarysSlots reports whether the node has keys in a slot of its primary. A
// replica that an operator has given another shard has none.
func (d *divergence) holdsPrimarysSlots() bool {
	m, st := d.node.raft.Map(), d.node.commands.Store
	primary, _ := m.Primary()
	for s := range slot.Slot(st.Count()) {
		if owner := m.Owner(s); owner >= 0 && st.Account(s).Keys > 0 && m.Nodes()[owner].ID == primary.ID {
			return true
		}
	}
	return false
}

// keepCopy saves the node's keys unless the data of a full sync include them. After
// an error, the keys must not be replaced.
func (d *divergence) keepCopy(ctx context.Context, incoming io.Reader) error {
	own := d.ownPosition()
	if !own.Known() || persist.ReadPosition(incoming).Includes(own) || !d.holdsPrimarysSlots() {
		d.noteCopy("", nil)
		return nil
	}
	name := d.fileName(fmt.Sprintf("%.8s-%d", own.ID, own.Changed))
	if _, err := os.Stat(d.path(name)); err != nil { // otherwise an earlier attempt to sync has written it
		if err := d.node.snapshots.WriteFile(ctx, d.path(name)); err != nil {
			d.noteCopy("", err)
			return fmt.Errorf("cannot save the keys that the primary lacks: %w", err)
		}
		d.node.config.Log.Warn("this node has writes that its primary lacks, and has saved its keys before the full sync", "file", d.path(name))
	}
	d.noteCopy(name, nil)
	return nil
}

// noteCopy records the result of keepCopy. name is "" if there is no new file.
func (d *divergence) noteCopy(name string, failure error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.failure = failure
	if name != "" && !slices.Contains(d.copies, name) {
		d.copies = append(d.copies, name)
	}
}

// warnings returns what health says about the copies. Each text continues a
// sentence that begins with the node.
func (d *divergence) warnings() (texts []string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.copies = slices.DeleteFunc(d.copies, func(name string) bool {
		_, err := os.Stat(d.path(name))
		return os.IsNotExist(err)
	})
	switch n := len(d.copies); {
	case n == 1:
		texts = append(texts, "had diverged from its primary, and keeps a copy of the keys that it gave up in "+d.path(d.copies[0])+
			": take what you need, and remove the file")
	case n > 1:
		texts = append(texts, fmt.Sprintf("had diverged from its primary %d times, and keeps copies of the keys that it gave up in %s"+
			": take what you need, and remove the files", n, d.path(d.fileName("*"))))
	}
	if d.failure != nil && d.node.replica.Follows() {
		texts = append(texts, "has diverged from its primary, and does not sync until it can save a copy of its keys: "+d.failure.Error())
	}
	return texts
}
