package accesses

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"slotbench/internal/base/hash"
	"slotbench/internal/base/unpack"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/load/traffic"
)

// Input describes a file that was read.
type Input struct {
	Name     string `json:"name"`
	Format   Format `json:"format"`
	Timed    bool   `json:"timed"`
	Lines    int64  `json:"lines"` // or records
	BadLines int64  `json:"bad_lines"`
	FirstBad string `json:"first_bad_line,omitempty"`
	Unknown  int64  `json:"unknown_commands"` // commands whose effect on keys is unknown, such as FLUSHALL
	// LeftOut counts the unknown commands by name, for the first maxLeftOut names.
	LeftOut map[string]int64 `json:"unknown_commands_by_name,omitempty"`

	FirstNanos int64 `json:"-"`
	LastNanos  int64 `json:"-"`
	// Beginning is a hash of the times, clients and keys of the first records, which a copy
	// of the file shares even if it is compressed. It is 0 without accesses.
	Beginning uint64 `json:"-"`
}

// RefuseCopies returns an error for each log that begins with the same requests at the same times
// as another. Each request would count twice, and hit the second time. It is for the traces and
// pipes that keyset.CheckLogs cannot compare before they are read.
func RefuseCopies(logs []Input) (err error) {
	for i, log := range logs {
		same := func(other Input) bool { return other.Beginning == log.Beginning }
		if at := slices.IndexFunc(logs[:i], same); at >= 0 && log.Beginning != 0 {
			err = errors.Join(err, fmt.Errorf("%s begins with the same requests as %s, so it is a copy, and would count twice: name one of them", log.Name, logs[at].Name))
		}
	}
	return err
}

// ErrNoTraffic is the error for a file of another format.
var ErrNoTraffic = errors.New("want the output of MONITOR, a cache trace of Twitter, Meta or libCacheSim, or a trace with one key a line")

// IsTraffic reports whether a file begins like recorded traffic. An input that can be
// read only once, such as a pipe, is taken for traffic.
func IsTraffic(ctx context.Context, name string) bool {
	info, err := os.Stat(name)
	if name == "-" || err == nil && !info.IsDir() && !info.Mode().IsRegular() {
		return true
	}
	s, err := openSource(ctx, name, unpack.Options{}, keyset.LogSet{}, false)
	if err != nil {
		return false
	}
	s.files.Close()
	return true
}

// checkEvery is the number of lines between two looks at the context.
const checkEvery = 1 << 12

// ReadAll calls visit with each access in the files. It merges the files by their
// times, so they may be the logs of several nodes. The members of an archive follow
// each other. A trace that could as well be a list of keys must be the only file. After an error, the inputs say what was read until then.
func ReadAll(ctx context.Context, names []string, o unpack.Options, visit func(*Access)) ([]Input, error) {
	return ReadSelected(ctx, names, o, keyset.LogSet{}, visit)
}

// ReadSelected is like ReadAll, but skips the lines of MONITOR logs that do not count in their set.
func ReadSelected(ctx context.Context, names []string, o unpack.Options, logs keyset.LogSet, visit func(*Access)) ([]Input, error) {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return logs.Use(name).LeftOut })
	inputs := make([]Input, len(names))
	var sources []*source
	for i, name := range names {
		s, err := openSource(ctx, name, o, logs, len(names) == 1)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		defer s.files.Close()
		inputs[i] = *s.input
		s.input = &inputs[i]
		if s.input.Timed != inputs[0].Timed {
			return nil, fmt.Errorf("of %s and %s, only one has times, so their order is unknown: give one of them", names[0], name)
		}
		sources = append(sources, s)
	}
	for turn := 1; len(sources) > 0; turn++ {
		if turn%checkEvery == 0 && ctx.Err() != nil {
			return inputs, context.Cause(ctx)
		}
		at := earliest(sources)
		s := sources[at]
		for i := range s.due {
			visit(&s.due[i])
		}
		if err := s.advance(); errors.Is(err, io.EOF) {
			sources = slices.Delete(sources, at, at+1)
		} else if err != nil {
			return inputs, fmt.Errorf("%s: %w", s.input.Name, err)
		}
	}
	return inputs, nil
}

// earliest returns the source whose turn it is. One without accesses must advance
// before its time is known.
func earliest(sources []*source) int {
	first := 0
	for i, s := range sources {
		if len(s.due) == 0 {
			return i
		}
		if s.due[0].Nanos < sources[first].due[0].Nanos {
			first = i
		}
	}
	return first
}

