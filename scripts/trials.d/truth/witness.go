package truth

import (
	"bytes"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"slotbench/results"
)

// witnessed is what a proxy saw during a measurement.
type witnessed struct {
	late        time.Duration // p99 of its own delay
	reads, hits int
	errors      int // planted error replies
}

// addWitnessed completes a draw with the truths that only the measurement can show:
// which keys the server has evicted, and whether errors or a stall occurred at all.
// report is what loadgen printed.
func (r *result) addWitnessed(w witnessed, report []byte, folder string) {
	if r.planted.evicts && w.reads > 0 && r.instrument != byCapacity && r.instrument != bySweep {
		name := hitRatio
		if r.compares() {
			name = ofSecond + hitRatio
		}
		r.truth[name] = float64(w.hits) / float64(w.reads)
	}
	if w.errors > 1 { // a single one may fall into a warm-up
		r.truth[errorsNamed] = yesIf(true)
		r.stated[errorsNamed] = exactly(yesIf(bytes.Contains(report, []byte(errorText))))
	}
	if r.planted.oneStall > 0 && r.compares() {
		r.truth[gateHolds] = yesIf(!anyRunStalled(folder, r.planted.oneStall))
	}
}

// anyRunStalled reports whether a record below a folder has met the stall, which may
// also have fallen into a warm-up.
func anyRunStalled(folder string, stall time.Duration) (stalled bool) {
	_ = filepath.WalkDir(folder, func(path string, _ fs.DirEntry, _ error) error { // an unreadable record shows no stall
		if filepath.Base(path) == results.RunFile {
			rec, err := results.ReadRun(path)
			stalled = stalled || (err == nil && metStall(rec, stall))
		}
		return nil
	})
	return stalled
}

// metStall reports whether a run has the stall in its p99, or replaces runs that versus
// dropped because of it.
func metStall(rec *results.Record, stall time.Duration) bool {
	dropped := rec.Turns != nil && strings.Contains(rec.Turns.Lengthened, "for B, which stalls")
	return dropped || rec.Totals.Response.P99*microsecond > stall.Seconds()/2
}

// yesIf returns the value of a figure that is a yes or a no.
func yesIf(yes bool) float64 {
	if yes {
		return 1
	}
	return 0
}
