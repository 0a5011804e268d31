package latency

import (
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
)

// What limits the measurement itself.
var (
	helloTimed    = notice.Define("ping_forbidden", notice.Note)
	perhapsProxy  = notice.Define("ping_perhaps_proxy", notice.Warning)
	nodesUnlisted = notice.Define("ping_nodes_unlisted", notice.Warning)
	pingsLate     = notice.Define("pings_late", notice.Warning, "max", "stalls", "causes")

	threadsMissed    = notice.Define("ping_threads_missed", notice.Warning, "max", "stalls", "causes")
	threadsSkipped   = notice.Define("ping_threads_skipped", notice.Note, "max", "stalls", "causes")
	threadsUnchecked = notice.Define("ping_threads_unchecked", notice.Note)
)

var (
	evidenceUnread = notice.Define("evidence_unread", notice.Warning, "causes")
	rightsMissing  = notice.Define("rights_missing", notice.Note, "causes")
	interrupted    = notice.Define("pings_interrupted", notice.Warning)
	tooFewPings    = notice.Define("pings_too_few", notice.Note, "p99")
	failuresWait   = notice.Define("pings_failed", notice.Note)
	keysRead       = notice.Define("ping_reads_keys", notice.Note)
	timesCorrected = notice.Define("command_times_corrected", notice.Note)
)

// finish adds what follows from the whole measurement.
func (r *Report) finish() {
	r.Source.Target = r.URL
	r.Source.Time = r.Began
	for _, text := range r.Diagnosis.NotRead {
		r.Notices.Add(evidenceUnread.New(sentence(text)))
	}
	if r.keyReads() > 0 {
		r.Notices.Addf(keysRead, "To reach every thread, each PING was an EXISTS of one absent key per thread. That added %s to keyspace_misses.", human.Count(r.keyReads()))
	}
	if n := lists.Find(r.Nodes, func(n *Node) bool { return n.TimeScale > 1 }); n != nil {
		r.Notices.Addf(timesCorrected, "The server reports %d times the true duration of commands; this report has the true ones.", n.TimeScale)
	}
	if r.product.NoSubcommands {
		for i, rule := range r.MissingRights {
			r.MissingRights[i], _, _ = strings.Cut(rule, "|")
		}
	}
	if len(r.MissingRights) > 0 {
		r.Notices.Addf(rightsMissing, "To see more, allow the user %s.", strings.Join(r.MissingRights, " "))
	}
	if r.Interrupted {
		r.Notices.Addf(interrupted, "The measurement ended early.")
	}
	if r.lacksP99() {
		r.Notices.Addf(tooFewPings, "Too few PINGs for a p99, which needs %d.", MinForP99)
	}
	if slices.ContainsFunc(r.Nodes, func(n Node) bool { return n.Answered() && n.Failed > 0 }) {
		r.Notices.Addf(failuresWait, "A failed PING counts as waiting until its outage ended.")
	}
	r.Notices = notice.Merge(r.Notices)
}
