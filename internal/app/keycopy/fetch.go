package keycopy

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/targets/admin"
)

// windowBytes is the approximate total size of the values that a fetcher reads
// at once. The fetcher estimates the size of a value from the values before it.
// firstGuess is the estimate for the first values.
const (
	windowBytes = 256 << 10
	firstGuess  = 16 << 10
)

// The limits for a single request while other clients use the source. A request
// within these limits delays them by a fraction of a millisecond.
const (
	throttledKeys       = 100
	throttledBytes      = 32 << 10  // in-memory size, which predicts the duration of DUMP better than the payload size does
	throttledGatherFrom = 256 << 10 // values at least this large are read in pieces; without other clients, gatherFrom applies
)

// tightSamples elements take about throttledGatherFrom, so a value that is read whole is measured whole.
const tightSamples = "4096"

// fetcher reads the values of keys by their names.
type fetcher struct {
	c           *copying
	l           *link
	redirecting *redirectingClient
	sink        *sink
	mean        int      // mean size of the last values
	ahead       int64    // how far the server's clock is ahead of the reference clock; see clocks
	unowned     *SlotSet // slots whose keys the server does not serve; nil if there are none
	page        page
	wanted      [][]byte
	sizes       []int // sizes of the wanted values in the server's memory; 0: unknown
}

// fetch reads the values of all keys whose names arrive on a channel.
func (c *copying) fetch(ctx context.Context, from *route, addr string, pages <-chan page) (err error) {
	l, err := from.link(ctx, addr)
	if err != nil {
		return err
	}
	defer func() { from.done(l, err) }()
	f := &fetcher{c: c, l: l, redirecting: newRedirectingClient(ctx, from), sink: c.newSink(ctx), mean: firstGuess}
	defer f.redirecting.close()
	f.ahead = c.clocks.source[addr]
	if !from.unowned.isEmpty() && !from.replicas[addr] {
		f.unowned = &from.unowned
	}
	for f.page = range pages {
		if err = f.read(f.page.names); err != nil {
			return err
		}
		if f.page.fetched != nil {
			f.page.fetched <- struct{}{}
		}
	}
	return f.sink.end()
}

// read reads the values of keys, in groups of limited size.
func (f *fetcher) read(names [][]byte) error {
	f.c.count.Seen.Add(int64(len(names)))
	for len(names) > 0 {
		n := len(names)
		if f.c.throttle.needed() {
			n = min(n, throttledKeys)
		}
		if err := f.readGroup(names[:n]); err != nil {
			return err
		}
		names = names[n:]
	}
	return nil
}

// readGroup reads those keys of a group that the filters accept.
func (f *fetcher) readGroup(names [][]byte) error {
	f.wanted = f.wanted[:0]
	ended := "" // key prefix of a run that has ended
	for _, name := range names {
		if f.redirecting.to.isCopy(f.l.addr, name) || !f.c.wants(name) {
			continue
		}
		if f.unowned != nil && f.unowned.has(slot.Of(name)) {
			f.c.count.Unserved.Add(1)
			continue
		}
		if prefix := admin.RunStem(name); prefix != "" && prefix != ended && !f.c.Follow {
			running, err := f.isRunning(prefix)
			if err != nil {
				return err
			}
			if running {
				continue
			}
			ended = prefix
		}
		f.wanted = append(f.wanted, name)
	}
	if err := f.pickKinds(); err != nil {
		return err
	}
	if err := f.readLarge(); err != nil {
		return err
	}
	for at := 0; at < len(f.wanted); {
		n := f.window(f.sizes[at:])
		n = f.l.values.Take(f.l.replyBytes(), f.sizes[at:at+n])
		if err := f.awaitTurn(n, n*f.mean); err != nil {
			return err
		}
		if err := f.readValues(f.wanted[at : at+n]); err != nil {
			return err
		}
		at += n
	}
	return nil
}

// isRunning reports whether a loadgen run is using the given key prefix, or was
// using it at an earlier check. The copy skips such keys, since the run deletes
// them when it ends.
func (f *fetcher) isRunning(prefix string) (bool, error) {
	f.c.mu.Lock()
	known := f.c.runs[prefix]
	f.c.mu.Unlock()
	if known {
		return true, nil
	}
	lock := []byte(admin.PrefixLock(prefix).Key)
	reply, err := f.redirecting.ask(lock, wordExists, lock)
	if err != nil || string(reply.Text) != "1" {
		return false, err
	}
	f.c.mu.Lock()
	f.c.runs[prefix] = true
	f.c.mu.Unlock()
	f.c.warn(runKeysLeftOut.Newf("the keys under %s are left out, because a run of loadgen is using them", prefix))
	return true, nil
}

