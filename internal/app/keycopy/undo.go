package keycopy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"slotbench/internal/redis/rdb"
)

// prepareUndo applies OnConflict to the keys of a snapshot that others have written
// since the copy. It returns the source to read. All its keys are to be replaced.
func (c *copying) prepareUndo(ctx context.Context, s snapshot) (Source, error) {
	rule := c.OnConflict
	c.OnConflict = Replace
	if rule == Replace {
		return s, nil
	}
	sent, err := s.versions()
	if err != nil {
		return nil, err
	}
	s.newer = map[string]bool{}
	var newer, unknown tally
	for group := range slices.Chunk(slices.Sorted(maps.Keys(sent)), namesAtOnce) {
		names := slices.DeleteFunc(bytesOf(group), func(name []byte) bool { return !c.picks(name) })
		err := c.lookAtEach(ctx, names, func(name []byte, seen *targetValue) {
			switch authorOf(seen, sent[string(name)], true) {
			case byOthers:
				s.newer[string(name)] = true
				newer.add(name)
			case byUnknown:
				unknown.add(name)
			}
		})
		if err != nil {
			return nil, err
		}
	}
	if newer.keys > 0 && rule != Skip && !c.DryRun {
		return nil, fmt.Errorf("others have written to replaced keys since the copy (%d), such as %.200q, so nothing was rolled back. %s. %s",
			newer.keys, newer.example,
			c.CommandLine.to("keep their values", "--on-conflict", string(Skip)),
			c.CommandLine.to("put back all", "--on-conflict", string(Replace)))
	}
	if unknown.keys > 0 {
		c.warn(undoUnchecked.Newf("keys are rolled back although no log shows whether others have written them since the copy (%d), such as %.200q",
			unknown.keys, unknown.example))
	}
	c.count.Kept.Add(newer.keys)
	return s, nil
}

// versions returns for each key of a snapshot the value to roll back to, and the values
// that copies have written since.
func (s snapshot) versions() (map[string][]version, error) {
	sent := map[string][]version{}
	logs := map[string]bool{}
	err := s.lines(func(l *LogLine) error {
		if l.Log != "" {
			logs[l.Log] = true
		}
		for _, k := range l.Keys {
			if sent[string(k.Name)] == nil {
				saved := item{payload: k.Dump, expireMillis: k.ExpireMillis}
				sent[string(k.Name)] = []version{{sum: saved.sum(), value: rdb.FingerprintOf(k.Dump), expireMillis: k.ExpireMillis}}
			}
		}
		return nil
	})
	for path := range logs {
		j, failed := openLog(path, os.O_RDONLY, func(l *LogLine) error {
			for _, k := range l.Keys {
				if before := sent[string(k.Name)]; before != nil && l.Event == EventWrite {
					sent[string(k.Name)] = append(before, k.version())
				}
			}
			return nil
		}, nil)
		if failed == nil {
			failed = j.file.Close()
		}
		if !errors.Is(failed, os.ErrNotExist) {
			err = errors.Join(err, failed)
		}
	}
	for name, all := range sent {
		if len(all) == 1 { // without its log, a copy may have written anything
			sent[name] = append(all, version{})
		}
	}
	return sent, err
}
