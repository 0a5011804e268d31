package results

import (
	"errors"
	"fmt"
	"math"

	"github.com/klauspost/compress/zstd"

	"slotbench/internal/load/request"
)

// stateVersion is the version of the format in which State writes a recorder's
// content. It is the first byte. Increase it when the format changes.
const stateVersion = 9

// maxStateBytes is the largest size of a State after decompression.
const maxStateBytes = 1 << 30

// errState is returned for input that is not a valid encoding of a recorder.
var errState = errors.New("results: not a recorder state of this version")

// Options returns the options of the recorder.
func (r *Recorder) Options() RecorderOptions { return r.options }

// Sampled returns the sink that receives the sampled requests, or nil if there
// is none.
func (r *Recorder) Sampled() request.Sink { return r.options.Sampled }

// Align sets the beginning of the time series. Without it, the series begins
// when the first request was due. Several machines must call it with the same
// instant, so that their series have the same intervals. Call it before recording
// anything.
func (r *Recorder) Align(begin int64) {
	r.series.mu.Lock()
	defer r.series.mu.Unlock()
	r.series.begun, r.series.begin = true, begin
}

// State returns the recorder's whole content in a form that Add reads. The
// workers must have ended.
func (r *Recorder) State() ([]byte, error) {
	sum := r.merge(r.parts())
	c := &codec{text: []byte{stateVersion}}
	c.shard(sum)
	r.series.mu.Lock()
	c.series(&r.series)
	r.series.mu.Unlock()
	has := r.options.TagsOneIn > 0
	c.bool(&has)
	if has {
		tags := newTagSketch(r.options.TagsOneIn, 0)
		for _, s := range r.shards {
			tags.merge(s.tags)
		}
		c.tags(tags)
	}
	packer, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		return nil, err
	}
	return packer.EncodeAll(c.text, nil), packer.Close()
}

// Add adds the content of a recorder in another process, as State returned it.
// Both must have the same options. Afterwards the results are the same as if
// this recorder had recorded all requests.
//
// nodes[i] is this recorder's number for the other recorder's node i. nil means
// that the numbers are the same.
func (r *Recorder) Add(state []byte, nodes []int) (err error) {
	unpacker, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxStateBytes))
	if err != nil {
		return err
	}
	defer unpacker.Close()
	text, err := unpacker.DecodeAll(state, nil)
	if err != nil {
		return fmt.Errorf("%w: %w", errState, err)
	}
	if len(text) == 0 || text[0] != stateVersion {
		return errState
	}
	c := &codec{text: text, at: 1, reads: true}
	from, other := newShard(&r.options, 0), series{}
	other.init(int64(r.options.Interval))
	c.shard(from)
	c.series(&other)
	has := false
	tags := from.tags
	c.bool(&has)
	if has && tags != nil {
		c.tags(tags)
	}
	if c.bad || c.at != len(c.text) || has != (r.options.TagsOneIn > 0) || len(from.ops) != len(r.options.Ops) {
		return errState
	}
	if from.nodes, err = renumbered(from.nodes, nodes); err != nil {
		return err
	}
	if err := r.series.add(&other); err != nil {
		return err
	}
	r.windows.restsUnknown = true
	own := r.shards[0]
	r.settle(own)
	own.add(from)
	if own.tags != nil {
		own.tags.merge(tags)
	}
	own.publish()
	return nil
}

// renumbered returns the nodes in the order of this recorder's numbers.
// numbers[i] is the new number of node i.
func renumbered(nodes []nodeShard, numbers []int) ([]nodeShard, error) {
	if numbers == nil {
		return nodes, nil
	}
	most := -1
	for i := range nodes {
		if i >= len(numbers) || numbers[i] < 0 || numbers[i] > math.MaxInt16 {
			return nil, fmt.Errorf("results: node %d of the added state has no valid node number in this recorder", i)
		}
		most = max(most, numbers[i])
	}
	into := shard{}
	into.grow(most + 1)
	for i := range nodes {
		into.nodes[numbers[i]].merge(&nodes[i])
	}
	return into.nodes, nil
}

