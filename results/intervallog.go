package results

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"math"
	"slices"
)

// IntervalsFile is the name of the file in a run's folder that grows during the measurement.
const IntervalsFile = "intervals.jsonl"

// intervalsVersion is the version of that file's format (docs/reference/record-format.md).
const intervalsVersion = 1

// logHeader is the first line of an IntervalsFile.
type logHeader struct {
	Version         int             `json:"intervals_version"`
	IntervalSeconds float64         `json:"interval_seconds"`
	Record          json.RawMessage `json:"record"` // as it was before the measurement
}

// logLine is any further line. It has one of its fields.
type logLine struct {
	Interval *loggedInterval `json:"interval,omitempty"`
	Memory   *MemoryPoint    `json:"memory,omitempty"`
}

// loggedInterval holds requests that ended in one interval. A worker hands them over with
// its next request, so an idle one may add another line for the same interval later.
type loggedInterval struct {
	AtSeconds  float64 `json:"at_seconds"`
	Seconds    float64 `json:"seconds"`
	Requests   int64   `json:"requests"` // successful requests
	Errors     int64   `json:"errors"`
	Redirected int64   `json:"redirected"`
	BytesOut   int64   `json:"bytes_out"`
	BytesIn    int64   `json:"bytes_in"`
	Hits       int64   `json:"hits"`
	Misses     int64   `json:"misses"`
	Undecided  int64   `json:"undecided,omitempty"`
	Unanswered int64   `json:"unanswered,omitempty"`
	LagMaxUS   float64 `json:"lag_max_us"`
	P50US      float64 `json:"p50_us,omitempty"`
	P99US      float64 `json:"p99_us,omitempty"`
	P999US     float64 `json:"p999_us,omitempty"`
	MaxUS      float64 `json:"max_us,omitempty"`
	// Response is a coarseDist as the codec writes it. An HDR histogram would have to be
	// compressed during the measurement.
	Response []byte `json:"response"`
	// Operations is only in the lines of StreamIntervals, and in no file.
	Operations []byte `json:"operations,omitempty"`
}

// maxUnlogged is the largest number of intervals that wait for a slow disk; they take 32 MB.
const maxUnlogged = 1024

var errLogBehind = errors.New("the disk does not keep up")

// unlogged holds the intervals that an IntervalLog has yet to write. series.mu guards it.
type unlogged struct {
	spans   map[int64]*span // by their start
	free    []*span
	err     error // why some intervals are missing
	streams bool  // see StreamIntervals

	latest      *span // the newest interval that was written; nil: none
	latestStart int64
}

// at returns the interval that begins at start, or nil if too many wait.
func (u *unlogged) at(start int64) *span {
	into := u.spans[start]
	switch last := len(u.free) - 1; {
	case into != nil:
	case len(u.spans) >= maxUnlogged:
		u.err = errLogBehind
		return nil
	case last >= 0:
		into = u.free[last]
		u.free = u.free[:last]
	default:
		into = newSpan()
	}
	u.spans[start] = into
	return into
}

// add adds a worker's records to the interval that begins at start.
func (u *unlogged) add(p *workerSpan, start int64) {
	into := u.at(start)
	if into == nil {
		return
	}
	into.spanCounts.merge(p.spanCounts)
	for op := range p.ops {
		into.response.merge(p.ops[op].response)
		if u.streams && p.ops[op].requests > 0 {
			into.streamed.add(op, &p.ops[op])
		}
	}
}

// release takes back an interval that was written.
func (u *unlogged) release(s *span, start int64) {
	if u.latest == nil || start > u.latestStart {
		s, u.latest = u.latest, s
		u.latestStart = start
	}
	if s != nil {
		s.spanCounts = spanCounts{}
		s.response.reset()
		s.streamed.reset()
		u.free = append(u.free, s)
	}
}

// IntervalLog writes every interval of a Recorder in the format of an IntervalsFile, however
// long the load runs. The workers never wait for its writer. After an error, it writes
// nothing more, so that the file has no hole. One goroutine at a time may use it.
type IntervalLog struct {
	w       io.Writer
	series  *series
	waiting []int64 // starts of the intervals that the next Flush writes
	text    bytes.Buffer
	err     error
}

