package results

// progress holds the current figures of a recorder, in this or another process.
type progress struct {
	requests, errors, lag int64
	until, width          int64 // end and length of the last complete interval; 0: there is none
	succeeded             int64 // successful requests in that interval
	last, total           *coarseDist
}

func (c *codec) progress(p *progress) {
	c.int(&p.requests, &p.errors, &p.lag, &p.until, &p.width, &p.succeeded)
	c.coarse(p.last)
	c.coarse(p.total)
}

// ownProgress returns the progress of this process, and the hit ratio of its
// last complete interval. The caller holds r.series.mu while it uses the
// progress.
func (r *Recorder) ownProgress() (p *progress, hitRatio *float64) {
	t := &r.series
	// Use the span before the newest one, because some workers have not yet
	// added their part to the newest.
	last := max(0, t.used-2)
	s := t.spans[last]
	p = &progress{succeeded: s.succeeded, last: s.response, total: t.total}
	if t.used > 0 {
		p.until, p.width = t.begin+int64(last+1)*t.width, t.width
	}
	for _, s := range r.parts() {
		p.requests += s.live.requests.Load()
		p.errors += s.live.errors.Load()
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
	c := &codec{text: []byte{stateVersion}}
	c.progress(own)
	return c.text
}

// Hear stores the progress that the News of another process returned. It
// replaces the earlier progress of that process. Live and LiveResponse include
// it.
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

// Forget deletes the stored progress of a process. Call it when Add has taken
// over the process's complete State.
func (r *Recorder) Forget(from int) {
	r.series.mu.Lock()
	defer r.series.mu.Unlock()
	delete(r.remote, from)
}

// Edges returns the due times at which the recorder has divided the run into
// segments until now.
func (r *Recorder) Edges() []int64 {
	w := &r.windows
	edges := make([]int64, w.set.Load())
	for i := range edges {
		edges[i] = w.edges[i].Load()
	}
	return edges
}

// FollowEdges divides the run at the same times as another recorder, whose
// Edges returned edges. It may be called while workers record.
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
