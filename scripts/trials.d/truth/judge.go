package truth

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"slotbench/scripts/trials.d/trial"
)

// The rules of the judge.
const (
	tolerance = 0.05 // a figure is right within this share of the truth, or if its interval holds the truth
	// vagueWidth is the width of an interval, as a share of the truth, from which
	// on it says no more than that the figure cannot be trusted.
	vagueWidth = 0.5
	// Of the draws of each instrument, trustedDraws in outOfDraws must be right.
	trustedDraws, outOfDraws = 5, 7
)

// outcome is the judgement of a figure or a draw. A larger one is worse.
type outcome int

const (
	right   outcome = iota
	doubted         // the report says that it cannot be trusted
	wrong           // the report is wrong, and does not say so
)

func (o outcome) String() string { return [...]string{"right", "doubted", "WRONG"}[o] }

// judgeFigure holds one figure of a reading against the truth. A figure that is
// missing is wrong.
func judgeFigure(r reading, name string, truth float64) outcome {
	s, found := r.stated[name]
	switch {
	case name == errorsNamed && s.value < truth, name == gateHolds && s.value > truth:
		return wrong // no doubt excuses unnamed errors, or a gate that holds in spite of a stall
	case r.doubt != "":
		return doubted
	case name == gateHolds && s.value < truth:
		return doubted // it may be undecided
	case !found:
		return wrong
	case math.Abs(s.value-truth) <= tolerance*truth:
		return right
	case !(s.low <= truth && truth <= s.high) && r.warning != "":
		return doubted
	case !(s.low <= truth && truth <= s.high):
		return wrong
	case s.high-s.low >= vagueWidth*truth:
		return doubted
	}
	return right
}

// outcomeOf judges one figure of a draw. A p99 that is off by no more than the proxy's
// own delay may be what the proxy really did, so the draw shows nothing about it.
func (r result) outcomeOf(name string) outcome {
	truth := r.truth[name]
	o := judgeFigure(r.reading, name, truth)
	if s, found := r.stated[name]; o == wrong && found && strings.HasSuffix(name, p99) {
		low, high := truth, truth+r.proxyLate.Seconds()
		if name == ofRatio+p99 {
			a, b := r.truth[ofFirst+p99], r.truth[ofSecond+p99]
			low, high = b/(a+r.proxyLate.Seconds()), (b+r.proxyLate.Seconds())/a
		}
		if s.value >= (1-tolerance)*low && s.value <= (1+tolerance)*high {
			return doubted
		}
	}
	return o
}

// outcome returns the outcome of the worst figure.
func (r result) outcome() outcome {
	worst := right
	for name := range r.truth {
		worst = max(worst, r.outcomeOf(name))
	}
	return worst
}

// judgeCoarsely returns an error if the throughput or the median of a closed loop is plainly
// wrong. No doubt excuses that: the planted delay decides both, however busy the machine is.
func (r result) judgeCoarsely() (err error) {
	for _, name := range []string{throughput, p50} {
		if truth, known := r.truth[name]; known && r.instrument == byClosed {
			err = errors.Join(err, trial.Roughly(r.name()+": "+name, r.stated[name].value, truth))
		}
	}
	return err
}

// tally counts draws by their outcome.
type tally [wrong + 1]int

func (t tally) draws() int { return t[right] + t[doubted] + t[wrong] }

// check returns an error if a draw is wrong, or too few are trusted.
func (t tally) check() error {
	switch {
	case t[wrong] > 0:
		return fmt.Errorf("%d of %d draws are wrong, and their reports do not say so", t[wrong], t.draws())
	case t[right] < t.draws()*trustedDraws/outOfDraws:
		return fmt.Errorf("only %d of %d draws gave a trusted figure, want five in seven", t[right], t.draws())
	}
	return nil
}
