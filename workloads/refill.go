package workloads

import (
	"cmp"
	"time"

	"slotbench/internal/request"
)

// Refill imitates an application that fills its cache. It returns a function
// that makes the SET for a key which a GET did not find. The key gets the value
// that it has in the preload, with a time to live if the workload's own SETs
// give it one. The function returns false if the read was not a GET. If
// preloaded is true, it also returns false for keys that the preload does not
// write.
//
// The operation of the requests is the last one in Ops, and their stream is
// request.FillStream. Each worker must use its own number.
func (w *Workload) Refill(workers int, preloaded bool) func(worker int, missed, next *request.Request) bool {
	writers := make([]*writer, workers)
	for i := range writers {
		writers[i] = &writer{w: w, stream: request.FillStream, random: newRandom(w.seed, forPreload, uint64(i))}
	}
	lifetimes := make([]*lifetime, len(w.families))
	for _, pick := range w.picks {
		if w.ops[pick.op].Command == "SET" {
			lifetimes[pick.family] = cmp.Or(lifetimes[pick.family], w.programs[pick.op].calls[0].ttl)
		}
	}
	return func(worker int, missed, next *request.Request) bool {
		if int(missed.Op) >= len(w.programs) || w.ops[missed.Op].Command != "GET" || missed.Form != nil {
			return false
		}
		key := missed.Key()
		for i := range w.families {
			f := &w.families[i]
			n, _, ok := f.match(key)
			if !ok {
				continue
			}
			if f.elements.kind != String || preloaded && (f.absent || w.spec.StartEmpty || n >= f.keys) {
				return false
			}
			writers[worker].refill(f, n, lifetimes[i], missed, next)
			return true
		}
		return false
	}
}

// refill makes the SET of the key that a request did not find.
func (m *writer) refill(f *family, n int64, ttl *lifetime, missed, r *request.Request) {
	number := uint64(f.first + n)
	m.random.reset(m.w.seed, forPreload, number)
	m.seq = number + 1
	m.frame = r.Frame[:0]
	if ttl == nil {
		m.frame = append(m.frame, setHead...)
	} else {
		m.frame = append(m.frame, expiringSetHead...)
	}
	key := missed.Key()
	m.length(len(key))
	r.KeyAt, r.KeyLen = len(m.frame), len(key)
	m.frame = append(append(m.frame, key...), '\r', '\n')
	m.value(f, nil, r.KeyAt, r.KeyLen)
	if ttl != nil {
		m.frame = append(m.frame, "$2\r\nPX\r\n"...)
		m.ttl(ttl, time.Millisecond)
	}
	r.Op, r.Write, r.Stream, r.Seq, r.Form, r.Slot = m.w.preloadOp(), true, m.stream, m.seq, nil, missed.Slot
	r.Frame, m.frame = m.frame, nil
}

const expiringSetHead = "*5\r\n$3\r\nSET\r\n"
