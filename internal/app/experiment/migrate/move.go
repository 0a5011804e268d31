package migrate

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/tables"
)

// moveCost holds the cost of moving slots once. Of several runs, it has the typical values.
type moveCost struct {
	Target        string   `json:"target"`
	Product       string   `json:"product"`
	Strategy      string   `json:"strategy"`
	Keys          int64    `json:"keys"` // number of keys that the workload puts into the slots
	ValueBytes    int      `json:"value_bytes"`
	Seconds       float64  `json:"seconds"`
	Bytes         int64    `json:"bytes"` // names and values of the keys that moved; 0: not known
	MBPerSec      float64  `json:"mb_per_sec"`
	PauseMillis   *float64 `json:"pause_ms"`
	Resolution    float64  `json:"pause_resolution_ms"`
	P99BeforeUS   *float64 `json:"p99_before_us"` // null: fewer than 1000 samples
	P99DuringUS   *float64 `json:"p99_during_us"`
	P99AfterUS    *float64 `json:"p99_after_us"`
	SamplesDuring int64    `json:"samples_during"`
	Moved         int64    `json:"moved"` // number of MOVED redirects
	Ask           int64    `json:"ask"`
	TryAgain      int64    `json:"tryagain"`
	Errors        int64    `json:"errors"` // in all runs, as are Lost and Doubled
	Lost          int64    `json:"lost"`
	Doubled       int64    `json:"doubled"`
	Verdict       string   `json:"verdict"`
	Error         string   `json:"error,omitempty"`
	Slots         int      `json:"slots"`       // number of slots that hold the keys; 0 means 1
	CPUSeconds    *float64 `json:"cpu_seconds"` // of all nodes during the migration; null: not known

	DuringLowerBounds results.LowerBounds `json:"during_lower_bounds_from_us,omitempty" csv:"-"`
}

// Fill sets a row's figures from the record of its run.
func (r *moveCost) Fill(rec *results.Record) {
	rec = firstMove(rec)
	r.fill([]*results.Record{rec}, assess.Run(rec).Figure)
}

// fill sets a row from one or more runs, and the assessed figures of all of them together.
func (r *moveCost) fill(records []*results.Record, figure func(metric string) assess.Figure) {
	counts := assess.Counts(records)
	r.Product = tables.Product(records[0].Target)
	r.Verdict = assess.VerdictOf(records)
	r.Errors = counts.Errors
	var moves []results.Migration
	for _, rec := range records {
		failures := lists.Map(rec.Migrations, func(m results.Migration) string { return m.Error })
		r.Error = cmp.Or(r.Error, cmp.Or(failures...), rec.Partial, strings.Join(rec.Harm, "; "))
		if len(rec.Migrations) == 0 {
			r.Error = cmp.Or(r.Error, "nothing was migrated")
			continue
		}
		moves = append(moves, rec.Migrations[0])
	}
	if len(moves) == 0 {
		return
	}
	optional := func(metric string) *float64 {
		f := figure(metric)
		return tables.If(f.Known, f.Value)
	}
	count := func(metric string) int64 { return int64(math.Round(figure(metric).Value)) }
	r.Strategy = moves[0].Strategy
	r.Seconds = figure("migration").Value
	r.Bytes = *cmp.Or(counts.MovedBytes, new(int64))
	r.MBPerSec = figure("migration.rate").Value / 1e6
	r.PauseMillis = optional("pause")
	r.P99DuringUS = optional("during.p99")
	r.Moved = count("redirects.moved")
	r.Ask = count("redirects.ask")
	r.TryAgain = count("redirects.tryagain")
	r.Lost = int64(assess.Named("lost-writes").HarmIn(gate.Count, records...))
	r.Doubled = int64(assess.Named("duplicated-keys").HarmIn(gate.Count, records...))

	// No metric has these.
	r.Resolution = *lists.MedianOf(moves, func(m results.Migration) *float64 { return &m.PauseResolution })
	r.P99BeforeUS = lists.MedianOf(moves, func(m results.Migration) *float64 { return m.P99BeforeUS })
	r.P99AfterUS = lists.MedianOf(moves, func(m results.Migration) *float64 { return m.P99AfterUS })
	r.SamplesDuring = int64(*lists.MedianOf(moves, func(m results.Migration) *float64 { return new(float64(m.SamplesDuring)) }))
	r.CPUSeconds = lists.MedianOf(moves, func(m results.Migration) *float64 { return m.CPUSeconds })
	r.DuringLowerBounds = moves[0].DuringLowerBounds
}

// Move is a moveCost with what else its runs know.
type Move struct {
	moveCost
	Started time.Time   `json:"started,omitzero"`
	Tool    string      `json:"tool"`
	Notices notice.List `json:"notices"`

	build         string // see tables.Build
	duringAtLeast bool   // P99DuringUS is a lower bound
}

// FillRuns sets a move from one or more runs, and the assessed figures of all of them together.
func (m *Move) FillRuns(records []*results.Record, figure func(metric string) assess.Figure) {
	m.fill(records, figure)
	m.Started = records[0].Started
	m.Tool = records[0].Environment.Tool
	m.build = tables.Build(records[0].Target, records[0].Environment)
	m.Notices = notice.Merge(lists.Map(records, (*results.Record).AllNotices)...)
	m.duringAtLeast = figure("during.p99").Kind == assess.AtLeast
}

// Failure returns the notice of a move that failed.
func (m *Move) Failure() notice.List {
	return tables.Failure(fmt.Sprintf("%s, %s, %s", m.Target, m.Strategy, human.Counted(m.Keys, "key")), m.Error)
}

// fields returns the move's own columns of CSV. Those of its comparison follow them.
func (m *Move) fields() []human.Field {
	row := tables.SystemCell("", m.Started, m.Target, m.Product, m.build).With("kind", "migrate").
		With("method", m.Strategy).With("keys", m.Keys).With("value_bytes", m.ValueBytes).
		With("verdict", m.Verdict).With("failure", m.Error)
	row = tables.WithNotices(row, notice.Merge(m.Failure(), m.Notices))
	isLowerBound := m.duringAtLeast || (m.P99DuringUS != nil && m.DuringLowerBounds.Include(*m.P99DuringUS))
	figures := tables.DuringCell(m.P99DuringUS, isLowerBound).
		With("p99_before_us", m.P99BeforeUS).With("p99_after_us", m.P99AfterUS).
		With("moved_bytes", tables.If(m.Bytes > 0, m.Bytes)).With("migration_s", m.Seconds).
		With("pause_ms", m.PauseMillis).With("pause_resolution_ms", tables.If(m.PauseMillis != nil, m.Resolution)).
		With("moved_replies", m.Moved).With("ask_replies", m.Ask).With("tryagain_replies", m.TryAgain).
		With("errors", m.Errors).With("lost_writes", m.Lost).With("duplicated_keys", m.Doubled)
	return slices.Concat(row.Fields, tables.CellsIf(m.moved(), figures)[0].Fields)
}

// moved reports whether the run got far enough to have results.
func (r *moveCost) moved() bool { return r.Product != "" && (r.Error == "" || r.Seconds != 0) }
