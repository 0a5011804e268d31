package sides

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/app/keycopy"
	"slotbench/internal/app/keycopy/aofload"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/redis/endpoint"
)

// inventory returns the files of the source. A copy writes, so it refuses what analyze only warns of.
func (j *Job) inventory(ctx context.Context) (*backupfiles.Inventory, error) {
	s := j.Source
	if !s.IsFile() {
		return new(backupfiles.Inventory), nil
	}
	files, err := backupfiles.Take(ctx, s.paths, backupfiles.Options{Plain: true, Command: j.CommandLine.WithFiles, Stdin: os.Stdin})
	if err != nil && ctx.Err() != nil {
		return nil, err
	} else if err != nil {
		return nil, app.Usagef("source: %w", err)
	}
	// One node may be copied by itself. But if each has a mirror that deletes, a key that changes its shard is lost.
	oneNodeSuffices := files.IsOneDataFolder() && !j.Options.Delete
	lacksShard := files.Notices.Has(backupfiles.MissingKeys) && !oneNodeSuffices && !slices.Contains(j.Options.Assume, keycopy.AssumePartial)
	advice := func(purpose string, saves []*backupfiles.Save) string {
		command := files.Command(saves)
		if command == "" {
			return "Nothing was copied: store the files, and name each of those to copy"
		} else if lacksShard {
			command += " --assume " + keycopy.AssumePartial
		}
		text := fmt.Sprintf("Nothing was copied. To copy %s, run `%s`", purpose, command)
		if strings.Contains(j.Target, "@") {
			text += "\nThese commands omit the URL's user and password: export " + endpoint.PasswordVariable + ", and add --user if there is one"
		}
		return text
	}
	purpose, taken := "what was taken", files.Saves
	if len(taken) > 1 && !files.AreShards() {
		purpose, taken = "the first", taken[:1]
	}
	doubts, named := files.Doubts(), files.AreShards() && files.AreNamed()
	if named {
		doubts = doubts.Of(backupfiles.Ambiguous) // mixed dates remain a warning
	}
	switch {
	case len(s.paths) > 1 && len(files.Paths) > len(files.Saves):
		other := slices.IndexFunc(files.Paths, func(path string) bool { return files.SaveAt(path) == nil })
		err = app.Usagef("source %s is no RDB file and no append-only file", files.Name(files.Paths[other]))
	case len(doubts) > 0:
		err = app.Usagef("source %s is ambiguous. %s\n%s", s.name(), strings.Join(doubts.Texts(), " "), advice(purpose, taken))
	case len(files.Saves) > 1 && files.Layout == nil && !named:
		err = app.Usagef("source %s has the files of several servers that are no cluster, such as %s and %s. %s",
			s.name(), files.Name(files.Saves[0].Path()), files.Name(files.Saves[1].Path()), advice(purpose, taken))
	case lacksShard:
		err = app.Usagef("source %s lacks a shard. %s\n%s", s.name(), files.Notices.Of(backupfiles.MissingKeys)[0].Text, advice("the others", taken))
	case len(files.Saves) == 0 && !rundir.IsFile(s.paths[0]):
		err = app.Usagef("source %s has no RDB file and no append-only file", s.name())
	default:
		return files, nil
	}
	files.Close()
	return nil, err
}

// openBackup returns the source for some files, and a function that closes it.
func (j *Job) openBackup(ctx context.Context, files *backupfiles.Inventory) (_ keycopy.Source, end func() error, err error) {
	if len(files.Saves) == 1 && files.Saves[0].Log() != nil {
		server, end, err := aofload.Start(ctx, files.Saves[0], j.Binary)
		return keycopy.Loaded(server, filepath.Base(files.Saves[0].Path())), end, err
	}
	paths, err := aofload.AsDumps(ctx, files, j.Binary)
	return keycopy.Files(paths...), func() error { return nil }, err
}
