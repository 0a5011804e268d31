package assess

import (
	"cmp"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/internal/text/gate"
	"slotbench/results"
)

// This file reads the metrics of migrations, outages and other harm from a record.

// harm counts what went wrong among the things that were checked.
type harm struct{ count, among int64 }

func (h harm) in(unit gate.Unit) float64 {
	if unit == gate.Share {
		return float64(h.count) / float64(max(1, h.among))
	}
	return float64(h.count)
}

// HarmIn returns the errors or losses of several runs together, as a count or a share.
func (m *Metric) HarmIn(unit gate.Unit, runs ...*results.Record) float64 {
	var sum harm
	for _, rec := range runs {
		h := m.harm(rec)
		sum.count += h.count
		sum.among += h.among
	}
	return sum.in(unit)
}

// counting completes a metric that counts harm. It has no value if nothing was checked.
func counting(read func(*results.Record) harm, m Metric) *Metric {
	m.Hidden = true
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

// lostWrites counts the lost increments of counters and the other keys that lost an acknowledged
// write, or the writes that a node acknowledged while it was cut off and replaced, if those are
// more. Later writes hide these from the read-back.
func lostWrites(r *results.Record) (h harm) {
	for _, e := range r.Events {
		if e.Outage != nil && e.Outage.SplitWrites != nil && e.Successor != "" {
			h.count += *e.Outage.SplitWrites
		}
	}
	if r.Integrity != nil {
		h = harm{max(h.count, r.Integrity.Lost+r.Integrity.FurtherLost), r.Integrity.Keys}
	}
	return h
}

func duplicatedKeys(r *results.Record) harm {
	if r.Integrity == nil || len(r.Migrations) == 0 {
		return harm{}
	}
	return harm{r.Integrity.Doubled, int64(r.Integrity.Slots)}
}

// largestOf returns the largest value that any item has.
func largestOf[T any](items []T, value func(T) *float64) (most float64, ok bool) {
	for _, item := range items {
		if v := value(item); v != nil {
			most = max(most, *v)
			ok = true
		}
	}
	return most, ok
}

func downtime(r *results.Record) (seconds float64, ok bool) { return largestOf(r.Events, downtimeOf) }

func whyNoDowntime(r *results.Record) string {
	if migrated(r) {
		return "no node was away under load; for a migration, use pause"
	}
	return "no node was away under load"
}

// isOutage reports whether the metric is a time for which a node was away.
func (m *Metric) isOutage(r *results.Record) bool {
	return m.Name == "downtime" || m.Name == "detection" || (m.Name == "pause" && len(r.Migrations) == 0)
}

// downtimeOf returns nil unless an event took a node away while requests were due.
func downtimeOf(e results.Event) *float64 {
	if e.Unavailable == nil && e.Outage != nil && e.During != nil && e.During.Requests > 0 {
		return new(0.0) // no request failed or waited long
	}
	return e.Unavailable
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

// mover names the rules by which a run moved slots key by key, or returns "". A batch size is
// the user's choice, and no part of them.
func mover(r *results.Record) string {
	m := lists.Find(r.Migrations, func(m *results.Migration) bool { return m.Batch > 0 })
	if m == nil {
		return ""
	}
	rules, _, _ := strings.Cut(m.Mover, ",")
	return rules
}

// pause returns the longest pause of a migrating slot, or else that of any event.
func pause(r *results.Record) (millis float64, ok bool) {
	if len(r.Migrations) == 0 {
		return largestOf(r.Events, func(e results.Event) *float64 { return e.PauseMillis })
	}
	return largestOf(r.Migrations, func(m results.Migration) *float64 { return pauseIn(r, m) })
}

// pauseIn returns the longest gap between the probes of a migration, but at least its longest MIGRATE.
//
// Where sparse probes saw no delay, a move key by key sets a closer bound. It waits for both nodes all
// the time, so neither paused for longer than a slot was open, or than the steps in between took.
func pauseIn(r *results.Record, m results.Migration) *float64 {
	if m.PauseMillis == nil {
		return nil
	}
	gap := *m.PauseMillis
	e := lists.Find(r.Events, func(e *results.Event) bool { return e.AtSeconds == m.AtSeconds })
	if m.OpenMillis > 0 && m.Legs == 0 && e != nil {
		seen := max(gap-m.PauseResolution, *cmp.Or(percentileIn(e.During, "max"), new(0.0))/1e3)
		if most := m.OpenMillis + 1e3*(e.Seconds-m.Seconds); seen <= most && most < m.PauseResolution {
			gap = min(gap, most)
		}
	}
	return new(max(gap, m.BlockedMillis))
}

// during returns the metric of a response time during the worst event, which tables show as given.
func during(name string, shown Metric) *Metric {
	m := &Metric{
		Name: "during." + name, Title: name + " during events", Unit: gate.Micros, Hidden: true, queues: true, during: true, ofMover: true,
		Place: shown.Place, row: shown.row, column: shown.column, steady: shown.steady,
		Help:     "response time during the worst migration or event",
		whyNone:  func(r *results.Record) string { return whyTooShort(r, "requests", "during.max") },
		quantile: lists.Find(quantiles, func(q *quantile) bool { return q.name == name }),
	}
	m.value = func(r *results.Record) (float64, bool) {
		valueIn := func(e results.Event) *float64 { return percentileIn(m.timesDuring(r, e), name) }
		// The quiet time in which a node joins or leaves, or a program waits, must not stand for moves that were too short.
		if migrated(r) && !slices.ContainsFunc(r.Events, func(e results.Event) bool { return !resizes(e) && !isProgram(e) && valueIn(e) != nil }) {
			return 0, false
		}
		return largestOf(r.Events, valueIn)
	}
	return m
}

func isProgram(e results.Event) bool { return e.Kind == string(timeline.Exec) }

// resizes reports whether an event adds or removes a node without slots.
func resizes(e results.Event) bool {
	return e.Kind == string(timeline.AddNode) || e.Kind == string(timeline.RemoveNode)
}

// outside returns the metric of a response time outside migrations. If no slot moved, it is that
// of the whole run.
func outside(name string) *Metric {
	q := lists.Find(quantiles, func(q *quantile) bool { return q.name == name })
	latency := func(r *results.Record) results.Latency {
		if r.Outside == nil && !migrated(r) {
			return r.Totals.Response
		}
		return *cmp.Or(r.Outside, &results.Latency{})
	}
	return &Metric{
		Name: "outside." + name, Title: name + " outside migration", Unit: gate.Micros, queues: true, outside: true,
		Place: MainRow, column: name + "_outside_us", steady: true,
		Help:     "response time while no slot migrates",
		whyNone:  because("the record has no requests apart from its migrations"),
		quantile: q, latency: latency, samples: q.samplesOf(latency), shows: migrated,
		value: func(r *results.Record) (float64, bool) { return q.of(latency(r)), latency(r).Count > 0 },
	}
}

func migrated(r *results.Record) bool {
	return slices.ContainsFunc(r.Migrations, func(m results.Migration) bool { return m.Slots > 0 })
}

func percentileIn(w *results.Window, name string) *float64 {
	if w == nil {
		return nil
	}
	return map[string]*float64{"p50": w.P50US, "p99": w.P99US, "max": w.MaxUS}[name]
}
