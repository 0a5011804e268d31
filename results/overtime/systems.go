package overtime

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
	"slotbench/results"
)

// SystemsID identifies the section of Systems.
const SystemsID = "systems-over-time"

// System is one of several compared systems.
type System struct {
	Name string
	Runs []*results.Record
}

// shownRun is the run that is drawn for a system.
type shownRun struct {
	System
	record *results.Record
	events []results.Event
	anchor *results.Event // the event at which it is aligned; nil: it has none
	zero   float64        // the second of its measurement that the charts show at 0
}

// Systems returns a section for a page, with throughput and p99 over time. Each system has a line,
// and the lines are aligned at the first step that moves slots or stops a node. The section is
// empty if no run had an event.
func Systems(systems []System) human.Section {
	runs := aligned(systems)
	if len(runs) == 0 {
		return human.Section{}
	}
	s := human.Section{ID: SystemsID, Only: human.OnPage, Title: "Throughput and p99 over time"}
	text := "The lines are aligned at the first event that moves slots or stops a node, or else at the first event."
	if slices.ContainsFunc(runs, func(r shownRun) bool { return len(r.Runs) > 1 }) {
		text += " Of repeated runs, the one with the median migration time or downtime is drawn."
	}
	drawn := human.NewTable("system", "run drawn", "aligned at", "a point covers").Texts(1, 2)
	for _, r := range runs {
		drawn.Add(r.Name, r.runText(), r.eventText(), human.Seconds(r.record.Intervals[0].Seconds))
	}
	s.Details = []human.Section{{Title: "How the lines are drawn", Lead: []human.Line{human.Remark(text)}, Table: drawn}}
	for few := range slices.Chunk(runs, plot.Colours) {
		s.Pictures = append(s.Pictures, human.Picture{Image: throughputChart(few)}, human.Picture{Image: p99Chart(few)})
	}
	return s
}

// Of returns a section of Systems for a page that has several, with its subject in the title.
func Of(subject string, s human.Section) human.Section {
	s.ID = ""
	s.Title += ": " + subject
	return s
}

// aligned returns a run of each system that has a time series, or none if no run had an event.
// A run without events is shifted as far as the first with one.
func aligned(systems []System) (runs []shownRun) {
	for _, system := range systems {
		if rec := typical(system.Runs); rec != nil {
			system.Name = human.Clean(system.Name)
			events := eventsOf(rec)
			runs = append(runs, shownRun{System: system, record: rec, events: events, anchor: anchorOf(rec, events)})
		}
	}
	first := lists.Find(runs, func(r *shownRun) bool { return r.anchor != nil })
	if first == nil {
		return nil
	}
	for i, r := range runs {
		runs[i].zero = first.anchor.AtSeconds
		if r.anchor != nil {
			runs[i].zero = r.anchor.AtSeconds
		}
	}
	return runs
}

// anchorOf returns the first event that moves slots or stops a node, or else the first of all, or nil.
// What prepares such an event, as adding a node does, takes each system another time.
func anchorOf(rec *results.Record, events []results.Event) *results.Event {
	if len(events) == 0 {
		return nil
	}
	disturbs := func(e *results.Event) bool {
		kind := timeline.Kind(e.Kind)
		return kind.Has(timeline.MovesSlots) || kind.Has(timeline.Interrupts) || rec.MigrationOf(*e) != nil
	}
	return cmp.Or(lists.Find(events, disturbs), &events[0])
}

// typical returns the run whose events took the median time, or nil if none can be drawn.
func typical(runs []*results.Record) *results.Record {
	runs = lists.Where(runs, func(rec *results.Record) bool { return len(Intervals(rec)) >= 2 })
	if eventful := lists.Where(runs, func(rec *results.Record) bool { return len(eventsOf(rec)) > 0 }); len(eventful) > 0 {
		runs = eventful
	}
	if len(runs) == 0 {
		return nil
	}
	took := func(rec *results.Record) float64 {
		moving := lists.SumOf(rec.Migrations, func(m results.Migration) float64 { return m.Seconds })
		return moving + lists.SumOf(rec.Events, func(e results.Event) float64 { return lists.ValueOr(e.Unavailable, 0) })
	}
	slices.SortStableFunc(runs, func(a, b *results.Record) int { return cmp.Compare(took(a), took(b)) })
	return runs[len(runs)/2]
}

