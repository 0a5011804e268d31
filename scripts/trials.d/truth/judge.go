package main

import (
	"fmt"
	"math"
)

// The rules of the judge.
const (
	tolerance = 0.05 // a figure is right within this share of the truth, or if its interval holds the truth
	// vagueWidth is the width of an interval, as a share of the truth, from which
	// on it says no more than that the figure cannot be trusted.
	vagueWidth   = 0.5
	trustedShare = 0.8 // of the draws must be right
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
	case r.doubt != "":
		return doubted
	case !found:
		return wrong
	case math.Abs(s.value-truth) <= tolerance*truth:
		return right
	case !(s.low <= truth && truth <= s.high):
		return wrong
	case s.high-s.low >= vagueWidth*truth:
		return doubted
	}
	return right
}

// judge returns the outcome of the worst figure.
func judge(r reading, truth figures) outcome {
	worst := right
	for name, value := range truth {
		worst = max(worst, judgeFigure(r, name, value))
	}
	return worst
}

// tally counts draws by their outcome.
type tally [wrong + 1]int

func (t tally) draws() int { return t[right] + t[doubted] + t[wrong] }

// check returns an error if a draw is wrong, or too few are trusted.
func (t tally) check() error {
	switch {
	case t[wrong] > 0:
		return fmt.Errorf("%d of %d draws are wrong, and their reports do not say so", t[wrong], t.draws())
	case float64(t[right]) < trustedShare*float64(t.draws()):
		return fmt.Errorf("only %d of %d draws gave a trusted figure, want four in five", t[right], t.draws())
	}
	return nil
}
