package sim

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"
)

// run holds the state that the simulations of both control planes have in common.
type run struct {
	options   Options
	random    *rand.Rand
	now       time.Duration // virtual time
	queue     queue         // the future events
	latency   time.Duration // shortest delay of a message; most take up to twice as long
	nodeIDs   []string      // by index of the process
	events    []entry       // for the transcript
	violation *Violation    // the broken invariant, which ends the run; nil: none
	result    Result
}

// entry is a line of a transcript.
type entry struct {
	at        time.Duration
	who       string
	from      string // the sender of a message
	heartbeat bool   // the message is a ping or a pong
	text      string
}

func newRun(o Options, stream uint64) run {
	return run{options: o, random: rand.New(rand.NewPCG(o.Seed, stream))}
}

// advance runs the simulation for up to the given duration, passing each event
// to the happen callback. At the given interval it polls the enough callback,
// which may be nil, and returns true as soon as that returns true.
func (r *run) advance(most, every time.Duration, happen func(e event), enough func() bool) bool {
	for end := r.now + most; r.now < end && r.violation == nil; {
		stop := min(end, r.now+every)
		for e, more := r.queue.next(stop); more; e, more = r.queue.next(stop) {
			r.now = e.at
			happen(e)
			if r.violation != nil {
				return false
			}
		}
		r.now = stop
		if enough != nil && enough() {
			return true
		}
	}
	return false
}

// upTo returns a random duration shorter than limit.
func (r *run) upTo(limit time.Duration) time.Duration {
	return time.Duration(r.random.Int64N(int64(limit)))
}

// processName returns the name of a process in transcripts.
func processName(index int) string { return "n" + strconv.Itoa(index) }

// say adds an event to the transcript. p is the process that the event concerns,
// or nil.
func (r *run) say(p fmt.Stringer, format string, args ...any) {
	if !r.options.Record {
		return
	}
	who := "–"
	if p != nil {
		who = p.String()
	}
	r.events = append(r.events, entry{at: r.now, who: who, text: r.shorten(fmt.Sprintf(format, args...))})
}

// shorten replaces the nodes' ids in text with their short names.
func (r *run) shorten(text string) string {
	for i, id := range r.nodeIDs {
		text = strings.ReplaceAll(text, id, processName(i))
	}
	return text
}

// heading returns the first line of a transcript.
func (r *run) heading(timeout time.Duration) string {
	return fmt.Sprintf("%d nodes, node timeout %v, messages take %v and more\n", len(r.nodeIDs), timeout, r.latency)
}

// end returns the result of the run. It calls transcript if events were recorded.
func (r *run) end(transcript func() string) Result {
	r.result.Violation, r.result.Length = r.violation, r.now
	if r.options.Record {
		r.result.Transcript = transcript()
	}
	return r.result
}
