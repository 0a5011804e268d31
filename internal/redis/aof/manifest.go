// Package aof describes Redis's append-only file, which since Redis 7.0 is a
// folder of several files. It covers the manifest that lists the files, their
// names, and the commands in them. A Keyspace computes which keys exist after
// these commands have run. The package opens no file.
package aof

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/redis/resp"
)

// ManifestSuffix is the suffix of a manifest's file name.
const ManifestSuffix = ".manifest"

// MaxManifestBytes is the largest manifest to read. It has room for about ten
// thousand files.
const MaxManifestBytes = 1 << 20

// maxLineBytes is the longest line of a manifest that Redis accepts, including
// the line break.
const maxLineBytes = 1024

// Kind is the kind of a file in the folder.
type Kind byte

// The kinds of files, as the manifest writes them.
const (
	Base      Kind = 'b' // all keys at one moment
	Increment Kind = 'i' // the commands since the base or the previous increment
	History   Kind = 'h' // no longer needed; to be deleted
)

// File describes a file of the folder.
type File struct {
	Name string // name without a folder
	Seq  int64  // sequence number, starting at 1; bases and increments are numbered separately
	Kind Kind
}

// Manifest lists the files of an append-only folder. The zero Manifest lists
// none. Its methods return changed copies and leave the Manifest as it is, so
// that a caller can store the changed manifest before using it.
type Manifest struct {
	Base       File // has no Name if there is no base
	History    []File
	Increments []File // in the order in which they must be read
}

// ErrManifest is wrapped by every error of ParseManifest.
var ErrManifest = errors.New("invalid manifest of an append-only file")

// ParseManifest parses a manifest as Redis does. Each line consists of
// name-value pairs; "file", "seq" and "type" are required. Lines that begin
// with # are comments. An error names the line.
func ParseManifest(text []byte) (m Manifest, err error) {
	number := 0
	for line := range bytes.Lines(text) {
		number++
		if line[0] == '#' {
			continue
		}
		file, err := parseLine(line)
		if err == nil {
			err = m.add(file)
		}
		if err != nil {
			return Manifest{}, fmt.Errorf("%w: line %d: %w", ErrManifest, number, err)
		}
	}
	if number == 0 {
		return Manifest{}, fmt.Errorf("%w: it is empty", ErrManifest)
	}
	return m, nil
}

// parseLine parses "file NAME seq N type T" and ignores pairs with other names.
func parseLine(line []byte) (f File, err error) {
	if len(line) > maxLineBytes {
		return f, fmt.Errorf("it is longer than %d bytes", maxLineBytes)
	}
	if line[len(line)-1] != '\n' {
		return f, errors.New("its end is missing")
	}
	words, closed := resp.SplitWords(bytes.Clone(line), nil) // a name may be in quotes
	if !closed {
		return f, errors.New("a quote is not closed")
	}
	if len(words) < 6 || len(words)%2 != 0 {
		return f, errors.New("want file NAME seq N type b, i or h")
	}
	for pair := range slices.Chunk(words, 2) {
		value := string(pair[1])
		switch string(bytes.ToLower(pair[0])) {
		case "file":
			f.Name = value
		case "seq":
			f.Seq, err = strconv.ParseInt(value, 10, 64)
			if err != nil || f.Seq <= 0 {
				return f, fmt.Errorf("seq %q: want a number from 1 on", value)
			}
		case "type":
			if len(value) != 1 {
				return f, fmt.Errorf("type %q: want b, i or h", value)
			}
			f.Kind = Kind(value[0])
		}
	}
	if f.Seq == 0 || f.Kind == 0 {
		return f, errors.New("want file NAME seq N type b, i or h")
	}
	return f, CheckName(f.Name)
}