// source is an input that is being read.
type source struct {
	files   *unpack.Input
	reader  *traffic.Reader // of the current file
	before  int64           // lines of the earlier files
	logs    keyset.LogSet
	use     keyset.LogUse // of the current file
	command command
	input   *Input
	due     []Access // of the last record
	bare    bool     // see traffic.Options
	records int      // with accesses
}

func openSource(ctx context.Context, name string, o unpack.Options, logs keyset.LogSet, bare bool) (*source, error) {
	files, err := unpack.Open(ctx, name, o)
	if err != nil {
		return nil, err
	}
	s := &source{files: files, input: &Input{Name: name}, logs: logs, bare: bare}
	if err = s.nextFile(); errors.Is(err, io.EOF) {
		err = fmt.Errorf("is empty: %w", ErrNoTraffic)
	}
	if err != nil {
		files.Close()
		return nil, err
	}
	return s, nil
}

func (s *source) nextFile() error {
	file, err := s.files.Next()
	if err != nil {
		return err
	}
	reader, err := traffic.NewReader(file.Reader, traffic.Options{HeadBytes: unpack.PeekBytes, MaxLineBytes: MaxLineBytes, Bare: s.bare})
	if unknown, ok := errors.AsType[*traffic.UnknownFormat](err); ok {
		return noTraffic(unknown.Head)
	} else if err != nil {
		return err
	}
	s.reader = reader
	s.use = s.logs.Use(s.input.Name)
	if file.Name != "" {
		s.use = s.logs.Use(s.input.Name + ":" + file.Name)
	}
	s.before = s.input.Lines
	s.input.Format = formatOf(reader.Format())
	s.input.Timed = reader.Timed()
	return nil
}

// noTraffic returns the error for a file of another format.
func noTraffic(head []byte) error {
	switch what := unpack.ForeignName(head); {
	case len(head) == 0 || string(bytes.TrimSpace(head)) == "OK": // MONITOR's answer, before any command
		return fmt.Errorf("has no requests: %w", ErrNoTraffic)
	case what != "":
		return fmt.Errorf("looks like %s", what)
	}
	return fmt.Errorf("begins with %q: %w", head[:min(len(head), 24)], ErrNoTraffic)
}

// beginningRecords is the number of records in Input.Beginning.
const beginningRecords = 1000

// advance reads the next record, which may have no accesses.
func (s *source) advance() error {
	in := s.input
	err := s.readRecord()
	in.Lines = s.before + s.reader.Count()
	if err != nil {
		return s.note(err)
	}
	if len(s.due) > 0 {
		in.LastNanos = s.due[0].Nanos
		if s.records++; s.records == 1 {
			in.FirstNanos = in.LastNanos
		}
		if a := &s.due[0]; s.records <= beginningRecords {
			in.Beginning = hash.Murmur(in.Beginning + hash.FNV1a(a.Key) + uint64(a.Nanos) + uint64(a.Client))
		}
	}
	return nil
}

// note counts a line that has failed. It returns an error if reading cannot go on.
func (s *source) note(err error) error {
	in := s.input
	bad, isBad := errors.AsType[*traffic.BadRecord](err)
	switch {
	case errors.Is(err, io.EOF):
		return s.nextFile()
	case errors.Is(err, errUnknown):
		in.leaveOut(s.command.args[0])
	case !isBad:
		return err
	default:
		in.BadLines++
		if in.FirstBad == "" {
			in.FirstBad = fmt.Sprintf("line %d: %s", in.Lines, bad)
		}
	}
	return nil
}

// Limits on the names in Input.LeftOut.
const (
	maxLeftOut      = 32
	maxCommandBytes = 32
)

// leaveOut counts a command whose effect is unknown.
func (in *Input) leaveOut(command []byte) {
	in.Unknown++
	if in.LeftOut == nil {
		in.LeftOut = map[string]int64{}
	}
	name := string(bytes.ToUpper(command[:min(len(command), maxCommandBytes)]))
	if in.LeftOut[name] > 0 || len(in.LeftOut) < maxLeftOut || Empties(name) {
		in.LeftOut[name]++
	}
}

// Empties reports whether a command in Input.LeftOut removes or replaces all keys of a database.
func Empties(command string) bool {
	return command == "FLUSHALL" || command == "FLUSHDB" || command == "SWAPDB"
}
