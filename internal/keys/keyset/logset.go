package keyset

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/notice"
	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/slot"
)

// The requests of MONITOR logs add up only if each is in one log, and if all nodes were
// recorded for the same time. A log names neither its server nor the time of its recording,
// so both are inferred from its lines. What the lines prove is corrected; the rest is a doubt.

// LogSet says which lines of several MONITOR logs count.
type LogSet struct {
	notices notice.List
	uses    map[string]LogUse // by the name of the log
}

// LogUse says which lines of one log count. The zero value selects all.
type LogUse struct {
	LeftOut bool
	periods []Period // nil: any time
	primary string   // in the log of a replica, the client whose commands another log has
}

// Coverage returns what was left out, and what could not be corrected.
func (s LogSet) Coverage() notice.List { return firstOfEachKind(s.notices) }

// Use returns how a log counts. A file in an archive has the name ARCHIVE:FILE.
func (s LogSet) Use(name string) LogUse { return s.uses[name] }

// has reports whether a log was compared with the other ones.
func (s LogSet) has(name string) bool {
	_, ok := s.uses[name]
	return ok
}

// Counts reports whether a line counts.
func (u *LogUse) Counts(line *traffic.MonitorLine, micros int64) bool {
	if u.LeftOut || (u.primary != "" && string(line.Client) == u.primary) {
		return false
	}
	return u.periods == nil || slices.ContainsFunc(u.periods, func(p Period) bool { return p.contains(micros) })
}

// limit selects only lines within the periods.
func (u *LogUse) limit(periods []Period) {
	if u.periods != nil {
		periods = intersect(u.periods, periods)
	}
	u.periods = periods
}

// CheckLogs compares the MONITOR logs among the inputs. It ignores other inputs, and those
// that can be read only once.
func CheckLogs(ctx context.Context, inputs []string) LogSet {
	all := slices.DeleteFunc(outlineLogs(ctx, inputs), func(l *outline) bool { return !l.period.Known() })
	searchLogs(ctx, all)
	logs := slices.Clone(all)
	slices.SortStableFunc(logs, func(a, b *outline) int { // of two copies, the longer one comes first
		return cmp.Or(cmp.Compare(a.period.FromMicros, b.period.FromMicros), cmp.Compare(b.period.ToMicros, a.period.ToMicros))
	})
	set := LogSet{uses: map[string]LogUse{}}
	for _, check := range []func([]*outline) notice.List{dropCopies, dropReplicas, doubtSlots, alignTimes} {
		set.notices = append(set.notices, check(logs)...)
		logs = slices.DeleteFunc(logs, func(l *outline) bool { return l.use.LeftOut })
	}
	for _, log := range all {
		set.uses[log.name] = log.use
	}
	return set
}

// copiedShare is the share of a log's first lines that another log must have to be its copy.
const copiedShare = 0.9

// dropCopies leaves out the lines that an earlier log has too: those of a copy, of an excerpt,
// or of a second MONITOR on the same server. The logs are in the order of their beginnings.
func dropCopies(logs []*outline) (notices notice.List) {
	for i, log := range logs {
		for _, other := range logs[:i] {
			if found, of := other.shows(log.lineMarks, other.period); other.use.LeftOut || log.use.LeftOut || found == 0 || found < copiedShare*of {
				continue
			}
			if log.period.ToMicros <= other.period.ToMicros {
				log.use.LeftOut = true
				notices.Addf(Duplicate, "%s is left out: %s has the same requests at the same times.", log.name, other.name)
				continue
			}
			log.period.FromMicros = max(log.period.FromMicros, other.period.ToMicros+1)
			log.use.limit([]Period{{log.period.FromMicros, math.MaxInt64}})
			notices.Addf(Duplicate, "The beginning of %s is left out: %s has the same requests at the same times.",
				log.name, other.name)
		}
	}
	return notices
}

// shows returns how many different marks the log has, of how many within a period.
func (l *outline) shows(marks []mark, during Period) (found, of float64) {
	counted := map[uint64]bool{}
	for _, m := range marks {
		if counted[m.hash] || !during.contains(m.micros) {
			continue
		}
		counted[m.hash] = true
		of++
		if l.shown[m.hash] {
			found++
		}
	}
	return found, of
}

// A replica lacks the writes that changed nothing, and has a DEL for each key that expired.
// So two logs have the same writes if they share a modest part of their sequences of three
// writes, and far more than chance explains.
const (
	leastSequences  = 10
	sharedSequences = 0.1
	aboveChance     = 3
)

