package truth

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

// kind is a kind of behaviour. Each draw plants two.
type kind int

const (
	fixedDelay kind = iota
	rateLimit
	clockStalls
	workStalls
	slowCommands
	misses
	outage
	// Each of the following is paired with only one other kind, in an instrument's first draws.
	stragglers
	farAway
	rareErrors
	eviction
	oneStall
	kinds
)

// The sizes of an eviction: the keys need twice the memory that the server has.
const (
	evictionKeys       = 3000
	evictionValueBytes = 4000
	evictionMemory     = "9mb"
)

// The sizes that all draws share. Times are long and rates low, so that the
// noise of a small machine does not blur them.
const (
	// distance is the delay of a server whose draw plants no other. Without it,
	// the speed of this machine would decide the figures.
	distance = 120 * time.Millisecond
	// shortestJudged is the shortest latency that has a truth. In a shorter one,
	// the time that the real server and the proxy take would count.
	shortestJudged = 50 * time.Millisecond

	warmup    = 2 * time.Second
	runLength = 30 * time.Second
)

// situation is one draw: what is planted, how it is measured, and the truth.
type situation struct {
	instrument string
	number     int
	seed       uint64 // of loadgen's requests
	planted    behaviour
	load       load
	overloaded bool          // an open loop offers more than the server can answer
	objective  time.Duration // capacity: the limit of p99
	base       behaviour     // in a comparison: the first server; planted is the second
	truth      figures
}

// name returns the name by which -only selects the draw.
func (s *situation) name() string { return fmt.Sprintf("%s-%d", s.instrument, s.number) }

// fewClients returns the number of clients at the first point of a sweep.
func (s *situation) fewClients() int { return s.load.clients / 2 }

// String describes what is planted and what is offered.
func (s *situation) String() string {
	text := fmt.Sprintf("%v; %d clients", s.planted, s.load.clients)
	switch {
	case s.instrument == byCapacity:
		return fmt.Sprintf("%s, p99<%v", text, s.objective)
	case s.load.rate > 0:
		return fmt.Sprintf("%s, %.0f/s %s", text, s.load.rate, s.arrival())
	}
	return text
}

func (s *situation) arrival() string {
	if s.load.poisson {
		return "poisson"
	}
	return "constant"
}

// maxRedraws limits the attempts to find sizes whose truth is sharp.
const maxRedraws = 500

// draw returns a situation of an instrument. The numbers from 1 go through the
// pairs of kinds, in an order that depends on the seed.
func draw(seed uint64, instrument string, number int) (*situation, error) {
	stream := uint64(slices.Index(instruments, instrument)) << 32
	pairs := allPairs(instrument, rand.New(rand.NewPCG(seed, stream)))
	pair := pairs[(number-1)%len(pairs)]
	d := dice{rand.New(rand.NewPCG(seed, stream+uint64(number)))}
	// In a closed loop, too few requests meet a single stall to change a percentile.
	open := instrument == byOpen || (instrument != byClosed && instrument != bySweep && (d.oneIn(2) || pair[0] == oneStall))
	for range maxRedraws {
		s := &situation{instrument: instrument, number: number, seed: 1 + d.Uint64N(1e6), planted: d.behaviour(pair)}
		switch {
		case instrument == byCapacity:
			d.search(s)
		case open:
			d.openLoop(s)
		default:
			s.load.clients = d.clients(s.planted)
		}
		s.placeStall(d.Rand)
		if s.findTruth(d.Rand) {
			return s, nil
		}
	}
	return nil, fmt.Errorf("%s-%d: no sizes give a sharp truth: try another -seed", instrument, number)
}

// pairCount is the number of pairs that allPairs returns.
const pairCount = int(kinds - stragglers + stragglers*(stragglers-1)/2)

// allPairs returns the pairs of kinds in the order of an instrument's draws.
func allPairs(instrument string, random *rand.Rand) (pairs [][2]kind) {
	for first := range stragglers {
		for second := first + 1; second < stragglers; second++ {
			pairs = append(pairs, [2]kind{first, second})
		}
	}
	random.Shuffle(len(pairs), func(i, j int) { pairs[i], pairs[j] = pairs[j], pairs[i] })
	if instrument == byVersus || instrument == byCompare || instrument == bySweep {
		// These conclude nothing from runs with an outage, so such draws come last.
		slices.SortStableFunc(pairs, func(a, b [2]kind) int { return int(a[1]/outage - b[1]/outage) })
	}
	partners := []kind{fixedDelay, rateLimit, misses}
	var first [][2]kind
	for k := stragglers; k < kinds; k++ {
		partner := partners[random.IntN(len(partners))]
		if k == farAway && partner == fixedDelay {
			partner = misses
		}
		first = append(first, [2]kind{k, partner})
	}
	return append(first, pairs...)
}

