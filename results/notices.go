package results

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
)

// The kinds of notices that repeat a field of a Record.
var (
	RequestsFailed = notice.Define("requests_failed", notice.Warning) // ErrorExamples
	RunPartial     = notice.Define("run_partial", notice.Error)       // Partial
	TargetHarmed   = notice.Define("target_harmed", notice.Error)     // each of Harm
)

// FailedWith begins the text of RequestsFailed, before the servers' error replies.
const FailedWith = "requests failed: "

// The notices of the recorders, and of Marshal.
var (
	latencyCapped      = notice.Define("latency_capped", notice.Warning, notice.Latency...)
	latencyNegative    = notice.Define("latency_negative", notice.Warning, notice.Response...)
	latencyLowerBounds = notice.Define("latency_lower_bounds", notice.Note, notice.Latency...)
	lateReplies        = notice.Define("late_replies", notice.Note, "throughput")
	tooManyEvents      = notice.Define("too_many_events", notice.Note)
	tooManyOperations  = notice.Define("too_many_operations", notice.Note)
	fillsFailed        = notice.Define("fills_failed", notice.Warning, "hits")
	tooManyNodes       = notice.Define("too_many_nodes", notice.Note)
	intervalsWidened   = notice.Define("intervals_widened", notice.Note)
	clientSeriesCut    = notice.Define("client_series_cut", notice.Note)
	notComputable      = notice.Define("not_computable", notice.Error)
)

// Notify adds notices to the record.
func (r *Record) Notify(notices ...notice.Notice) { r.Notices.Add(notices...) }

// AllNotices returns the record's Notices, and those that follow from Partial and Harm.
// Marshal stores all of them.
func (r *Record) AllNotices() notice.List {
	all := slices.Clone(r.Notices)
	if r.Partial != "" && !all.Has(RunPartial) {
		all.Add(RunPartial.New("the run is partial: " + r.Partial))
	}
	if !all.Has(TargetHarmed) {
		all.Add(lists.Map(r.Harm, TargetHarmed.New)...)
	}
	return all
}