// add adds another series, which must have begun at the same time. It merges
// intervals until those of both series have the same length.
func (t *series) add(from *series) error {
	if from.used == 0 {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.begun {
		t.begun, t.begin = true, from.begin
	}
	if t.begin != from.begin {
		return fmt.Errorf("results: the added time series begins at %d ns, want %d", from.begin, t.begin)
	}
	for t.width < from.width {
		t.coarsen()
	}
	for from.width < t.width {
		from.coarsen()
	}
	if from.width != t.width {
		return errors.New("results: the added time series has an incompatible interval length")
	}
	t.used = max(t.used, from.used)
	t.total.merge(from.total)
	for i, s := range from.spans[:from.used] {
		s.moveTo(t.span(i))
	}
	return nil
}

// progress holds the current figures of a recorder, in this or another process.
type progress struct {
	requests, errors, lag int64
	conditional           int64 // as in Live
	until, width          int64 // end and length of the last complete interval; 0: there is none
	succeeded             int64 // successful requests in that interval
	last, total           *coarseDist
	names                 liveNames
}

func (c *codec) progress(p *progress) {
	c.int(&p.requests, &p.errors, &p.conditional, &p.lag, &p.until, &p.width, &p.succeeded)
	c.coarse(p.last)
	c.coarse(p.total)
	c.liveTallies(&p.names.ops)
	c.liveTallies(&p.names.iterations)
}

// ownProgress returns the progress of this process, and the hit ratio of its
// last complete interval. The caller must hold r.series.mu for as long as it
// uses the result.
func (r *Recorder) ownProgress() (p *progress, hitRatio *float64) {
	t := &r.series
	// Use the span before the newest one, because some workers have not yet
	// added their part to the newest.
	last := max(0, t.used-2)
	s := t.span(last)
	p = &progress{succeeded: s.succeeded, last: s.response, total: t.total}
	if t.used > 0 {
		p.until, p.width = t.begin+int64(last+1)*t.width, t.width
	}
	// The spans of a long run are minutes old. The log is newer, but includes other processes.
	if u := t.unlogged; u != nil && u.latest != nil && u.latestStart+t.step > p.until && len(r.remote) == 0 {
		s = u.latest
		p = &progress{until: u.latestStart + t.step, width: t.step, succeeded: s.succeeded, last: s.response, total: t.total}
	}
	for _, s := range r.parts() {
		p.requests += s.live.requests.Load()
		p.errors += s.live.errors.Load()
		p.conditional += s.live.conditional.Load()
		p.lag = max(p.lag, s.live.lag.Load())
	}
	return p, s.reads.ratio()
}

// News returns the progress of a recording, so that it can be sent to another
// process. That process passes it to Hear. News may be called at any time.
func (r *Recorder) News() []byte {
	r.series.mu.Lock()
	defer r.series.mu.Unlock()
	own, _ := r.ownProgress()
	own.names = r.series.names
	c := &codec{text: []byte{stateVersion}}
	c.progress(own)
	return c.text
}

// Hear stores another process's progress, as returned by News, and replaces any
// earlier report from that process. Live and LiveResponse include the stored
// progress.
func (r *Recorder) Hear(from int, news []byte) error {
	if len(news) == 0 || news[0] != stateVersion {
		return errState
	}
	c := &codec{text: news, at: 1, reads: true}
	p := &progress{last: newCoarseDist(), total: newCoarseDist()}
	c.progress(p)
	if c.bad {
		return errState
	}
	r.series.mu.Lock()
	defer r.series.mu.Unlock()
	r.remote[from] = p
	return nil
}

// Forget deletes the stored progress of a process. Call it once Add has merged
// the process's complete State. LiveByName keeps what was last heard, since a State lacks that.
func (r *Recorder) Forget(from int) {
	r.series.mu.Lock()
	defer r.series.mu.Unlock()
	if p := r.remote[from]; p != nil {
		r.series.names.merge(&p.names)
	}
	delete(r.remote, from)
}

// Edges returns the segment boundaries set so far, as due times.
func (r *Recorder) Edges() []int64 {
	w := &r.windows
	edges := make([]int64, w.set.Load())
	for i := range edges {
		edges[i] = w.edges[i].Load()
	}
	return edges
}

// FollowEdges adopts another recorder's segment boundaries, as returned by its
// Edges method. It may be called while workers record.
func (r *Recorder) FollowEdges(edges []int64) {
	w := &r.windows
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := int(w.set.Load()); i < min(len(edges), len(w.edges)); i++ {
		w.edges[i].Store(edges[i])
		w.times[i] = edges[i]
		w.set.Store(int32(i + 1))
	}
}
