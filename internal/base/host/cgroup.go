package host

import (
	"path"
	"slices"
	"strings"
	"time"
)

// mount is a mounted hierarchy of control groups.
type mount struct {
	group, dir  string   // dir shows this group, which in a container is not the root
	controllers []string // of version 1; nil for version 2
}

// parseMounts returns the control groups in /proc/PID/mountinfo. procfs would give up at one
// odd line of another file system, and all limits would then be unknown.
func parseMounts(text string) (mounts []mount) {
	unescape := strings.NewReplacer(`\040`, " ", `\134`, `\`).Replace
	for line := range strings.Lines(text) {
		before, after, _ := strings.Cut(line, " - ")
		place, kind := strings.Fields(before), strings.Fields(after)
		if len(place) < 5 || len(kind) < 2 || !strings.HasPrefix(kind[0], "cgroup") {
			continue
		}
		m := mount{group: unescape(place[3]), dir: unescape(place[4])}
		if kind[0] == "cgroup" {
			m.controllers = strings.Split(kind[len(kind)-1], ",")
		}
		mounts = append(mounts, m)
	}
	return mounts
}

// group returns a process's control group for a controller, or "".
func (s System) group(pid int, controller string) (group string, version1 bool) {
	for line := range strings.Lines(s.read(procDir(pid), "cgroup")) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3)
		switch {
		case len(parts) != 3:
		case slices.Contains(strings.Split(parts[1], ","), controller):
			return parts[2], true
		case parts[1] == "":
			group = parts[2]
		}
	}
	return group, false
}

// groupDirs returns the folders of a process's control group and of its ancestors.
// hidden is true if the process has a group that this process cannot see.
func (s System) groupDirs(pid int, controller string) (dirs []string, hidden bool) {
	group, version1 := s.group(pid, controller)
	if group == "" {
		return nil, false
	}
	for _, m := range s.mounts {
		if version1 != (m.controllers != nil) || (version1 && !slices.Contains(m.controllers, controller)) {
			continue
		}
		below, ok := strings.CutPrefix(group+"/", strings.TrimSuffix(m.group, "/")+"/")
		if !ok || strings.HasPrefix(below, "../") {
			if own, _ := s.group(Self, controller); own != group {
				continue
			}
			below = "" // some sandboxes mount their own group under another name
		}
		for at := path.Clean("/" + below); at != "/"; at = path.Dir(at) {
			dirs = append(dirs, path.Join(m.dir, at))
		}
		return append(dirs, m.dir), false
	}
	return nil, true
}

// Quota is the CPU quota of a control group, with counters since the group was created.
type Quota struct {
	Group            string // its folder
	CPUs             float64
	Period           time.Duration
	ThrottledPeriods int64
	Throttled        time.Duration // summed over CPUs
}

// Quotas returns the quotas that apply to a process, the innermost first.
func (s System) Quotas(pid int) (quotas []Quota) {
	dirs, _ := s.groupDirs(pid, "cpu")
	for _, dir := range dirs {
		limit, period, version2 := strings.Cut(s.read(dir, "cpu.max"), " ")
		if !version2 {
			limit = s.read(dir, "cpu.cfs_quota_us")
			period = s.read(dir, "cpu.cfs_period_us")
		}
		if count(limit) <= 0 || count(period) <= 0 { // "max" or -1
			continue
		}
		stat := s.read(dir, "cpu.stat")
		quotas = append(quotas, Quota{
			Group:            dir,
			CPUs:             float64(count(limit)) / float64(count(period)),
			Period:           time.Duration(count(period)) * time.Microsecond,
			ThrottledPeriods: max(0, count(field(stat, "nr_throttled"))),
			Throttled:        time.Duration(max(0, count(field(stat, "throttled_time")), 1000*count(field(stat, "throttled_usec")))),
		})
	}
	return quotas
}

// quota returns the smallest quota of a process in CPUs, or 0.
func (s System) quota(pid int) (cpus float64) {
	for _, q := range s.Quotas(pid) {
		if cpus == 0 || q.CPUs < cpus {
			cpus = q.CPUs
		}
	}
	return cpus
}

// Throttled returns the longest time for which a quota has throttled a process's group.
func (s System) Throttled(pid int) (most time.Duration) {
	for _, q := range s.Quotas(pid) {
		most = max(most, q.Throttled)
	}
	return most
}
