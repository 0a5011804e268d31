package keycopy

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/known"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// What a user may ask a copy to take for granted, since it cannot find out.
const (
	AssumeDeleted    = "deleted"    // copied keys that the source lacks were deleted on purpose
	AssumeReplicated = "replicated" // the target's replicas need no check
	AssumeUnchanged  = "unchanged"  // copied keys whose values cannot be checked still hold what a copy wrote
	AssumePartial    = "partial"    // a backup lacks shards on purpose
	AssumeRoom       = "room"       // the keys fit in a target that does not say how much memory it has
	AssumeUnswitched = "unswitched" // no client has moved to the target after the last switch
)

// Assumptions returns the possible values of Options.Assume.
func Assumptions() []string {
	return []string{AssumeDeleted, AssumePartial, AssumeReplicated, AssumeRoom, AssumeUnchanged, AssumeUnswitched}
}

// facts is everything that decides whether a copy is done.
type facts struct {
	interrupted error
	refused     int64    // keys that the target cannot hold
	elsewhere   int64    // keys in other databases of a source that has none in database 0
	leftBehind  error    // see copying.refuseOtherDatabases
	unread      []Unread // slots of the source that no node serves
	surplus     tally    // keys that stay on the target, because the user has not asked to delete them
	lost        tally    // keys that stay on the target, because the source may have lost them
	unproved    tally    // keys that stay on the target, because others may have written them
	back        tally    // keys that the copy had deleted, and that the target has again
	cut         tally    // keys whose expiry the target has brought forward
	stale       SlotSet  // slots that must be read again, since either side may have lost keys

	line        CommandLine // for advice
	deleteFlags []string    // see copying.deleteFlags

	target *targetFacts // nil in a dry run
	source *sourceFacts // nil unless clients are to switch
}

// targetFacts holds the target's own answers.
type targetFacts struct {
	nodes  []targetNode
	shared bool // it held keys of others when the copy began
	// present is whether the target has every key that was written. It is unknown
	// if its counts do not show that, until it was asked for each key.
	present known.Value[bool]
	// mustVerify is set if the user asks for a comparison of all values, or if a
	// restart of the target would not be noticed.
	mustVerify bool
	verified   *Verified // nil if values were written since the last comparison
	// lapsed is set if copied keys may have expired, and the source was not asked
	// whether it still has them.
	lapsed bool
	// absent is the number of replicas that should be connected, and are not.
	absent           int
	assumeReplicated bool
}

// targetNode holds the facts about one primary of the target.
type targetNode struct {
	addr      string
	isPrimary known.Value[bool]
	evicted   known.Value[int64] // since the copy began
	diskFault error              // why it accepts no more writes
	written   int64              // its replication offset after the copy's last write
	replicas  known.Value[[]standby]
	short     []shortfall // of the replicas that answer; not read while the source is paused
}

// sourceFacts holds the facts about a source whose clients are to switch.
type sourceFacts struct {
	nodes    []sourceNode
	promoted []string // replicas that have become primaries beside them
	pause    *pauseFacts
}

// sourceNode holds the facts about one primary of the source.
type sourceNode struct {
	addr        string
	isPrimary   known.Value[bool]
	failingOver bool // it is handing its role to a replica
}

// pauseFacts holds the facts about a source that was told to hold its writes.
type pauseFacts struct {
	sameOwners bool // the paused nodes still own all slots
	leaks      bool // a node accepts writes nevertheless
	heard      bool // the copy has read the replication streams to their ends
}

// tally counts keys, and keeps the name of one.
type tally struct {
	keys    int64
	example string
}

func (t *tally) add(name []byte) {
	if t.keys == 0 {
		t.example = string(name)
	}
	t.keys++
}

// A remedy is what the copy can do about a finding.
type remedy int

const (
	noRemedy      remedy = iota // the copy fails, after it has done what else it can
	stopNow                     // the copy fails at once
	awaitRoles                  // a failover may be in progress
	copyAgain                   // read the stale slots again
	awaitReplicas               // the target's replicas may still catch up
	awaitStream                 // the rest of a replication stream is on its way
	askByName                   // ask the target for each key
	compareValues               // compare all values
	askSource                   // copy the expired keys again that the source still has
	pauseAgain                  // this pause is of no use
)

// How long a finding may last without progress.
const (
	shortLimit   = time.Second // a replica may have been read just after a FLUSHALL of another client
	roleLimit    = 10 * time.Second
	absentLimit  = 15 * time.Second
	replicaLimit = time.Minute
	syncLimit    = 10 * time.Minute // a replica that loads a snapshot reports no progress
)

// A finding is a reason why a copy is not done.
type finding struct {
	text    string
	remedy  remedy
	timeout time.Duration // how long to wait for it to pass
	left    int64         // a fall of this number is progress
}

