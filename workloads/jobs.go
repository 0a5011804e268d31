package workloads

import (
	"strings"

	"slotbench/internal/redis/keyspec"
)

// jobs returns what a request of a command line does to queues.
func (r *requestProgram) jobs() (sum keyspec.Jobs) {
	for _, call := range r.calls {
		one := keyspec.JobsOf(call.patterns())
		if call.verb == "SPOP" || strings.HasPrefix(strings.TrimPrefix(call.verb, "B"), "Z") { // what refills a set is not counted
			continue
		}
		varies := one.Varies || (one.Takes && r.transaction) // the reply of EXEC is never null
		sum.Adds += one.Adds
		sum.Takes = sum.Takes || one.Takes
		sum.Varies = sum.Varies || varies
		sum.Wait = max(sum.Wait, one.Wait)
	}
	return sum
}

// patterns returns the words of a command line, of which those with placeholders are equal only if they are written alike.
func (c *callProgram) patterns() [][]byte {
	args := exampleOf(c.words, "")
	for i, word := range c.words {
		if _, literal := word.literal(); !literal {
			args[i] = []byte(new(keyspace).pattern(word))
		}
	}
	return args
}
