package plan

import (
	"slices"

	"slotbench/internal/base/notice"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/human"
)

var (
	memoryWorse     = notice.Define("memory_less_even", notice.Warning, keyset.MetricMemory)
	shortRecording  = notice.Define("short_recording", notice.Warning, "skew")
	tooFewRequests  = notice.Define("too_few_requests_to_plan", notice.Warning)
	tightened       = notice.Define("tolerance_tightened", notice.Note, "skew")
	searchStopped   = notice.Define("search_interrupted", notice.Warning)
	beyondTolerance = notice.Define("beyond_tolerance", notice.Warning, "skew")
	windowOverrun   = notice.Define("window_overrun", notice.Warning)
)

// notableWorsening is the factor by which a plan for another measure may fill the
// fullest node by bytes without a warning.
const notableWorsening = 1.1

// OwnNotices returns what qualifies the plan itself.
func (r *Report) OwnNotices() (found notice.List) {
	before := r.Before.Imbalance[Bytes.String()]
	after := r.Plan.Imbalance[Bytes.String()]
	if before > 0 && after > notableWorsening*before && !slices.Contains(r.BalancedBy, Bytes.String()) {
		found.Addf(memoryWorse, "Memory gets less even: the slot skew by bytes goes from %s to %s.", FormatRatio(before), FormatRatio(after))
	}
	if r.OpsSample != nil && r.OpsSample.vague {
		found.Addf(shortRecording, "More requests would make the forecast more certain, and may give a more even plan: %s.", recordLonger)
	}
	if r.withinNoise() && r.OpsSample.NeededRequests > 0 {
		found.Add(r.OpsSample.tooFew())
	}
	if r.Tightened {
		found.Addf(tightened, "balancing by count ends more even than --tolerance asks for, so the plan aims for the same: %s.", percentOver(r.Tolerance))
	}
	if r.Stopped {
		found.Addf(searchStopped, "The search ended early: this is the best plan that was found so far.")
	}
	if !r.Within && !r.isCancelled() {
		found.Addf(beyondTolerance, "No distribution within %s was found. The bound applies only to plans within the tolerance.", percentOver(r.Tolerance))
	}
	if r.Overrun > 0 {
		found.Addf(windowOverrun, "Every window is too short for %s.", human.Counted(r.Overrun, "slot"))
	}
	return found
}
