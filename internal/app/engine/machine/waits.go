package machine

import (
	"os"
	"slices"
	"time"

	"slotbench/internal/base/host"
	"slotbench/internal/base/lists"
	"slotbench/results"
)

// The kernel counts how long each thread waited for a CPU, but not for whom. The run's own
// threads wait for each other too, so a wait counts as noise only as far as something
// else has used the CPUs on which the thread may run.

// processCounters holds the kernel's counters of one of the run's processes.
type processCounters struct {
	used      time.Duration
	throttled time.Duration
	threads   map[int]host.ThreadTimes
}

// scheduling is a reading of the counters of all CPUs, and of the run's processes by pid.
type scheduling struct {
	at        time.Time
	cpus      map[int]host.CPUTimes
	processes map[int]processCounters
}

func readScheduling(pids []int) scheduling {
	s := scheduling{processes: map[int]processCounters{}}
	for _, pid := range append(slices.Clip(pids), os.Getpid()) {
		p := processCounters{used: serversCPU([]int{pid}), throttled: host.Local().Throttled(pid), threads: map[int]host.ThreadTimes{}}
		for _, thread := range host.Local().Threads(pid) {
			p.threads[thread.ID()] = thread.Times()
		}
		s.processes[pid] = p
	}
	s.at = time.Now()
	s.cpus, _ = host.Local().CPUTimes()
	return s
}

// since returns how long all threads of a process have run and waited since an earlier reading.
func (p processCounters) since(before processCounters) (sum host.ThreadTimes) {
	for id, thread := range p.threads {
		sum.Ran += max(0, thread.Ran-before.threads[id].Ran)
		sum.Waited += max(0, thread.Waited-before.threads[id].Waited)
	}
	return sum
}

// party is the load generator or a server during a measurement.
type party struct {
	cpus      []int   // on which it may run
	usedCPUs  float64 // how many it kept busy
	waitShare float64 // of each of its threads that had work
}

// cpuShares holds the shares of the time in which a CPU ran processes, and in which the host had it.
type cpuShares struct{ busy, stolen float64 }

// Load describes the threads that sent a load.
type Load struct {
	Took   time.Duration // less than the watch if systems were interleaved
	Waited time.Duration // the longest that one of them waited for a CPU; 0: unknown
	CPUs   []int         // to which they were pinned; nil: none
}

// Waits returns how long noise delayed a load and its servers, and the share of all their
// waits added up. Both are nil if the kernel does not count waits. The Watch must have ended.
func (w *Watch) Waits(load Load) (noise *results.CPUWaits, all *float64) {
	elapsed := float64(w.last.at.Sub(w.first.at))
	if elapsed <= 0 || load.Took <= 0 {
		return nil, nil
	}
	var parties []party
	total := 0.0
	for pid, now := range w.last.processes {
		before := w.first.processes[pid]
		sum := now.since(before)
		p := party{cpus: host.Local().AllowedCPUs(pid), usedCPUs: max(0, float64(now.used-before.used)/elapsed)}
		if pid == os.Getpid() && len(load.CPUs) > 0 {
			p.cpus = load.CPUs
		}
		if pid == os.Getpid() && load.Waited > 0 { // its other threads send nothing
			sum = host.ThreadTimes{Waited: load.Waited}
			total += float64(load.Waited) / float64(load.Took)
		} else {
			total += float64(sum.Waited) / elapsed
		}
		waited := max(0, sum.Waited-max(0, now.throttled-before.throttled)) // a quota is a cause of its own
		p.waitShare = float64(waited) / float64(max(load.Took, sum.Ran+sum.Waited))
		parties = append(parties, p)
	}
	if total == 0 {
		return nil, nil
	}
	cpus := map[int]cpuShares{}
	for cpu, now := range w.last.cpus {
		spent := now.Since(w.first.cpus[cpu])
		cpus[cpu] = cpuShares{1 - float64(spent.Idle+spent.Interrupts+spent.Steal)/elapsed, float64(spent.Steal) / elapsed}
	}
	noise = new(attribute(parties, cpus))
	if w.unseen { // the others may be that server
		noise.OthersShare = 0
		return noise, nil
	}
	return noise, &total
}

// attribute returns the longest waits of any party that other processes and the host explain.
func attribute(parties []party, cpus map[int]cpuShares) (worst results.CPUWaits) {
	allOthers := -lists.SumOf(parties, func(p party) float64 { return p.usedCPUs })
	for _, cpu := range cpus {
		allOthers += cpu.busy
	}
	for _, p := range parties {
		if len(p.cpus) == 0 { // its process has ended
			continue
		}
		var busy, stolen, mostStolen float64
		for _, cpu := range p.cpus {
			busy += cpus[cpu].busy
			stolen += cpus[cpu].stolen
			mostStolen = max(mostStolen, cpus[cpu].stolen)
		}
		own := lists.SumOf(parties, func(q party) float64 { return q.usedOn(p.cpus) })
		threads := max(own, min(2, float64(len(p.cpus)))) // share a loss; at least one sends and one serves
		worst.OthersShare = max(worst.OthersShare, min(p.waitShare, min(busy-own, allOthers)/threads))
		worst.HostShare = max(worst.HostShare, min(mostStolen, stolen/max(threads, busy+stolen)))
	}
	return worst
}

// usedOn returns how many of the given CPUs the party kept busy, if it used all of its own alike.
func (p party) usedOn(cpus []int) (used float64) {
	for _, cpu := range p.cpus {
		if slices.Contains(cpus, cpu) {
			used += p.usedCPUs / float64(len(p.cpus))
		}
	}
	return used
}

// serversCPU returns the CPU time of some processes, and of their children that have ended.
func serversCPU(servers []int) (sum time.Duration) {
	for _, pid := range servers {
		ended, _ := host.Local().EndedChildrenCPU(pid)
		sum += host.CPUClock(pid) + ended
	}
	return sum
}