// findings collects findings.
type findings []finding

func (all *findings) add(f finding, format string, args ...any) {
	f.text = fmt.Sprintf(format, args...)
	*all = append(*all, f)
}

// judgeDone returns the reasons why a copy is not done, in the order in which to
// deal with them. A copy succeeds, and clients may switch, only if there are none.
func judgeDone(f *facts) (all findings) {
	if f.interrupted != nil {
		all.add(finding{remedy: stopNow}, "%v", f.interrupted)
		return all
	}
	if f.refused > 0 {
		all.add(finding{}, "the target cannot hold %s", human.Counted(f.refused, "key"))
	}
	if f.leftBehind != nil && f.elsewhere == 0 {
		all.add(finding{}, "%v", f.leftBehind)
	}
	if f.elsewhere > 0 {
		all.add(finding{}, "copy reads only database 0, which is empty, and the source has %s in other databases: "+
			"move them to database 0 first, as with SWAPDB on a server that has loaded a backup", human.Counted(f.elsewhere, "key"))
	}
	for _, u := range f.unread {
		all.add(finding{}, "no node of the source serves slots %s", u.Slots)
	}
	if f.surplus.keys > 0 {
		all.add(finding{}, "the target still has copied keys that the source no longer has (%d), such as %.200q. %s. %s",
			f.surplus.keys, f.surplus.example,
			f.line.to("delete them", f.deleteFlags...),
			f.line.to("keep them", "--on-conflict", string(Skip)))
	}
	if f.lost.keys > 0 {
		all.add(finding{}, "the source may have lost keys that were copied before (%d), such as %.200q: they stay on the target. "+
			"It was restarted, or lacks a shard or most of its keys. %s", f.lost.keys, f.lost.example,
			f.line.to("delete them this once", slices.Concat(f.deleteFlags, []string{"--assume", AssumeDeleted})...))
	}
	if f.unproved.keys > 0 {
		all.add(finding{}, "keys that the source no longer has stay on the target (%d), such as %.200q: %s. %s. %s",
			f.unproved.keys, f.unproved.example, unprovedText,
			f.line.to("delete them", "--assume", AssumeUnchanged),
			f.line.to("keep them", "--on-conflict", string(Skip)))
	}
	if f.back.keys > 0 {
		all.add(finding{}, "since its restart or failover, the target again has keys that the copy had deleted (%d), such as %.200q: "+
			"delete them there. %s", f.back.keys, f.back.example, f.line.to("keep them", "--on-conflict", string(Skip)))
	}
	if f.cut.keys > 0 {
		all.add(finding{}, "Dragonfly keeps a key for at most 8.5 years, so it has shortened later expiries (%d), such as that of %.200q: "+
			"shorten or remove them on the source, and copy again", f.cut.keys, f.cut.example)
	}
	if f.source != nil {
		all.judgeSource(f.source)
	}
	if f.target == nil {
		return all
	}
	all.judgeNodes(f.target)
	if !f.stale.isEmpty() {
		all.add(finding{remedy: copyAgain}, "keys of slots %s keep getting lost: see the logs of the servers, then start the copy again",
			slot.Text(f.stale.ranges()))
		return all
	}
	if !f.target.assumeReplicated {
		all.judgeReplicas(f.target, f.line)
	}
	all.judgeKeys(f.target)
	return all
}

// judgeSource adds the reasons why the source may acknowledge writes that the
// target lacks.
func (all *findings) judgeSource(s *sourceFacts) {
	changing := finding{remedy: awaitRoles, timeout: roleLimit}
	for _, n := range s.nodes {
		switch is, err := n.isPrimary.Get(); {
		case err != nil:
			all.add(finding{}, "node %s of the source does not say whether it is a primary: %v, and it refuses ROLE", n.addr, err)
		case !is:
			all.add(changing, "node %s of the source has become a replica, so it cannot hold the writes: copy from the new primary", n.addr)
		case n.failingOver:
			all.add(changing, "node %s of the source is handing over to a replica: copy from the new primary", n.addr)
		}
	}
	for _, addr := range s.promoted {
		all.add(changing, "%s was a replica of the source, and now accepts writes itself: copy from the primary that clients use", addr)
	}
	switch p := s.pause; {
	case p == nil:
	case !p.sameOwners:
		all.add(finding{remedy: pauseAgain}, "slots of the source have changed their owner")
	case p.leaks:
		all.add(finding{remedy: pauseAgain}, "the source has accepted writes during its pause")
	case !p.heard:
		all.add(finding{remedy: awaitStream, timeout: replicaLimit}, "the source has not sent its last changes")
	}
}

