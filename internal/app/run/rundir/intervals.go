package rundir

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"slotbench/results"
)

// CreateIntervals creates the file of a run's intervals. It first moves an older run aside,
// which would otherwise pass for this one. Until the file is closed, it keeps room for the
// record, in case the disk fills up.
func CreateIntervals(dir string, note func(text string)) (io.WriteCloser, error) {
	for _, older := range []string{results.RunFile, results.IntervalsFile} {
		if err := MoveAside(dir, older, note); err != nil {
			return nil, err
		}
	}
	return ReplaceIntervals(dir)
}

// ReplaceIntervals is CreateIntervals for a run that replaces the older one.
func ReplaceIntervals(dir string) (io.WriteCloser, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	if err := os.Remove(filepath.Join(dir, results.RunFile)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	file, err := os.Create(filepath.Join(dir, results.IntervalsFile))
	if err != nil {
		return nil, err
	}
	room, err := os.CreateTemp(dir, ".room-*.tmp")
	if err != nil {
		return file, nil // the record may fit all the same
	}
	_ = os.Remove(room.Name()) // its space is in use until it is closed, or the process ends
	_, _ = room.Write(filler[:])
	return intervalsFile{file, room}, nil
}

type intervalsFile struct {
	io.WriteCloser
	room *os.File
}

// Close closes the file, and frees the room for the record.
func (f intervalsFile) Close() error {
	_ = f.room.Close()
	return f.WriteCloser.Close()
}

// readRun reads the record of a run, or its intervals if it has no record.
func readRun(path string) (*results.Record, error) {
	intervals := filepath.Join(path, results.IntervalsFile)
	if filepath.Base(path) == results.IntervalsFile {
		intervals = path
	}
	if !IsFile(intervals) || IsFile(filepath.Join(path, results.RunFile)) {
		return results.ReadRun(path)
	}
	file, err := os.Open(intervals)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	record, err := results.ReadIntervals(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", intervals, err)
	}
	return record, nil
}
