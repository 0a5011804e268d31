package probe

import (
	"slices"
	"strings"

	"slotbench/internal/app/diagnosis"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/text/human"
)

// rights holds the ACL rule for each source of evidence that every product has.
var rights = []struct {
	source inspect.Source
	rule   string
}{
	{inspect.SourceInfo, "+info"},
	{inspect.SourceSlowLog, "+slowlog|get"},
	{inspect.SourceLatency, "+latency|latest"},
	{inspect.SourceTime, "+time"},
}

// add adds what is known of a server: its PINGs, and what it held at the beginning and at
// the end of the measurement.
func (r *Report) add(s *server, first diagnosis.Initial, keyNames bool) {
	n := Node{Addr: s.member.Addr, Replica: s.member.Replica, Restarted: first.Restarted}
	n.count(s.pinger.log.pings, s.pinger.log.outages)
	r.Nodes = append(r.Nodes, n)
	if p, version := product.Identify(s.info); version != "" {
		r.Source.Product = strings.ToLower(p.String())
		r.Source.Version = version
	}
	r.Before.add(n.Addr, first.Activity, orNull(s.info.Number("uptime_in_seconds")), keyNames)
	r.SlowLog = append(r.SlowLog, groupSlowLog(n.Addr, loggedSince(first.Activity, s.last), s.last.ServerTime, keyNames)...)
	slices.SortStableFunc(r.SlowLog, mostTimeFirst)

	if s.pinger.log.forbidden {
		r.Notices.Addf(helloTimed, "The user may not run PING, so HELLO was timed instead.")
		r.MissingRights = addOnce(r.MissingRights, "+ping")
	}
	for _, right := range rights {
		if redisclient.HasCode(first.Refused[right.source], "NOPERM") {
			r.MissingRights = addOnce(r.MissingRights, right.rule)
		}
	}
	if refusal := first.Refused[inspect.SourceInfo]; refusal != nil && !redisclient.HasCode(refusal, "NOPERM") {
		r.Notices.Addf(perhapsProxy, "A proxy may answer PINGs itself, and then hides the stalls of its servers: if this is one, name them instead.")
	}
}

// noteUnlisted notes that the server at the URL did not list its cluster.
func (r *Report) noteUnlisted(refusal error) {
	r.Unlisted, _ = redisclient.ErrorReply(refusal)
	why := "was busy or loading"
	if redisclient.HasCode(refusal, "NOPERM") {
		r.MissingRights = addOnce(r.MissingRights, "+cluster|nodes")
	}
	if !redisclient.HasCode(refusal, "BUSY") && !redisclient.HasCode(refusal, "LOADING") {
		why = "refused CLUSTER NODES"
	}
	r.Notices.Addf(nodesUnlisted, "The server %s, so other nodes of its cluster, if it has one, were not measured.", why)
}

// noteLate notes that the probe itself was held up.
func (r *Report) noteLate(pings int) {
	r.LatePings = pings
	if pings > 0 {
		r.Notices.Addf(pingsLate, "analyze itself was held up, and sent %s late, so it may have missed a stall.", human.Counted(pings, "PING"))
	}
}

// loggedSince returns the entries that a slow log has gained between two readings.
func loggedSince(first, last inspect.Activity) []inspect.LogEntry {
	if first.Received.IsZero() {
		return nil // no entry is known to be new
	}
	return slices.DeleteFunc(slices.Clone(last.Entries[inspect.SourceSlowLog]), func(e inspect.LogEntry) bool {
		return slices.Contains(first.Entries[inspect.SourceSlowLog], e)
	})
}

func addOnce(list []string, text string) []string {
	if slices.Contains(list, text) {
		return list
	}
	return append(list, text)
}
