package workloads

import (
	"slices"
	"time"

	"slotbench/internal/load/request"
)

// Refill imitates an application that fills its cache. It returns a function
// that makes the SET for a key which a GET did not find. The key gets the value
// that it has in the preload, with a time to live if its family or the workload's
// SETs have one. The function returns false if the read was not a GET. If
// preloaded is true, it also returns false for keys that the preload does not
// write.
//
// The requests use the last operation in Ops and the stream request.FillStream.
// Each worker must pass its own index.
func (w *Workload) Refill(workers int, preloaded bool) func(worker int, missed, next *request.Request) bool {
	streams := make([]*stream, workers)
	for i := range streams {
		streams[i] = w.newStream(w.load, 0)
		streams[i].stream = request.FillStream
	}
	lifetimes := make([]*lifetime, len(w.families))
	for i := range w.families {
		lifetimes[i] = w.fillTTL(&w.families[i])
	}
	return func(worker int, missed, next *request.Request) bool {
		if int(missed.Op) >= len(w.ops) || w.ops[missed.Op].Command != "GET" || !isUnchecked(missed.Form) {
			return false
		}
		key := missed.Key()
		for i := range w.families {
			f := &w.families[i]
			n, _, ok := f.match(key)
			if !ok {
				continue
			}
			isPreloaded := !f.absent && !w.spec.StartEmpty && n < f.keys
			if f.elements.kind != String || (preloaded && !isPreloaded) {
				return false
			}
			streams[worker].refill(f, n, lifetimes[i], missed, next)
			next.Op = w.preloadOp()
			return true
		}
		return false
	}
}

// fillTTL returns the time to live of the keys that Refill writes in a family, or nil.
func (w *Workload) fillTTL(f *family) *lifetime {
	if ttl, _ := parseTTL(w.spec.Families[f.index].writeTTL()); ttl.high > 0 {
		return &ttl
	}
	for _, p := range w.load.picks {
		call := p.request.calls[0]
		if ttl := call.keyTTL(); ttl != nil && p.familyOf(call) == f && slices.Contains([]string{"SET", "SETEX", "PSETEX"}, call.verb) {
			return ttl
		}
	}
	return nil
}

// fills reports whether a SET follows a request that finds no key.
func (w *Workload) fills(r *requestProgram) bool {
	return w.fillsMisses && w.ops[r.op].Command == "GET" && isUnchecked(r.form)
}

// isUnchecked reports whether requests with a form, which may be nil, take any reply.
func isUnchecked(f *request.Form) bool {
	if f == nil {
		return true
	}
	expects := f.Step != nil && f.Step.Expects != nil
	return !expects && f.Check == nil && f.Script == ""
}

// refill makes the SET of the key that a request did not find.
func (s *stream) refill(f *family, n int64, ttl *lifetime, missed, r *request.Request) {
	number := uint64(f.first + n)
	s.random.reset(s.program.seed, forPreload, number)
	s.seq = number + 1
	s.frame = r.Frame[:0]
	if ttl == nil {
		s.frame = append(s.frame, "*3\r\n$3\r\nSET\r\n"...)
	} else {
		s.frame = append(s.frame, "*5\r\n$3\r\nSET\r\n"...)
	}
	s.bulk(missed.Key())
	r.KeyLen = missed.KeyLen
	r.KeyAt = len(s.frame) - len("\r\n") - r.KeyLen
	s.value(f, n, &usualValue, r.KeyAt, r.KeyLen)
	if ttl != nil {
		s.frame = append(s.frame, "$2\r\nPX\r\n"...)
		s.number(ttl.draw(&s.random, time.Millisecond))
	}
	s.label(r, &requestProgram{write: true})
	r.Slot = missed.Slot
	r.Frame, s.frame = s.frame, nil
}
