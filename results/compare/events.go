package compare

import (
	"cmp"
	"fmt"
	"slices"

	"slotbench/internal/text/human"
	"slotbench/results"
)

// This file reads the metrics of migrations, outages and other harm from a record.

// harm counts what went wrong among the things that were checked.
type harm struct{ count, among int64 }

func (h harm) in(unit Unit) float64 {
	if unit == Share {
		return float64(h.count) / float64(max(1, h.among))
	}
	return float64(h.count)
}

// counting completes a metric that counts harm. It has no value if nothing was checked.
func counting(read func(*results.Record) harm, m Metric) *Metric {
	m.hidden = true
	m.harm = read
	m.value = func(r *results.Record) (float64, bool) {
		h := read(r)
		return h.in(m.Unit), h.count+h.among > 0
	}
	return &m
}

func failures(r *results.Record) harm { return harm{r.Totals.Errors, r.Totals.Requests} }

// undelivered counts the expected deliveries that never happened, if all groups of receivers know them.
func undelivered(r *results.Record) (h harm) {
	for _, d := range r.Deliveries {
		if d.Lost == nil {
			return harm{}
		}
		h.count += *d.Lost
		h.among += d.Expected
	}
	return h
}

// whyMoreUndelivered says why more messages may be lost than the run has counted, or returns "".
func whyMoreUndelivered(r *results.Record) string {
	for _, d := range r.Deliveries {
		if d.Untold > 0 {
			return human.Count(d.Untold) + " messages were not tracked"
		}
	}
	return ""
}

// lostWrites counts the keys that lost an acknowledged write, or the writes that a node
// acknowledged while it was cut off and replaced, if those are more. Later writes hide
// these from the read-back.
func lostWrites(r *results.Record) (h harm) {
	for _, e := range r.Events {
		if e.Outage != nil && e.Outage.SplitWrites != nil && e.Successor != "" {
			h.count += *e.Outage.SplitWrites
		}
	}
	if r.Integrity != nil {
		h = harm{max(h.count, r.Integrity.Lost), r.Integrity.Keys}
	}
	return h
}

func duplicatedKeys(r *results.Record) harm {
	if r.Integrity == nil || len(r.Migrations) == 0 {
		return harm{}
	}
	return harm{r.Integrity.Doubled, int64(r.Integrity.Slots)}
}

// whyMoreLost says why more writes may be lost than the run has counted, or returns "".
func whyMoreLost(r *results.Record) string {
	if r.Integrity != nil && r.Integrity.Unchecked > 0 {
		return human.Count(r.Integrity.Unchecked) + " keys or writes could not be checked"
	}
	for _, e := range r.Events {
		if e.Outage != nil && e.Outage.LostWrites == nil {
			return "the keys of " + e.Target + " could not be read back"
		}
	}
	return whyUnfinished(r)
}

// whyEventMissing names an event that did not happen as planned, or returns "".
func whyEventMissing(r *results.Record) string {
	for _, e := range r.Events {
		if e.Outcome == results.EventNotReached || e.Outcome == results.EventFailed {
			return fmt.Sprintf("the outcome of the event %q is: %s", cmp.Or(e.Text, e.Name), e.Outcome)
		}
	}
	return ""
}

// whyPartlySeen says why a run has not seen all of its events, or returns "".
func whyPartlySeen(r *results.Record) string {
	for _, m := range r.Migrations {
		if why := m.Observed.WhyLonger(); why != "" {
			return why
		}
	}
	return whyEventMissing(r)
}

// whyUnfinished is whyPartlySeen for metrics that need only the handovers of all slots.
func whyUnfinished(r *results.Record) string {
	if anyObserved(r, func(m results.Migration) bool { return m.Observed.Unfinished }) {
		return "slots were still moving when the load ended"
	}
	return whyEventMissing(r)
}

// anyObserved reports whether one of the migrations that others made has a property.
func anyObserved(r *results.Record, has func(results.Migration) bool) bool {
	return slices.ContainsFunc(r.Migrations, func(m results.Migration) bool { return m.Observed != nil && has(m) })
}

