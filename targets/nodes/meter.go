package nodes

import (
	"context"
	"sync"
	"time"

	"slotbench/internal/base/await"
)

// Meter measures the requests that are sent to nodes under a context. The zero value is
// ready for use, and a nil Meter measures nothing.
type Meter struct {
	mu      sync.Mutex
	cost    Cost
	busy    time.Duration // for which nodes have worked since the last rest
	atBreak time.Duration // busy at the last break
	payload time.Duration // the most that the keys of the next request can take
	ended   time.Time     // of the last request
	fastest time.Duration // of all requests; it stands for the time on the network
	waits   int           // requests, without those that began before an earlier one had ended

	settled time.Time // when owed was last brought up to date
	owed    time.Duration
}

// Cost is what some work has waited for.
type Cost struct {
	Trips  int           // round trips, one after the other; those that overlap count once
	Rested time.Duration // to leave the nodes to their clients
}

type meterKey struct{}

// WithMeter returns a context whose requests m measures, in place of any other Meter.
func WithMeter(ctx context.Context, m *Meter) context.Context {
	return context.WithValue(ctx, meterKey{}, m)
}

func meterOf(ctx context.Context) *Meter {
	m, _ := ctx.Value(meterKey{}).(*Meter)
	return m
}

// Cost returns the cost so far.
func (m *Meter) Cost() Cost {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.cost
}

// request notes that a command is sent now. The caller calls done when it has the reply.
func (m *Meter) request(command []any) (done func()) {
	if m == nil {
		return func() {}
	}
	trips := 1
	if command[0] == "MIGRATE" { // the source asks the destination in turn
		trips = 2
	}
	before := m.Cost().Trips
	began := time.Now()
	return func() { m.note(before, trips, began, time.Now()) }
}

// onNetwork returns a function that says how long the requests from now on, and some more, have
// been on the network at least.
func (m *Meter) onNetwork() func(more int) time.Duration {
	if m == nil {
		return func(int) time.Duration { return 0 }
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	before := m.waits
	return func(more int) time.Duration {
		m.mu.Lock()
		defer m.mu.Unlock()
		return time.Duration(m.waits-before+more) * m.fastest
	}
}

// What a request takes beyond these limits, the node or this program has spent on others.
// Resting for that too would slow the moves most where a busy cluster needs them.
const (
	longestRequest = time.Millisecond     // without keys to move; CLUSTER NODES takes a fifth
	longestPerByte = 50 * time.Nanosecond // of work; small keys take 35 ns on a slow machine
)

// carry notes the work, as workOf counts it, of the next request.
func (m *Meter) carry(work int64) {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.payload = time.Duration(work) * longestPerByte
}

// note adds a request of some round trips, which began after others.
func (m *Meter) note(before, trips int, began, ended time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	took := ended.Sub(began)
	if m.fastest == 0 || took < m.fastest {
		m.fastest = took
	}
	if !began.Before(m.ended) {
		m.waits++
	}
	m.cost.Trips = max(m.cost.Trips, before+trips)
	m.busy += max(0, min(took-time.Duration(trips)*m.fastest, ended.Sub(m.ended), longestRequest+m.payload))
	m.payload = 0
	m.ended = ended
}

// The limits of what rests carry forward.
const (
	restCredit  = 2 * time.Millisecond // a timer is late by about a millisecond
	longestRest = time.Second          // a longer one, after a big key, helps no client
)

// due returns how long to rest, so that the nodes have worked for a share of the time.
func (m *Meter) due(now time.Time, share float64) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.settled.IsZero() {
		m.owed += time.Duration(float64(m.busy)/share) - now.Sub(m.settled)
	}
	m.owed = min(max(m.owed, -restCredit), longestRest)
	m.settled = now
	m.busy, m.atBreak = 0, 0
	return m.owed
}

// rest waits for as long as is due. A share of 0 sets no limit.
func (m *Meter) rest(ctx context.Context, share float64) error {
	if m == nil || share == 0 {
		return nil
	}
	return m.pause(ctx, m.due(time.Now(), share))
}

// Between two batches, a node serves one request of each client. So a client that sends one
// after the other falls behind, until there is a break. Full rests would keep a large slot
// open for twice as long; what the breaks leave owed is rested after it.
const (
	longestStreak = 16 * time.Millisecond
	streakBreak   = 4 * time.Millisecond
)

// dueBreak returns streakBreak if the nodes have worked for longestStreak without one, or else 0.
func (m *Meter) dueBreak() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.busy-m.atBreak < longestStreak {
		return 0
	}
	m.atBreak = m.busy
	return streakBreak
}

// breakStreak takes a break if one is due.
func (m *Meter) breakStreak(ctx context.Context) error {
	if m == nil {
		return nil
	}
	return m.pause(ctx, m.dueBreak())
}

func (m *Meter) pause(ctx context.Context, wait time.Duration) error {
	if wait <= 0 {
		return nil
	}
	began := time.Now()
	err := await.Pause(ctx, wait)
	m.add(Cost{Rested: time.Since(began)})
	return err
}

func (m *Meter) add(c Cost) {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.cost.Trips += c.Trips
	m.cost.Rested += c.Rested
}
