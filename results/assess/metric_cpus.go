package assess

import (
	"cmp"

	"slotbench/results"
)

// This file says what servers with --cores took of them at their peak throughput. Both metrics share
// the caveats of that peak: a server that is not saturated uses fewer CPUs, and less efficiently.

func whyNoPeakCPU(r *results.Record) string {
	return cmp.Or(whyNoCPU(r), "it needs local servers with --cores, at their peak throughput")
}

func cpusUsed(r *results.Record) (float64, bool) {
	perSec, micros := peakCPU(r)
	return perSec * micros / 1e6, micros > 0
}

func throughputPerCPU(r *results.Record) (float64, bool) {
	if _, micros := peakCPU(r); micros > 0 {
		return 1e6 / micros, true
	}
	return 0, false
}

// peakCPU returns the peak throughput of servers with --cores, and their CPU time for one
// operation at that peak. The time is 0 if it is unknown.
func peakCPU(r *results.Record) (perSec, micros float64) {
	switch p := r.Probe; {
	case r.Config.Cores == 0, whyNoCPU(r) != "":
	case p != nil:
		return p.OpsPerSec, 1e6 * p.ServerCPUSeconds / float64(max(1, p.Requests-p.Errors))
	case r.Pacing == nil:
		micros, _ = serverCPU(r)
	}
	return r.Totals.OpsPerSec, micros
}