// showsWritesOf reports whether the log has the first writes of another log.
func (l *outline) showsWritesOf(other *outline) bool {
	reversed := slices.Clone(other.writeMarks)
	for i := range reversed {
		reversed[i].hash = other.reverseMarks[i]
	}
	found, of := l.shows(other.writeMarks, l.lagged())
	falseMatches, _ := l.shows(reversed, l.lagged())
	return found >= max(leastSequences, sharedSequences*of, aboveChance*falseMatches)
}

// writerPort ranks the logs that may be a replica's. The writes of a replica come from the
// port on which its primary listens, which is usually lower than that of a client.
func (l *outline) writerPort() int {
	port, err := strconv.Atoi(l.writer[strings.LastIndexByte(l.writer, ':')+1:])
	if err != nil {
		return math.MaxInt
	}
	return port
}

// dropReplicas leaves out the writes in a replica's log, if another log has them.
func dropReplicas(logs []*outline) (notices notice.List) {
	logs = slices.Clone(logs)
	slices.SortStableFunc(logs, func(a, b *outline) int { return cmp.Compare(a.writerPort(), b.writerPort()) })
	for i, log := range logs {
		for _, other := range slices.Backward(logs[i+1:]) {
			if log.writer == "" || !(log.showsWritesOf(other) || other.showsWritesOf(log)) {
				continue
			}
			other.hasReplica = true
			why := fmt.Sprintf("one client repeats the writes of %s there, so it is the log of a replica", other.name)
			if log.reads == 0 {
				log.use.LeftOut = true
				notices.Addf(Duplicate, "%s is left out: %s.", log.name, why)
			} else {
				log.use.primary = log.writer
				notices.Addf(Duplicate, "The writes in %s are left out: %s. Its reads count for their shard.", log.name, why)
			}
			break
		}
	}
	return notices
}

// The shares of the smaller log's slots that tell the logs of one shard from those of two.
// Two shards have some slots in common if these migrate during the recording.
const (
	apartSlots    = 0.03
	togetherSlots = 0.1
)

// compareSlots returns the share of the smaller log's slots that both use, and how often the
// log changes along the slots that only one uses.
func (l *outline) compareSlots(other *outline) (shared float64, changes int) {
	a, b := l.slots, other.slots
	both, last := 0, 0
	for len(a) > 0 && len(b) > 0 {
		order := cmp.Compare(a[0], b[0])
		if order <= 0 {
			a = a[1:]
		}
		if order >= 0 {
			b = b[1:]
		}
		if order == 0 {
			both++
		} else if order != last {
			changes++
			last = order
		}
	}
	return float64(both) / float64(max(1, min(len(l.slots), len(other.slots)))), changes
}

// isApartFrom reports whether two logs are from different shards of a cluster: they have
// next to no slots in common, although chance would give them some, or would mix them.
func (l *outline) isApartFrom(other *outline) bool {
	const sharedByChance, slotsInARow = 10, 4
	shared, changes := l.compareSlots(other)
	many := len(l.slots)*len(other.slots) >= sharedByChance*int(slot.DefaultCount)
	inRanges := min(len(l.slots), len(other.slots)) >= slotsInARow*(changes+2)
	return shared < apartSlots && min(len(l.slots), len(other.slots)) > 0 && (many || inRanges)
}

// doubtSlots notices the logs of a cluster if a shard seems to have two, or only a replica's.
// Servers outside a cluster use the same slots anyway, and may serve different applications.
func doubtSlots(logs []*outline) (notices notice.List) {
	logs = slices.DeleteFunc(slices.Clone(logs), func(l *outline) bool { return l.use.primary != "" })
	for i, log := range logs {
		shards := slices.DeleteFunc(slices.Clone(logs), func(other *outline) bool { return !log.isApartFrom(other) })
		if len(shards) == 0 {
			continue
		}
		twin := slices.IndexFunc(logs[:i], func(other *outline) bool {
			shared, _ := log.compareSlots(other)
			return shared >= togetherSlots && log.period.within(other.period).micros() > 0
		})
		hasReads := func(other *outline) bool { return other.reads > other.writes/10 }
		switch {
		case twin >= 0:
			notices.Addf(Overlap, "%s has requests for the same slots as %s at the same time, and both count. "+
				"That is right for the reads of a replica, but not for its writes, nor for another cluster.", log.name, logs[twin].name)
		case log.writer != "" && log.reads == 0 && !log.hasReplica && len(log.slots) >= leastUsedSlots && slices.ContainsFunc(shards, hasReads):
			notices.Addf(MissingRequests, "%s has only the writes of one client, as the log of a replica does. "+
				"If it is one, the reads of its shard are missing: give the log of the primary.", log.name)
		}
	}
	return notices
}
