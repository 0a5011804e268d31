package experiment

import "time"

// Span is the range of a time that depends on what an experiment finds.
type Span struct{ Least, Most time.Duration }

// About returns the range of a time that a dry run has estimated.
func About(d time.Duration) Span { return Span{d * 2 / 3, d * 3 / 2} }

// Then returns the range of s followed by next.
func (s Span) Then(next Span) Span { return Span{s.Least + next.Least, s.Most + next.Most} }

// Times returns the range of least to most repetitions of s.
func (s Span) Times(least, most int) Span {
	return Span{time.Duration(least) * s.Least, time.Duration(most) * s.Most}
}
