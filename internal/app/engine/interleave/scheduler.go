package interleave

import (
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/app/engine/machine"
)

// The limits of a slice.
const (
	MinLength = 5 * time.Millisecond
	MaxLength = 10 * time.Second
)

// The slices at the beginning do not count. They warm up the systems, and show
// how long the cold beginning of a slice lasts.
const (
	warmupSlices     = 8
	warmupTime       = 400 * time.Millisecond // long slices need fewer, but at least fewWarmups
	fewWarmups       = 2
	wholeWarmupSlice = 250 * time.Millisecond // the length of these slices before whole runs
)

// Plan describes the slices of one start.
type Plan struct {
	Sides    []string      // the names of the sides
	Length   time.Duration // of a slice
	Measured time.Duration // the sum of a side's measured slices; if that is one slice, it is a whole run
	// Fixed is true if the user chose the length. Scheduler that prove too short
	// then go on, and the records say so. Otherwise they end at once.
	Fixed bool
	Why   string // why shorter slices were given up, or ""
	// WatchHoldup is called when a slice begins. The function that it returns
	// reports for how long the machine held up the slice's last answers. If it
	// is nil, the system is blamed for every delay.
	WatchHoldup func(servers []int, length time.Duration) (end func() time.Duration)
}

// count returns the number of measured slices of a side.
func (p *Plan) count() int { return max(1, int((p.Measured+p.Length/2)/p.Length)) }

// Whole reports whether each side is measured in one piece.
func (p *Plan) Whole() bool { return p.count() == 1 }

// warmups returns the number and the length of the slices that warm a side up.
func (p *Plan) warmups() (int, time.Duration) {
	if p.Whole() {
		return fewWarmups, min(p.Length, wholeWarmupSlice)
	}
	return min(warmupSlices, max(fewWarmups, int(warmupTime/p.Length))), p.Length
}

// Scheduler decides which side has the next slice, for one start of all sides.
type Scheduler struct {
	plan   Plan
	order  []int           // the side that has each slice
	starts []chan struct{} // a channel for each side; it receives a message when the side's slice begins
	broken chan struct{}   // closed if the slices end early
	over   chan struct{}   // closed after the last slice of all sides
	at     atomic.Int64    // index of the current slice

	// Only the side that has the slice uses these fields.
	cold     *coldStart
	fit      *sliceFit
	tooShort *TooShort
	cut      bool // tooShort has ended the slices; set before broken is closed

	mu      sync.Mutex
	missing int            // number of sides that are not ready yet
	servers []int          // pids of the servers of all sides that are ready
	noise   *machine.Watch // finds disturbances during the slices of all sides; nil: not watched
	began   time.Time      // when the first slice began; the origin of the noise Watch's timestamps
}

// ErrTooShort ends the slices of all sides if they are too short for one.
var ErrTooShort = errors.New("the time slices are too short")

var errLeft = errors.New("the other system's run ended early")

// Next returns the slices for the next runs. It carries over what earlier runs
// learned about slices of the same length. For the first runs, t is nil.
func (t *Scheduler) Next(plan Plan, seed uint64) *Scheduler {
	sides := len(plan.Sides)
	next := &Scheduler{
		plan: plan, missing: sides, broken: make(chan struct{}), over: make(chan struct{}),
		cold: &coldStart{length: int64(plan.Length), sides: make([]positions, sides), roundTrips: make([]int64, sides)},
		fit:  &sliceFit{length: plan.Length, sides: make([]sideFit, sides)},
	}
	if t != nil && t.plan.Length == plan.Length {
		next.cold = t.cold
		next.fit = t.fit
		next.tooShort = t.tooShort
	}
	groups, _ := plan.warmups()
	groups += plan.count()
	mayLengthen := !plan.Whole() && !plan.Fixed
	if mayLengthen && next.fit.doubtsEndurance() {
		groups++
	}
	next.order = sliceOrder(sides, groups, seed)
	for range sides {
		next.starts = append(next.starts, make(chan struct{}, 1))
	}
	return next
}

// TooShort returns why the slices were too short, or nil if they were long
// enough. Call it after all runs have ended.
func (t *Scheduler) TooShort() *TooShort { return t.tooShort }

// sliceOrder returns the side that has each slice. Each group contains all sides,
// in a new random order.
func sliceOrder(sides, groups int, seed uint64) []int {
	random := rand.New(rand.NewPCG(seed, sliceStream))
	order := make([]int, 0, sides*groups)
	for range groups {
		order = append(order, random.Perm(sides)...)
	}
	return order
}

// sliceStream keeps the slice order independent of other random sequences that
// use the same seed.
const sliceStream = 0x7475726e

// breakOff ends the slices of all sides, unless they have ended already.
func (t *Scheduler) breakOff(tooShort bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	select {
	case <-t.broken:
	default:
		t.cut = tooShort
		t.noise.End()
		close(t.broken)
	}
}
