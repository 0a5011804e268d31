package replay

import "errors"

// Share makes this machine number index of several that replay the trace together: it
// runs the streams i for which i%of == index. Each machine reads the whole trace, so that
// the requests do not depend on the number of machines. Call Share before Start.
//
// With Options.Clients, the machines may start different numbers of streams. Each number
// must be divisible by the number of machines, so that client c always runs on machine c%of.
func (t *Trace) Share(index, of int) { t.index, t.of = index, of }

// owns reports whether this machine runs the given stream.
func (t *Trace) owns(stream int) bool { return t.of == 0 || stream%t.of == t.index }

// Reading holds the progress of a trace on one of the machines that share it.
type Reading struct {
	Counts Counts
	Ops    []string
	Fault  string // error that ended the reading early, or ""
}

// Reading returns the progress so far.
func (t *Trace) Reading() Reading {
	counts, err := t.Counts()
	r := Reading{Counts: counts, Ops: t.Ops()}
	if err != nil {
		r.Fault = err.Error()
	}
	return r
}

// Take adds the counts of another machine to a trace that this machine does not
// read. All machines read the same files, so their faults count only once.
func (t *Trace) Take(r Reading) {
	t.mu.Lock()
	defer t.mu.Unlock()
	all, c := &t.counts, &r.Counts
	t.ended.Store(c.Ended && (t.ended.Load() || !t.taken))
	t.taken = true
	all.Format = c.Format
	all.Dealt += c.Dealt
	all.Read, all.SpanNanos = max(all.Read, c.Read), max(all.SpanNanos, c.SpanNanos)
	all.OutOfOrder, all.Crowded = max(all.OutOfOrder, c.OutOfOrder), max(all.Crowded, c.Crowded)
	if c.Bad > all.Bad {
		all.Bad, all.Faults = c.Bad, c.Faults
	}
	for kind, n := range c.Skipped {
		all.Skipped[kind] = max(all.Skipped[kind], n)
	}
	for _, d := range c.Departures {
		if row := all.departure(d); d.Requests > row.Requests {
			*row = d
		}
	}
	for how, n := range c.Altered {
		all.Altered[how] = max(all.Altered[how], n)
	}
	t.late.Add(c.Late)
	t.lateNanos.Store(max(t.lateNanos.Load(), c.LateNanos))
	if len(r.Ops) > len(t.ops) {
		t.ops = r.Ops
	}
	if t.err == nil && r.Fault != "" {
		t.err = errors.New(r.Fault)
	}
}
