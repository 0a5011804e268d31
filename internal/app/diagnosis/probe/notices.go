package probe

import (
	"slices"
	"strings"

	"slotbench/internal/base/notice"
)

// What limits the measurement itself. The field caveats repeats these.
var (
	helloTimed    = notice.Define("ping_forbidden", notice.Note)
	perhapsProxy  = notice.Define("ping_perhaps_proxy", notice.Warning)
	nodesUnlisted = notice.Define("ping_nodes_unlisted", notice.Warning)
	pingsLate     = notice.Define("pings_late", notice.Warning, "max", "stalls", "causes")

	caveats = []notice.Kind{helloTimed, perhapsProxy, nodesUnlisted, pingsLate}
)

var (
	evidenceUnread = notice.Define("evidence_unread", notice.Warning, "causes")
	rightsMissing  = notice.Define("rights_missing", notice.Note, "causes")
	interrupted    = notice.Define("pings_interrupted", notice.Warning)
	tooFewPings    = notice.Define("pings_too_few", notice.Note, "p99")
	failuresWait   = notice.Define("pings_failed", notice.Note)
)

// finish adds what follows from the whole measurement.
func (r *Report) finish() {
	r.Source.Target = r.URL
	r.Source.Time = r.Began
	for _, text := range r.Diagnosis.NotRead {
		r.Notices.Add(evidenceUnread.New(sentence(text)))
	}
	if len(r.MissingRights) > 0 {
		r.Notices.Addf(rightsMissing, "To see more, allow the user %s.", strings.Join(r.MissingRights, " "))
	}
	if r.Interrupted {
		r.Notices.Addf(interrupted, "The measurement was interrupted.")
	}
	if r.lacksP99() {
		r.Notices.Addf(tooFewPings, "Too few PINGs for a p99, which needs %d.", MinForP99)
	}
	if slices.ContainsFunc(r.Nodes, func(n Node) bool { return n.Answered() && n.Failed > 0 }) {
		r.Notices.Addf(failuresWait, "A failed PING counts as waiting until its outage ended.")
	}
	r.Notices = notice.Merge(r.Notices)
	r.Caveats = append([]string{}, r.Notices.Of(caveats...).Texts()...)
}
