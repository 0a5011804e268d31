package latency

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/resp"
	"slotbench/targets"
	"slotbench/targets/wire"
)

// The limits of a pinger.
const (
	// replyTimeout is above the 5 s after which a server with a slow script answers BUSY.
	replyTimeout = 10 * time.Second
	// drainTime is the longest wait for replies after the last PING.
	drainTime = 5 * time.Second
	// maxInFlight lets PINGs leave on schedule until the first of them times out.
	maxInFlight = 2 * MaxRate * int(replyTimeout/time.Second)
)

// pinger sends the PINGs of one node, with a driver of its own. A driver for the whole
// cluster would send the requests for an unreachable node to another one.
type pinger struct {
	driver *wire.Driver
	log    pingLog
	// If there are keys, a pipeline that reads each of them takes the place of a PING. It waits
	// for the slowest thread. One command with all keys would need them in one slot.
	keys []string
	form request.Form
}

// newPinger returns a pinger for a server. portable is as in wire.Options.
func newPinger(server redisclient.Options, keys []string, portable bool) (*pinger, error) {
	access := targets.Access{
		Addrs:    []string{server.Addr},
		Username: server.Username, Password: server.Password, NewPassword: server.NewPassword,
		TLS: server.TLS, NamePerNode: server.NamePerNode, KeysOnly: server.KeysOnly,
	}
	driver, err := wire.New(access, nil, wire.Options{Portable: portable, Timeout: replyTimeout, GoneAfter: 2 * MaxDuration})
	return &pinger{driver: driver, keys: keys, form: request.Form{Answers: len(keys)}}, err
}

// Next implements request.Source. If the user may not run PING, it sends HELLO, which no
// ACL forbids: ten refusals a second would raise alarms.
func (p *pinger) Next(r *request.Request) bool {
	r.Frame = r.Frame[:0]
	r.Form = nil
	switch {
	case len(p.keys) > 0 && (p.log.keysRefused == "" || p.log.keysRefused == "MOVED"): // the other keys may have stayed
		for _, key := range p.keys {
			r.Frame = resp.AppendCommand(r.Frame, "EXISTS", key)
		}
		r.Form = &p.form
	case p.log.forbidden:
		r.Frame = resp.AppendCommand(r.Frame, "HELLO", "2")
	default:
		r.Frame = resp.AppendCommand(r.Frame, "PING")
	}
	return true
}

// run sends PINGs from origin on, for a duration or until ctx ends.
func (p *pinger) run(ctx context.Context, origin time.Time, duration time.Duration, due request.Schedule) error {
	defer p.log.endOutage(0)
	_, err := p.driver.Run(ctx, request.Load{
		Streams:     []request.Stream{{Source: p, Schedule: due}},
		Connections: 1,
		Pipeline:    maxInFlight,
		Start:       origin,
		Nanos:       int64(duration),
		DrainNanos:  int64(drainTime),
		Sink:        &p.log,
	})
	return err
}

// schedule divides time into equal intervals, and chooses a random moment in each. A
// fixed period would lock onto the server's timer, and Poisson arrivals would leave long
// gaps. This way, every stall of two intervals delays a PING.
type schedule struct {
	intervalNanos int64
	random        *rand.Rand
	passed        int64 // the number of intervals
}

// seed makes the schedules the same in every measurement.
const seed = 1

func newSchedule(node, perSecond int) *schedule {
	return &schedule{intervalNanos: int64(time.Second) / int64(perSecond), random: rand.New(rand.NewPCG(seed, uint64(node)))}
}

// Next implements request.Schedule.
func (s *schedule) Next() int64 {
	s.passed++
	return (s.passed-1)*s.intervalNanos + s.random.Int64N(s.intervalNanos)
}

// ping is the outcome of one PING.
type ping struct {
	sentNanos int64 // since the origin
	tookNanos int64
	failed    bool
}

// lateNanos is the probe's own delay from which a PING counts as late.
const lateNanos = int64(100 * time.Millisecond)

// pingLog records the PINGs of one node, and passes them on to the diagnosis.
//
// Latency runs from when the probe woke up to send a PING. No PING waits for an earlier
// one, so that hides no stall of the server; it only leaves out the probe's own timer.
//
// An error such as BUSY comes quickly, but is no fast answer. A failed PING therefore
// counts as waiting until the end of its outage.
type pingLog struct {
	node      int
	sink      request.Sink
	pings     []ping
	outages   []Outage
	late      int
	forbidden bool              // the user may not run PING
	failing   []request.Request // the PINGs of the present outage

	keyReads    int
	keysRefused string // the class of the latest error that concerned the keys, and not the node's health
}

// Record implements request.Sink.
func (l *pingLog) Record(_ int, r *request.Request) {
	timed := request.Request{Due: max(r.Due, r.Ready), Outcome: r.Outcome}
	if timed.Due-r.Due > lateNanos {
		l.late++
	}
	switch readsKeys := r.Form != nil; {
	case readsKeys && r.Status.Succeeded():
		l.keyReads += r.Form.Answers
	case readsKeys && slices.Contains([]string{"NOPERM", "MOVED", "ERR"}, r.Err):
		l.keysRefused = r.Err
		timed.Status = request.OK
	case r.Err == "NOPERM": // it has waited for the main thread as a PONG does
		l.forbidden = true
		timed.Status = request.OK
	}
	timed.Node = int16(l.node)
	l.sink.Record(0, &timed)
	if !timed.Status.Succeeded() {
		l.failing = append(l.failing, timed)
		return
	}
	l.endOutage(timed.ResponseNanos())
	l.pings = append(l.pings, ping{sentNanos: timed.Due, tookNanos: timed.ResponseNanos()})
}

// endOutage records the present outage, if there is one. It has lasted until its last
// failure, and at least as much longer as the next reply took.
func (l *pingLog) endOutage(nextReplyNanos int64) {
	if len(l.failing) == 0 {
		return
	}
	from, until := l.failing[0].Due, int64(0)
	var errors []string
	for _, r := range l.failing {
		from = min(from, r.Due)
		until = max(until, r.Due, r.Done)
		if class := errorClass(r.Outcome); !slices.Contains(errors, class) {
			errors = append(errors, class)
		}
	}
	until += nextReplyNanos
	l.outages = append(l.outages, Outage{
		AtSeconds: time.Duration(from).Seconds(),
		Millis:    float64(until-from) / 1e6,
		Pings:     len(l.failing),
		Errors:    errors,
	})
	for _, r := range l.failing {
		l.pings = append(l.pings, ping{sentNanos: r.Due, tookNanos: until - r.Due, failed: true})
	}
	l.failing = l.failing[:0]
}

// errorClass names the way in which a PING failed.
func errorClass(o request.Outcome) string {
	if o.Err == "" {
		return targets.ClassTimeout // the measurement ended before the reply came
	}
	return o.Err
}

// sharedSink lets the drivers of all nodes record as one worker.
type sharedSink struct {
	mu   sync.Mutex
	sink request.Sink
}

// Record implements request.Sink.
func (s *sharedSink) Record(worker int, r *request.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sink.Record(worker, r)
}
