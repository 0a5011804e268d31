package assess

import (
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/product"
	"slotbench/results"
)

// A saturated server whose I/O threads sleep is not in its steady state. Under a lighter load
// they sleep rightly, so this file judges only the figures of saturation.

var (
	ioThreadsIdle     = notice.Define("io_threads_idle", notice.Warning)
	ioThreadsStarting = notice.Define("io_threads_starting", notice.Warning)
)

// workingShare is the share of a server's writes from which its I/O threads count as working.
// Threads that have started take nearly all, and those that have not take none.
const workingShare = 0.5

// judgeIOThreads reports a peak that was measured without the server's I/O threads.
func judgeIOThreads(rec *results.Record) (found []finding) {
	if p := rec.Probe; p != nil && maySaturate(probeLimit(p)) && slept(p.IOThreads) {
		n := ioThreadsIdle.New("the server's I/O threads did not work while the peak was measured: raise --connections")
		found = append(found, finding{Notice: n.About("peak"), cause: ByThreads, leaves: worsens.on("capacity")})
	}
	saturated := maySaturate(rec.Totals.LimitedBy)
	if rec.Pacing != nil {
		saturated = FellBehind(rec)
	}
	threads := rec.IOThreads
	if threads == nil || !saturated {
		return found
	}
	remedy := wakingRemedy(rec)
	var n notice.Notice
	switch {
	case slept(threads) && remedy == "":
		n = ioThreadsIdle.New("the server's I/O threads did not work in the measurement: raise --connections")
	case slept(threads):
		n = ioThreadsIdle.New("the server's I/O threads did not work in the measurement: " + remedy)
	case remedy != "" && threads.Started != nil && *threads.Started < threads.Count:
		n = ioThreadsStarting.New("the server's I/O threads did not all start before the measurement: " + remedy)
	default:
		return found
	}
	return append(found, finding{Notice: n, cause: ByThreads, leaves: slowsSaturation})
}

func slept(t *results.IOThreads) bool { return t != nil && t.WriteShare < workingShare }

// maySaturate reports whether a closed loop with that limit may have kept the server busy.
func maySaturate(limit string) bool {
	return HadQueue(limit) || limit == results.LimitedByEither
}

// wakingRemedy returns how to give a server the time that it needs to start its threads, or "" if it had that.
func wakingRemedy(rec *results.Record) string {
	needs := product.Named(rec.Target.Product).ThreadRamp(rec.IOThreads.Count + 1)
	switch {
	case needs == 0:
		return ""
	case rec.Turns != nil:
		return "leave out --turns"
	case rec.Config.WarmupSeconds+rec.IOThreads.RampSeconds >= needs.Seconds():
		return ""
	case rec.Config.WarmupSeconds == 0:
		return "give loadgen --warmup " + needs.String()
	}
	return "leave out --warmup, or give it " + needs.String()
}

// slowsSaturation is the effect on the rate and the latencies of a saturated server.
func slowsSaturation(m *Metric, value float64) Range {
	if m.latency == nil && !m.isMeasuredRate() {
		return exactly(value)
	}
	return worsens(m, value)
}