// eventsOf returns the events of a run that took place, in the order of time.
func eventsOf(rec *results.Record) []results.Event {
	events := lists.Where(rec.Events, func(e results.Event) bool { return e.AtSeconds >= 0 })
	slices.SortStableFunc(events, func(a, b results.Event) int { return cmp.Compare(a.AtSeconds, b.AtSeconds) })
	return events
}

func (r shownRun) runText() string {
	return fmt.Sprintf("%d of %d, started %s", slices.Index(r.Runs, r.record)+1, len(r.Runs), r.record.Started.UTC().Format("15:04:05 MST"))
}

func (r shownRun) eventText() string {
	if r.anchor == nil {
		return "none; 0 is at " + human.Seconds(r.zero)
	}
	text := human.Clean(r.anchor.Name) + " at " + human.Seconds(r.zero)
	if m := r.record.MigrationOf(*r.anchor); m != nil && m.Legs > 1 {
		text += fmt.Sprintf(", %d moves back and forth", m.Legs)
	}
	return text
}

func throughputChart(runs []shownRun) plot.Curves {
	chart := chartOf(runs, func(i results.Interval) plot.Point { return plot.Point{Y: float64(i.Requests) / i.Seconds} })
	chart.Title = "Throughput over time, by system"
	chart.Description = "The successful requests per second, with a line for each system."
	chart.Y = plot.Axis{Label: "ops/s", Zero: true, Format: plot.Count}
	return chart
}

// p99Chart has a gap where no request ended, since its axis has no place for 0.
func p99Chart(runs []shownRun) plot.Curves {
	chart := chartOf(runs, func(i results.Interval) plot.Point {
		return plot.Point{Y: i.P99US, Doubtful: i.LowerBounds.Include(i.P99US)}
	})
	chart.Title = "p99 latency over time, by system"
	chart.Description = "The p99 of the requests that ended in each interval, with a line for each system."
	chart.Y = plot.Axis{Label: "p99 latency", Log: true, Format: plot.Micros}
	chart.Doubt = "a lower bound"
	return chart
}

// chartOf returns the time axis, the marks and the lines of a chart.
func chartOf(runs []shownRun, pointOf func(results.Interval) plot.Point) plot.Curves {
	chart := plot.Curves{X: plot.Axis{Label: timeLabel(runs), Format: TickSeconds}, Marks: eventMarks(runs)}
	for index, r := range runs {
		line := plot.Line{Name: r.Name, Family: strconv.Itoa(index), Shape: plot.Bare}
		for _, i := range Intervals(r.record) {
			point := pointOf(i)
			point.X = i.AtSeconds + i.Seconds/2 - r.zero
			line.Points = append(line.Points, point)
		}
		chart.Lines = append(chart.Lines, line)
	}
	return chart
}

// timeLabel says what 0 is on the time axis.
func timeLabel(runs []shownRun) string {
	if slices.ContainsFunc(runs, func(r shownRun) bool { return r.anchor != nil && r.anchor != &r.events[0] }) {
		return "seconds since slots first moved or a node stopped"
	}
	return "seconds since the first event began"
}

// eventMarks marks where events began, and where those ended that are longer than an interval.
// A mark has the colour of its system, unless several systems share it.
func eventMarks(runs []shownRun) (marks []plot.Rule) {
	for index, r := range runs {
		interval := r.record.Intervals[0].Seconds
		add := func(at float64, name string) {
			at -= r.zero
			note := fmt.Sprintf("%s: %s at %s", r.Name, name, human.Seconds(at))
			if same := lists.Find(marks, func(m *plot.Rule) bool { return m.Name == name && math.Abs(m.At-at) < interval/2 }); same != nil {
				same.Family = ""
				same.Note += "; " + note
				return
			}
			// Without Until, a mark at a negative time would be a band up to 0.
			marks = append(marks, plot.Rule{At: at, Until: at, Name: name, Family: strconv.Itoa(index), Note: note})
		}
		for _, e := range r.events {
			add(e.AtSeconds, human.Clean(e.Name))
			if end := EventEnd(r.record, e); end-e.AtSeconds > interval && end < End(r.record) {
				add(end, "end")
			}
		}
	}
	return marks
}
