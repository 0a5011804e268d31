package workloads

import (
	"bytes"
	"encoding/gob"
	"errors"
	"math"
	"math/bits"
	"strconv"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
)

// RequestSample counts a sample of the sent requests by family and operation, so that a
// report can compare them with the workload. It parses the bytes of the requests
// and does not rely on the code that made them. Each worker records into its
// own shard and takes no lock; in steady state, recording allocates nothing.
type RequestSample struct {
	w      *Workload
	oneIn  int
	shards []sampleShard
}

var _ request.Sink = (*RequestSample)(nil)

// sampleShard holds the counts of one worker. Its counts, and those of the types
// in it, are exported for encoding/gob.
type sampleShard struct {
	Samples  int64
	Strange  int64 // requests whose key belongs to no family
	Families []familyCount
	TTLs     []sizeCount // by operation: the times to live that it set, in milliseconds
	reader   resp.CommandReader
	words    [][]byte
	_        [64]byte // padding, because workers write to neighbouring elements
}

// familyCount holds the counts of one family.
type familyCount struct {
	Samples int64
	Ranked  int64     // requests whose keys were chosen by a popularity with fixed ranks
	Logs    float64   // sum of the logarithms of these keys' ranks
	Ranks   binCounts // these requests, by the rank of their key, from 1
	Tags    sizeCount // for each request, the number of keys that share its key's hash tag
	Keys    sizeCount
	Values  sizeCount
}

// NewRequestSample returns a sample for the given number of workers. Each worker
// samples one request in oneIn. The choice is random, so that a regular pattern
// in the load does not distort the sample.
func (w *Workload) NewRequestSample(workers, oneIn int) *RequestSample {
	c := &RequestSample{w: w, oneIn: oneIn, shards: make([]sampleShard, max(workers, 1))}
	for i := range c.shards {
		s := &c.shards[i]
		s.Families = make([]familyCount, len(w.families))
		s.TTLs = make([]sizeCount, len(w.ops))
	}
	return c
}

// Record counts a request if it is in the sample. It leaves out requests that a
// driver has changed, such as a script sent by EVAL.
func (c *RequestSample) Record(worker int, r *request.Request) {
	s := &c.shards[worker]
	if c.w.HasCommands() || int(r.Op) >= len(c.w.load.requests) {
		return
	}
	s.Samples++
	p := c.w.load.requests[r.Op]
	for i := range c.w.families {
		f := &c.w.families[i]
		n, tag, ok := f.match(r.Key())
		if !ok {
			continue
		}
		seen := &s.Families[i]
		seen.Samples++
		seen.Keys.add(r.KeyLen)
		if f.tags != nil && tag < f.tags.tags {
			_, size := f.tags.size(tag)
			seen.Tags.add(int(size))
		}
		ranked, hasRanks := f.popularity.distribution.(rankedDistribution)
		if hasRanks && p.drawsByPopularity(f) && n < f.keys {
			rank := ranked.rankOf(n) + 1
			seen.Ranked++
			seen.Logs += math.Log(float64(rank))
			seen.Ranks[sizeBin(int(rank))]++
		}
		if len(p.calls) == 1 {
			s.countArguments(r, p, f, seen)
		}
		return
	}
	if p.calls[0].misses == 0 {
		s.Strange++
	}
}

// drawsByPopularity reports whether an operation draws its keys by their
// family's popularity. It returns false if the keys may be hot, missing, new or recent, or are derived
// from another key.
func (p *requestProgram) drawsByPopularity(f *family) bool {
	return f.hot == nil && p.calls[0].misses == 0 && !p.insert && p.recent == 0 && !p.follows &&
		(p.shared == 0 || p.shared >= f.numbers())
}

