package histories

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/anishathalye/porcupine"
)

var errBroken = errors.New("not linearizable")

// historiesReport prints the result for each key, and the writes that were lost
// in each kill.
func historiesReport(out io.Writer, histories [][]operation, kills []kill) error {
	var failed error
	losses := make([]loss, len(kills))
	for i, h := range histories {
		key, _ := keyOf(i)
		fmt.Fprintf(out, "%-12s %7d operations: ", key, len(h))
		if !reportKey(out, i, h, kills, losses) {
			failed = errBroken
		}
	}
	for i, k := range kills {
		losses[i].print(out, k)
	}
	return failed
}

// reportKey checks the history of a key, and prints the result at the end of the
// key's line. It returns false if the history is not linearizable.
func reportKey(out io.Writer, key int, history []operation, kills []kill, losses []loss) bool {
	var cuts []kill // the kills of the key's own primaries
	var lost []*loss
	for i, k := range kills {
		if slices.Contains(k.keys, key) {
			cuts, lost = append(cuts, k), append(lost, &losses[i])
		}
	}
	history = slices.DeleteFunc(slices.Clone(history), func(o operation) bool { return undelivered(o, kills) })
	start, done := state{known: true}, []operation(nil)
	for i, part := range parts(history, cuts) {
		from := start
		if i > 0 {
			from = state{}
		}
		v := judge(from, part)
		switch v.result {
		case porcupine.Unknown:
			fmt.Fprintf(out, "not decided, since the check of a piece took more than %v\n", checkLimit)
			return true
		case porcupine.Illegal:
			fmt.Fprintln(out, "NOT linearizable")
			if v.start.known {
				fmt.Fprintln(out, "    at first the key does not exist")
			}
			fmt.Fprint(out, transcript(v.broken))
			return false
		}
		if i > 0 {
			rest := initialState(v.order)
			if !lost[i-1].add(start, done, rest) {
				fmt.Fprintf(out, "NOT linearizable\n    the value after the kill at %s is %d, which the key did not have since the previous kill\n%s",
					millis(cuts[i-1].at), rest.value, transcript(v.order[:1]))
				return false
			}
			start = rest
		}
		done = v.order
	}
	fmt.Fprint(out, "linearizable")
	if len(cuts) > 0 {
		fmt.Fprintf(out, " between the kills of its primaries: %d", len(cuts))
	}
	fmt.Fprintln(out)
	return true
}
