package engine

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"slotbench/cmd/loadgen/engine/machine"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
)

// The limits of a turn.
const (
	MinTurn = 5 * time.Millisecond
	MaxTurn = 10 * time.Second
)

// warmupTurns is the number of turns at the beginning that do not count. They warm
// up the systems, and show how long the cold beginning of a turn lasts.
const warmupTurns = 8

// Turns lets several runs send their measured loads in turns. On a shared
// machine, disturbances then affect all of them alike. Each run is a side. The
// turns form groups: in each group, every side has one turn, in a random order.
// The first turn begins when all sides are ready.
type Turns struct {
	length time.Duration
	order  []int           // the side that has each turn
	starts []chan struct{} // a channel for each side; it receives a message when the side's turn begins
	broken chan struct{}   // closed if a side leaves before its last turn
	over   chan struct{}   // closed after the last turn of all sides
	at     int             // index of the current turn; only the side that has the turn changes it
	cold   *coldStart

	mu      sync.Mutex
	missing int            // number of sides that are not ready yet
	servers []int          // pids of the servers of all sides that are ready
	noise   *machine.Watch // finds disturbances during the turns of all sides; nil: not watched
	began   time.Time      // when the first turn began; the origin of the noise Watch's timestamps
}

// errLeft ends a run because another side left before its last turn.
var errLeft = errors.New("the other system's run ended early")

// Next returns the turns for the next runs. Each turn lasts length, and each
// side measures for the duration given by measured. Next carries over what
// earlier runs learned about the cold beginning of a turn. For the first runs,
// t is nil.
func (t *Turns) Next(sides int, length, measured time.Duration, seed uint64) *Turns {
	next := &Turns{
		length: length, missing: sides, broken: make(chan struct{}), over: make(chan struct{}),
		order: turnOrder(sides, warmupTurns+max(1, int((measured+length/2)/length)), seed),
		cold:  &coldStart{length: int64(length), sides: make([]positions, sides)},
	}
	if t != nil && t.length == length {
		next.cold = t.cold
	}
	for range sides {
		next.starts = append(next.starts, make(chan struct{}, 1))
	}
	return next
}

// turnOrder returns the side that has each turn. Each group contains all sides,
// in a new random order.
func turnOrder(sides, groups int, seed uint64) []int {
	random := rand.New(rand.NewPCG(seed, turnStream))
	order := make([]int, 0, sides*groups)
	for range groups {
		order = append(order, random.Perm(sides)...)
	}
	return order
}

// turnStream keeps the turn order independent of other random sequences that
// use the same seed.
const turnStream = 0x7475726e

// Seat lets one side take part in the turns.
type Seat struct {
	*Turns
	side    int
	left    int       // number of turns that this side still has
	moments turnNoise // when this side's turns were disturbed
}

// Seat returns the Seat of a side. The caller must call Leave after the run.
func (t *Turns) Seat(side int) *Seat {
	return &Seat{Turns: t, side: side, left: len(t.order) / len(t.starts)}
}

// ready reports that the side is ready for its first turn. The caller passes
// the pids of the side's servers. The last side to become ready starts one
// Watch for all sides, so that the Watch does not mistake any side's servers
// for a disturbance.
func (s *Seat) ready(servers []int, watch func(servers []int) *machine.Watch) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.servers = append(s.servers, servers...)
	if s.missing--; s.missing > 0 {
		return
	}
	s.noise, s.began = watch(s.servers), time.Now()
	if s.noise != nil {
		s.noise.Begin(s.began)
	}
	s.starts[s.order[0]] <- struct{}{}
}

// take waits until the side's next turn begins.
func (s *Seat) take(ctx context.Context) error {
	select {
	case <-s.starts[s.side]:
		return nil
	case <-s.broken:
		return errLeft
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// pass ends the side's turn and begins the next one.
func (s *Seat) pass() {
	s.left--
	s.at++
	if s.at < len(s.order) {
		s.starts[s.order[s.at]] <- struct{}{}
		return
	}
	s.noise.End()
	close(s.over)
}

// watched waits for the last turn of all sides, and returns the Watch that ran
// during the turns. It returns nil if there was none, or if a side left early.
func (s *Seat) watched(ctx context.Context) *machine.Watch {
	select {
	case <-s.over:
		return s.noise
	case <-s.broken:
	case <-ctx.Done():
	}
	return nil
}

// Leave reports that a side's run has ended. If the side still had turns left,
// Leave ends the turns of all sides.
func (s *Seat) Leave() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.left == 0 {
		return
	}
	select {
	case <-s.broken:
	default:
		s.noise.End()
		close(s.broken)
	}
}

// coldStart collects response times by their position in a turn. Requests take
// longer at the beginning of a turn, because caches are cold and connections
// were idle.
type coldStart struct {
	length int64       // length of a turn in nanoseconds
	sides  []positions // one for each side; only the side that has the turn changes its own
}

// positions divides a turn into pieces, and adds up the response times of the
// requests that were due in each piece.
type positions [pieces]struct{ nanos, requests float64 }

// merge adds the response times of another distribution.
func (p *positions) merge(from *positions) {
	for i := range p {
		p[i].nanos += from[i].nanos
		p[i].requests += from[i].requests
	}
}

// The division of a turn into pieces, and the limits for finding its cold
// beginning.
const (
	pieces      = 50
	coldExcess  = 0.10 // a piece is cold if its response time exceeds the usual one by more than this share
	coldAtMost  = 0.20 // the cold beginning is at most this share of the turn
	fewInPieces = 20   // a piece with fewer requests is ignored
)

// add adds the response time of a request. length is the length of the turn.
func (p *positions) add(length int64, r *request.Request) {
	if r.Due < 0 || r.Due >= length || !r.Status.Succeeded() {
		return
	}
	piece := &p[r.Due*pieces/length]
	piece.nanos += float64(r.ResponseNanos())
	piece.requests++
}

// nanos returns how long the cold beginning of a turn lasts. It takes the
// maximum over all sides, so that every side leaves out the same amount.
func (c *coldStart) nanos() int64 {
	longest := 1
	for i := range c.sides {
		longest = max(longest, c.sides[i].cold())
	}
	return int64(longest) * c.length / pieces
}

// cold returns the number of pieces that form the cold beginning. In these
// pieces, requests took longer than the median of the pieces in the second half
// of the turn. The result is at least 1, because in a closed loop all clients
// begin at the same time.
func (p *positions) cold() int {
	var warm []float64
	for _, piece := range p[pieces/2:] {
		if piece.requests >= fewInPieces {
			warm = append(warm, piece.nanos/piece.requests)
		}
	}
	usual := lists.Median(warm)
	n := 1
	for ; n < int(coldAtMost*pieces); n++ {
		if p[n].requests < fewInPieces || p[n].nanos/p[n].requests <= (1+coldExcess)*usual {
			break
		}
	}
	return n
}
