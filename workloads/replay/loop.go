package replay

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/rdb"
)

const (
	maxLoopBytes = 256 << 20 // of the logs in memory; the rest is left out
	lineBytes    = 320       // memory of a line and its pipeline, without the arguments
	argBytes     = 40        // memory of an argument, without its text
	newKeyBytes  = 100       // what a server needs for a key, without its name and value
)

// Loop holds MONITOR logs in memory, with their end joined to their beginning, so that
// Copies can play them from any point. It never changes.
type Loop struct {
	Counts Counts // of one round
	Whole  bool   // the logs fit into memory

	options   Options
	cluster   bool
	clients   int // of one copy
	pipelines []pipeline
	times     []int64 // of the pipelines, from the first; ascending
	requests  []int64 // the times of the requests that have a latency
	nanos     int64   // the length of a round

	written  map[string]*writtenKey // by recorded name
	expired  [][]byte               // those among them that change only by expiring
	lastRead map[string]int64       // the time at which each key is last read
	stateful bool                   // a connection blocks, subscribes or watches, so clients cannot share it
}

// writtenKey describes a key that the logs change, or read after it has expired.
type writtenKey struct {
	bytes     int64 // an estimate of its memory
	restored  bool  // an RDB file has it
	ttlMillis int64 // there
}

// NewLoop reads the files, which must have a Survey.
func NewLoop(ctx context.Context, o Options, cluster bool) (*Loop, error) {
	l := &Loop{options: o, cluster: cluster, clients: o.Survey.Clients, written: map[string]*writtenKey{}, lastRead: map[string]int64{}}
	var lines, size int64
	err := o.walk(ctx, visitor{bad: func(*input, fault) error { return nil }, pipeline: func(p *pipeline) error {
		if size > maxLoopBytes {
			return errEnough
		}
		l.add(p)
		lines += int64(len(p.lines))
		size += int64(len(p.bytes) + len(p.args)*argBytes + len(p.lines)*lineBytes)
		return nil
	}})
	if l.Whole = err == nil; !l.Whole && !errors.Is(err, errEnough) {
		return nil, err
	}
	if l.stateful {
		l.reuseConnections()
	}
	o.Limit = lines
	if err := l.timeRequests(ctx, o); err != nil {
		return nil, err
	}
	last := len(l.times) - 1
	if len(l.requests) == 0 || l.times[last] == 0 {
		return nil, errors.New("the log is too short to have a rate")
	}
	l.nanos = l.times[last] + max(1, l.times[last]/int64(last)) // the mean gap joins the ends
	if l.Whole && l.options.Limit == 0 {
		l.nanos = max(l.nanos, o.RecordedNanos)
	}
	return l, o.walkDumps(ctx, dumpVisitor{key: func(_ *rdb.Skimmer, e *rdb.Entry, ttlMillis int64) error {
		if ttlMillis > 0 && ttlMillis <= (l.lastRead[string(e.Key)]-o.Survey.FirstNanos)/1e6 && l.written[string(e.Key)] == nil {
			l.written[string(e.Key)] = &writtenKey{}
			l.expired = append(l.expired, bytes.Clone(e.Key))
		}
		if key := l.written[string(e.Key)]; key != nil {
			key.bytes = max(key.bytes, int64(e.MemoryBytes))
			key.restored = true
			key.ttlMillis = ttlMillis
		}
		return nil
	}})
}

// add keeps a copy of a pipeline.
func (l *Loop) add(p *pipeline) {
	kept := pipeline{client: bytes.Clone(p.client), lines: slices.Clone(p.lines)}
	for i := range kept.lines {
		line := &kept.lines[i]
		line.args = lists.Map(line.args, bytes.Clone)
		line.keys = slices.Clone(line.keys)
		if line.refusal() == "" {
			l.addLine(line)
		}
	}
	at := int64(0)
	if n := len(l.times); n > 0 {
		at = max(l.times[n-1], p.nanos()-l.pipelines[0].nanos())
	}
	l.pipelines = append(l.pipelines, kept)
	l.times = append(l.times, at)
}

func (l *Loop) addLine(line *line) {
	l.stateful = l.stateful || line.blocks() || line.role == roleSubscribe || line.name == "WATCH"
	size := lists.SumOf(line.args, func(arg []byte) int { return len(arg) })
	for _, k := range line.keys {
		name := string(line.args[k.Arg])
		if !k.Effect.Has(keyspec.Writes) {
			l.lastRead[name] = line.nanos
			continue
		}
		if l.written[name] == nil {
			l.written[name] = &writtenKey{}
		}
		l.written[name].bytes = max(l.written[name].bytes, int64(newKeyBytes+size/len(line.keys)))
	}
}

// reuseConnections gives each client the name of one that has ended, if there is any. An
// application that connects for each web request then needs only a few connections for a copy.
func (l *Loop) reuseConnections() {
	waits := func(line line) bool { return line.refusal() == "" && (line.blocks() || line.role == roleSubscribe) }
	ends := map[string]int{} // the last pipeline of each client; one that waits never ends
	for i, p := range l.pipelines {
		if slices.ContainsFunc(p.lines, waits) {
			i = len(l.pipelines)
		}
		ends[string(p.client)] = max(ends[string(p.client)], i)
	}
	names := map[string][]byte{}
	var free [][]byte
	l.clients = 0
	for i := range l.pipelines {
		p := &l.pipelines[i]
		recorded := string(p.client)
		switch _, named := names[recorded]; {
		case named:
		case len(free) > 0:
			names[recorded] = free[0]
			free = free[1:]
		default:
			names[recorded] = p.client
			l.clients++
		}
		if p.client = names[recorded]; ends[recorded] == i {
			free = append(free, p.client)
		}
	}
	l.options.Clients = min(l.options.Clients, l.clients*l.options.Amplify)
}

// timeRequests plays one round without sending it.
func (l *Loop) timeRequests(ctx context.Context, o Options) error {
	o.Speed = 1
	o.Amplify = 1
	t := New(o)
	var last uint64
	err := t.each(ctx, l.cluster, func(r *request.Request, sender request.Sender) bool {
		if sender.Use == request.Prompt && r.Seq != last { // pieces have the same number
			l.requests = append(l.requests, r.Due)
		}
		last = r.Seq
		return true
	})
	l.Counts, _ = t.Counts() // each has returned the error
	return err
}

// changes reports whether copies need keys or channels of their own.
func (l *Loop) changes() bool { return l.options.Survey.Changes || len(l.written) > 0 }

// PerSec returns the mean rate as recorded.
func (l *Loop) PerSec() float64 { return float64(len(l.requests)) * 1e9 / float64(l.nanos) }

// before returns how many of the times lie before a point, which may be in any round.
func (l *Loop) before(times []int64, nanos int64) int64 {
	n, _ := slices.BinarySearch(times, nanos%l.nanos)
	return nanos/l.nanos*int64(len(times)) + int64(n)
}

// nth returns a pipeline of any round, and its time.
func (l *Loop) nth(n int64) (p *pipeline, nanos int64) {
	round, i := n/int64(len(l.times)), n%int64(len(l.times))
	return &l.pipelines[i], round*l.nanos + l.times[i]
}
