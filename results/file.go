package results

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"slotbench/internal/base/outfile"
)

// RunFile is the name of the record in a run's folder.
const RunFile = "run.json"

// MaxRecordBytes is the maximum size of a run.json that ReadRun accepts.
const MaxRecordBytes = 256 << 20

// WriteRun writes the record to dir/run.json, and creates dir if it is missing.
// A reader sees either the whole new file or the whole old one, even after a
// crash. It normalises rec as Marshal does.
func WriteRun(dir string, rec *Record) error {
	text, err := Marshal(rec)
	if err != nil {
		return err
	}
	return WriteFile(filepath.Join(dir, RunFile), text)
}

// WriteFile replaces a file atomically, and creates its folder if it is
// missing. The file keeps its mode, and a symbolic link to it stays.
func WriteFile(path string, text []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return fmt.Errorf("run folder: %w", err)
	}
	return outfile.Write(path, text, 0o644)
}

// ReadRun reads a record from a run's folder or from the file itself. It skips
// unknown fields. A newer schema is an error, because its fields may have
// a different meaning.
func ReadRun(path string) (*Record, error) { return readRun(path, Unmarshal) }

func readRun(path string, unmarshal func([]byte) (*Record, error)) (*Record, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		path = filepath.Join(path, RunFile)
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("run record: %w", err)
	}
	defer f.Close()
	var text bytes.Buffer
	if info, err := f.Stat(); err == nil {
		text.Grow(int(min(info.Size(), MaxRecordBytes)) + bytes.MinRead)
	}
	if _, err := text.ReadFrom(io.LimitReader(f, MaxRecordBytes+1)); err != nil {
		return nil, fmt.Errorf("run record: %w", err)
	}
	if text.Len() > MaxRecordBytes {
		return nil, fmt.Errorf("run record %s: longer than %d bytes", path, MaxRecordBytes)
	}
	rec, err := unmarshal(text.Bytes())
	if errors.Is(err, errNoSchema) || !bytes.HasPrefix(bytes.TrimSpace(text.Bytes()), []byte("{")) {
		return nil, fmt.Errorf("%s is not a run record: want the folder of a run, or the %s that loadgen wrote there", path, RunFile)
	}
	if err != nil {
		return nil, fmt.Errorf("run record %s: %w", path, err)
	}
	rec.completeFrom(path)
	return rec, nil
}

var errNoSchema = errors.New(`not a run record: no "schema"`)

// Unmarshal reads a record from the content of a run.json, and converts it to the current Schema.
func Unmarshal(text []byte) (*Record, error) {
	var head struct {
		Schema *int `json:"schema"`
	}
	if err := json.Unmarshal(text, &head); err != nil {
		return nil, withLine(text, err)
	}
	switch {
	case head.Schema == nil:
		return nil, errNoSchema
	case *head.Schema < 1:
		return nil, fmt.Errorf("schema %d: schema versions begin at 1", *head.Schema)
	case *head.Schema > Schema:
		return nil, fmt.Errorf("schema %d is newer than this program, which reads up to %d: use a newer slotbench", *head.Schema, Schema)
	}
	rec := new(Record)
	if err := json.Unmarshal(text, rec); err != nil {
		return nil, withLine(text, err)
	}
	if err := rec.upgrade(text); err != nil {
		return nil, withLine(text, err)
	}
	return rec, nil
}

// withLine adds the line number to a JSON decoding error.
func withLine(text []byte, err error) error {
	var offset int64
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		offset = syntax.Offset
	} else if mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		offset = mismatch.Offset
	} else {
		return err
	}
	line := 1 + bytes.Count(text[:min(offset, int64(len(text)))], []byte{'\n'})
	return fmt.Errorf("line %d: %w", line, err)
}
