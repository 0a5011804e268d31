package assess

import (
	"cmp"
	"slices"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/timeline"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// Pauses, outages and the migrations of others are sampled, by requests or by readings of the
// slot map. Their lengths are no more exact than the time between two samples.

var (
	pauseResolution     = notice.Define("pause_resolution", unlisted)
	downtimeResolution  = notice.Define("downtime_resolution", unlisted)
	migrationResolution = notice.Define("migration_resolution", unlisted)
)

func judgeResolution(rec *results.Record) (found []finding) {
	add := func(n notice.Notice, metric string, r Range) {
		fixed := effect(func(*Metric, float64) Range { return r })
		found = append(found, finding{Notice: n, cause: ByMethod, leaves: fixed.on(metric), minor: r.Kind == Measured})
	}
	if _, known := pause(rec); known {
		r := pauseRange(rec)
		add(pauseResolution.Newf("the pause has a resolution of %s (--pause-probes)", human.Millis(r.High-r.Low)), "pause", r)
	}
	if _, known := downtime(rec); known {
		r := downtimeRange(rec)
		add(downtimeResolution.Newf("the requests show only that it lies between %s and %s", human.Seconds(r.Low), human.Seconds(r.High)), "downtime", r)
	}
	if _, known := detection(rec); known {
		r, why := detectionRange(rec)
		add(why, "detection", r)
	}
	if seconds, known := migration(rec); known {
		margin := lists.SumOf(rec.Migrations, func(m results.Migration) float64 { return cmp.Or(m.Observed, &results.Observation{}).ResolutionSeconds })
		add(migrationResolution.Newf("the migration was observed at a resolution of %s", human.Seconds(margin)), "migration", between(seconds-margin, seconds+margin))
	}
	return found
}

// Pause returns the range of a pause, given the longest gap between two successful probes.
// That gap includes the time between them, and is only a bound if it is mostly that.
func Pause(gapMillis, resolutionMillis float64) Range {
	r := between(gapMillis-resolutionMillis, gapMillis)
	if r.Low < resolutionMillis {
		r.Low = 0 // the rest may be the probes' own round trip
		r.Kind = AtMost
	}
	return r
}

// pauseRange returns the range of the longest pause.
func pauseRange(rec *results.Record) (longest Range) {
	add := func(millis *float64, resolution float64, observed bool) {
		if millis == nil {
			return
		}
		r := Pause(*millis, resolution)
		if observed { // the longest response time, before which the pause may have begun
			r = between(*millis, *millis+resolution)
		}
		if r.High >= longest.High {
			longest.High = r.High
			longest.Kind = r.Kind
		}
		longest.Low = max(longest.Low, r.Low)
	}
	for _, m := range rec.Migrations {
		add(pauseIn(rec, m), m.PauseResolution, m.Observed != nil)
	}
	for _, e := range rec.Events {
		if len(rec.Migrations) == 0 {
			add(e.PauseMillis, e.PauseResolution, false)
		}
	}
	for _, m := range rec.Migrations { // the second witness: no pause was shorter than the longest MIGRATE
		longest.Low = max(longest.Low, m.BlockedMillis)
		longest.High = max(longest.High, m.BlockedMillis)
		if m.BlockedMillis > longest.High/2 {
			longest.Kind = Measured
		}
	}
	return longest
}

// ShortestOutage is the longest gap between successful requests that a run does not count as downtime.
const ShortestOutage = 50 * time.Millisecond

// downtimeRange returns the range of the longest outage.
func downtimeRange(rec *results.Record) Range {
	var low, high float64
	for _, e := range rec.Events {
		switch {
		case downtimeOf(e) == nil:
		case e.Unavailable != nil:
			margin := cmp.Or(e.Outage, &results.Outage{}).Resolution
			low = max(low, *e.Unavailable-2*margin) // once at each end
			high = max(high, *e.Unavailable+2*margin)
		default:
			spacing := float64(len(rec.Nodes)) * e.During.Seconds / float64(e.During.Requests)
			high = max(high, ShortestOutage.Seconds()+spacing, unmetSeconds(rec, e))
		}
	}
	r := between(low, high)
	most, _ := largestOf(rec.Events, func(e results.Event) *float64 { return cmp.Or(e.Outage, &results.Outage{}).UnavailableAtMost })
	if most > high {
		r.High = most
		r.Kind = AtLeast
	}
	return r
}

// unmetSeconds returns for how long an event that no request noticed has silenced a primary with slots, in a run
// with phases. It fell into a lull, of which the mean time between requests says nothing.
func unmetSeconds(rec *results.Record, e results.Event) float64 {
	hasSlots := slices.ContainsFunc(rec.Nodes, func(n results.Node) bool { return n.Addr == e.Target && n.Slots > 0 })
	if len(rec.Phases) == 0 || !timeline.Kind(e.Kind).Has(timeline.Silences) || (!hasSlots && e.Successor == "") {
		return 0
	}
	return e.Seconds
}

// PauseResolution returns by how many milliseconds the pause of a run is uncertain, or nil if it has none.
func PauseResolution(rec *results.Record) *float64 {
	var coarsest float64
	for _, e := range rec.Events {
		coarsest = max(coarsest, e.PauseResolution)
	}
	if coarsest == 0 {
		return nil
	}
	return &coarsest
}
