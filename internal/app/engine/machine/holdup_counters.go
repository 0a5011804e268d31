package machine

import (
	"maps"
	"slices"
	"time"

	"slotbench/internal/base/host"
	"slotbench/internal/base/lists"
)

// maxHoldupThreads limits the number of threads whose waits are read, since
// each costs some microseconds between two slices.
const maxHoldupThreads = 32

// watchedThreads returns threads of the processes. Main threads come first.
func watchedThreads(pids []int) []host.Thread {
	var main, others []host.Thread
	for _, pid := range pids {
		for _, thread := range host.Local().Threads(pid) {
			if thread.ID() == pid {
				main = append(main, thread)
			} else {
				others = append(others, thread)
			}
		}
	}
	all := append(main, others...)
	return all[:min(len(all), maxHoldupThreads)]
}

// runDelays returns how long each thread has waited for a CPU.
func runDelays(threads []host.Thread) []time.Duration {
	return lists.Map(threads, func(t host.Thread) time.Duration { return t.Times().Waited })
}

// stealByCPU returns how much time the host of a virtual machine has taken from
// each CPU. The result is never nil.
func stealByCPU() []time.Duration {
	stolen := []time.Duration{}
	times, _ := host.Local().CPUTimes()
	for _, cpu := range slices.Sorted(maps.Keys(times)) {
		stolen = append(stolen, times[cpu].Steal)
	}
	return stolen
}
