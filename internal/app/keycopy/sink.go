package keycopy

import (
	"context"
	"slices"
	"time"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/targets/admin"
)

// sink collects the keys that one goroutine reads into batches, one for each
// node of the target. It passes full batches to the goroutines that write to
// these nodes.
type sink struct {
	c   *copying
	ctx context.Context
	to  []*batch // current batch for each node of the target; nil if empty
}

func (c *copying) newSink(ctx context.Context) *sink {
	return &sink{c: c, ctx: ctx, to: make([]*batch, len(c.batches))}
}

// wants reports whether the filters accept the name of a key. It counts the
// excluded keys. It also excludes the locks of other programs, which have
// meaning only on the source.
func (c *copying) wants(key []byte) bool {
	if admin.IsLock(key) {
		return false
	}
	picked := c.picks(key)
	if !picked {
		c.count.LeftOut.Add(1)
	}
	return picked
}

func (c *copying) picks(key []byte) bool {
	return c.Names.Selects(key) && (c.Slots == nil || c.Slots[slot.Of(key)])
}

// put adds a key whose name the filters accept. It copies the bytes of key and
// payload.
func (s *sink) put(key, payload []byte, expireMillis int64) error {
	i := item{key: key, payload: payload}
	// An encoding that is newer than this program has no kind. TYPE has picked such a key.
	if s.c.Kinds != nil && kindOf(&i) != rdb.None && !slices.Contains(s.c.Kinds, kindOf(&i)) {
		s.c.count.LeftOut.Add(1)
		return nil
	}
	if rdb.OnlyDragonfly(payload) && rdb.AllExpired(payload, time.Now().UnixMilli()+s.c.clocks.here) {
		return s.deleteKey(key)
	}
	if maxTTL := s.c.to.product.MaxTTL; maxTTL > 0 {
		s.c.to.cut.note(key, expireMillis, time.Now().Add(maxTTL))
	}
	if err := s.c.pace.Wait(s.ctx, int64(len(payload))); err != nil {
		return err
	}
	return s.route(key, payload, expireMillis)
}

// route adds a key to the batch for the node that owns the key's slot.
func (s *sink) route(key, payload []byte, expireMillis int64) error {
	node, err := s.c.to.owner(s.ctx, key)
	if err != nil {
		return err
	}
	if node >= len(s.to) { // this node is new since the copy began; any other node will redirect the command to it
		node = 0
	}
	if expireMillis != 0 {
		expireMillis += s.c.clocks.targetAhead(node)
	}
	size := len(key) + len(payload)
	if s.to[node] != nil && !s.to[node].fits(size) {
		if err := s.flush(node); err != nil {
			return err
		}
	}
	if s.to[node] == nil {
		s.to[node] = s.c.newBatch(size)
	}
	s.to[node].add(key, payload, expireMillis)
	return nil
}

// deleteKey records a key that the source no longer has. While the copy follows
// its source, the follower then deletes it on the target.
func (s *sink) deleteKey(key []byte) error {
	if maxTTL := s.c.to.product.MaxTTL; maxTTL > 0 {
		s.c.to.cut.note(key, 0, time.Now().Add(maxTTL))
	}
	if s.c.changed == nil {
		s.c.count.Expired.Add(1)
	} else {
		s.c.changed.addGone(key)
	}
	return nil
}

// flush passes the batch for a node to the goroutines that write to the node.
func (s *sink) flush(node int) error {
	if s.to[node] == nil {
		return nil
	}
	select {
	case s.c.batches[node] <- s.to[node]:
		s.to[node] = nil
		return nil
	case <-s.ctx.Done():
		return context.Cause(s.ctx)
	}
}

// end passes on all remaining batches.
func (s *sink) end() error {
	for node := range s.to {
		if err := s.flush(node); err != nil {
			return err
		}
	}
	return nil
}

// The size limits of a batch. A larger value gets its own batch.
const (
	batchBytes = 512 << 10
	batchItems = 1000
)

// item is a key to write, with the value that was read from the source. Its
// slices point into the data of its batch.
type item struct {
	key, payload []byte
	expireMillis int64 // Unix time in milliseconds; 0: never

	// judge sets these.
	over    author // who has written the value that the item overwrites
	counted bool   // it is in Progress.Keys

	equal bool // the target has this value and expiry, but as its own; settleOwner sets it

	value rdb.Fingerprint // zero until version has computed it
}

func (i *item) version() version {
	if i.value.Sum == 0 {
		i.value = rdb.FingerprintOf(i.payload)
	}
	return version{sum: i.sum(), value: i.value, expireMillis: i.expireMillis}
}

// sum returns a checksum of the value and the expiry. It is never 0.
func (i *item) sum() uint64 {
	sum := expirySum(i.expireMillis)
	for n, b := range i.payload[max(0, len(i.payload)-8):] {
		sum ^= uint64(b) << (8 * n)
	}
	return max(sum, 1)
}

// expirySum returns the part of a checksum that comes from the expiry.
func expirySum(millis int64) uint64 { return uint64(millis) * 0x9E3779B97F4A7C15 }

func kindOf(i *item) rdb.Kind { return rdb.KindOf(i.payload) }

// batch holds items for one node of the target.
type batch struct {
	data  []byte // must not be reallocated, since items point into it
	items []item
}

// fits reports whether the batch has room for another item of the given size.
func (b *batch) fits(size int) bool {
	return len(b.items) < batchItems && len(b.data)+size <= cap(b.data)
}

func (b *batch) add(key, payload []byte, expireMillis int64) {
	at := len(b.data)
	b.data = append(append(b.data, key...), payload...)
	middle, end := at+len(key), len(b.data)
	i := item{key: b.data[at:middle:middle], payload: b.data[middle:end:end], expireMillis: expireMillis}
	rdb.Widen(i.payload)
	b.items = append(b.items, i)
}

// newBatch returns an empty batch with room for at least size bytes.
func (c *copying) newBatch(size int) *batch {
	if size <= batchBytes {
		select {
		case b := <-c.free:
			return b
		default:
		}
	}
	return &batch{data: make([]byte, 0, max(size, batchBytes))}
}

// recycle makes a batch available for new items. The old items must no longer
// be in use.
func (c *copying) recycle(b *batch) {
	if cap(b.data) > batchBytes {
		return
	}
	b.data, b.items = b.data[:0], b.items[:0]
	select {
	case c.free <- b:
	default:
	}
}
