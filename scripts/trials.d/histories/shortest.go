package histories

import (
	"slices"
	"sort"
	"time"

	"slotbench/internal/base/lists"

	"github.com/anishathalye/porcupine"
)

// shortest shortens a history that is not linearizable. It removes all
// operations that are not needed to show the fault. It returns the remaining
// operations, and the state in which they begin. No step can introduce a
// violation, so the result still shows a bug in the server.
func shortest(start state, whole []operation) (state, []operation) {
	broken := func(from state, h []operation) bool {
		result, _ := historiesCheck(from, h)
		return result == porcupine.Illegal
	}
	if !broken(start, whole) {
		return start, whole // the check timed out
	}
	// Find the earliest moment at which the history shows a violation, and drop all
	// later operations.
	returns := lists.Map(whole, func(o operation) time.Duration { return o.ret })
	slices.Sort(returns)
	end := sort.Search(len(returns)-1, func(i int) bool { return broken(start, until(whole, returns[i])) })
	history := until(whole, returns[end])
	if pair := counterFault(history); pair != nil {
		return state{}, pair
	}
	// Drop the longest prefix that can go: no operation may be in progress at the
	// cut, and the rest must still show a violation.
	for i := len(history) - 1; i >= 0; i-- {
		if rest := history[i:]; noneInProgress(history, i) && broken(state{}, rest) {
			start, history = state{}, rest
			break
		}
	}
	// Drop single operations, or only their answers, as long as the violation
	// remains.
	for again := true; again; {
		again = false
		for i := len(history) - 1; i >= 0; i-- {
			if without := slices.Delete(slices.Clone(history), i, i+1); dispensable(history, i) && broken(start, without) {
				history, again = without, true
				continue
			}
			unanswered := slices.Clone(history)
			unanswered[i].answered = false
			if history[i].answered && history[i].kind != get && broken(start, unanswered) {
				history, again = unanswered, true
			}
		}
	}
	return start, slices.DeleteFunc(slices.Clone(whole), func(o operation) bool { // return the remaining operations, with their answers restored
		return !slices.ContainsFunc(history, func(left operation) bool { return left.client == o.client && left.call == o.call })
	})
}

// counterFault returns two operations whose answers prove that a counter failed
// to increase, regardless of the other operations. It returns nil if there are
// none.
func counterFault(history []operation) []operation {
	for i, b := range history {
		for _, a := range history[:i] {
			first := a.ret < b.call
			switch {
			case !a.answered || !b.answered || a.kind == set || b.kind == set || a.kind == get && b.kind == get:
			case a.kind == incr && b.kind == incr && a.answer == b.answer, first && b.answer < a.answer, first && b.kind == incr && b.answer == a.answer:
				return []operation{a, b}
			}
		}
	}
	return nil
}

// noneInProgress reports whether all earlier operations had returned when
// operation i was called.
func noneInProgress(history []operation, i int) bool {
	return !slices.ContainsFunc(history[:i], func(o operation) bool { return o.ret >= history[i].call })
}

// until returns the history up to the given moment. Operations that had not
// returned by then have no answer.
func until(history []operation, moment time.Duration) (before []operation) {
	for _, o := range history {
		if o.call > moment {
			continue
		}
		if o.ret > moment {
			o.ret, o.answered = never, false
		}
		if o.answered || o.kind != get {
			before = append(before, o)
		}
	}
	return before
}

// dispensable reports whether operation i can be removed without introducing a
// violation. This is possible for a read. It is also possible for a write if no
// answer contains the written value.
func dispensable(history []operation, i int) bool {
	o := history[i]
	return o.kind == get || o.kind == set && !slices.ContainsFunc(history, func(other operation) bool {
		return other.answered && other.answer == o.value
	})
}
