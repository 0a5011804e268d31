package plane

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/google/renameio/v2"

	"slotbench/internal/base/filelock"
)

// NodesFile is a node's nodes.conf file. It is locked until the process ends,
// so that no other slotbench or Redis node can use it. Otherwise two nodes
// could have the same id, and would have two votes.
type NodesFile struct {
	path  string
	file  *os.File // locked; nil: the file does not exist yet
	text  []byte   // content of the file
	draft draft
}

// errTaken is returned when another process has locked the file.
var errTaken = errors.New("another node uses this file: give each node its own with --cluster-config-file or --dir")

// OpenNodesFile locks the file and reads it. If the file does not exist, the
// text is empty, and the first Write creates the file.
func OpenNodesFile(path string) (k *NodesFile, text []byte, err error) {
	k = &NodesFile{path: path, draft: draft{path: path + draftSuffix}}
	if err := k.openLocked(os.O_RDWR); errors.Is(err, os.ErrNotExist) {
		return k, nil, nil
	} else if err != nil {
		return nil, nil, k.wrap(err)
	}
	if k.text, err = os.ReadFile(path); err != nil {
		k.Close()
		return nil, nil, fmt.Errorf("cluster configuration: %w", err)
	}
	k.draft.recover(k.text)
	if k.draft.text != nil {
		return k, k.draft.text, nil
	}
	return k, k.text, nil
}

// openLocked opens and locks the file.
func (k *NodesFile) openLocked(flags int) (err error) {
	k.file, err = filelock.Open(k.path, flags)
	if errors.Is(err, filelock.ErrTaken) {
		return errTaken
	}
	return err
}

// Write replaces the file's text. When it returns, the new text is on disk.
// After an error, the old text is still there.
func (k *NodesFile) Write(text []byte) error {
	err := k.write(text)
	if err == nil {
		k.text = text
		k.draft.remove()
	}
	return k.wrap(err)
}

// WriteQuickly replaces the text like Write, but does not wait for the disk.
// The text survives a process crash, but a power failure before Sync may bring
// back the old text. So use it only for changes that other nodes would report
// again, such as the owners of slots.
//
// Write takes some milliseconds, which is too long when thousands of slots
// move. Therefore, WriteQuickly writes the text to a draft beside the file.
func (k *NodesFile) WriteQuickly(text []byte) error {
	if k.file == nil {
		return k.Write(text)
	}
	return k.wrap(k.draft.write(k.text, text))
}

// Sync writes the text of the last WriteQuickly to the file itself.
func (k *NodesFile) Sync() error {
	if k.draft.text == nil {
		return nil
	}
	return k.Write(k.draft.text)
}

func (k *NodesFile) wrap(err error) error {
	if err != nil {
		return fmt.Errorf("cluster configuration %s: %w", k.path, err)
	}
	return nil
}

func (k *NodesFile) write(text []byte) error {
	if k.file == nil {
		if err := k.openLocked(os.O_RDWR | os.O_CREATE); err != nil {
			return err
		}
		if info, err := k.file.Stat(); err != nil || info.Size() > 0 {
			k.Close()
			return errors.Join(errors.New("another node has written it since this one started"), err)
		}
	}
	pending, err := renameio.NewPendingFile(k.path, renameio.WithTempDir(filepath.Dir(k.path)), renameio.WithPermissions(0o666))
	if err != nil {
		return err
	}
	defer pending.Cleanup()
	if _, err := pending.Write(text); err != nil {
		return err
	}
	file, err := filelock.Open(pending.Name(), os.O_RDWR) // before renaming, so that the file at this path is always locked
	if err != nil {
		return err
	}
	if err := pending.CloseAtomicallyReplace(); err != nil {
		_ = file.Close()
		return err
	}
	_ = k.file.Close() // the old file, to which nothing was written
	k.file = file
	return syncFolder(filepath.Dir(k.path))
}

// Remove removes the file, because the node no longer takes part in a cluster.
// A later Write creates a new one.
func (k *NodesFile) Remove() error {
	if k.file == nil {
		return nil
	}
	k.draft.remove()
	err := os.Remove(k.path)
	k.Close()
	return err
}

// Close unlocks the file for other nodes. The next node that opens it gets the
// last text, even without a Sync.
func (k *NodesFile) Close() {
	k.draft.close()
	if k.file != nil {
		_ = k.file.Close() // an error does no harm, since all text has been synced
		k.file = nil
	}
}

// syncFolder makes sure that new directory entries are on disk.
func syncFolder(name string) error {
	folder, err := os.Open(name)
	if err != nil {
		return err
	}
	defer func() { _ = folder.Close() }()
	return folder.Sync()
}
