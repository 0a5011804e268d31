package persist

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"slotbench/internal/redis/rdb"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// LoadOptions says where and how Load stores the keys.
type LoadOptions struct {
	Store  store.Store // must not contain any of the keys yet
	Limits *value.Limits
	// NowMillis returns the time in Unix milliseconds.
	NowMillis func() int64
	// KeepDue loads expired keys too. Set it if a primary, or later commands in
	// an append-only file, will delete them.
	KeepDue bool
	// Begin is called with the file's header before the first key is stored. If
	// it returns an error, loading ends. Begin may be nil.
	Begin func(rdb.Info) error
	// OnExpired is called for each expired key that is not loaded. The key is
	// valid only during the call. OnExpired may be nil.
	OnExpired func(key []byte)
	// SkipChecksum ignores the file's checksum (rdbchecksum no).
	SkipChecksum bool
	// KeyPause returns the length of a pause after each key. Tests use it to
	// slow down loading. Nil means no pause.
	KeyPause func() time.Duration
	// OnProgress is called after every progressKeys keys, with the totals so
	// far. It may be nil.
	OnProgress func(Loaded)
}

// Loaded describes what was loaded.
type Loaded struct {
	Keys  int64
	Due   int64 // number of expired keys that were not loaded
	Bytes int64 // size of the snapshot
	Info  rdb.Info
	// Rest reads the part of the stream that follows the snapshot.
	Rest io.Reader
}

// progressKeys is the number of keys between two calls of OnProgress.
const progressKeys = 4096

// Load reads a snapshot of Redis, Valkey or this server into a store. It
// refuses a damaged file, a file that contains a key twice, and values that the
// store cannot hold. The error names the key and its offset. Keys that were
// read before the error stay in the store.
func Load(ctx context.Context, in io.Reader, o LoadOptions) (Loaded, error) {
	l := loader{o: o, in: rdb.NewReader(in, !o.SkipChecksum), builder: value.NewBuilder(o.Limits)}
	err := l.run(ctx)
	loaded := l.progress()
	if err == nil {
		loaded.Rest = restOf(l.in.Rest())
	}
	return loaded, err
}

// loader holds the state of a call of Load.
type loader struct {
	o         LoadOptions
	in        *rdb.Reader
	builder   *value.Builder
	now       int64
	wait      pause
	keys, due int64 // numbers of loaded keys, and of expired keys that were left out
}

func (l *loader) run(ctx context.Context) error {
	for n := 0; ; n++ {
		if n%progressKeys == 0 {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			l.now = l.o.NowMillis()
			if l.o.OnProgress != nil {
				l.o.OnProgress(l.progress())
			}
		}
		key, err := l.in.Next()
		if n == 0 && l.o.Begin != nil && (err == nil || errors.Is(err, io.EOF)) {
			if err := l.o.Begin(l.in.Info()); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = l.take(key)
		}
		if err != nil {
			return err
		}
		if l.o.KeyPause != nil {
			if each := l.o.KeyPause(); each > 0 {
				l.wait.after(ctx, 1, each)
			}
		}
	}
}

// progress describes what has been loaded so far.
func (l *loader) progress() Loaded {
	return Loaded{Keys: l.keys, Due: l.due, Bytes: l.in.Offset(), Info: l.in.Info()}
}

// take reads the value of a key, and stores both unless the key has expired.
func (l *loader) take(key *rdb.Entry) error {
	if err := checkDatabase(l.in, key); err != nil {
		return err
	}
	e, ok, err := l.builder.Read(l.in)
	if err != nil || !ok { // a collection without elements is not loaded
		return err
	}
	e.ExpireAtMillis = key.ExpireMillis
	due := e.ExpireAtMillis != 0 && e.ExpireAtMillis <= l.now
	if due && !l.o.KeepDue {
		l.due++
		if l.o.OnExpired != nil {
			l.o.OnExpired(key.Key)
		}
		return nil
	}
	if !l.put(key, e, due) {
		return l.in.Fail(errors.New("the key occurs twice"))
	}
	l.keys++
	return nil
}

// checkDatabase returns an error if a key is in a database that this server
// lacks.
func checkDatabase(r *rdb.Reader, key *rdb.Entry) error {
	if key.DB == 0 {
		return nil
	}
	return r.Fail(fmt.Errorf("the key %q is in database %d, and this server has only database 0", key.Key, key.DB))
}

// put stores a key, with its idle time or access frequency if the file has one.
// It returns false if the key exists already. due means that the key has
// expired.
func (l *loader) put(from *rdb.Entry, e store.Entry, due bool) bool {
	key := from.Key
	s := l.o.Store.Count().Of(key)
	t := l.o.Store.Lock(s, l.now)
	defer l.o.Store.Unlock(s)
	if due {
		t.KeepDue(true)
	}
	if _, there := t.Peek(key); there {
		return false
	}
	t.Set(key, e)
	if from.HasIdle {
		t.SetUsedAt(key, l.now-min(from.Idle.Milliseconds(), store.MaxIdleSeconds*1000))
	}
	if from.HasFrequency {
		t.SetFrequency(key, int(from.Frequency))
	}
	return true
}

// restOf returns a reader for the rest of a stream: the bytes in held, which
// have already been read from the stream, followed by the remaining input.
func restOf(held []byte, in io.Reader) io.Reader {
	if in == nil {
		return bytes.NewReader(held)
	}
	return io.MultiReader(bytes.NewReader(held), in)
}

// Check reads a snapshot without storing its keys. It returns an error if Load
// would refuse the snapshot. Call it before replacing existing data with the
// contents of a file.
func Check(in io.Reader) error {
	r := rdb.NewReader(in, true)
	var stream *value.StreamBuilder
	v := rdb.Value{Large: func(kind rdb.Kind) rdb.Visitor {
		if kind != rdb.Stream {
			return discardVisitor{}
		}
		stream = value.NewStreamBuilder()
		return stream
	}}
	for {
		key, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = checkDatabase(r, key)
		}
		if err == nil {
			err = r.Read(&v)
		}
		if err == nil && stream != nil {
			if _, err = stream.Stream(); err != nil {
				err = r.Fail(err)
			}
			stream = nil
		}
		if err != nil {
			return err
		}
	}
}

// discardVisitor ignores the elements of a large collection.
type discardVisitor struct{}

func (discardVisitor) Text([]byte)   {}
func (discardVisitor) Score(float64) {}
