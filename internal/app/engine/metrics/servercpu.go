package metrics

import (
	"fmt"
	"slices"
	"time"

	"slotbench/internal/base/host"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
)

// throttledShare is the share of a quota's periods from which throttling can decide the p99.
const throttledShare = 0.01

// Quotas is a reading of the CPU quotas of the servers on this machine.
type Quotas []nodeQuota

type nodeQuota struct {
	addr string
	host.Quota
}

// ReadQuotas reads the quotas that the servers have for themselves. One that also holds
// the load generator back is noise, and part of the record's environment.
func ReadQuotas(s host.System, nodes []serverinfo.Stats) (all Quotas) {
	own := s.Quotas(host.Self)
	for _, node := range nodes {
		if node.PID <= 0 {
			continue
		}
		for _, q := range s.Quotas(node.PID) {
			if !slices.ContainsFunc(own, func(o host.Quota) bool { return o.Group == q.Group }) {
				all = append(all, nodeQuota{node.Addr, q})
			}
		}
	}
	return all
}

// ReadClientQuotas reads the quotas that the load generator shares with no server.
func ReadClientQuotas(s host.System, nodes []serverinfo.Stats) (all Quotas) {
	for _, q := range s.Quotas(host.Self) {
		same := func(other host.Quota) bool { return other.Group == q.Group }
		shares := func(n serverinfo.Stats) bool { return n.PID > 0 && slices.ContainsFunc(s.Quotas(n.PID), same) }
		if !slices.ContainsFunc(nodes, shares) {
			all = append(all, nodeQuota{Quota: q})
		}
	}
	return all
}

// UsedUp reports whether a quota ran out in most of its periods since an earlier reading.
func (now Quotas) UsedUp(before Quotas, elapsed time.Duration) bool {
	_, share := now.mostThrottled(before, elapsed)
	return share > 0.5
}

// mostThrottled returns the quota that ran out in the largest share of its periods.
func (now Quotas) mostThrottled(before Quotas, elapsed time.Duration) (worst nodeQuota, share float64) {
	for _, q := range now {
		i := slices.IndexFunc(before, func(b nodeQuota) bool { return b.Group == q.Group })
		if i < 0 {
			continue
		}
		if s := float64(q.ThrottledPeriods-before[i].ThrottledPeriods) * q.Period.Seconds() / elapsed.Seconds(); s > share {
			worst = q
			share = s
		}
	}
	return worst, share
}

// Throttling names the server that its quota has throttled most since an earlier
// reading. The notice is about a phase of the run, and affects the given metrics.
func (now Quotas) Throttling(before Quotas, elapsed time.Duration, phase string, metrics []string) notice.List {
	worst, share := now.mostThrottled(before, elapsed)
	if share < throttledShare {
		return nil
	}
	n := serverThrottled.Newf("in %s, a quota of %.3g CPUs throttled node %s in %s of its periods: "+
		"the result is that of the quota; raise the container's CPU limit to measure the server",
		phase, worst.CPUs, worst.addr, human.Percent(min(1, share))).About(phase)
	n.Metrics = metrics
	return notice.List{n}
}

// Throttled reports whether notices say that a quota throttled a server in a phase.
func Throttled(notices notice.List, phase string) bool {
	return slices.ContainsFunc(notices, func(n notice.Notice) bool { return n.Code == serverThrottled.Code && n.Subject == phase })
}

// Polling warns if the servers' CPU time includes I/O threads that busy-waited. The
// active time does not replace it: that is wall time, which other products do not report.
func Polling(before, after []serverinfo.Stats) notice.List {
	polled := false
	var cpu, active time.Duration
	for i, node := range after[:min(len(before), len(after))] {
		if node.PolledIO > before[i].PolledIO && node.CPU > before[i].CPU {
			polled = true
			cpu += node.CPU - before[i].CPU
			active += node.Active - before[i].Active
		}
	}
	if !polled {
		return nil
	}
	text := "the servers' I/O threads busy-wait for work, so CPU per op is too high, and falls as the rate rises"
	if active > 0 && active < cpu {
		text += fmt.Sprintf(": they used %s of CPU time, but were active for %s", human.Seconds(cpu.Seconds()), human.Seconds(active.Seconds()))
	}
	return notice.List{ioThreadsPoll.New(text)}
}
