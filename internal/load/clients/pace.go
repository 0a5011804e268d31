package clients

import (
	"context"
	"sync"
	"time"
)

// The limits of a Pace.
const (
	// leastOpening handshakes with an RSA key of 4096 bits occupy a Redis for about maxOpeningDelay.
	leastOpening = 8
	// mostOpening is half of Redis's default tcp-backlog. The rest is left to other clients.
	mostOpening = 256
	// maxRise is the most that a round adds to the limit, and so to the queue. Doubling overshot to
	// a queue of 0.37 s at the most distant server of TestPace.
	maxRise = 16
	// maxOpeningDelay is the time beyond the fastest opening that shows a queue at the server. The
	// queue can grow to a few times that before it shows, and must stay below half a second.
	maxOpeningDelay = 50 * time.Millisecond
)

// Pace limits how many connections to one server are being opened at a time, because the
// server's other clients wait behind their handshakes. The limit rises with each round of
// connections that open about as fast as the fastest, and falls with each round that queues.
// Distance delays all of them alike, so it does not lower the limit.
//
// Several goroutines may share a Pace.
type Pace struct {
	turn  chan struct{} // holds a token while a caller of Open waits for room
	freed chan struct{} // wakes that caller

	mu      sync.Mutex
	opening int
	limit   float64
	reached int // the highest value of opening
	fastest time.Duration
	last    time.Duration
	opened  int64
}

// NewPace returns the pace for a server of which nothing is known.
func NewPace() *Pace {
	return &Pace{limit: leastOpening, turn: make(chan struct{}, 1), freed: make(chan struct{}, 1)}
}

// Restart returns to the lowest limit, for connections whose opening may take other steps.
func (p *Pace) Restart() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.limit = leastOpening
	p.reached = 0
	p.fastest = 0
}

// Begin reports whether a connection may be opened now. If so, End must follow.
func (p *Pace) Begin() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.opening >= int(p.limit) {
		return false
	}
	p.opening++
	p.reached = max(p.reached, p.opening)
	return true
}

// End records how long an attempt took, and whether it has opened its connection.
func (p *Pace) End(took time.Duration, opened bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.opening--
	select {
	case p.freed <- struct{}{}:
	default:
	}
	if !opened {
		return
	}
	p.opened++
	p.last = took
	if p.fastest == 0 || took < p.fastest {
		p.fastest = took
	}
	step := min(1, maxRise/p.limit)
	switch {
	case took > p.fastest+maxOpeningDelay:
		p.limit = max(leastOpening, p.limit-step/2) // less, so that jitter alone does not keep it down
	case int(p.limit) < 2*p.reached: // a few connections say nothing about many
		p.limit = min(mostOpening, p.limit+step)
	}
}

// Opened returns the number of connections that were opened, and the time that the last one took.
func (p *Pace) Opened() (count int64, last time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.opened, p.last
}

// Open waits until a connection may be opened, and calls dial.
func Open[Conn any](ctx context.Context, p *Pace, dial func() (Conn, error)) (conn Conn, err error) {
	if err := p.await(ctx); err != nil {
		return conn, err
	}
	began := time.Now()
	conn, err = dial()
	p.End(time.Since(began), err == nil)
	return conn, err
}

// await waits until Begin succeeds.
func (p *Pace) await(ctx context.Context) error {
	select {
	case p.turn <- struct{}{}:
		defer func() { <-p.turn }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	for !p.Begin() {
		select {
		case <-p.freed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}
