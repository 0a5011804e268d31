package backupfiles

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"runtime"
	"slices"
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

// census is what the names of its keys say about a save. For an append-only file, it may count
// a collection that has lost its last element, so it serves decisions, and no report.
type census struct {
	bySlot   []uint32
	used     slotSet // the slots with keys
	keys     uint64
	live     sample // the keys at the end
	ever     sample // for an append-only file: deleted keys too
	sure     sample // for an append-only file: the keys that no command can have emptied
	constant sample // for an append-only file: the keys of its dump that have neither changed nor a TTL
	checksum uint64 // of an RDB file with keys; 0: none
	commands int64  // of an append-only file
	damaged  bool
}

const (
	maxReaders    = 16 // more would only wait for the disk
	maxLogReaders = 4  // each holds the keys that its commands name
)

func (v *Inventory) takeCensus(ctx context.Context) error {
	readers, empty := maxReaders, sample{size: roughSampleKeys}
	if slices.ContainsFunc(v.Saves, (*Save).isLog) {
		readers, empty = maxLogReaders, sample{size: fineSampleKeys}
	}
	readers = min(readers, cmp.Or(max(v.o.Threads, 0), runtime.GOMAXPROCS(0)))
	reading := unpack.Options{Progress: v.read}
	_ = fanout.AtMost(readers, v.Saves, func(_ int, s *Save) error {
		s.census = census{bySlot: make([]uint32, slot.DefaultCount), live: empty, ever: empty, sure: empty, constant: empty}
		if s.isLog() {
			s.damaged = s.countLog(ctx, reading) != nil
		} else {
			s.damaged = s.skimDump(ctx, reading, func(in *rdb.Skimmer) error { return in.EachName(s.add) }) != nil
		}
		s.used = slotsWith(s.bySlot)
		s.live.trim()
		s.ever.trim()
		s.constant.trim()
		s.sure.trim()
		return nil
	})
	return ctx.Err()
}

// keyID is a hash of a key's name. It ignores the database, which MOVE and SWAPDB change.
type keyID uint64

func idOf(key []byte) keyID { return keyID(xxhash.Sum64(key)) }

func (c *census) add(key []byte) {
	c.keys++
	c.bySlot[slot.Of(key)]++
	c.live.add(idOf(key))
}

// countLog has package aof apply the commands. It holds only those keys of the dump that they name.
func (s *Save) countLog(ctx context.Context, reading unpack.Options) error {
	reach, keys := aof.NewReach(), aof.NewKeyspace()
	keys.Hold(0)
	_ = s.eachCommand(ctx, reading, reach.Select, func(c *aof.Command) { // the second reading finds the same error
		s.commands++
		named := reach.Add(c)
		if len(named) == 0 && len(c.Args) > 1 && keyspec.Find(c.Args) == nil {
			named = []keyspec.Key{{Arg: 1}} // as in most commands of unknown modules
		}
		for _, k := range named {
			s.ever.add(idOf(c.Args[k.Arg]))
		}
	})
	var inDump error
	if s.header.Version > 0 {
		inDump = s.skimDump(ctx, reading, func(in *rdb.Skimmer) error { return s.countBase(in, reach, keys) })
	}
	inCommands := s.eachCommand(ctx, reading, keys.Select, func(c *aof.Command) { keys.Do(keyspec.Find(c.Args), c) })
	keys.Each(0, func(k *aof.FoundKey) {
		name := []byte(k.Name)
		s.add(name)
		if !k.Unsure {
			s.sure.add(idOf(name))
		}
	})
	return errors.Join(inDump, inCommands)
}

// countBase counts the keys that no command names, and loads the others.
func (c *census) countBase(in *rdb.Skimmer, reach *aof.Reach, keys *aof.Keyspace) error {
	for {
		e, err := in.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		id := idOf(e.Key)
		c.ever.add(id)
		if reach.Names(e.Key) {
			keys.Load(e, 0, 0, nil)
		} else if _, exists := reach.Follow(e.DB, e.Key); exists {
			c.add(e.Key)
			c.sure.add(id)
			if e.EndMillis() == 0 {
				c.constant.add(id)
			}
		}
	}
}

// skimDump has skim read an RDB file, a snapshot, or the base of an append-only file.
func (s *Save) skimDump(ctx context.Context, reading unpack.Options, skim func(*rdb.Skimmer) error) error {
	return open(ctx, s.first(), reading, func(in *unpack.File) error {
		skimmer := newSkimmer(ctx, in)
		end, err := dfs.Attach(skimmer, s.path, reading.Progress)
		if err != nil {
			return err
		}
		defer end()
		err = skim(skimmer)
		s.header = skimmer.Info()
		if err == nil && !s.isLog() && s.keys > 0 {
			s.checksum, _ = skimmer.Checksum()
		}
		if !s.isLog() {
			s.history = ReplicationID(&s.header)
		}
		return err
	})
}

func newSkimmer(ctx context.Context, in io.Reader) *rdb.Skimmer {
	skimmer := rdb.NewSkimmer(in, false)
	skimmer.Pulse = func(int64) error { return ctx.Err() }
	return skimmer
}

// eachCommand calls do with the commands of an append-only save. Each file begins in database 0.
func (s *Save) eachCommand(ctx context.Context, reading unpack.Options, selectDB func(int), do func(*aof.Command)) (err error) {
	for _, path := range s.Log() {
		if !strings.HasSuffix(withoutPacking(path), ".base.rdb") {
			selectDB(0)
			err = errors.Join(err, open(ctx, path, reading, func(in *unpack.File) error { return readCommands(ctx, in, do) }))
		}
	}
	return err
}

func readCommands(ctx context.Context, in *unpack.File, do func(*aof.Command)) (err error) {
	log := aof.Reader{In: in}
	if head, _ := in.Peek(unpack.PeekBytes); rdb.IsDump(head) {
		skimmer := newSkimmer(ctx, in)
		if err := skimmer.SkipKeys(); err != nil {
			return err
		}
		held, _ := skimmer.Rest()
		log.In = io.MultiReader(bytes.NewReader(held), in)
	}
	var c aof.Command
	for ctx.Err() == nil {
		if c.Args, _, err = log.Next(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		do(&c)
	}
	return ctx.Err()
}
