package keyset

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"slotbench/internal/redis/aof"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
)

// HasModelledMemory reports whether the sizes in some input are estimates of the
// memory that a server needs for its keys.
func (s *Summary) HasModelledMemory() bool {
	return slices.ContainsFunc(s.Inputs, func(n Note) bool { return n.Format == AOF || n.Dump.Version > 0 })
}

// readAOF reads an append-only file. The file may begin with a dump; the rest
// is commands. A log may consist of several such files. The remaining keys are
// known only after the last file.
func (in *input) readAOF(ctx context.Context, o *Options, workers []*worker) error {
	keys := in.log.keyspace(o)
	head, err := in.reader.Peek(sniffBytes)
	if len(head) == 0 && err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	p := &protocol{in: in.reader}
	if looksLikeRDB(head) {
		if p.in, p.offset, err = in.preamble(ctx, o); err != nil {
			return err
		}
	}
	keys.Select(0)
	for {
		if err := ctx.Err(); err != nil {
			return err
		}
		began := p.offset
		args, err := p.command()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("offset %d: %w", began, err)
		}
		in.note.Lines++
		if len(args) > 0 {
			workers[0].applyLogged(keys, args, p.lengths)
		}
	}
}

// keyspace returns the keys that result from all commands of a log so far. It
// creates the keyspace for the first file of the log.
func (l *oplog) keyspace(o *Options) *aof.Keyspace {
	if l.keys == nil {
		l.keys = aof.NewKeyspace()
		if o.elementBytes > 0 {
			l.keys.Hold(o.elementBytes)
		}
	}
	return l.keys
}

// applyLogged executes a command of an append-only file on the keys in memory,
// and counts it as an operation on each of its keys.
func (w *worker) applyLogged(keys *aof.Keyspace, args [][]byte, lengths []uint64) {
	spec := keyspec.Find(args)
	if spec == nil {
		if len(args) > 1 {
			w.sums.UnknownCommands++
		}
		return
	}
	w.found, _ = spec.Keys(w.found[:0], args) // for a command in a log, Keys cannot fail, since a server logs only valid commands
	for _, k := range w.found {
		if lengths[k.Arg] > uint64(len(args[k.Arg])) { // only the beginning of a very long key was held in memory
			w.sums.UnknownCommands++
			return
		}
	}
	if w.o.wantsDB(keys.DB()) {
		for _, k := range w.found {
			op := operation{key: args[k.Arg], times: 1, write: k.Effect.Has(keyspec.Writes), kind: k.Kind}
			if w.wantsOperation(&op) {
				w.addAccess(&op, false)
			}
		}
	}
	keys.Do(spec, &aof.Command{Args: args, Lengths: lengths})
}

// preamble reads the dump at the beginning of an append-only file, and adds its
// keys to those of the log. It returns a reader of the commands after the dump,
// and the offset where they begin.
func (in *input) preamble(ctx context.Context, o *Options) (rest *bufio.Reader, offset int64, err error) {
	s := rdb.NewSkimmer(in.reader, false)
	s.Cluster = o.ClusterMode
	s.Keep()
	s.Pulse = func(int64) error { return ctx.Err() }
	defer func() {
		in.note.Dump = s.Info()
		in.log.keys.Server(s.Info(), o.ClusterMode || s.Info().Cluster)
	}()
	for {
		e, err := s.Next()
		if errors.Is(err, io.EOF) {
			return restOf(s), s.Offset(), nil
		}
		if err != nil {
			return nil, 0, err
		}
		t, version, value := s.Kept()
		in.log.keys.Load(e, t, version, value)
		in.note.Lines++
	}
}

// countKeys adds the keys that remain at the end of an append-only file.
func (w *worker) countKeys(keys *aof.Keyspace) {
	w.sums.Untracked = w.sums.Untracked || keys.Missed()
	keys.Each(func(f *aof.FoundKey) {
		if !w.o.wantsDB(f.DB) {
			return
		}
		w.text = append(w.text[:0], f.Name...)
		w.current = Key{Text: w.text, Bytes: f.Bytes, Elements: f.Elements, Kind: f.Kind, HasBytes: true, HasKind: f.Kind != rdb.None, DB: f.DB, HasDB: true}
		if w.o.Filter != nil && !w.wants(&w.current) {
			return
		}
		w.sums.Distinct++
		if f.Unsure {
			w.sums.UnsureKeys++
		}
		w.addKey(&w.current)
	})
}

// inlineTried is the largest number of lines that are checked for commands.
const inlineTried = 50

// looksLikeInline reports whether every line is an inline command and most of the
// commands have keys. If there is only one line, the name of its command must
// be in upper case, since "get well" may be a key.
func looksLikeInline(head []byte) bool {
	lines, wantedKey := 0, 0
	var words [][]byte
	for lines < inlineTried && len(head) > 0 {
		line, length, ended := firstLine(head)
		if !ended && lines > 0 {
			break // the line may be cut off at the end of head
		}
		head = head[length:]
		if len(bytes.TrimSpace(line)) == 0 || line[0] == '#' {
			continue
		}
		lines++
		var ok bool
		if words, ok = resp.SplitWords(bytes.Clone(line), words[:0]); !ok || len(words) == 0 {
			return false
		}
		c := keyspec.Find(words)
		if c == nil {
			return false
		}
		if keys, err := c.Keys(nil, words); len(keys) > 0 && err == nil {
			wantedKey++
		} else if c.HasKeys() {
			return false
		}
	}
	return 2*wantedKey > lines && (lines > 1 || bytes.Equal(words[0], bytes.ToUpper(words[0])))
}

// readInline reads inline commands, as redis-cli --pipe accepts them.
func (in *input) readInline(ctx context.Context, o *Options, workers []*worker) error {
	keys := in.log.keyspace(o)
	lines, number := bufio.NewScanner(in.reader), in.headerLines
	lines.Buffer(nil, MaxLineBytes)
	var words [][]byte
	var lengths []uint64
	for lines.Scan() && ctx.Err() == nil {
		number++
		line, ok := lines.Bytes(), false
		if len(bytes.TrimSpace(line)) == 0 || line[0] == '#' {
			continue
		}
		if words, ok = resp.SplitWords(line, words[:0]); !ok {
			return fmt.Errorf("line %d: the command's quotes are not closed, or text follows them", number)
		}
		lengths = lengths[:0]
		for _, word := range words {
			lengths = append(lengths, uint64(len(word)))
		}
		in.note.Lines++
		workers[0].applyLogged(keys, words, lengths)
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return fmt.Errorf("line %d: longer than %d bytes", number+1, MaxLineBytes)
	}
	return cmp.Or(lines.Err(), ctx.Err())
}
