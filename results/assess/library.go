package assess

import (
	"slotbench/internal/text/human"
	"slotbench/results"
)

// judgeLibrary reports a client library that limited the results. There are two
// signs: one of its processes used a whole CPU, or the library fell short of
// the offered rate and would do so even with servers that do no work.
func judgeLibrary(rec *results.Record) []finding {
	l := rec.Library
	if l == nil || rec.Totals.AtSaturation {
		return nil
	}
	const advice = "lower the rate, or add --threads (each thread is a process)"
	for _, share := range l.BusyShare {
		if share > results.MaxBusyShare {
			return []finding{delay(rec, "library_busy", results.ClientBound, "%s was the limit: one of its processes used %s of a CPU; %s",
				l.Version, human.Percent(share), advice)}
		}
	}
	if own := l.Own; own != nil && own.CeilingPerSec < rec.Totals.OpsPerSec*keptUpShare {
		return nil // the run itself disproves the ceiling
	}
	if own := l.Own; own != nil && rec.Pacing != nil && max(own.CeilingPerSec, rec.Totals.OpsPerSec/keptUpShare) < rec.Pacing.OfferedPerSec {
		return []finding{delay(rec, "library_ceiling", results.ClientBound, "%s was the limit: it sends %.0f ops/s to servers that do no work, and the target rate was %.0f ops/s; %s",
			l.Version, own.CeilingPerSec, rec.Pacing.OfferedPerSec, advice)}
	}
	return nil
}
