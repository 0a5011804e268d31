package tables

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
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

// TestMissing is the warning that a system has no whole run of a suite's test.
var TestMissing = notice.Define("test_missing", notice.Warning)

// HitsUnsettled is the note that a report shows next to the hit ratio.
var HitsUnsettled = notice.Define("hits_unsettled", notice.Note, "hits")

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

// ForScreen returns the gravest notices, as many as leave room for the answer on a screen
// of some rows, and one that counts the others. With 0 rows it returns all.
func ForScreen(all notice.List, rows int) notice.List {
	const rowsPerNotice = 8 // one takes about three, and the answer needs over half of the screen
	serious := notice.Merge(all).Serious()
	most := max(2, rows/rowsPerNotice)
	if rows <= 0 || len(serious) <= most {
		return all
	}
	return append(serious[:most-1], moreNotices.Newf("… and %d more in the whole report", len(serious)-most+1))
}

// Renewed returns the notices that a report derives from its result, and then the other
// stored ones. A stored result may hold the former in an older wording.
func Renewed(derived, stored notice.List) notice.List {
	return notice.Merge(derived, stored.Where(func(n notice.Notice) bool { return !slices.ContainsFunc(derived, n.Same) }))
}