// window returns how many of the next values to read at once, given their
// sizes.
func (f *fetcher) window(sizes []int) (n int) {
	stretch := max(1, f.page.stretch)
	limit := throttledBytes
	switch {
	case f.c.throttle.needed():
	case f.page.busy:
		limit = min(stretch*throttledBytes, windowBytes)
	default:
		return min(len(sizes), max(1, stretch*windowBytes/max(1, f.mean)))
	}
	for total := 0; n < len(sizes); n++ {
		size := cmp.Or(sizes[n], f.mean)
		total += size
		if total > limit && n > 0 {
			break
		}
	}
	return n
}

// awaitTurn waits until the given number of keys may be read. It does not wait
// for keys that have changed after everything was copied, because otherwise the
// target would fall behind the source.
func (f *fetcher) awaitTurn(keys, bytes int) error {
	if f.c.changed != nil {
		return nil
	}
	return f.c.throttle.wait(f.sink.ctx, keys, bytes)
}

// readLarge reads the large values among the wanted ones, each in pieces.
func (f *fetcher) readLarge() error {
	f.sizes = append(f.sizes[:0], make([]int, len(f.wanted))...)
	if f.l.sizeless || len(f.wanted) == 0 {
		return nil
	}
	from := min(gatherFrom, linksPerNode*f.l.replyBytes())
	if f.c.throttle.needed() || f.page.busy {
		from = min(from, throttledGatherFrom)
	}
	tight := f.l.room().ForOneReply() < memoryfit.WatchableBytes
	for _, name := range f.wanted {
		if tight { // the usual five elements may miss the large ones
			f.l.queue([]byte("MEMORY"), []byte("USAGE"), name, []byte("SAMPLES"), []byte(tightSamples))
		} else {
			f.l.queue([]byte("MEMORY"), []byte("USAGE"), name)
		}
	}
	if err := f.l.send(); err != nil {
		return err
	}
	var large [][]byte
	var largeSizes []int
	rest := f.wanted[:0]
	for _, name := range f.wanted {
		reply, err := f.l.next()
		if err != nil {
			return err
		}
		if reply.IsError() && !redirects(reply) { // the server refuses the command, so the size stays unknown
			f.l.sizeless = true
		}
		size, _ := strconv.Atoi(string(reply.Text)) // 0 if the key no longer exists, or is on another node
		if size >= from {
			large = append(large, name)
			largeSizes = append(largeSizes, size)
			continue
		}
		f.sizes[len(rest)] = size
		rest = append(rest, name)
	}
	f.wanted, f.sizes = rest, f.sizes[:len(rest)]
	for i, name := range large {
		size := largeSizes[i]
		payload, err := f.l.gather(name, size, f.awaitTurn)
		if err != nil {
			return err
		}
		if payload == nil {
			if err := f.checkRoomForDump(name, size); err != nil {
				return err
			}
			f.wanted, f.sizes = append(f.wanted, name), append(f.sizes, size)
			continue
		}
		expireMillis, err := f.expiry(name)
		if err != nil {
			return err
		}
		if err := f.put(name, payload, expireMillis); err != nil {
			return err
		}
	}
	return nil
}

// pickKinds drops from f.wanted the keys whose types the filter excludes,
// before their values are read.
func (f *fetcher) pickKinds() error {
	if f.c.Kinds == nil || len(f.wanted) == 0 {
		return nil
	}
	for _, name := range f.wanted {
		f.l.out = resp.AppendCommand(f.l.out, "TYPE", string(name))
	}
	if err := f.l.send(); err != nil {
		return err
	}
	picked := f.wanted[:0]
	for _, name := range f.wanted {
		reply, err := f.l.next()
		if err != nil {
			return err
		}
		if reply.IsError() && !redirects(reply) {
			return f.l.withAddr(fmt.Errorf("TYPE: %w", serverError(reply.Text)))
		}
		if redirects(reply) || slices.Contains(f.c.Kinds, rdb.ParseKind(string(reply.Text))) {
			picked = append(picked, name)
			continue
		}
		f.c.count.LeftOut.Add(1)
		if _, copied := f.c.owned.find(name); copied && f.c.changed != nil { // the key had a wanted type when it was copied, so the target's value is outdated
			if err := f.sink.deleteKey(name); err != nil {
				return err
			}
		}
	}
	f.wanted = picked
	return nil
}

