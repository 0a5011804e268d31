package assess

import (
	"slices"

	"slotbench/internal/base/notice"
	"slotbench/results"
)

// statuses holds the verdicts, from the best to the worst.
var statuses = []string{results.Valid, results.Unsteady, results.ShortOffered, results.ClientBound, results.Errors}

func gravity(status string) int { return slices.Index(statuses, status) }

// VerdictOf returns the verdict of several runs together: the worst that they often have. One run
// with errors is enough.
func VerdictOf(runs []*results.Record) string {
	for _, status := range slices.Backward(statuses) {
		n := 0
		for _, rec := range runs {
			if rec.Verdict.Status == status {
				n++
			}
		}
		if Often(n, len(runs)) || (status == results.Errors && n > 0) {
			return status
		}
	}
	return results.Valid
}

// LeftChanged is the reason of a run that has not left its target as it found it.
const LeftChanged notice.Code = "left_changed"

// NoiseSigns holds the reasons for which noise is to blame, if there was any.
var NoiseSigns = []notice.Code{"sent_late", "client_starved", machineNoisy}

// verdict returns the gravest status of the findings, with all reasons.
func (a *Assessment) verdict() results.Verdict {
	rec := a.rec
	v := results.Verdict{Status: results.Valid, Reasons: []string{}, NoClaim: a.noClaim()}
	for _, f := range a.findings {
		if f.status == "" {
			break
		}
		v.Status = a.findings[0].status
		v.Reasons = append(v.Reasons, f.Text)
		v.Codes = append(v.Codes, string(f.Code))
		if len(rec.Agents) == 0 && slices.Contains(NoiseSigns, f.Code) {
			v.Cause = rec.Disturber()
		}
	}
	if v.Status == results.ClientBound {
		v.Agent = bottleneck(rec)
	}
	for _, agent := range rec.Agents {
		if v.Status == results.Unsteady && agent.MostlyDisturbed(rec.Totals.Seconds) {
			v.Cause = agent.Load.Disturber()
		}
	}
	return v
}

// judgeStored returns the finding of a stored verdict that today's rules do not reach.
func judgeStored(rec *results.Record) []finding {
	const code = "stored_verdict"
	v := rec.Verdict
	text := "the verdict of the run is " + v.Status
	if len(v.Reasons) > 0 {
		text = v.Reasons[0]
	} else if v.Status == results.Errors {
		text = "requests failed"
	}
	switch v.Status {
	case results.Errors:
		return []finding{failure(rec, code, "%s", text)}
	case results.ClientBound:
		return []finding{delay(rec, code, v.Status, "%s", text)}
	case results.ShortOffered:
		return []finding{reason(code, v.Status, "%s", text).with(ByBacklog, growingBacklog(1))}
	}
	return nil
}