// judgeNodes adds the reasons why writing to the target's nodes is of no use.
func (all *findings) judgeNodes(t *targetFacts) {
	for _, n := range t.nodes {
		// A node of unknown role has accepted the writes, and unknown evictions
		// show as missing keys.
		if is, err := n.isPrimary.Get(); err == nil && !is {
			all.add(finding{remedy: awaitRoles, timeout: roleLimit},
				"node %s of the target has become a replica, and may have lost keys: copy to the new primary", n.addr)
		}
		if n.diskFault != nil {
			all.add(finding{remedy: stopNow}, "target: %v", n.diskFault)
		}
		if evicted, err := n.evicted.Get(); err == nil && evicted > 0 {
			all.add(finding{remedy: stopNow}, "%s. %s", evictedText(n.addr, evicted, t.shared), adviceFull)
		}
	}
}

// judgeReplicas adds the reasons why a failover of the target would lose keys.
func (all *findings) judgeReplicas(t *targetFacts, line CommandLine) {
	advice := "Start the copy again when it is well. " + line.to("copy without that check", "--assume", AssumeReplicated)
	for _, n := range t.nodes {
		replicas, err := n.replicas.Get()
		if err != nil {
			all.add(finding{}, "%v", errHiddenReplicas(n.addr, err, line))
		}
		for _, r := range replicas {
			name := strings.TrimSpace("replica " + r.addr)
			switch lacks := n.written - r.offset; {
			case !r.online:
				all.add(finding{remedy: awaitReplicas, timeout: syncLimit},
					"%s of the target's node %s has not loaded its data. %s", name, n.addr, advice)
			case lacks > 0:
				all.add(finding{remedy: awaitReplicas, timeout: replicaLimit, left: lacks},
					"%s of the target's node %s lacks the last %s: if it took over now, keys would be lost. %s",
					name, n.addr, human.Bytes(lacks), advice)
			}
		}
		for _, s := range n.short {
			cure := "Make it load its primary's data anew"
			if s.evicted > 0 {
				cure = fmt.Sprintf("It has evicted %s: give it more memory, and make it load its primary's data anew", human.Count(s.evicted))
			}
			all.add(finding{remedy: awaitReplicas, timeout: shortLimit},
				"replica %s of the target's node %s lacks %s: if it took over now, keys would be lost. %s. %s",
				s.addr, n.addr, human.Counted(s.keys, "key"), cure, advice)
		}
	}
	if t.absent > 0 {
		all.add(finding{remedy: awaitReplicas, timeout: absentLimit},
			"the target has lost the connection to %s, which may lack keys. %s", human.Counted(t.absent, "replica"), advice)
	}
}

// errHiddenReplicas returns the error for a node of the target whose replicas are unknown.
func errHiddenReplicas(addr string, why error, line CommandLine) error {
	return fmt.Errorf("node %s of the target does not say whether its replicas have the keys: %w. %s",
		addr, why, line.to("copy without that check", "--assume", AssumeReplicated))
}

// judgeKeys adds the reasons why the target may not hold what was sent.
func (all *findings) judgeKeys(t *targetFacts) {
	switch present, err := t.present.Get(); {
	case err != nil:
		all.add(finding{remedy: askByName}, "the target may lack keys: %v", err)
	case !present:
		all.add(finding{remedy: askByName}, "the target lacks keys that were copied")
	case t.verified == nil && t.mustVerify:
		all.add(finding{remedy: compareValues}, "the values were not compared")
	case t.verified != nil && t.verified.Different == 1:
		all.add(finding{}, "1 key differs")
	case t.verified != nil && t.verified.Different > 1:
		all.add(finding{}, "%s differ", human.Counted(t.verified.Different, "key"))
	case t.lapsed:
		all.add(finding{remedy: askSource}, "keys have expired on the target that the source may still have")
	}
}

// next returns the finding to act on. ok is false if nothing more can be done.
func (all findings) next() (next finding, ok bool) {
	for _, f := range all {
		switch {
		case f.remedy == stopNow:
			return f, false
		case f.remedy != noRemedy && !ok:
			next, ok = f, true
		}
	}
	return next, ok
}

// Incomplete is the error of a copy that ran to its end, but could not establish
// that the target has everything. It lists the reasons.
type Incomplete []string

func (e Incomplete) Error() string { return "the copy is not complete: " + strings.Join(e, "; ") }

// failure returns the error for a copy that has given up on one finding. It
// leaves out those that the copy has not tried to remedy.
func (all findings) failure(tried remedy) (e Incomplete) {
	for _, f := range all {
		if f.remedy == noRemedy || f.remedy == stopNow || f.remedy == tried {
			e = append(e, f.text)
		}
	}
	return e
}