// readValues reads the values and expiry times of some keys. It reads each
// value before its expiry time. If the key changes in between, the copy thus
// gets the new expiry time, and the key cannot expire earlier on the target
// than on the source.
func (f *fetcher) readValues(names [][]byte) error {
	q := f.redirecting.to.expiryQuestion()
	for _, name := range names {
		f.l.queue(wordDump, name)
		f.l.queue(q.word(), name)
	}
	if err := f.l.send(); err != nil {
		return err
	}
	total := 0
	for n, name := range names {
		reply, err := f.l.next()
		if err != nil {
			return err
		}
		if n == 0 {
			q.answered = time.Now()
		}
		away := redirects(reply)
		if reply.IsError() && !away {
			return f.l.withAddr(errDump(name, reply.Text))
		}
		gone := reply.Kind == resp.Null
		payload := reply.Text
		if !f.expiryBuffered() { // copy the value, since reading the next reply may overwrite the link's buffer
			payload = append([]byte(nil), payload...)
		}
		if reply, err = f.l.next(); err != nil {
			return err
		}
		total += len(payload)
		switch expireMillis, unknown := q.parse(reply, f.ahead-f.c.clocks.here).Get(); {
		case away || unknown != nil:
			err = f.readMoved(name)
		case gone:
			err = f.sink.deleteKey(name)
		default:
			err = f.put(name, payload, expireMillis)
		}
		if err != nil {
			return err
		}
	}
	f.mean = (f.mean + total/len(names)) / 2
	return nil
}

// expiryBuffered reports whether the buffer already contains the reply about
// the expiry time. If it does not, reading that reply would overwrite the value
// in the buffer.
func (f *fetcher) expiryBuffered() bool {
	const answerBytes = 64 // more than the size of the reply to PEXPIRETIME or PTTL
	return f.l.Buffered() >= answerBytes
}

// readMoved reads a key that a pipeline could not read, for example because its
// slot is moving.
func (f *fetcher) readMoved(name []byte) error {
	reply, err := f.redirecting.ask(name, wordDump, name)
	if err != nil {
		return err
	}
	if reply.IsError() {
		return errDump(name, reply.Text)
	}
	if reply.Kind == resp.Null {
		return f.sink.deleteKey(name)
	}
	payload := append([]byte(nil), reply.Text...)
	expireMillis, err := f.expiry(name)
	if err != nil {
		return err
	}
	return f.put(name, payload, expireMillis)
}

// put passes a value to the sink, which writes it to the target. If the key
// has disappeared since its value was read, put deletes it instead.
func (f *fetcher) put(name, payload []byte, expireMillis int64) error {
	if expireMillis == goneMillis {
		return f.sink.deleteKey(name)
	}
	if f.c.changed != nil {
		f.c.changed.recordCopy(name, len(payload))
	}
	if expireMillis != 0 {
		expireMillis -= f.ahead
	}
	return f.sink.put(name, payload, expireMillis)
}

var wordDump = []byte("DUMP")

// errDump returns the error for a key whose DUMP the source refuses.
func errDump(name, reply []byte) error {
	err := fmt.Errorf("key %.200q of the source: DUMP: %w", name, serverError(reply))
	if strings.HasPrefix(string(reply), "ERR") && strings.Contains(string(reply), "type") {
		return fmt.Errorf("%w. Copy the other keys with --type or --match, and those of this type in another way", err)
	}
	return err
}

// expiry reads the expiry time of one key. It returns a Unix time in milliseconds,
// 0 if the key never expires, or goneMillis if the key does not exist.
func (f *fetcher) expiry(name []byte) (int64, error) {
	millis, err := f.redirecting.expiry(name, f.ahead-f.c.clocks.here)
	if f.redirecting.to.relative.Load() {
		f.c.relative.Store(true)
	}
	return millis, err
}
