package keyset

// CheckLogs cannot compare logs in pipes, in summary files, or in one file into which cat has joined
// them. Their times show only when their requests have been counted, so a difference is a doubt.

import (
	"fmt"
	"slices"
)

// maxJoinedLogs limits the logs that are told apart in one input. Further ones extend the last.
const maxJoinedLogs = 256

// joinedLogs holds the outlines of the logs in one input. Each begins with the reply to MONITOR.
type joinedLogs []*outline

// open begins the next log.
func (j *joinedLogs) open() {
	if len(*j) == 0 || ((*j)[len(*j)-1].lines > 0 && len(*j) < maxJoinedLogs) {
		*j = append(*j, &outline{})
	}
}

// add adds a line to the last log.
func (j *joinedLogs) add(micros int64, ops []operation) {
	if len(*j) == 0 {
		j.open()
	}
	log := (*j)[len(*j)-1]
	if log.lines < headLines {
		log.addTime(micros)
		for i := range ops {
			log.slots = append(log.slots, ops[i].slot())
		}
	}
	log.period = log.period.Join(moment(micros))
}

// logs returns the outlines of the logs in an input. A summary file tells only their time and length.
func (n *Note) logs() []*outline {
	name := inputName(n.Name)
	logs := slices.DeleteFunc(slices.Clone(n.joined), func(l *outline) bool { return l.lines == 0 })
	if len(logs) == 0 {
		return []*outline{{name: name, period: n.Period, head: n.Period, lines: n.Lines}}
	}
	for i, log := range logs {
		log.sortSlots()
		log.name = name
		if len(logs) > 1 {
			log.name = fmt.Sprintf("log %d of %s", i+1, name)
		}
	}
	return logs
}

// isJoined reports whether an input has several logs.
func (n Note) isJoined() bool { return len(n.joined) > 1 }

// doubtUncheckedLogs compares all logs that were read.
func (s *Summary) doubtUncheckedLogs() {
	var logs []*outline
	for _, in := range s.Inputs {
		if in.Format == Monitor && in.Period.Known() {
			logs = append(logs, in.logs()...)
		}
	}
	for i, log := range logs {
		isCopy := func(l *outline) bool {
			return l.period == log.period && min(l.lines, headLines) == min(log.lines, headLines)
		}
		if at := slices.IndexFunc(logs[:i], isCopy); at >= 0 {
			s.overlaps.Addf(Overlap, "%s has the times and the length of %s, and both count. "+
				"If it is a copy, leave it out.", log.name, logs[at].name)
		}
	}
	const notableUnchecked = 0.05 // above notableLoss, since a summary file does not tell the pauses of its logs
	if t := compareTimes(logs); t.lost > notableUnchecked && !s.overlaps.Has(DifferentTimes) {
		s.overlaps.Add(t.warning("Give each log as a file of its own, or record all nodes at the same time."))
	}
}
