package assess

import (
	"slices"
	"strings"

	"slotbench/internal/text/gate"
	"slotbench/results"
)

// This file reads the metrics of one move beside its time: its data rate and its redirects. Like
// the time, they add up over the migrations of a run.

// dataRate returns the moved bytes divided by the migration time.
func dataRate(r *results.Record) (float64, bool) {
	seconds, ok := migration(r)
	bytes := movedBytes(r)
	if !ok || seconds <= 0 || bytes <= 0 {
		return 0, false
	}
	return float64(bytes) / seconds, true
}

// movedBytes returns the bytes of all migrations of a run, or -1 if one of them does not know its own.
func movedBytes(r *results.Record) (bytes int64) {
	for _, m := range r.Migrations {
		if m.Bytes < 0 {
			return -1
		}
		bytes += m.Bytes
	}
	return bytes
}

// measuredBytes reports whether a run has measured its moved bytes in the same way on every product.
func measuredBytes(r *results.Record) bool {
	return slices.ContainsFunc(r.Migrations, func(m results.Migration) bool { return m.BytesMethod != "" })
}

func estimatedBytes(r *results.Record) bool {
	return slices.ContainsFunc(r.Migrations, func(m results.Migration) bool { return m.BytesMethod == "estimated" })
}

// inverted returns the range of a rate, given this range of the time in which its amount was handled.
func (r Range) inverted(seconds, rate float64) Range {
	inverse := Range{Low: rate * (seconds / r.High), High: rate * (seconds / r.Low), Kind: r.Kind}
	switch r.Kind {
	case AtLeast:
		inverse.Kind = AtMost
	case AtMost:
		inverse.Kind = AtLeast
	}
	return inverse
}

// moveRedirects holds the redirects of one move.
type moveRedirects struct{ moved, ask, tryAgain float64 }

// redirectsOfOneMove takes the mean of all legs for ASK and TRYAGAIN, which every open slot causes.
// For MOVED the mean is too low: a client that has missed one leg is right again after the next.
func redirectsOfOneMove(m results.Migration) moveRedirects {
	mean := func(n int64) float64 { return float64(n) / float64(m.TimedMoves()) }
	one := moveRedirects{mean(m.Redirects.Moved), mean(m.Redirects.Ask), mean(m.Redirects.TryAgain)}
	if m.MovedOnce != nil {
		one.moved = float64(*m.MovedOnce)
	}
	return one
}

// whyMoreMoved says that a metric rests on the mean MOVED of several legs, or returns "".
func whyMoreMoved(r *results.Record, metric string) string {
	isMean := func(m results.Migration) bool { return m.Legs > 1 && m.MovedOnce == nil && causedMoved(m) }
	if (metric == "redirects" || metric == "redirects.moved") && slices.ContainsFunc(r.Migrations, isMean) {
		return "it is the mean of moves back and forth, some of which the clients did not notice"
	}
	return ""
}

func causedMoved(m results.Migration) bool { return m.Redirects != nil && m.Redirects.Moved > 0 }

// redirects returns the metric of the redirects of one move.
func redirects(kind string, count func(moveRedirects) float64) *Metric {
	m := &Metric{
		Name: "redirects", Title: "redirects of a move", Unit: gate.Count, Hidden: true, ofMover: true, redirects: true,
		Place: MainRow, row: "redirects", column: "redirects",
		Help:    "redirects that one move caused the load",
		whyNone: because("no migration was completed under load, or the driver hides redirects"),
	}
	if kind != "" {
		m.Name += "." + strings.ToLower(kind)
		m.Title = kind + " " + m.Title
		m.row = m.Title
		m.column += "_" + strings.ToLower(kind)
	}
	m.value = func(r *results.Record) (perMove float64, ok bool) {
		for _, migration := range r.Migrations {
			if migration.Redirects == nil || migration.Error != "" {
				return 0, false
			}
			perMove += count(redirectsOfOneMove(migration))
		}
		return perMove, len(r.Migrations) > 0
	}
	return m
}
