package command_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"testing"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	commands "slotbench/server/internal/command"
	"slotbench/server/internal/journal"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// contendedLines holds commands that several event loops run at the same time.
// They use few keys, which are often in several slots. Some of the commands
// must run off the event loop.
var contendedLines = []string{
	"SET %s %s", "INCR n%s%s", "APPEND %s %s", "DEL %s %s", "MSET %s 1 %s 2", "RPUSH l%s %s", "LPOP l%s %s", "SADD s%s %s", "SPOP s%s",
	"LMOVE l%s l%s LEFT RIGHT", "RENAME %s %s", "GET %s", "SINTERSTORE s%s s%s s1",
	`EVAL "redis.call('INCR', 'n' .. KEYS[1]); return redis.call('RPUSH', 'l' .. KEYS[2], ARGV[1])" 2 %s %s x`,
	`EVAL "for i = 1, 20000 do end; return redis.call('MSET', KEYS[1], 5, KEYS[2], 6)" 2 %s %s`,
	"FLUSHALL",
}

// contendedLoop runs random commands in the same way as an event loop.
func contendedLoop(t *testing.T, d *commands.Dispatcher, seed uint64, steps int) {
	g := rand.New(rand.NewPCG(seed, 7))
	x := d.NewContext(d.NewStats())
	resumed := make(chan struct{}, 1)
	client := &commands.Client{ID: int64(seed + 1), Proto: 2, Authenticated: true, Resume: func() { resumed <- struct{}{} }}
	for range steps {
		at := g.IntN(len(contendedLines))
		if at == len(contendedLines)-1 && g.IntN(20) > 0 { // run FLUSHALL rarely, so that most keys exist
			continue
		}
		line := contendedLines[at]
		var names []any
		for i := 0; i+1 < len(line); i++ {
			if line[i:i+2] == "%s" {
				names = append(names, strconv.Itoa(g.IntN(8)))
			}
		}
		args, _ := resp.SplitWords(fmt.Appendf(nil, line, names...), nil)
		for {
			x.Client, x.Args, x.Out, x.NowMillis = client, args, x.Out[:0], 1_000_000
			p := d.Prepare(args)
			outcome := x.Run(p, len(line))
			if outcome == commands.Parked {
				<-resumed
				continue
			}
			if outcome == commands.Detached {
				off := d.NewContext(d.NewStats())
				copied := *client
				off.Client, off.Args, off.NowMillis = &copied, args, x.NowMillis
				off.RunDetached()
				*client = copied
			}
			break
		}
	}
}

// keySnapshot is a snapshot in the form of commands that restore the keys.
type keySnapshot struct {
	mu    sync.Mutex
	slots map[slot.Slot][][][]byte
}

func (p *keySnapshot) Preserve(s slot.Slot, t store.Table) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, done := p.slots[s]; done {
		return
	}
	p.slots[s] = nil
	for at, begun := uint64(0), false; at != 0 || !begun; begun = true {
		at = t.Scan(at, 1000, func(key []byte, e store.Entry) {
			p.slots[s] = append(p.slots[s], byteWords("RESTORE", string(key), strconv.FormatInt(e.ExpireAtMillis, 10), string(value.AppendDump(nil, e)), "ABSTTL", "REPLACE"))
		})
	}
}

// TestSnapshotAndJournalGiveAllKeys takes snapshots while several goroutines
// run commands. The test restores each snapshot, and then runs the changes that
// the journal has recorded since. The resulting data must match the original's
// final data.
func TestSnapshotAndJournalGiveAllKeys(t *testing.T) {
	const loops = 3
	steps, snapshots := 1500, 6
	if testing.Short() {
		steps, snapshots = 500, 3
	}
	log := journal.New(0, 1<<30)
	w := newTestDispatcher(t, streamLimits[0], log)
	ctx := context.Background()
	if err := w.d.Moment(ctx, func() { w.d.RecordChanges(true); w.d.ReadJournal(true) }); err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	for i := range loops {
		running.Go(func() { contendedLoop(t, w.d, uint64(i), steps) })
	}
	type beginning struct {
		*keySnapshot
		offset int64
	}
	var taken []beginning
	for range snapshots {
		p := beginning{keySnapshot: &keySnapshot{slots: make(map[slot.Slot][][][]byte)}}
		if err := w.d.Moment(ctx, func() { p.offset = log.End(); w.d.SetPreserver(p.keySnapshot) }); err != nil {
			t.Fatal(err)
		}
		for s := range slot.DefaultCount {
			table := w.d.Store.Lock(slot.Slot(s), 1_000_000)
			p.Preserve(slot.Slot(s), table)
			w.d.Store.Unlock(slot.Slot(s))
		}
		if err := w.d.Moment(ctx, func() { w.d.SetPreserver(nil) }); err != nil {
			t.Fatal(err)
		}
		taken = append(taken, p)
	}
	running.Wait()
	want := w.digest()
	for number, p := range taken {
		copied := newTestDispatcher(t, streamLimits[0], nil)
		applier := copied.d.NewApplier()
		for _, keys := range p.slots {
			for _, restore := range keys {
				if reply := applier.Apply(restore, 0); reply[0] == '-' {
					t.Fatalf("%q: %s", restore, reply)
				}
			}
		}
		reader, ok := log.ReadFrom(p.offset)
		if !ok {
			t.Fatal("the journal no longer reaches back to the snapshot's offset")
		}
		stream := drain(reader)
		var r resp.CommandReader
		for len(stream) > 0 {
			args, size, err := r.Next(stream, nil)
			if err != nil || size == 0 {
				t.Fatalf("%.100q is not a command: %v", stream, err)
			}
			if reply := applier.Apply(args, size); reply[0] == '-' {
				t.Errorf("%q: %s", args, reply)
			}
			stream = stream[size:]
		}
		if copied.digest() != want {
			t.Errorf("snapshot %d of %d plus the journal differs from the final data:%s", number, len(taken), w.dataDifference(copied))
		}
	}
}
