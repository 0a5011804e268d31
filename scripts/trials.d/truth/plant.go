package truth

import (
	"fmt"
	"strings"
	"time"
)

// behaviour is what the proxy plants. A zero field plants nothing. Its times
// count from the first read that the proxy sees.
type behaviour struct {
	delay time.Duration // added to every answer; it keeps no other command waiting
	limit float64       // commands a second; the others queue

	clockStall  time.Duration // nothing is served for this long
	clockPeriod time.Duration // at the end of each period

	workStall time.Duration // nothing is served for this long
	workEvery int           // after this number of commands

	slow      time.Duration // added to some answers; it keeps no other command waiting
	slowShare float64

	missShare float64 // share of the reads that find no key

	errorShare float64 // share of the commands that get an error reply
	evicts     bool    // the real server has room for only a part of the keys

	oneStall      time.Duration // nothing is served for this long, once,
	oneStallAfter int           // after this number of commands

	outage   time.Duration // all connections break, and new ones are reset, for this long
	outageAt time.Duration
}

// String lists what is planted.
func (b behaviour) String() string {
	var parts []string
	add := func(planted bool, format string, args ...any) {
		if planted {
			parts = append(parts, fmt.Sprintf(format, args...))
		}
	}
	add(b.delay > 0, "delay %v", b.delay)
	add(b.limit > 0, "limit %.0f/s", b.limit)
	add(b.clockStall > 0, "stall %v every %v", b.clockStall, b.clockPeriod)
	add(b.workStall > 0, "stall %v every %d commands", b.workStall, b.workEvery)
	add(b.slow > 0, "%.2g %% slower by %v", 100*b.slowShare, b.slow)
	add(b.missShare > 0, "%.0f %% misses", 100*b.missShare)
	add(b.errorShare > 0, "%.2g %% errors", 100*b.errorShare)
	add(b.evicts, "eviction")
	add(b.oneStall > 0, "one stall of %v", b.oneStall)
	add(b.outage > 0, "outage %v", b.outage)
	return strings.Join(parts, ", ")
}

// outageMargin is the time before and after an outage in which nothing stalls.
// A stall next to the outage would lengthen it in the eyes of a client.
const outageMargin = time.Second

// nearOutage reports whether a stall at this time would touch the outage.
func (b behaviour) nearOutage(at time.Duration) bool {
	return b.outage > 0 && at > b.outageAt-outageMargin && at < b.outageAt+b.outage+outageMargin
}

// broken reports whether the outage breaks a command that is under way from one
// time to another.
func (b behaviour) broken(from, to time.Duration) bool {
	return b.outage > 0 && to >= b.outageAt && from < b.outageAt+b.outage
}

// plant is a server with one queue that has a behaviour. It reads no clock: the
// proxy passes it the real time, and the model a simulated one.
type plant struct {
	behaviour
	free      time.Duration // when the server has finished the commands so far
	commands  int
	slowOwed  float64 // slow commands and misses are spread evenly, so that their shares are exact
	missOwed  float64
	errorOwed float64
}

// serve returns when a command is answered, and whether it misses. Commands
// must be passed in the order of their arrival.
func (p *plant) serve(arrived time.Duration, read bool) (answered time.Duration, miss bool) {
	p.free = max(p.free, arrived)
	if p.clockStall > 0 && !p.nearOutage(p.free) {
		if left := p.clockPeriod - p.free%p.clockPeriod; left <= p.clockStall {
			p.free += left
		}
	}
	if p.limit > 0 {
		p.free += seconds(1 / p.limit)
	}
	p.commands++
	if p.workStall > 0 && p.commands%p.workEvery == 0 && !p.nearOutage(p.free) {
		p.free += p.workStall
	}
	if p.commands == p.oneStallAfter {
		p.free += p.oneStall
	}
	answered = p.free + p.delay
	if falls(&p.slowOwed, p.slowShare) {
		answered += p.slow
	}
	return answered, read && falls(&p.missOwed, p.missShare)
}

// fails reports whether the next command gets an error reply.
func (p *plant) fails() bool { return falls(&p.errorOwed, p.errorShare) }

// falls adds a share to what is owed, and reports whether a whole one is due.
func falls(owed *float64, share float64) bool {
	*owed += share
	if *owed < 1 {
		return false
	}
	*owed--
	return true
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }
