package histories

import (
	"fmt"
	"io"
	"slices"
	"time"
)

// loss counts the acknowledged writes that were lost when a replica took over.
type loss struct {
	acknowledged []time.Duration // the return times of lost writes
	unconfirmed  int             // lost writes that no replica had confirmed, although the client waited for that
	unseen       int             // keys whose value after the takeover no answer reveals
}

// undelivered reports whether an operation was sent to a dead node. Such an
// operation was certainly not executed, although its client got no answer.
func undelivered(o operation, kills []kill) bool {
	return o.ret == never && slices.ContainsFunc(kills, func(k kill) bool {
		return !k.cut && k.node == o.node && k.dead <= o.call && o.call < k.back
	})
}

// parts cuts a key's history at the kills of its primary. The first part holds
// the operations before the first kill, and the last part those after the last
// kill.
func parts(history []operation, kills []kill) [][]operation {
	cut := make([][]operation, len(kills)+1)
	for _, o := range history {
		part := 0
		for part < len(kills) && kills[part].after(o) {
			part++
		}
		cut[part] = append(cut[part], o)
	}
	return cut
}

// initialState returns the state in which a list of operations began, according
// to the first answer. The state is unknown if the first operation has no
// answer.
func initialState(order []operation) state {
	switch {
	case len(order) == 0 || !order[0].answered:
		return state{}
	case order[0].kind == incr:
		return state{true, order[0].answer - 1}
	}
	return state{true, order[0].answer}
}

// add counts the writes that a dead primary executed but its successor lacks.
// The arguments are the key's initial state on the dead primary, that primary's
// operations in order, and the key's initial state on the successor. All writes
// after the last point at which the key had the successor's value count as lost.
// add returns false if the key never had that value.
func (l *loss) add(start state, done []operation, rest state) bool {
	if !rest.known {
		l.unseen++
		return true
	}
	left := -1 // how many operations reached the successor; -1 if no prefix leads to its state
	if start == rest {
		left = 0
	}
	for i, o := range done {
		_, start = step(start, o)
		if start == rest {
			left = i + 1
		}
	}
	if left < 0 {
		return false
	}
	for _, o := range done[left:] {
		switch {
		case o.kind == get || !o.answered:
		case o.confirmed:
			l.acknowledged = append(l.acknowledged, o.ret)
		default:
			l.unconfirmed++
		}
	}
	return true
}

// print prints how many writes were lost in a kill. A primary that is cut off
// also loses the writes that it accepts after the cut.
func (l *loss) print(out io.Writer, k kill) {
	fault := "killed"
	if k.cut {
		fault = "cut off"
	}
	fmt.Fprintf(out, "%s, %s at %s: ", k.node, fault, millis(k.at))
	switch lost := len(l.acknowledged); {
	case lost == 0:
		fmt.Fprint(out, "no acknowledged write was lost")
	case k.cut:
		fmt.Fprintf(out, "%d acknowledged writes were lost, up to %s after the cut", lost, millis(slices.Max(l.acknowledged)-k.dead))
	default:
		fmt.Fprintf(out, "%d acknowledged writes were lost, all from the last %s before the kill", lost, millis(k.dead-slices.Min(l.acknowledged)))
	}
	if l.unconfirmed > 0 {
		fmt.Fprintf(out, "; %d writes were lost that no replica had confirmed", l.unconfirmed)
	}
	if l.unseen > 0 {
		fmt.Fprintf(out, "; %d keys were not read after the takeover", l.unseen)
	}
	fmt.Fprintln(out)
}
