// Package rundir names, claims and fills the folders in which runs and experiments
// keep their records. It never deletes a record: an older one moves aside.
package rundir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"slotbench/internal/app"
	"slotbench/results"
	"slotbench/results/report"
)

// recordRoomBytes is the disk space that must be free before a run. It is
// several times what the record and report files take for a run that lasts a few
// minutes.
const recordRoomBytes = 4 << 20

// filler is what takes that space. Nothing writes to it, so it needs no memory.
var filler [recordRoomBytes]byte

// Claim checks before a run that its record can be written. It creates
// the folder, writes a large file there, and removes that file. release removes
// the folders that Claim created, unless they contain something.
func Claim(path string) (release func(), err error) {
	var made []string
	for dir := filepath.Clean(path); ; dir = filepath.Dir(dir) {
		if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || dir == filepath.Dir(dir) {
			break
		}
		made = append(made, dir)
	}
	release = func() {
		for _, dir := range made {
			_ = os.Remove(dir) // this fails if the folder is not empty, as intended
		}
	}
	err = os.MkdirAll(path, 0o755)
	if err == nil {
		err = fillFile(path)
	}
	if err != nil {
		release()
		return nil, app.Usagef("--out %s: the record could not be written there (it needs up to %d MB): %w", path, recordRoomBytes>>20, err)
	}
	return release, nil
}

// fillFile writes a file of recordRoomBytes, and removes it again.
func fillFile(dir string) error {
	f, err := os.CreateTemp(dir, ".room-*.tmp")
	if err != nil {
		return err
	}
	_, err = f.Write(filler[:])
	if err == nil {
		err = f.Sync() // some file systems report a full disk only now
	}
	return errors.Join(err, f.Close(), os.Remove(f.Name()))
}

// maxOlder is the largest number of older records that one folder can keep.
const maxOlder = 10_000

// MoveAside makes room for a new record. It moves the old record and its report
// files to a subfolder, and tells note where they are.
func MoveAside(dir, file string, note func(text string)) error {
	if !IsFile(filepath.Join(dir, file)) {
		return nil
	}
	names := []string{file}
	isRun := file == results.RunFile || file == results.IntervalsFile
	if record, err := readRun(filepath.Join(dir, file)); err == nil && isRun {
		names = append(names, results.IntervalsFile)
		files, _ := report.Files(record, filepath.Join(dir, file)) // only the report files that exist
		for _, f := range files {
			names = append(names, f.Name)
		}
	}
	for i := 1; i <= maxOlder; i++ {
		older := filepath.Join(dir, fmt.Sprintf("older-%d", i))
		if err := os.Mkdir(older, 0o755); errors.Is(err, fs.ErrExist) {
			continue
		} else if err != nil {
			return fmt.Errorf("move the older record aside: %w", err)
		}
		for _, name := range names {
			if err := os.Rename(filepath.Join(dir, name), filepath.Join(older, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return fmt.Errorf("move the older record aside: %w", err)
			}
		}
		note(fmt.Sprintf("the record that was in %s is kept in %s", dir, older))
		return nil
	}
	return fmt.Errorf("%s holds %d older records: move them elsewhere", dir, maxOlder)
}

// Path returns out, the value of --out. If out is "", it returns a path
// built from the start time and the given name.
func Path(out string, started time.Time, name string) string {
	if out != "" {
		return out
	}
	first := filepath.Join(Runs, started.Format("20060102-150405")+"-"+FileName(name))
	path := first
	for i := 2; ; i++ { // a short run may have begun in the same second
		if _, err := os.Lstat(path); err != nil {
			return path
		}
		path = fmt.Sprintf("%s-%d", first, i)
	}
}

// WriteJSON writes a value to a file as JSON. It replaces an older file
// atomically.
func WriteJSON(path string, value any) error {
	text, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	return results.WriteFile(path, append(text, '\n'))
}

// Runs is the default parent folder for runs.
const Runs = "runs"

// FileName converts a name to a form that can be part of a file's name.
func FileName(name string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9', r == '-', r == '_', r == '.':
			return r
		}
		return '-'
	}, name)
}

// Page returns the path of a page in a folder, or "" if it was not written.
func Page(dir, name string) string {
	if path := filepath.Join(dir, name); IsFile(path) {
		return path
	}
	return ""
}

// IsFile reports whether a path exists and is no folder.
func IsFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.IsDir()
}
