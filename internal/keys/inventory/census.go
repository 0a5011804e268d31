package inventory

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/cespare/xxhash/v2"

	"slotbench/internal/base/fanout"
	"slotbench/internal/base/unpack"
	"slotbench/internal/keys/dfs"
	"slotbench/internal/redis/aof"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
)

// census is what the names of its keys say about a save. For an append-only file, it still counts
// a collection that has lost its last element, so it serves decisions, and no report.
type census struct {
	bySlot   []uint32
	keys     uint64
	live     sample // the keys at the end
	ever     sample // for an append-only file: deleted keys too
	sure     sample // for an append-only file: the keys that no command can have emptied
	constant sample // for an append-only file: the keys of its dump that have neither changed nor a TTL
	checksum uint64 // of an RDB file; 0: none
	damaged  bool
}

const (
	maxReaders = 16      // more would only wait for the disk
	maxTouched = 1 << 23 // the keys of an append-only file whose deletion is noticed
)

func (v *Inventory) takeCensus(ctx context.Context) error {
	readers := min(cmp.Or(max(v.o.Threads, 0), runtime.GOMAXPROCS(0)), maxReaders)
	_ = fanout.AtMost(readers, v.Saves, func(_ int, s *Save) error {
		s.bySlot = make([]uint32, slot.DefaultCount)
		c := &counter{Save: s, reading: unpack.Options{Progress: v.o.Progress}, touched: map[keyID]presence{}}
		s.damaged = c.count(ctx) != nil
		s.live.trim()
		s.ever.trim()
		s.constant.trim()
		s.sure.trim()
		return nil
	})
	return ctx.Err()
}

// keyID is a hash of a key's name, whose lowest bits are its slot. It ignores the database, which MOVE and SWAPDB change.
type keyID uint64

const slotMask = keyID(slot.DefaultCount - 1)

func idOf(key []byte) keyID { return keyID(xxhash.Sum64(key))&^slotMask | keyID(slot.Of(key)) }

// presence says whether a key exists.
type presence uint8

const (
	deleted presence = iota
	shrunk           // it is gone if it has lost its last element
	present
)

// counter takes the census of one save.
type counter struct {
	*Save
	reading     unpack.Options
	touched     map[keyID]presence // whether a key exists after the commands
	flushed     bool               // the commands have deleted the keys of the dump
	flushedSome bool               // or those of a database other than 0
}

// count reads the commands first, so that the keys of the dump need not be held.
func (c *counter) count(ctx context.Context) (err error) {
	for _, path := range c.Log() {
		if !strings.HasSuffix(withoutPacking(path), ".base.rdb") {
			err = errors.Join(err, open(ctx, path, c.reading, func(in *unpack.File) error { return c.readCommands(ctx, in) }))
		}
	}
	for id, p := range c.touched {
		c.add(id, p)
	}
	if c.isLog() && c.header.Version == 0 {
		return err
	}
	return errors.Join(err, open(ctx, c.first(), c.reading, func(in *unpack.File) error { return c.readDump(ctx, in) }))
}

func (c *counter) add(id keyID, p presence) {
	if p == deleted {
		return
	}
	if p == present && c.isLog() {
		c.sure.add(id)
	}
	c.keys++
	c.bySlot[id&slotMask]++
	c.live.add(id)
}

func (c *counter) readDump(ctx context.Context, in io.Reader) error {
	skimmer := rdb.NewSkimmer(in, false)
	end, err := dfs.Attach(skimmer, c.path, c.reading.Progress)
	if err != nil {
		return err
	}
	defer end()
	err = skim(ctx, skimmer, func(e *rdb.Entry) {
		id := idOf(e.Key)
		if _, touched := c.touched[id]; !touched && !c.flushed {
			c.add(id, present)
			if c.isLog() && !c.flushedSome && e.EndMillis() == 0 && len(c.touched) < maxTouched {
				c.constant.add(id)
			}
		}
		if c.isLog() {
			c.ever.add(id)
		}
	})
	c.header = skimmer.Info()
	if err == nil && !c.isLog() {
		c.checksum, _ = skimmer.Checksum()
	}
	return err
}

func skim(ctx context.Context, skimmer *rdb.Skimmer, visit func(*rdb.Entry)) error {
	skimmer.Pulse = func(int64) error { return ctx.Err() }
	for {
		e, err := skimmer.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		visit(e)
	}
}

func (c *counter) readCommands(ctx context.Context, in *unpack.File) error {
	log := aof.Reader{In: in}
	if head, _ := in.Peek(unpack.PeekBytes); IsDump(head) {
		skimmer := rdb.NewSkimmer(in, false)
		if err := skim(ctx, skimmer, func(*rdb.Entry) {}); err != nil {
			return err
		}
		held, _ := skimmer.Rest()
		log.In = io.MultiReader(bytes.NewReader(held), in)
	}
	var keys []keyspec.Key
	for db := 0; ctx.Err() == nil; {
		args, _, err := log.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		is := func(name string) bool { return len(args) > 0 && strings.EqualFold(string(args[0]), name) }
		switch {
		case is("flushall"), is("flushdb") && db == 0:
			clear(c.touched)
			c.flushed = true
		case is("flushdb"):
			c.flushedSome = true
		case len(args) < 2:
		case is("select"):
			db, _ = strconv.Atoi(string(args[1])) // a server logs only valid commands
		default:
			keys = append(keys[:0], keyspec.Key{Arg: 1, Effect: keyspec.MayRemove}) // as in most commands of modules
			if spec := keyspec.Find(args); spec != nil {
				keys, _ = spec.Keys(keys[:0], args)
			}
			for _, k := range keys {
				switch id := idOf(args[k.Arg]); {
				case k.Effect.Has(keyspec.Removes):
					c.touch(id, deleted)
				case k.Effect.Has(keyspec.MayRemove):
					c.touch(id, shrunk)
				case k.Effect.Has(keyspec.Writes):
					c.touch(id, present)
				}
			}
		}
	}
	return ctx.Err()
}

func (c *counter) touch(id keyID, p presence) {
	c.ever.add(id)
	if _, known := c.touched[id]; known || len(c.touched) < maxTouched {
		c.touched[id] = p
	} else {
		c.add(id, min(p, shrunk))
	}
}

// sample holds the keys with the smallest hashes. Every save thus samples the same keys.
type sample struct {
	ids   []keyID // sorted after trim
	limit keyID   // all keys up to it are in ids; 0: all keys are
}

const sampleKeys = 4096

func (s *sample) add(id keyID) {
	if s.limit == 0 || id < s.limit {
		if s.ids = append(s.ids, id); len(s.ids) == 2*sampleKeys {
			s.trim()
		}
	}
}

func (s *sample) trim() {
	slices.Sort(s.ids)
	if s.ids = slices.Compact(s.ids); len(s.ids) > sampleKeys {
		s.ids = s.ids[:sampleKeys]
		s.limit = s.ids[sampleKeys-1]
	}
}

// within counts the keys about which another sample knows, by whether it has them.
func (s *sample) within(other *sample) (shared, lacking int) {
	rest := other.ids
	for _, id := range s.ids {
		if id > cmp.Or(other.limit, math.MaxUint64) {
			break
		}
		for len(rest) > 0 && rest[0] < id {
			rest = rest[1:]
		}
		if len(rest) > 0 && rest[0] == id {
			shared++
		} else {
			lacking++
		}
	}
	return shared, lacking
}

// shareIn estimates the share of the keys that another save has too.
func (s *Save) shareIn(other *Save) float64 {
	shared, lacking := s.live.within(&other.live)
	return float64(shared) / float64(max(shared+lacking, 1))
}
