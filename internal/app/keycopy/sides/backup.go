package sides

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/app/keycopy"
	"slotbench/internal/app/keycopy/aofload"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/keys/inventory"
)

// inventory returns the files of the source. A copy writes, so it refuses what analyze only warns of.
func (s Source) inventory(ctx context.Context, partial bool) (*inventory.Inventory, error) {
	if !s.IsFile() {
		return new(inventory.Inventory), nil
	}
	files, err := inventory.Take(ctx, []string{s.path}, inventory.Options{Plain: true, Stdin: os.Stdin})
	if err != nil && ctx.Err() != nil {
		return nil, err
	} else if err != nil {
		return nil, app.Usagef("source: %w", err)
	}
	const advice = "Nothing was copied: name one file, or a folder with just the backup to copy"
	switch doubts := files.Doubts(); {
	case len(doubts) > 0:
		err = app.Usagef("source %s is ambiguous. %s\n%s", s.path, strings.Join(doubts.Texts(), " "), advice)
	case len(files.Saves) > 1 && files.Layout == nil:
		err = app.Usagef("source %s has the files of several servers that are no cluster, such as %s and %s. %s",
			s.path, files.Name(files.Saves[0].Path()), files.Name(files.Saves[1].Path()), advice)
	case files.Notices.Has(inventory.MissingKeys) && !files.IsOneDataFolder() && !partial:
		err = app.Usagef("source %s lacks a shard. %s\nNothing was copied: add its file, or pass --assume %s to copy the others",
			s.path, files.Notices.Of(inventory.MissingKeys)[0].Text, keycopy.AssumePartial)
	case len(files.Saves) == 0 && !rundir.IsFile(s.path):
		err = app.Usagef("source %s has no RDB file and no append-only file", s.path)
	default:
		return files, nil
	}
	files.Close()
	return nil, err
}

// openBackup returns the source for some files, and a function that closes it.
func (j *Job) openBackup(ctx context.Context, files *inventory.Inventory) (_ keycopy.Source, end func() error, err error) {
	if len(files.Saves) == 1 && files.Saves[0].Log() != nil {
		server, end, err := aofload.Start(ctx, files.Saves[0], j.Binary)
		return keycopy.Loaded(server, filepath.Base(files.Saves[0].Path())), end, err
	}
	paths, err := aofload.AsDumps(ctx, files, j.Binary)
	return keycopy.Files(paths...), func() error { return nil }, err
}