// whyMoreDuplicated says why more keys may be on two nodes than the run has counted, or returns "".
func whyMoreDuplicated(r *results.Record) string {
	if anyObserved(r, func(m results.Migration) bool { return !m.Observed.DuplicatesChecked }) {
		return "the old owners were not searched for keys"
	}
	return whyEventMissing(r)
}

// largest returns the largest value that any item has.
func largest[T any](items []T, value func(T) *float64) (most float64, ok bool) {
	for _, item := range items {
		if v := value(item); v != nil {
			most = max(most, *v)
			ok = true
		}
	}
	return most, ok
}

func downtime(r *results.Record) (seconds float64, ok bool) { return largest(r.Events, downtimeOf) }

// isOutage reports whether the metric is a time for which a node was away.
func (m *Metric) isOutage(r *results.Record) bool {
	return m.Name == "downtime" || (m.Name == "pause" && len(r.Migrations) == 0)
}

// downtimeOf returns nil unless an event took a node away while requests were due.
func downtimeOf(e results.Event) *float64 {
	if e.Unavailable == nil && e.Outage != nil && e.During != nil && e.During.Requests > 0 {
		return new(0.0) // no request failed or waited long
	}
	return e.Unavailable
}

// whyLongerOutage says why slots may have been away for longer than the run saw, or returns "".
func whyLongerOutage(r *results.Record) string {
	for _, e := range r.Events {
		if e.Outage != nil && (e.Outage.Unfinished || downtimeOf(e) == nil) {
			return "the load ended before the slots of " + e.Target + " were served again"
		}
	}
	return whyEventMissing(r)
}

// migration returns the total duration of a run's migrations.
func migration(r *results.Record) (seconds float64, ok bool) {
	for _, m := range r.Migrations {
		if m.Error != "" {
			return 0, false
		}
		seconds += m.Seconds
	}
	return seconds, len(r.Migrations) > 0
}

// pause returns the longest pause of a migrating slot, or else that of any event.
func pause(r *results.Record) (millis float64, ok bool) {
	if len(r.Migrations) == 0 {
		return largest(r.Events, func(e results.Event) *float64 { return e.PauseMillis })
	}
	return largest(r.Migrations, func(m results.Migration) *float64 { return m.PauseMillis })
}

// coarsePauseMillis is the time between two requests from which a pause that matters may lie
// between them. Client timeouts begin at about that.
const coarsePauseMillis = 100

// whyLongerPause says why a slot may have paused for longer than the run saw, or returns "".
func whyLongerPause(r *results.Record) string {
	switch {
	case len(r.Migrations) == 0:
		return whyLongerOutage(r)
	case slices.ContainsFunc(r.Migrations, func(m results.Migration) bool { return m.Slots > 0 && m.PauseMillis == nil }):
		return "not every migration was probed"
	case anyObserved(r, func(m results.Migration) bool { return m.PauseResolution > coarsePauseMillis }):
		return "too few requests went to the moving slots to show a pause: raise --rate"
	}
	return whyUnfinished(r)
}

// during returns the metric of a response time during the worst event. An event that is
// too short for the percentile counts only if its slowest request may be worse.
func during(name string, of func(*results.Window) *float64) *Metric {
	m := &Metric{
		Name: "during." + name, Title: name + " during events", Unit: Micros, hidden: true, queues: true,
		Help:    "response time during the worst migration or event",
		whyNone: because("no migration or event had enough requests; during.max needs only one"),
	}
	m.value = func(r *results.Record) (float64, bool) {
		return largest(r.Events, func(e results.Event) *float64 { return of(cmp.Or(e.During, &results.Window{})) })
	}
	m.whyMore = func(r *results.Record) string {
		value, _ := m.value(r)
		for _, e := range r.Events {
			switch w := e.During; {
			case w == nil || w.MaxUS == nil:
			case w.LowerBounds.Include(*cmp.Or(of(w), w.MaxUS)):
				return whyUnanswered
			case of(w) == nil && *w.MaxUS > value:
				return "an event had too few requests for a " + name
			}
		}
		return whyPartlySeen(r)
	}
	return m
}
