package product

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/lists"
)

// ThreadsSetting is the setting under which a run's record holds Threads.
const ThreadsSetting = "proactor_threads"

// Threads holds the numbers of threads of the nodes of a product with KeysByThread. One number
// stands for every node.
type Threads []int

// ThreadsIn returns the threads in a target's settings, or nil.
func ThreadsIn(settings map[string]string) (t Threads) {
	for word := range strings.FieldsSeq(settings[ThreadsSetting]) {
		if n, _ := strconv.Atoi(word); n > 0 {
			t = append(t, n)
		}
	}
	return t
}

// Setting returns the value of ThreadsSetting: "4", or "2 4 4" if the nodes differ. It leaves
// out zeros.
func (t Threads) Setting() string {
	t = slices.DeleteFunc(slices.Clone(t), func(n int) bool { return n == 0 })
	if len(t) > 0 && slices.Min(t) == slices.Max(t) {
		t = t[:1]
	}
	return strings.Join(lists.Map(slices.Sorted(slices.Values(t)), strconv.Itoa), " ")
}

// Total returns the threads of all nodes together.
func (t Threads) Total(nodes int) int { return lists.Sum(t) * nodes / max(1, len(t)) }

// Suffix returns words to append to the name of a server or to a number of nodes, such as
// " with 4 threads". It returns "" if the threads are unknown.
func (t Threads) Suffix() string {
	switch {
	case len(t) == 0:
		return ""
	case len(t) > 1:
		return fmt.Sprintf(" with %d to %d threads", slices.Min(t), slices.Max(t))
	case t[0] == 1:
		return " with 1 thread"
	}
	return fmt.Sprintf(" with %d threads", t[0])
}

// IOThreadsIn returns io-threads of a target's settings, which counts the main thread too. It
// is 1 for a server without that setting.
func IOThreadsIn(settings map[string]string) int {
	n, _ := strconv.Atoi(settings["io-threads"])
	return max(1, n)
}

// ThreadRamp returns how long a load must last until a server with the given io-threads can have
// started all of them. It is 0 for a server that does not adapt to its load.
func (p Product) ThreadRamp(ioThreads int) time.Duration {
	if ioThreads < 2 {
		return 0
	}
	return p.FirstThreadAfter + time.Duration(ioThreads-2)*p.NextThreadAfter
}