// LogIntervals returns a log that writes to w. Call it before anything is recorded. rec
// describes the run, and is normalised as by Marshal.
func (r *Recorder) LogIntervals(w io.Writer, rec *Record) *IntervalLog {
	l := &IntervalLog{w: w, series: &r.series}
	header := logHeader{Version: intervalsVersion, IntervalSeconds: r.options.Interval.Seconds()}
	header.Record, l.err = Marshal(rec)
	l.append(header)
	r.series.mu.Lock()
	defer r.series.mu.Unlock()
	r.series.unlogged = &unlogged{spans: map[int64]*span{}}
	return l
}

func (l *IntervalLog) append(line any) {
	if l.err == nil {
		l.err = json.NewEncoder(&l.text).Encode(line)
	}
}

// AddMemory adds a reading of the servers' memory to the next Flush.
func (l *IntervalLog) AddMemory(p MemoryPoint) { l.append(logLine{Memory: &p}) }

// Add merges whole lines of another process's log into this one. Its recorder must have
// the same interval, and be aligned at 0. If that log has failed, this one fails too. Any
// goroutine may call Add, which never waits for the writer.
func (l *IntervalLog) Add(lines []byte, failure error) {
	t := l.series
	t.mu.Lock()
	defer t.mu.Unlock()
	u := t.unlogged
	u.err = cmp.Or(u.err, failure)
	part := newSpan()
	for text := range bytes.Lines(lines) {
		line, err := readLine(text, part)
		u.err = cmp.Or(u.err, err)
		if u.err != nil || line.Interval == nil {
			continue
		}
		if into := u.at((int64(line.Interval.AtSeconds*1e9) + t.step/2) / t.step * t.step); into != nil {
			part.moveTo(into)
		}
	}
}

// Flush writes the intervals that had ended at the previous call. All busy workers have
// added their parts since. It returns the log's first error.
func (l *IntervalLog) Flush() error {
	l.write(math.MaxInt64)
	l.list()
	return l.err
}

// Finish writes the remaining intervals. Call it after Recorder.Result, with the end of
// the load on the run clock.
func (l *IntervalLog) Finish(end int64) error {
	l.list()
	l.write(end)
	return l.err
}

func (l *IntervalLog) list() {
	t := l.series
	t.mu.Lock()
	defer t.mu.Unlock()
	l.waiting = slices.Sorted(maps.Keys(t.unlogged.spans))
	l.err = cmp.Or(l.err, t.unlogged.err)
}

func (l *IntervalLog) write(end int64) {
	t := l.series
	for _, start := range l.waiting {
		t.mu.Lock()
		s := t.unlogged.spans[start]
		delete(t.unlogged.spans, start)
		t.mu.Unlock()
		l.append(logLine{Interval: s.logged(start-t.begin, max(0, min(start+t.step, end)-start))})
		t.mu.Lock()
		t.unlogged.release(s, start)
		t.mu.Unlock()
	}
	l.waiting = nil
	if l.err == nil {
		_, l.err = l.text.WriteTo(l.w)
	}
}

func (s *span) logged(atNanos, nanos int64) *loggedInterval {
	var c codec
	c.coarse(s.response)
	return &loggedInterval{
		AtSeconds: float64(atNanos) / 1e9, Seconds: float64(nanos) / 1e9,
		Requests: s.succeeded, Errors: s.errors, Redirected: s.redirected, Unanswered: s.response.unanswered,
		BytesOut: s.bytesOut, BytesIn: s.bytesIn,
		Hits: s.reads.hits, Misses: s.reads.misses, Undecided: s.reads.undecided,
		P50US: s.response.micros(50), P99US: s.response.micros(99), P999US: s.response.micros(99.9),
		MaxUS: float64(s.response.max) / 1e3, LagMaxUS: float64(s.lag) / 1e3,
		Response: c.text, Operations: s.streamed.encode(),
	}
}