// countArguments counts the value sizes and TTLs in a single-command request.
func (s *sampleShard) countArguments(r *request.Request, p *requestProgram, f *family, seen *familyCount) {
	call := p.calls[0]
	if len(call.steps) == 1 && call.steps[0].kind == argKey {
		return // spares parsing the commonest requests
	}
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
					s.countArgument(r.Op, &call.group[j], words[at], f, seen)
					at++
				}
			}
		case argKeys:
			at += repeated
		case argPairs:
			for range repeated {
				s.countArgument(r.Op, &usualValue, words[at+1], f, seen)
				at += 2
			}
		default:
			s.countArgument(r.Op, step, words[at], f, seen)
			at++
		}
	}
}

// countArgument counts an argument if it is a value or a time to live.
func (s *sampleShard) countArgument(op request.Op, step *step, word []byte, f *family, seen *familyCount) {
	switch step.kind {
	case argValue:
		if !f.counter && !f.hasShapedSizes() && step.sizes == nil {
			seen.Values.add(len(word))
		}
	case argSeconds, argMillis:
		ttl, err := strconv.Atoi(string(word))
		if step.kind == argSeconds {
			ttl *= 1000
		}
		if err == nil {
			s.TTLs[op].add(ttl)
		}
	}
}

// State returns all counts in a form that Add reads. Call it after the workers
// have ended.
func (c *RequestSample) State() ([]byte, error) {
	var text bytes.Buffer
	err := gob.NewEncoder(&text).Encode(c.merged())
	return text.Bytes(), err
}

// Add adds the counts of a sample from another process, which must have used
// the same workload.
func (c *RequestSample) Add(state []byte) error {
	var from sampleShard
	if err := gob.NewDecoder(bytes.NewReader(state)).Decode(&from); err != nil {
		return err
	}
	all := &c.shards[0]
	if len(from.Families) != len(all.Families) || len(from.TTLs) != len(all.TTLs) {
		return errors.New("the sample belongs to a different workload")
	}
	all.merge(&from)
	return nil
}

// sizeCount is a histogram of sizes. It is exact below 16. Above, it has eight
// bins for each power of two.
type sizeCount struct {
	Count, Sum int64
	Low, High  int
	Bins       binCounts
}

// binCounts holds the count of each bin.
type binCounts [sizeBins]uint32

func (c *binCounts) merge(from *binCounts) {
	for i, n := range from {
		c[i] += n
	}
}

const (
	exactSizes = 16
	sizeSteps  = 8
	sizeBins   = exactSizes + 28*sizeSteps
)

// sizeBin returns the bin of a size. Each size below exactSizes has its own
// bin; above, there are sizeSteps bins for each power of two.
func sizeBin(size int) int {
	if size < exactSizes {
		return size
	}
	log := bits.Len(uint(size)) - 1 // 4 at least
	return min(exactSizes+(log-4)*sizeSteps+(size>>(log-3))&(sizeSteps-1), sizeBins-1)
}

// binTop returns the largest size of a bin.
func binTop(bin int) int {
	if bin < exactSizes {
		return bin
	}
	log, step := (bin-exactSizes)/sizeSteps+4, (bin-exactSizes)%sizeSteps
	return (sizeSteps+step+1)<<(log-3) - 1
}

func (c *sizeCount) add(size int) {
	if c.Count == 0 {
		c.Low = size
	}
	c.Count++
	c.Sum += int64(size)
	c.Low, c.High = min(c.Low, size), max(c.High, size)
	c.Bins[sizeBin(size)]++
}

func (c *sizeCount) merge(from *sizeCount) {
	if from.Count == 0 {
		return
	}
	if c.Count == 0 {
		c.Low = from.Low
	}
	c.Count, c.Sum = c.Count+from.Count, c.Sum+from.Sum
	c.Low, c.High = min(c.Low, from.Low), max(c.High, from.High)
	c.Bins.merge(&from.Bins)
}

// quantile returns the size that the given share of all sizes does not exceed.
// The result may be too high by up to an eighth.
func (c *sizeCount) quantile(share float64) int {
	want, seen := int64(math.Ceil(share*float64(c.Count))), int64(0)
	for bin, n := range c.Bins {
		seen += int64(n)
		if seen >= want && seen > 0 {
			return min(binTop(bin), c.High)
		}
	}
	return c.High
}
