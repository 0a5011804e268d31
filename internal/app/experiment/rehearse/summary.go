package rehearse

import (
	"slices"

	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results/tables"
)

var (
	keysDoNotFit    = notice.Define("reshard_does_not_fit", notice.Warning)
	fitUnknown      = notice.Define("reshard_fit_unknown", notice.Warning)
	rehearsalHarmed = notice.Define("rehearsal_had_errors", notice.Warning)
)

// allNotices returns the notices that follow from the result, and the stored ones.
func (r *Report) allNotices() (notices notice.List) {
	if slices.ContainsFunc(r.Nodes, func(n Node) bool { return n.overflows() }) {
		notices.Addf(keysDoNotFit, "The keys do not fit below the nodes' maxmemory.")
	}
	if r.To < r.From && slices.ContainsFunc(r.Nodes, func(n Node) bool { return n.LimitBytes == nil && n.BytesAfter > n.BytesBefore }) {
		notices.Addf(fitUnknown, "It is unknown whether the keys fit: give the nodes' maxmemory with --node-memory.")
	}
	for _, m := range r.Methods {
		notices.Add(tables.Failure("Moving "+methodTitles[m.Method], m.Error)...)
	}
	if m := r.recommended(); m.Errors+m.HarmedKeys > 0 {
		notices.Addf(rehearsalHarmed, "The rehearsal had %s, and %s lost or duplicated.", human.Counted(m.Errors, "failed request"), human.Counted(m.HarmedKeys, "key"))
	}
	return tables.Renewed(notices, r.Notices)
}

// summary returns the numbers of the answer, with a row for each method. If none has
// run, one row has the plan.
func (r *Report) summary() *human.Table {
	t := human.NewTable("").Named(human.Summary)
	methods := r.Methods
	if len(methods) == 0 {
		methods = []Method{{}}
	}
	for _, m := range methods {
		row := tables.SystemCell("", r.Started, r.sourceName(), r.sourceProduct(), "").With("nodes_before", r.From).With("nodes_after", r.To).
			With("moved_slots", r.MovedSlots).With("moved_keys", r.MovedKeys).With("moved_bytes", r.MovedBytes).With("skew_ratio", r.Imbalance).
			With("method", m.strategy()).With("recommended", m.Recommended).
			With("migration_s", m.Seconds).With("migration_low_s", m.SecondsLow).With("migration_high_s", m.SecondsHigh).
			With("pause_ms", millis(m.PauseSeconds)).With("p99_before_us", m.P99BeforeUS).With("p99_during_us", m.P99DuringUS).
			With("errors", tables.If(m.Verdict != "", m.Errors)).With("verdict", m.Verdict)
		t.PutHidden(tables.WithGates(row, r.gatesOf(&m)))
	}
	return t
}

// gatesOf returns the gates of a method. They judge only the recommended one, if there is one.
func (r *Report) gatesOf(m *Method) []gate.Result {
	if !m.Recommended && r.recommended().Recommended {
		return nil
	}
	return r.Gates
}

func (r *Report) sourceName() string    { return tables.Distinct(r.Source.Inputs) }
func (r *Report) sourceProduct() string { return r.Source.Product + " " + r.Source.Version }

// strategy returns the name that the other commands have for the method.
func (m *Method) strategy() string {
	if m.Method == methodKeys {
		return "key-by-key"
	}
	return m.Method
}

func millis(seconds *float64) *float64 {
	if seconds == nil {
		return nil
	}
	return new(*seconds * 1e3)
}
