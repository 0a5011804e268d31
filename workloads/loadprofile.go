package workloads

import (
	"fmt"
	"math"
	"time"

	"slotbench/internal/load/request"
)

// Profile is an offered load that changes over time, in requests a second. It
// consists of pieces. The integral of each piece and its inverse are computed
// precisely, so schedules are exact.
type Profile struct{ pieces []piece }

// piece is a part of a profile in which the rate follows one formula. t is the
// number of seconds since the beginning of the piece:
//
//	line   from + (to-from)·t/seconds
//	sine   mean + swing·sin(2π·t/period)
type piece struct {
	seconds     float64
	from, to    float64 // for a line; equal if the rate is constant
	swing       float64 // amplitude of a sine; the from field holds its mean
	period      float64 // period of a sine in seconds; 0 for a line
	beginsAfter float64 // start of the piece, in seconds since the profile began
}

// Profile returns the offered load of the phase. capacity is the probed
// capacity in requests a second. It may be 0 if none of the phase's rates is a
// share of the capacity.
func (p *Phase) Profile(capacity float64) (Profile, error) {
	seconds := p.Duration().Seconds()
	var pieces []piece
	began := 0.0
	line := func(seconds, from, to float64) {
		pieces = append(pieces, piece{seconds: seconds, from: from, to: to, beginsAfter: began})
		began += seconds
	}
	rate, from, to := perSec(p.Rate, capacity), perSec(p.From, capacity), perSec(p.To, capacity)
	switch p.Kind {
	case PhaseWarmup, PhaseSteady:
		line(seconds, rate, rate)
	case PhaseRamp:
		line(seconds, from, to)
	case PhaseStep:
		for i := range p.Steps {
			height := from + (to-from)*float64(i)/float64(p.Steps-1)
			line(seconds/float64(p.Steps), height, height)
		}
	case PhaseBurst:
		every, _ := time.ParseDuration(p.Every)
		length, _ := time.ParseDuration(p.Length)
		for left := p.Duration(); left > 0; left -= every {
			calm := min(left, every-length)
			line(calm.Seconds(), rate, rate)
			if burst := min(left-calm, length); burst > 0 {
				peak := perSec(p.Peak, capacity)
				line(burst.Seconds(), peak, peak)
			}
		}
	case PhaseSine:
		period, _ := time.ParseDuration(p.Period)
		swing := perSec(p.Swing, capacity)
		if swing > rate {
			return Profile{}, fmt.Errorf("phase %s: a swing of %.0f/s around %.0f/s falls below 0", p.Name, swing, rate)
		}
		pieces = append(pieces, piece{seconds: seconds, from: rate, to: rate, swing: swing, period: period.Seconds()})
	default:
		panic("workloads: a phase of kind " + p.Kind + " has no profile")
	}
	return Profile{pieces}, nil
}

// Seconds returns the length of the profile.
func (p Profile) Seconds() float64 {
	last := p.pieces[len(p.pieces)-1]
	return last.beginsAfter + last.seconds
}

// Requests returns the number of requests that the profile offers, the integral
// of its rate.
func (p Profile) Requests() float64 { return p.Before(math.Inf(1)) }

// Before returns the number of requests that are due in the first t seconds.
func (p Profile) Before(t float64) float64 {
	total := 0.0
	for i := range p.pieces {
		q := &p.pieces[i]
		total += q.integral(min(max(0, t-q.beginsAfter), q.seconds))
	}
	return total
}

// Until returns the first t seconds of the profile, or all of it if it is shorter. t must be above 0.
func (p Profile) Until(t float64) Profile {
	var pieces []piece
	for _, q := range p.pieces {
		left := t - q.beginsAfter
		if left <= 0 {
			break
		}
		if left < q.seconds {
			if q.period == 0 {
				q.to = q.rate(left)
			}
			q.seconds = left
		}
		pieces = append(pieces, q)
	}
	return Profile{pieces}
}

// MeanPerSec returns the mean rate.
func (p Profile) MeanPerSec() float64 { return p.Requests() / p.Seconds() }

// RangePerSec returns the lowest and the highest rate.
func (p Profile) RangePerSec() (low, high float64) {
	low = math.Inf(1)
	for i := range p.pieces {
		q := &p.pieces[i]
		low = min(low, q.from-q.swing, q.to-q.swing)
		high = max(high, q.from+q.swing, q.to+q.swing)
	}
	return low, high
}

// PerSec returns the rate at the given number of seconds after the beginning.
func (p Profile) PerSec(seconds float64) float64 {
	for i := range p.pieces {
		if q := &p.pieces[i]; seconds < q.beginsAfter+q.seconds || i == len(p.pieces)-1 {
			return q.rate(seconds - q.beginsAfter)
		}
	}
	return 0
}

