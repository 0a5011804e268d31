package plan

import (
	"math"
	"slices"
	"time"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// Forecast holds the times that events are expected to take, in seconds.
type Forecast struct {
	End      float64 // of the last event, from the start of the measurement
	Checks   float64 // before and after the load
	Rollback float64
	IfBusy   float64 // is added if the nodes are so busy that keys move in the smallest batches

	ReadBackKeys float64
}

// LoadSeconds returns the length of a load that ends with its events.
func (f Forecast) LoadSeconds() float64 { return f.End + EventsTail.Seconds() }

// Volume is the content of some slots.
type Volume struct{ Keys, Bytes float64 }

// The round trips of events, from their times on three primaries with replicas, 20 and 100 ms away.
const (
	moveCheckTrips = 120 // sizes and owners, before and after the load
	passTrips      = 55  // the mover's checks in each pass
	groupTrips     = 23  // to open a group of slots and hand it over
	atomicTrips    = 8
	rollbackTrips  = 60 // besides the pass or the failover that it makes
	failoverTrips  = 55

	heldGroupSlots = 4 // in a group, if the nodes wait for their replicas at each SETSLOT
	keysPerTrip    = 40
	bytesPerTrip   = 128 << 10
	sizedPerTrip   = 500 // keys; they are measured twice
)

// movedPerSec is a round number for the keys of a kilobyte that two nodes move on their own.
const movedPerSec = 50_000

// election is how long nodes take for a failover, and clients to find the new primary.
const election = 700 * time.Millisecond

// sentinelHandover is how long Sentinels usually take to make the old primary a replica.
const sentinelHandover = 12 * time.Second

// Forecast returns the times of the events under a load with a rate, which is 0 if it is
// unknown. preloadIn returns what the run writes to some slots before its load, and heldBy how
// many keys the slots of some moves have until then.
func (t *Plan) Forecast(perSec float64, preloadIn func([]slot.Slot) Volume, heldBy func([]targets.Move) float64) (f Forecast) {
	trip := t.target.RoundTrip.Seconds()
	var reshaped float64 // when the events so far have changed slots and roles, one after the other
	ends := map[*Step]float64{}
	for _, s := range t.Steps {
		at, _ := s.Due(t.duration)
		var takes, undo float64
		switch {
		case len(s.Aim.Moves) > 0:
			others, own := heldBy(s.Aim.Moves), preloadIn(SlotsOf(s.Aim.Moves))
			pass := forecastPass(t.target, s.MovesBy, len(s.Aim.Moves), s.Batch, Volume{others + own.Keys, own.Bytes})
			takes = pass.repeated(s, perSec)
			f.IfBusy += pass.ifBusy
			f.Checks += trip * (moveCheckTrips + (others+own.Keys)/sizedPerTrip)
			if !s.Keep { // the run's keys are gone by then
				back := forecastPass(t.target, s.MovesBy, len(s.Aim.Moves), 0, Volume{Keys: others})
				undo = trip*rollbackTrips + back.seconds
				f.IfBusy += back.ifBusy
			}
		case s.Kind == timeline.Failover:
			takes = trip*failoverTrips + election.Seconds()
			f.Checks += trip * failoverTrips
			if t.target.FailsOverBySentinel() {
				takes += sentinelHandover.Seconds()
			}
			undo = trip*rollbackTrips + takes
		}
		end := at.Seconds() + takes
		if s.Next {
			end = max(end, ends[s.Previous]+s.Calm.Seconds()+takes)
		}
		if s.Kind.Has(timeline.Reshapes) {
			end = max(end, reshaped+takes)
			reshaped = end
		}
		ends[s] = end
		f.End = max(f.End, end)
		if t.target.Attached() {
			f.Rollback += undo
		}
	}
	examined := slices.Concat(t.MovingSlots()...)
	for _, s := range t.Steps {
		examined = append(examined, s.Risked...)
	}
	f.ReadBackKeys = math.Round(preloadIn(examined).Keys)
	return f
}

// passForecast holds the seconds in which some slots move once.
type passForecast struct {
	seconds float64
	open    float64 // the part in which slots are open
	ifBusy  float64 // as in Forecast
}

func forecastPass(target targetstate.Target, strategy targets.Strategy, slots, batch int, v Volume) (p passForecast) {
	trip := target.RoundTrip.Seconds()
	trips := float64(atomicTrips)
	if strategy == targets.KeyByKey {
		n, group := float64(slots), float64(nodes.MaxOpenSlots)
		if product.Named(target.About.Product).HoldsSetSlot && target.About.Can.Failover {
			group = heldGroupSlots
		}
		occupied := n * (1 - math.Exp(-v.Keys/n)) // each of them takes a MIGRATE of its own
		_, most := nodes.Batches(int64(v.Keys), int64(v.Bytes), target.RoundTrip)
		batches := min(float64(most), max(v.Keys/keysPerTrip, v.Bytes/bytesPerTrip))
		if batch > 0 {
			batches = v.Keys / float64(batch)
		} else {
			p.ifBusy = trip * (float64(most) - batches)
		}
		trips = groupTrips*math.Ceil(n/group) + occupied + batches
	}
	p.open = trip*trips + max(v.Keys, v.Bytes/1e3)/movedPerSec
	p.seconds = trip*passTrips + p.open
	return p
}

// repeated returns the time of all passes of a step, by the rules of repeats.go.
func (p passForecast) repeated(s *Step, perSec float64) float64 {
	if p.open == 0 {
		return s.For.Seconds()
	}
	atLeast := func(passes float64) float64 { return p.seconds * float64(int(math.Ceil(passes))|1) } // slots end at their destination
	if s.ForP99 && perSec > 0 {
		if all := atLeast(RequestsForP99 / perSec / p.open); all < LongestForP99.Seconds() {
			return all
		}
	}
	return atLeast(s.For.Seconds() / p.seconds)
}