// CheckName returns an error unless name is the name of a file directly in the
// folder.
func CheckName(name string) error {
	if name == "" || name == "." || name == ".." || filepath.Base(name) != name || strings.ContainsAny(name, `/\`) {
		return fmt.Errorf("%q: want the name of a file, without a folder", name)
	}
	return nil
}

func (m *Manifest) add(f File) error {
	switch f.Kind {
	case Base:
		if m.Base.Name != "" {
			return errors.New("a second base")
		}
		m.Base = f
	case Increment:
		if f.Seq <= m.incrementSeq() {
			return fmt.Errorf("seq %d does not come after %d", f.Seq, m.incrementSeq())
		}
		m.Increments = append(m.Increments, f)
	case History:
		m.History = append(m.History, f)
	default:
		return fmt.Errorf("type %q: want b, i or h", rune(f.Kind))
	}
	return nil
}

// incrementSeq returns the number of the last increment.
func (m *Manifest) incrementSeq() int64 {
	if len(m.Increments) == 0 {
		return 0
	}
	return m.Increments[len(m.Increments)-1].Seq
}

// Live returns the files that hold the current keys, in the order in which they
// must be read.
func (m Manifest) Live() []File {
	if m.Base.Name == "" {
		return slices.Clone(m.Increments)
	}
	return append([]File{m.Base}, m.Increments...)
}

// Append appends the manifest's text as Redis writes it.
func (m Manifest) Append(dst []byte) []byte {
	files := slices.Concat(m.History, m.Increments)
	if m.Base.Name != "" {
		files = slices.Insert(files, 0, m.Base)
	}
	for _, f := range files {
		name := []byte(f.Name)
		if slices.ContainsFunc(name, needsQuotes) {
			name = resp.AppendQuoted(nil, name)
		}
		dst = fmt.Appendf(dst, "file %s seq %d type %c\n", name, f.Seq, f.Kind)
	}
	return dst
}

// needsQuotes reports whether a name with this byte must be in quotes.
func needsQuotes(b byte) bool { return b <= ' ' || b > '~' || b == '"' || b == '\'' || b == '\\' }

// WithIncrement adds a new increment at the end and returns the changed
// manifest and the increment. Its file name starts with appendFilename.
func (m Manifest) WithIncrement(appendFilename string) (Manifest, File) {
	f := m.next(m.incrementSeq(), func(seq int64) string { return fmt.Sprintf("%s.%d.incr.aof", appendFilename, seq) })
	f.Kind = Increment
	m.Increments = append(slices.Clip(m.Increments), f)
	return m, f
}

// next returns a file with the next sequence number after the given one. It
// skips numbers whose file names are in the history, since those files still
// exist.
func (m Manifest) next(last int64, name func(seq int64) string) File {
	for seq := last + 1; ; seq++ {
		if !slices.ContainsFunc(m.History, func(old File) bool { return old.Name == name(seq) }) {
			return File{Name: name(seq), Seq: seq}
		}
	}
}

// BaseFormat is the format of a base file, which is also the extension of its
// name.
type BaseFormat string

// The formats of a base file.
const (
	RDB      BaseFormat = "rdb"
	Commands BaseFormat = "aof"
)

// WithBase puts a new base file into the manifest, and returns both. The last
// argument is the number of the first increment that follows the new base. The
// old base and all earlier increments become history.
func (m Manifest) WithBase(appendFilename string, format BaseFormat, before int64) (Manifest, File) {
	f := m.next(m.Base.Seq, func(seq int64) string { return fmt.Sprintf("%s.%d.base.%s", appendFilename, seq, format) })
	f.Kind = Base
	history := slices.Clone(m.History)
	retire := func(f File) { f.Kind = History; history = append(history, f) }
	if m.Base.Name != "" {
		retire(m.Base)
	}
	var after []File
	for _, increment := range m.Increments {
		if increment.Seq < before {
			retire(increment)
		} else {
			after = append(after, increment)
		}
	}
	return Manifest{Base: f, History: history, Increments: after}, f
}

// WithoutHistory returns the manifest without the files that are to be deleted.
func (m Manifest) WithoutHistory() Manifest {
	m.History = nil
	return m
}

// Upgraded returns the manifest for an append-only file of Redis 6 or older.
// That is a single file, which becomes the base.
func Upgraded(appendFilename string) Manifest {
	return Manifest{Base: File{Name: appendFilename, Seq: 1, Kind: Base}}
}

// IsUpgrade reports whether the manifest equals the result of Upgraded. If an
// upgrade was interrupted, the base file may not be in the folder yet.
func (m Manifest) IsUpgrade(appendFilename string) bool {
	return m.Base.Name == appendFilename && len(m.History)+len(m.Increments) == 0
}
