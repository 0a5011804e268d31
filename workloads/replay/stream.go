package replay

import (
	"math/rand/v2"
	"sync"

	"slotbench/internal/base/hash"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
)

// record describes a request in a batch.
type record struct {
	due        int64
	number     uint64 // number of the request in the whole replay, from 1
	at         int32  // position of the head in the batch's bytes; the tail follows the head
	head, tail int32
	keyAt      int32 // position in the head
	keyLen     int32
	valueBytes int32 // -1 if there is no value
	slot       slot.Slot
	op         uint8
	write      bool
	sender     request.Sender
	form       *request.Form
}

// batch holds consecutive requests of one stream.
type batch struct {
	records []record
	bytes   []byte
}

func (b *batch) add(r *renderer, rec record) {
	rec.at = int32(len(b.bytes))
	b.bytes = append(append(b.bytes, r.head...), r.tail...)
	rec.head, rec.tail = int32(len(r.head)), int32(len(r.tail))
	rec.keyAt, rec.keyLen, rec.valueBytes, rec.slot = int32(r.keyAt), int32(r.keyLen), int32(r.valueBytes), r.slot
	b.records = append(b.records, rec)
}

// batchSize is how much a batch holds.
type batchSize struct{ records, bytes int }

// takeBatch returns an empty batch. Growing step by step would take several times its memory, so
// a new one gets the expected size at once, and an eighth more for chance.
func (t *Trace) takeBatch(expected batchSize) *batch {
	if b, ok := t.free.Get().(*batch); ok {
		return b
	}
	return &batch{
		records: make([]record, 0, expected.records+expected.records/8),
		bytes:   make([]byte, 0, expected.bytes+expected.bytes/8),
	}
}

// release makes a batch available again after all its requests were sent.
func (t *Trace) release(b *batch) {
	t.queued.Add(-int64(len(b.records)))
	t.queuedBytes.Add(-int64(len(b.bytes)))
	b.records, b.bytes = b.records[:0], b.bytes[:0]
	t.free.Put(b)
	select {
	case t.room <- struct{}{}:
	default:
	}
}

// Stream is one logical stream of a replay. Only one goroutine may use it.
type Stream struct {
	trace  *Trace
	number int32

	mu    sync.Mutex
	inbox []*batch // guarded by mu

	batch       *batch
	at          int
	sender      request.Sender // of the latest request
	timed       bool           // whether the stream has a schedule
	dueReturned bool           // whether the schedule has already returned the due time of the next request
	polled      int64          // time of the latest poll that the schedule returned
}

var _ request.RecordedSource = (*Stream)(nil)

// Sender returns who sent the request that Next has made last.
func (s *Stream) Sender() request.Sender { return s.sender }

func (s *Stream) push(b *batch) {
	s.mu.Lock()
	s.inbox = append(s.inbox, b)
	s.mu.Unlock()
}

// head returns the stream's next request, or nil if it is not in the queue yet.
func (s *Stream) head() *record {
	for s.batch == nil || s.at == len(s.batch.records) {
		if s.batch != nil {
			s.trace.release(s.batch)
			s.batch = nil
		}
		s.mu.Lock()
		if len(s.inbox) == 0 {
			s.mu.Unlock()
			return nil
		}
		s.batch, s.at = s.inbox[0], 0
		s.inbox = append(s.inbox[:0], s.inbox[1:]...)
		s.mu.Unlock()
	}
	return &s.batch.records[s.at]
}

// Schedule returns the due times of the stream's requests. If the next request
// has not been read yet, the schedule returns the time for another attempt.
// Next then makes a request without a frame.
func (s *Stream) Schedule() request.Schedule {
	s.timed = true
	return (*streamSchedule)(s)
}

type streamSchedule Stream

// Next returns the due time of the next request. If that request has not been
// read yet, it returns the time of the next attempt.
func (c *streamSchedule) Next() int64 {
	s, t := (*Stream)(c), c.trace
	ended := t.ended.Load() // must be read before looking for requests
	if r := s.head(); r != nil {
		s.dueReturned = true
		if late := s.polled - r.due; late > 0 {
			t.late.Add(1)
			for old := t.lateNanos.Load(); late > old && !t.lateNanos.CompareAndSwap(old, late); old = t.lateNanos.Load() {
			}
		}
		return r.due
	}
	s.dueReturned = false
	if !ended {
		s.polled = max(t.horizon.Load(), s.polled+pollNanos)
	}
	return s.polled
}

// Next makes the stream's next request. The request has no frame if the caller
// has to try again later. Next returns false at the end of the trace.
func (s *Stream) Next(r *request.Request) bool {
	ended := s.trace.ended.Load() // must be read before looking for requests
	rec := s.head()
	if rec == nil && ended {
		return false
	}
	if rec == nil || s.timed && !s.dueReturned {
		r.Frame = r.Frame[:0]
		return true
	}
	s.dueReturned = false
	from := int(rec.at)
	head, tail := s.batch.bytes[from:from+int(rec.head)], s.batch.bytes[from+int(rec.head):from+int(rec.head+rec.tail)]
	r.Op, r.Write, r.Slot = request.Op(rec.op), rec.write, rec.slot
	r.Stream, r.Seq = s.number, rec.number
	r.KeyAt, r.KeyLen = int(rec.keyAt), int(rec.keyLen)
	r.Form = rec.form
	s.sender = rec.sender
	r.Frame = append(r.Frame[:0], head...)
	if rec.valueBytes >= 0 {
		s.trace.value(r, int(rec.valueBytes), rec.number)
	}
	r.Frame = append(r.Frame, tail...)
	s.at++
	return true
}

// Values are slices of a pool of random bytes, as in other workloads.
const (
	// maxNumberBytes is the size up to which values are generated as decimal numbers.
	// The trace may increment such values, and any 18 digits fit into an
	// integer.
	maxNumberBytes = 18
	// stampStream is the stream number in every stamp of a replay. A stamp's
	// sequence number is the request's number in the whole replay, so that stamps
	// do not depend on the number of streams.
	stampStream = 0
)

func newPool(seed uint64) []byte {
	return request.NewPool(rand.NewPCG(seed, 0x76616C7565))
}

// value appends a value, which depends only on the seed and the request's
// number.
func (t *Trace) value(r *request.Request, size int, number uint64) {
	draw := hash.SplitMix(t.options.Seed ^ hash.SplitMix(number))
	if size <= maxNumberBytes {
		for range size {
			r.Frame = append(r.Frame, byte('1'+draw%9)) // not 0, because a number must not begin with it
			draw /= 9
		}
		return
	}
	start := len(r.Frame)
	for left := size; left > 0; left -= request.ChunkBytes {
		offset := draw % request.PoolBytes
		draw = hash.SplitMix(draw)
		r.Frame = append(r.Frame, t.pool[offset:offset+uint64(min(left, request.ChunkBytes))]...)
	}
	if size >= request.StampBytes {
		request.PutStamp(r.Frame[start:], r.Key(), stampStream, number)
	}
}
