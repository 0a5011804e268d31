// Package counters holds the metrics of a measurement against the servers' own
// counters. Its functions are pure.
//
// Other clients can only add to a counter. So servers that counted less than the
// run did contradict it, unless they are not all that answered. Servers that
// counted more contradict it only if they ran no commands but the run's. A
// counter that a server lacks, or that started again, is unknown and proves
// nothing.
package counters

import (
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// Two counts agree if they differ by no more than this share, plus a few.
const (
	toleratedShare = 0.01
	toleratedCount = 5
)

// Claim is what a run knows of its own measurement.
type Claim struct {
	Succeeded int64 // requests
	// Commands is the largest number of commands that the run can have caused,
	// including those for its connections and statistics.
	Commands                int64
	Hits, Misses, Undecided int64
	Failed                  int64 // requests whose lookups are unknown
	// Connects is the number of connections that the load opened, or 0 if it did not
	// count them. OtherConnects is the largest number that the run opens besides.
	Connects, OtherConnects int64
	// Open is true if the run caused commands that it cannot count, such as
	// those in scripts and migrations.
	Open bool
	// Sliced is true if the run left some requests of its time slices out of all counts but Commands.
	Sliced bool
	// OtherLookups is true if the servers may count other commands as hits and
	// misses than the run does.
	OtherLookups bool
	Removes      bool  // the run may have deleted any number of keys
	Deleted      int64 // otherwise, the most that it has deleted
	// OwnsKeys is true if the servers held no keys of others, and nobody else moved slots. Their
	// counts of keys are then exact, as long as none expire.
	OwnsKeys bool
	// RunsPrograms is true if a program of the user's ran, which may delete keys on purpose.
	RunsPrograms bool
	// Preloaded is the number of keys that the run has written and never removes or lets expire, or 0.
	Preloaded int64
	Expires   bool // the run may have given keys a time to live
	// Candidates is the number of commands on the servers that may have been requests of the
	// run, or nil if it is unknown. The run's locks explain up to LockCommands of them.
	Candidates   *int64
	LockCommands int64
	LockHits     int64 // the reads among those
	Writes       bool  // some of the requests write, so no replica has answered them
	// WithKeys is the number of commands with keys on the servers, and LoadCommands the part of Commands
	// that was in requests. They show an application that is smaller than the allowance for the rest.
	WithKeys, LoadCommands int64
}

// Compare holds a claim against the statistics of the same servers before and
// after the measurement. If the servers' counts are unknown, the result says why.
func Compare(c Claim, before, after []serverinfo.Stats) *results.Counters {
	if why := discontinuity(before, after); why != "" {
		return NotCompared(why)
	}
	growth := func(count func(serverinfo.Stats) int64) *int64 { return grown(before, after, count) }
	out := &results.Counters{
		Commands: growth(func(n serverinfo.Stats) int64 { return n.Commands }),
		Expired:  growth(func(n serverinfo.Stats) int64 { return n.Expired }),
	}
	if lists.SumOf(after, func(n serverinfo.Stats) int64 { return n.Hits + n.Misses }) > 0 { // some products always report 0
		out.Hits = growth(func(n serverinfo.Stats) int64 { return n.Hits })
		out.Misses = growth(func(n serverinfo.Stats) int64 { return n.Misses })
	}
	alone := !c.Open && !c.Sliced && *out.Commands <= c.Commands && c.WithKeys <= c.LoadCommands+c.LockCommands
	// A stored value comes from some server, and a proxy may send reads to any replica.
	answeredElsewhere := c.Hits > 0 || (!c.Writes && hasUnseenReplicas(after))
	out.NoRequests = !answeredElsewhere && c.Candidates != nil && *c.Candidates <= c.LockCommands && exceeds(c.Succeeded, *c.Candidates, c.Succeeded)
	out.Findings = append(out.Findings, requests(c, *out.Commands, out.NoRequests))
	if out.Hits != nil && out.Misses != nil && !c.OtherLookups && c.Hits+c.Misses+c.Undecided > 0 {
		out.Findings = append(out.Findings, hits(c, *out.Hits, *out.Misses, alone))
	}
	if accepted := growth(func(n serverinfo.Stats) int64 { return n.Accepted }); accepted != nil && c.Connects > 0 {
		out.Connections = accepted
		out.Findings = append(out.Findings, connects(c, *accepted))
	}
	if out.Expired == nil {
		return out
	}
	if evicted := growth(func(n serverinfo.Stats) int64 { return n.Evicted }); evicted != nil && !c.Removes && countKeys(before) && countKeys(after) {
		held := primaryKeys(before)
		if lists.SumOf(before, func(n serverinfo.Stats) int64 { return n.Evicted }) == 0 { // keys may vanish in the warm-up too
			held = max(held, c.Preloaded)
		}
		left, dropped := primaryKeys(after), *out.Expired+*evicted
		found := keys(c, held, left, dropped)
		out.OwnKeysVanished = found.Outcome == results.Disagrees && lacksOwnKeys(c, left+dropped, out.Findings[0].Outcome == results.Others)
		out.Findings = append(out.Findings, found)
	}
	if !c.Expires && !slices.ContainsFunc(before, func(n serverinfo.Stats) bool { return n.Expiring < 0 }) {
		expiring := lists.SumOf(before, func(n serverinfo.Stats) int64 { return n.Expiring })
		out.Findings = append(out.Findings, expirations(expiring, *out.Expired, alone))
	}
	return out
}

// NotCompared returns the result for a run whose metrics the servers cannot
// witness.
func NotCompared(why string) *results.Counters {
	return &results.Counters{Findings: []results.Finding{}, NotCompared: why}
}

// discontinuity returns why the difference of two readings is not what the
// servers did in between, or "" if it is.
func discontinuity(before, after []serverinfo.Stats) string {
	const changed = "servers joined, left or changed roles"
	if len(before) == 0 || len(before) != len(after) {
		return changed
	}
	for i, b := range before {
		switch a := after[i]; {
		case a.Addr != b.Addr || a.Replica != b.Replica:
			return changed
		case a.PID != b.PID || a.RunID != b.RunID:
			return fmt.Sprintf("another process answered INFO at %s afterwards", a.Addr)
		case b.Commands < 0 || a.Commands <= 0:
			return fmt.Sprintf("%s reports no count of its commands", a.Addr)
		case a.Commands < b.Commands || a.Accepted < b.Accepted || a.Hits >= 0 && a.Hits < b.Hits:
			return fmt.Sprintf("the statistics of %s were reset", a.Addr)
		case a.Commands == b.Commands: // a live count includes the first INFO
			return fmt.Sprintf("INFO of %s did not change, as if it were cached", a.Addr)
		}
	}
	return ""
}

// grown returns the growth of a counter on all servers, or nil if it is unknown
// for one of them.
func grown(before, after []serverinfo.Stats, count func(serverinfo.Stats) int64) *int64 {
	for i := range before {
		if count(before[i]) < 0 || count(after[i]) < count(before[i]) {
			return nil
		}
	}
	return new(lists.SumOf(after, count) - lists.SumOf(before, count))
}

// hasUnseenReplicas reports whether the primaries may have replicas that are not among the nodes.
func hasUnseenReplicas(nodes []serverinfo.Stats) bool {
	var unseen int64
	for _, n := range nodes {
		switch {
		case n.Replica:
			unseen--
		case n.Copies < 0:
			return true
		default:
			unseen += n.Copies
		}
	}
	return unseen > 0
}

// countKeys reports whether every primary reports the number of its keys.
func countKeys(nodes []serverinfo.Stats) bool {
	return !slices.ContainsFunc(nodes, func(n serverinfo.Stats) bool { return !n.Replica && n.Keys < 0 })
}

func primaryKeys(nodes []serverinfo.Stats) (total int64) {
	for _, n := range nodes {
		if !n.Replica {
			total += n.Keys
		}
	}
	return total
}

// exceeds reports whether a is larger than b by more than is tolerated of whole.
func exceeds(a, b, whole int64) bool {
	return float64(a-b) > toleratedShare*float64(whole)+toleratedCount
}

func requests(c Claim, commands int64, none bool) results.Finding {
	f := results.Finding{Figure: results.FigureRequests, Outcome: results.Agrees}
	switch {
	case none:
		f.Outcome = results.Disagrees
		f.Text = fmt.Sprintf("%s requests got a reply, but the servers counted none of them", human.Count(c.Succeeded))
	case exceeds(c.Succeeded, commands, c.Succeeded):
		f.Outcome = results.Disagrees
		f.Text = fmt.Sprintf("%s requests succeeded, but the servers counted only %s commands", human.Count(c.Succeeded), human.Count(commands))
	case !c.Open && (exceeds(commands, c.Commands, c.Commands) || exceeds(c.WithKeys, c.LoadCommands+c.LockCommands, c.LoadCommands)):
		f.Outcome = results.Others
		f.Text = fmt.Sprintf("%s commands ran for %s requests: other clients or a proxy added commands",
			human.Count(commands), human.Count(c.Succeeded))
	}
	return f
}

func connects(c Claim, accepted int64) results.Finding {
	f := results.Finding{Figure: results.FigureConnects, Outcome: results.Agrees}
	why := ""
	switch {
	case exceeds(c.Connects, accepted, c.Connects):
		f.Outcome = results.Disagrees
		why = "a proxy holds the connections, or the servers rejected some"
	case exceeds(accepted, c.Connects+c.OtherConnects, c.Connects):
		f.Outcome = results.Others
		why = "others connected too"
	default:
		return f
	}
	f.Text = fmt.Sprintf("the load opened %s connections, but the servers counted %s: %s",
		human.Count(c.Connects), human.Count(accepted), why)
	return f
}

func hits(c Claim, hits, misses int64, alone bool) results.Finding {
	f := results.Finding{Figure: results.FigureHits, Outcome: results.Agrees}
	own := c.Hits + c.Misses + c.Undecided
	fewer := exceeds(c.Hits, hits, own) || exceeds(c.Misses, misses, own) || exceeds(own, hits+misses, own)
	more := exceeds(hits+misses, own+c.LockHits, own)
	switch {
	case fewer || more && alone && c.Failed == 0:
		f.Outcome = results.Disagrees
	case more:
		f.Outcome = results.Others
	default:
		return f
	}
	f.Text = fmt.Sprintf("the replies show %s hits and %s misses, but the servers counted %s and %s",
		human.Count(c.Hits), human.Count(c.Misses), human.Count(hits), human.Count(misses))
	return f
}

// keys looks for keys that vanished. One command of another client can remove
// all of them, so the finding is the same with and without other clients.
func keys(c Claim, before, after, expiredOrEvicted int64) results.Finding {
	f := results.Finding{Figure: results.FigureKeys, Outcome: results.Agrees}
	explained := after + expiredOrEvicted + c.Deleted
	if isExact := c.OwnsKeys && expiredOrEvicted == 0; !exceeds(before, explained, before) && (!isExact || before <= explained) {
		return f
	}
	deleted := "none"
	if c.Deleted > 0 {
		deleted = "at most " + human.Count(c.Deleted)
	}
	f.Outcome = results.Disagrees
	f.Text = fmt.Sprintf("keys are missing: the servers held %s before the measurement and %s after it, but the run deleted %s, and %s expired or were evicted",
		human.Count(before), human.Count(after), deleted, human.Count(expiredOrEvicted))
	return f
}

// lacksOwnKeys reports whether missing keys were the run's. The servers held no others when it began, but
// another client may have come since, and removed its own. So beside other clients, fewer keys than the preload's
// must be accounted for.
func lacksOwnKeys(c Claim, accountedFor int64, sawOthers bool) bool {
	return c.OwnsKeys && !c.RunsPrograms && (!sawOthers || accountedFor < c.Preloaded)
}

func expirations(expiring, expired int64, alone bool) results.Finding {
	f := results.Finding{Figure: results.FigureExpirations, Outcome: results.Agrees}
	if !exceeds(expired, expiring, expiring) {
		return f
	}
	f.Outcome = results.Others
	if alone {
		f.Outcome = results.Disagrees
	}
	f.Text = fmt.Sprintf("%s keys expired, but only %s had a time to live, and the run set none", human.Count(expired), human.Count(expiring))
	return f
}
