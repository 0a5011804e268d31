package tables

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/results"
)

// The notices of runs and comparisons that a report leaves out if its table says the same.
var (
	CPUStolen           = notice.Define("cpu_stolen", notice.Warning)
	SlicesDisturbed     = notice.Define("slices_disturbed", notice.Warning)
	OthersKeysOpen      = notice.Define("others_keys_in_open_slot", notice.Warning)
	VerdictNoise        = notice.Define("verdict_noise", notice.Warning)
	SlowRequests        = notice.Define("slow_requests", notice.Warning, notice.Latency...)
	SystemFailed        = notice.Define("system_failed", notice.Error)
	LoadDiffers         = notice.Define("load_differs", notice.Warning)
	MemoryMethodDiffers = notice.Define("memory_method_differs", notice.Warning, "memory", "memory.key")
)

// VerdictErrors is the warning that runs of a comparison or a sweep have the verdict ERRORS.
var VerdictErrors = VerdictKinds[results.Errors]

// VerdictKinds holds the warnings that such runs have a status other than VALID, by status.
var VerdictKinds = map[string]notice.Kind{
	results.Errors:       notice.Define("verdict_errors", notice.Warning),
	results.ClientBound:  notice.Define("verdict_client_bound", notice.Warning),
	results.ShortOffered: notice.Define("verdict_short_offered", notice.Warning),
	results.Unsteady:     notice.Define("verdict_unsteady", notice.Warning),
}

// TestMissing is the warning that a system has no whole run of a suite's test.
var TestMissing = notice.Define("test_missing", notice.Warning)

// HitsUnsettled is the note that a report shows next to the hit ratio.
var HitsUnsettled = notice.Define("hits_unsettled", notice.Note, "hits")

// ConsumersEnded is the note of a counted run whose consumers ended at an empty queue before their last request.
var ConsumersEnded = notice.Define("consumers_ended", notice.Note)

var pointFailed = notice.Define("point_failed", notice.Error)

// Failure returns the notice that a point of an experiment failed, or none if why is "".
func Failure(point, why string) notice.List {
	if why == "" {
		return nil
	}
	return notice.List{pointFailed.Newf("%s FAILED: %s", point, why).About(point)}
}

// Of returns the notices of one system among several, with its name.
func Of(name string, notices notice.List) notice.List {
	return lists.Map(notices, func(n notice.Notice) notice.Notice {
		n.Text = name + ": " + n.Text
		return n
	})
}

var moreNotices = notice.Define("more_notices", notice.Warning)

// ForScreen returns the gravest notices, as many as leave room for the answer on a screen of some
// rows, and one that counts the others. It keeps one of each code that reports errors, lost data
// or a stall, whatever the room. With 0 rows it returns all.
func ForScreen(all notice.List, rows int) notice.List {
	const rowsPerNotice = 8 // one takes about three, and the answer needs over half of the screen
	prominent := notice.Merge(all).Prominent()
	most := max(2, rows/rowsPerNotice)
	if rows <= 0 || len(prominent) <= most {
		return all
	}
	shown := slices.Clone(prominent[:most-1])
	for _, n := range prominent[most-1:] {
		if isNeverHidden(n) && !slices.Contains(shown.Codes(), string(n.Code)) {
			shown.Add(n)
		}
	}
	if rest := len(prominent) - len(shown); rest > 0 {
		shown.Add(moreNotices.Newf("… and %d more in the whole report", rest))
	}
	return shown
}

func isNeverHidden(n notice.Notice) bool {
	isFault := slices.Contains([]notice.Code{results.RequestsFailed.Code, VerdictErrors.Code, SlowRequests.Code}, n.Code)
	return isFault || n.Severity == notice.Error || notice.WarnsOfLoss(n)
}

// Renewed returns the notices that a report derives from its result, and then the other
// stored ones. A stored result may hold the former in an older wording.
func Renewed(derived, stored notice.List) notice.List {
	return notice.Merge(derived, stored.Where(func(n notice.Notice) bool { return !slices.ContainsFunc(derived, n.Same) }))
}