func (q *piece) rate(t float64) float64 {
	if q.period > 0 {
		return q.from + q.swing*math.Sin(2*math.Pi*t/q.period)
	}
	return q.from + (q.to-q.from)*t/q.seconds
}

// integral returns the number of requests that are due in the piece's first t
// seconds.
func (q *piece) integral(t float64) float64 {
	if q.period > 0 {
		return q.from*t + q.swing*q.period/(2*math.Pi)*(1-math.Cos(2*math.Pi*t/q.period))
	}
	return t * (q.from + (q.to-q.from)*t/(2*q.seconds))
}

// inverse returns the number of seconds after which x requests are due. x is at
// most the integral of the whole piece.
func (q *piece) inverse(x float64) float64 {
	if q.period > 0 {
		return q.inverseSine(x)
	}
	if q.from == q.to {
		return min(x/q.from, q.seconds)
	}
	// This formula for the root of slope·t²/2 + from·t = x loses no digits to
	// cancellation.
	slope := (q.to - q.from) / q.seconds
	root := math.Sqrt(max(0, q.from*q.from+2*slope*x))
	if x <= 0 {
		return 0
	}
	return min(2*x/(q.from+root), q.seconds)
}

// timeResolution is the precision, in seconds, with which the inverse of a
// sine's integral is computed. It is a hundredth of a nanosecond, or the
// precision of a float if that is lower.
const timeResolution = 1e-11

// inverseSine uses Newton's method within an interval that always contains the
// root. If a step would leave the interval, it halves the interval instead.
func (q *piece) inverseSine(x float64) float64 {
	low := max(0, (x-q.swing*q.period/math.Pi)/q.from)
	high := min(x/q.from, q.seconds)
	t := (low + high) / 2
	for high-low > timeResolution {
		over := q.integral(t) - x
		if over > 0 {
			high = t
		} else {
			low = t
		}
		next := t - over/q.rate(t)
		if !(next > low && next < high) {
			next = (low + high) / 2
		}
		if next == t || math.Abs(next-t) < timeResolution {
			return next
		}
		t = next
	}
	return t
}

// PhaseSchedule returns the due times of stream i of n in one phase with the
// given profile. No request is due after the end of the profile. Each phase and
// stream has its own random generator. The first phase has the same due times
// as a run without phases.
func (w *Workload) PhaseSchedule(a Arrival, p Profile, phase, i, n int) request.Schedule {
	s := newProfileSchedule(a, p, w.seed, phase, i, n)
	requests := w.Grouping().PerArrival // the profile counts requests
	s.streams *= requests
	s.gap *= requests
	return inBursts(s, w.spec.Run.Burst, i, n)
}

// profileSchedule makes due times for a varying rate. First, it makes a
// schedule with a constant rate of one request per unit. Then the inverse of
// the profile's integral turns the units into times. The result is an exact
// Poisson process of varying rate (Çinlar 1975: inversion of the cumulative
// rate). Constant arrivals are spaced as evenly as the rate allows.
type profileSchedule struct {
	pieces   []piece
	at       int     // index of the current piece
	whole    float64 // number of requests in the piece
	x        float64 // how many of the piece's requests are due so far, over all streams
	streams  float64
	random   random
	constant bool
	gap      float64 // for constant arrivals: distance to this stream's next request, counted in requests of all streams
}

func newProfileSchedule(a Arrival, p Profile, seed uint64, phase, i, n int) *profileSchedule {
	if i < 0 || i >= n {
		panic(fmt.Sprintf("workloads: stream index %d is out of range for %d streams", i, n))
	}
	s := &profileSchedule{
		pieces: p.pieces, streams: float64(n), constant: a == Constant, gap: float64(i),
		random: newRandom(seed, forArrivals, uint64(i)+uint64(phase)<<32),
	}
	s.whole = s.pieces[0].integral(s.pieces[0].seconds)
	return s
}

// Next returns the next due time in nanoseconds.
func (s *profileSchedule) Next() int64 {
	gap := s.gap
	if s.constant {
		s.gap = s.streams
	} else {
		gap = s.random.exponential() * s.streams
	}
	for s.at < len(s.pieces) && s.x+gap >= s.whole {
		gap -= s.whole - s.x
		s.x = 0
		s.at++
		if s.at < len(s.pieces) {
			s.whole = s.pieces[s.at].integral(s.pieces[s.at].seconds)
		}
	}
	if s.at == len(s.pieces) {
		return maxDue
	}
	s.x += gap
	q := &s.pieces[s.at]
	return int64((q.beginsAfter + q.inverse(s.x)) * 1e9)
}
