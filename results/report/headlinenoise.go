package report

import (
	"cmp"
	"slices"
	"strings"

	"slotbench/internal/base/notice"
	"slotbench/results"
	"slotbench/results/assess"
)

// Noise leaves many traces in a record. If the table has a footnote on it, that is the only place
// that names its source and its remedy.

// noiseNote returns that footnote, from the run that noise hit hardest.
func (h *headline) noiseNote() string {
	text := "noise may have made this worse"
	if records := h.records(); len(records) > 0 {
		worst := slices.MaxFunc(records, func(a, b *results.Record) int { return cmp.Compare(a.TakenShare(), b.TakenShare()) })
		text = clauses(text, assess.NoiseAdvice(worst))
	}
	return text
}

// repeatsNoise reports whether a notice says no more than that footnote.
func (h *headline) repeatsNoise(n notice.Notice) bool {
	starved := n.Code == "slow_requests" && strings.HasPrefix(n.Subject, results.CauseFrozen) && !slices.ContainsFunc(h.records(), frozeForLong)
	return h.noiseMark != "" && (starved || n.Code == "verdict_noise" || n.Code == "cpu_stolen")
}

// longestWaitMillis is longer than a noisy machine keeps a server from its CPU.
const longestWaitMillis = 100

// frozeForLong reports whether a server stood still for longer than noise explains.
func frozeForLong(rec *results.Record) bool {
	return slices.ContainsFunc(rec.Diagnosis.TargetCauses(), func(c results.LatencyCause) bool {
		return c.Kind == results.CauseFrozen && c.LongestMillis > longestWaitMillis
	})
}

// withoutNoise returns a single run without the reasons and causes that repeat the footnote. Call it
// after the table has been made.
func (h *headline) withoutNoise(rec *results.Record) *results.Record {
	if h.noiseMark == "" {
		return rec
	}
	quiet := *rec
	quiet.Verdict.Reasons = nil
	for i, reason := range rec.Verdict.Reasons {
		code := slices.Concat(rec.Verdict.Codes, make([]string, i+1))[i] // older records have none
		if code != "machine_noisy" && (code != "sent_late" || rec.Verdict.Status == results.ClientBound) {
			quiet.Verdict.Reasons = append(quiet.Verdict.Reasons, strings.TrimSuffix(reason, "; "+assess.NoiseAdvice(rec)))
		}
	}
	if d := rec.Diagnosis; d != nil && !frozeForLong(rec) {
		quiet.Diagnosis = new(*d)
		quiet.Diagnosis.Causes = slices.DeleteFunc(slices.Clone(d.Causes), func(c results.LatencyCause) bool { return c.Kind == results.CauseFrozen })
	}
	return &quiet
}
