package latency

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app/diagnosis"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/nodeidentity"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
)

// server is a node that is being measured.
type server struct {
	member inspect.Member
	pinger *pinger

	info  serverinfo.Info // INFO server, or HELLO if the user may not run that; may be nil
	wrong error           // the address leads to another node, so it is not measured

	threads threadKeys

	// The longest question before the measurement.
	asked, answered time.Time
	gaveUp          bool
}

// open checks that the address leads to the node, and connects the pinger. A node that
// is down is no error, since it may return during the measurement.
func (s *server) open(ctx context.Context, portable, pingOnly bool) error {
	client := redisclient.New(s.member.Options)
	defer client.Close()
	asked := time.Now()
	info, err := inspect.Over(client).Info(ctx, "server")
	s.info = info
	if time.Since(asked) > s.answered.Sub(s.asked) {
		s.asked = asked
		s.answered = time.Now()
		deadline, _ := ctx.Deadline()
		s.gaveUp = err != nil && !s.answered.Before(deadline)
	}
	if wrong, is := errors.AsType[nodeidentity.WrongNode](err); is {
		s.wrong = wrong
		return nil
	}
	if redisclient.HasCode(err, "NOPERM") {
		s.info = helloInfo(ctx, client)
	} else if info.Traits().KeysByThread && !pingOnly {
		s.threads = findThreadKeys(ctx, client, info, s.member.Slots)
	}
	if s.pinger, err = newPinger(s.member.Options, s.threads.keys, portable); err != nil {
		return fmt.Errorf("%s: %w", s.member.Addr, err)
	}
	s.pinger.driver.Connect(ctx, 1)
	return nil
}

// watched returns the node for the diagnosis, which needs a connection of its own.
func (s *server) watched() diagnosis.Node {
	options := s.member.Options
	options.Timeout = diagnosis.ReplyLimit
	return diagnosis.Node{Addr: options.Addr, Client: redisclient.New(options), Product: s.info.Traits()}
}

// The first reply also takes the round trips of TCP, TLS and the login, and the lookup of a name.
// A wait for it counts as a stall if it is longer than these can be.
const (
	setupTrips = 10
	setupTime  = 250 * time.Millisecond
)

// firstWait returns for how long the node was stalled when it was first asked, or 0. origin is
// that of its PINGs.
func (s *server) firstWait(origin time.Time) time.Duration {
	pings := s.pinger.log.pings
	if len(pings) == 0 || (s.gaveUp && pings[0].failed) { // that is an outage
		return 0
	}
	wait := s.answered.Sub(s.asked)
	if first := pings[0]; s.gaveUp && time.Duration(first.tookNanos) > setupTime {
		wait = origin.Sub(s.asked) + time.Duration(first.sentNanos+first.tookNanos)
	}
	trip := slices.Min(lists.Map(pings, func(p ping) time.Duration { return time.Duration(p.tookNanos) }))
	if wait < setupTime+setupTrips*trip {
		return 0
	}
	return wait
}

func (s *server) close() {
	if s.pinger != nil {
		_ = s.pinger.driver.Close()
	}
}
