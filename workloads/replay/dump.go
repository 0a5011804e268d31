package replay

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/dfs"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/discreet"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// isDump reports whether a file is an RDB file.
func isDump(file *bufio.Reader) bool {
	head, _ := file.Peek(len("REDIS0011")) // a shorter file is none
	_, _, is := rdb.Magic(head)
	return is
}

// maxDumpAgeMillis is the longest time between an RDB file and a log in which its keys are taken
// to have aged. Beyond it, the file is only a sample of the data, and most TTLs would be over.
const maxDumpAgeMillis = 60_000

// Restored returns the number of keys that a Restoration writes.
func (o Options) Restored() int64 {
	if o.Survey == nil || o.ReadOnly {
		return 0
	}
	keys := o.Survey.Keys
	if o.copies != nil {
		keys += o.copies.restored
	}
	return keys * int64(o.Amplify)
}

// Prepared returns about how many requests the Restoration and the CatchUp have.
func (t *Trace) Prepared() int64 {
	n := t.options.Restored()
	if c := t.options.copies; c != nil {
		n += int64(t.options.Amplify * lists.SumOf(c.missed, func(pipelines []int32) int { return len(pipelines) }))
	}
	return n
}

// dumpVisitor gets the content of RDB files.
type dumpVisitor struct {
	values  bool // key may call Kept
	key     func(file *rdb.Skimmer, e *rdb.Entry, ttlMillis int64) error
	library func(source string) // may be nil
}

// walkDumps reads the keys of all RDB files that are alive when the logs begin.
func (o *Options) walkDumps(ctx context.Context, v dumpVisitor) error {
	if o.Survey == nil || o.ReadOnly {
		return nil
	}
	for _, name := range o.Files {
		err := o.eachFile(ctx, name, func(name string, file *bufio.Reader) error {
			if !isDump(file) {
				return nil
			}
			if err := o.readDump(ctx, name, file, v); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (o *Options) readDump(ctx context.Context, name string, in io.Reader, v dumpVisitor) error {
	file := rdb.NewSkimmer(in, true)
	end, err := dfs.Attach(file, name, nil)
	if err != nil {
		return err
	}
	defer end()
	file.Library = v.library
	if v.values {
		file.KeepWhole()
	}
	for ctx.Err() == nil {
		e, err := file.Next()
		if errors.Is(err, io.EOF) {
			if sum, right := file.Checksum(); sum != 0 && !right {
				return errors.New("the checksum is wrong: the RDB file is damaged")
			}
			return nil
		}
		if err != nil {
			return err
		}
		ttl := int64(0)
		if e.ExpireMillis != 0 {
			if ttl = e.ExpireMillis - o.beginMillis(name, file.Info().CreatedUnix*1e3); ttl <= 0 {
				continue
			}
		}
		if o.IsLock != nil && o.IsLock(e.Key) {
			continue
		}
		if err := v.key(file, e, ttl); err != nil {
			return err
		}
	}
	return errStopped
}

// beginMillis returns the time from which the TTLs of an RDB file count.
func (o *Options) beginMillis(name string, savedMillis int64) int64 {
	first := o.Survey.FirstNanos / 1e6
	if o.Recording {
		return max(first, o.SavedMillis[name])
	}
	if savedMillis == 0 || (savedMillis <= first && first <= savedMillis+maxDumpAgeMillis) {
		return first
	}
	return savedMillis
}

// readDumps makes a RESTORE for each copy of each key of the RDB files, or a DEL in a removal.
func (d *dispatcher) readDumps(ctx context.Context) error {
	o := &d.trace.options
	restores := d.trace.mode == restoring
	var payload, ttl []byte
	return o.walkDumps(ctx, dumpVisitor{values: restores, key: func(file *rdb.Skimmer, e *rdb.Entry, ttlMillis int64) error {
		if restores {
			kind, version, value := file.Kept()
			if len(value) > MaxValueBytes {
				return fmt.Errorf("the key %s has %d bytes, more than a server accepts in one RESTORE", discreet.Key(string(e.Key), false), len(value))
			}
			payload = rdb.Older(rdb.AppendPayload(payload[:0], kind, version, value))
			rdb.Widen(payload)
		}
		var copies []int32
		if restores && o.copies != nil { // removeCopies has all of their keys
			copies = o.copies.keys[databaseKey{e.DB, string(e.Key)}]
		}
		return d.eachName(e.DB, e.Key, append([]int32{0}, copies...), func(key []byte, pass int32) {
			if restores {
				ttl = strconv.AppendInt(ttl[:0], d.trace.restoredTTL(e.Key, ttlMillis, pass), 10)
				d.write(o.database(e.DB), wordRestore, key, ttl, payload, wordReplace)
			} else {
				d.removeKey(key, o.database(e.DB))
			}
		})
	}})
}

// restoredTTL returns the TTL that a key of the RDB files gets for a pass.
func (t *Trace) restoredTTL(key []byte, millis int64, pass int32) int64 {
	switch c := t.options.copies; {
	case millis == 0 || !t.retimes():
		return millis
	case c == nil:
		return int64(t.startingTTL(float64(millis), 0))
	case c.loop.written[string(key)] == nil: // all passes share it
		return int64(t.lastingTTL(float64(millis)))
	default:
		round, number := int(pass)/c.Count, int(pass)%c.Count
		return int64(t.startingTTL(float64(millis), int64(round)*c.loop.nanos-c.start(number)))
	}
}

// removeCopies makes a DEL for each key that Copies have for themselves.
func (d *dispatcher) removeCopies() error {
	o := &d.trace.options
	for recorded, copies := range o.copies.keys {
		remove := func(key []byte, _ int32) { d.write(o.database(recorded.db), wordDel, key) }
		if err := d.eachName(recorded.db, []byte(recorded.name), copies, remove); err != nil {
			return err
		}
	}
	return nil
}

// eachName lets visit make a request for each name that a recorded key has in some Copies.
func (d *dispatcher) eachName(db int, recorded []byte, copies []int32, visit func(key []byte, pass int32)) error {
	o, r := &d.trace.options, &d.render
	for _, looped := range copies {
		for number := range o.Amplify {
			r.key = appendKey(r.key[:0], o.prefixIn(db), recorded, number)
			if looped > 0 {
				r.key = o.copies.ownKey(r.key, 0, looped)
			}
			visit(r.key, looped)
			if err := d.flushIfFull(); err != nil {
				return err
			}
		}
	}
	return nil
}

var (
	wordRestore = []byte("RESTORE")
	wordReplace = []byte("REPLACE")
)

// write makes a request that is no part of the trace.
func (d *dispatcher) write(db int32, command, key []byte, args ...[]byte) {
	r := &d.render
	r.begin(2 + len(args))
	r.slot = slot.Of(key)
	r.head = resp.AppendBulk(r.head, command)
	r.bulkKey(&r.head, key, true)
	for _, arg := range args {
		r.head = resp.AppendBulk(r.head, arg)
	}
	d.queue(record{op: d.trace.op(string(command)), write: true, sender: request.Sender{Link: request.Link{DB: db}}})
}