// placeStall sets the number of commands after which a single stall begins, so that it
// falls into the middle of a run.
func (s *situation) placeStall(random *rand.Rand) {
	if s.planted.oneStall == 0 {
		return
	}
	after := warmup + runLength/3
	switch s.instrument {
	case byCompare:
		after = 5 * (repeatWarmup + repeatLength) / 2
	case byVersus:
		after = 5 * time.Second
	}
	rate := s.load.rate
	if rate == 0 {
		rate = saturation(s.planted, s.load.clients, random)
	}
	s.planted.oneStallAfter = int(rate * after.Seconds())
}

// dice draws the sizes of a situation.
type dice struct{ *rand.Rand }

func (d dice) oneIn(n int) bool                  { return d.IntN(n) == 0 }
func (d dice) between(low, high float64) float64 { return low + d.Float64()*(high-low) }
func (d dice) percent(low, high int) float64     { return float64(low+d.IntN(high-low+1)) / 100 }

func (d dice) millis(low, high float64) time.Duration {
	return seconds(d.between(low, high) / 1000).Round(10 * time.Millisecond)
}

func (d dice) behaviour(pair [2]kind) behaviour {
	b := behaviour{delay: distance}
	for _, k := range pair {
		switch k {
		case fixedDelay:
			b.delay = d.millis(80, 160)
		case rateLimit:
			b.limit = math.Round(d.between(200, 350))
		case clockStalls:
			b.clockStall = d.millis(200, 500)
			b.clockPeriod = d.millis(1500, 4000)
		case workStalls:
			b.workStall = d.millis(200, 500)
			b.workEvery = int(d.between(400, 1000))
		case slowCommands:
			b.slow = d.millis(100, 300)
			b.slowShare = d.percent(3, 15)
		case misses:
			b.missShare = d.percent(10, 70)
		case stragglers:
			b.slow = d.millis(1500, 3000)
			b.slowShare = d.percent(10, 30) / 100
		case farAway:
			b.delay = d.millis(180, 300)
		case rareErrors:
			b.errorShare = d.percent(5, 8) / 100
		case eviction:
			b.evicts = true
		case oneStall:
			b.oneStall = d.millis(2000, 2500)
		case outage:
			b.outage = d.millis(2000, 2600) // after 3 s, loadgen gives a target up
			b.outageAt = d.millis(9000, 15000)
		}
	}
	return b
}

// clients returns a number of clients that could send more than any rate limit,
// but little enough to leave the CPUs idle.
func (d dice) clients(b behaviour) int {
	return int(d.between(400, 550) * b.delay.Seconds())
}

// openLoop draws a rate. One in four servers with a rate limit is overloaded.
// Half of the servers that stall have no distance, as on the same machine.
func (d dice) openLoop(s *situation) {
	b := &s.planted
	s.load = load{clients: d.clients(*b), poisson: d.oneIn(2)}
	share := d.between(0.4, 0.7)
	if b.limit > 0 && b.outage+b.oneStall == 0 && d.oneIn(4) {
		s.overloaded = true
		share = d.between(1.1, 1.3)
	}
	s.load.rate = math.Round(share * saturation(*b, s.load.clients, d.Rand))
	if b.delay == distance && b.clockStall+b.workStall > 0 && !s.overloaded && d.oneIn(2) {
		b.delay = 0
	}
}

// search draws an objective above the p99 of a light load. One in three servers
// that stall by the clock gets an objective that it misses at every rate.
func (d dice) search(s *situation) {
	b := s.planted
	s.load = load{clients: d.clients(b), poisson: true}
	light := simulate(b, load{s.load.clients, 2 * lowestRate, true}, longRun, d.Rand)[p99]
	objective := light * d.between(1.3, 2.5)
	if b.clockStall > 0 && d.oneIn(3) {
		objective = light * d.between(0.5, 0.7)
	}
	s.objective = seconds(objective).Round(10 * time.Millisecond)
}
