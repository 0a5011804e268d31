package workloads

import (
	"math"
	"strconv"
	"time"

	"slotbench/internal/request"
	"slotbench/internal/resp"
)

// Census counts a sample of the sent requests by family and operation, so that a
// report can compare them with the workload. It parses the bytes of the requests
// and does not rely on the code that made them. Each worker records under its
// own number and takes no lock; in steady state, recording allocates nothing.
type Census struct {
	w      *Workload
	oneIn  int
	shards []censusShard
}

var _ request.Sink = (*Census)(nil)

type censusShard struct {
	samples  int64
	strange  int64 // requests whose key no family contains
	families []familyCount
	ops      []opCount
	reader   resp.CommandReader
	words    [][]byte
	_        [64]byte // padding, because workers write to neighbouring elements
}

// familyCount holds the counts of one family.
type familyCount struct {
	samples int64
	ranked  int64     // requests whose keys were chosen by popularity
	logs    float64   // sum of the logarithms of these keys' ranks
	ranks   binCounts // these requests, by the rank of their key, from 1
	tags    sizeCount // for each request, the number of keys that share its key's hash tag
	keys    sizeCount
	values  sizeCount
}

// opCount counts the times to live that one operation set.
type opCount struct {
	ttls           int64
	sum, low, high time.Duration
}

// NewCensus returns a census for the given number of workers. Each worker
// samples one request in oneIn. The choice is random, so that a regular pattern
// in the load does not distort the sample.
func (w *Workload) NewCensus(workers, oneIn int) *Census {
	c := &Census{w: w, oneIn: oneIn, shards: make([]censusShard, max(workers, 1))}
	for i := range c.shards {
		s := &c.shards[i]
		s.families = make([]familyCount, len(w.families))
		s.ops = make([]opCount, len(w.ops))
	}
	return c
}

// Record counts a request if it is in the sample. It leaves out requests that a
// driver has changed, such as a script sent by EVAL.
func (c *Census) Record(worker int, r *request.Request) {
	s := &c.shards[worker]
	if int(r.Op) >= len(c.w.programs) {
		return
	}
	s.samples++
	p := &c.w.programs[r.Op]
	for i := range c.w.families {
		f := &c.w.families[i]
		n, tag, ok := f.match(r.Key())
		if !ok {
			continue
		}
		seen := &s.families[i]
		seen.samples++
		seen.keys.add(r.KeyLen)
		if f.tags != nil && tag < f.tags.tags {
			_, size := f.tags.size(tag)
			seen.tags.add(int(size))
		}
		if p.drawsByPopularity(f) && n < f.keys {
			rank := f.popularity.rankOf(n) + 1
			seen.ranked++
			seen.logs += math.Log(float64(rank))
			seen.ranks[sizeBin(int(rank))]++
		}
		if len(p.calls) == 1 {
			c.countArguments(s, r, p, f, seen)
		}
		return
	}
	s.strange++
}

// drawsByPopularity reports whether an operation draws its keys by their
// family's popularity. It returns false if the keys are new, or are derived
// from another key.
func (p *program) drawsByPopularity(f *family) bool {
	return !p.insert && !p.follows && (p.shared == 0 || p.shared >= f.numbers())
}

// countArguments counts the sizes of values and the times to live of a request
// of one command.
func (c *Census) countArguments(s *censusShard, r *request.Request, p *program, f *family, seen *familyCount) {
	call := &p.calls[0]
	words, size, err := s.reader.Next(r.Frame, s.words[:0])
	s.words = words
	if err != nil || size != len(r.Frame) || len(words) < call.args {
		return
	}
	repeated := 0
	if call.each > 0 {
		repeated = (len(words) - call.args) / call.each
	}
	at := 1
	for i := range call.steps {
		switch step := &call.steps[i]; step.kind {
		case argGroup:
			for range repeated {
				for j := range call.group {
					c.countArgument(s, r.Op, &call.group[j], words[at], f, seen)
					at++
				}
			}
		case argKeys:
			at += repeated
		case argPairs:
			for range repeated {
				c.countArgument(s, r.Op, &pairValue, words[at+1], f, seen)
				at += 2
			}
		default:
			c.countArgument(s, r.Op, step, words[at], f, seen)
			at++
		}
	}
}

// pairValue is the step that writes the values of {pairs}.
var pairValue = step{kind: argValue}

// countArgument counts an argument if it is a value or a time to live.
func (c *Census) countArgument(s *censusShard, op request.Op, step *step, word []byte, f *family, seen *familyCount) {
	unit := time.Millisecond
	switch step.kind {
	case argValue:
		if !f.counter && step.sizes == nil {
			seen.values.add(len(word))
		}
		return
	case argSeconds:
		unit = time.Second
	case argMillis:
	default:
		return
	}
	n, err := strconv.ParseInt(string(word), 10, 64)
	if err != nil {
		return
	}
	life, o := time.Duration(n)*unit, &s.ops[op]
	if o.ttls == 0 {
		o.low = life
	}
	o.ttls++
	o.sum, o.low, o.high = o.sum+life, min(o.low, life), max(o.high, life)
}
