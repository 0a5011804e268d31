package run

import (
	"cmp"
	"fmt"
	"slices"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/host"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
)

var (
	coresUneven   = notice.DefineProminent("cores_uneven")
	coresSiblings = notice.DefineProminent("cores_siblings")
	coresUnpinned = notice.DefineProminent("cores_unpinned")
	sessionShared = notice.Define("cores_not_own", notice.Warning, "capacity")
)

// setCores chooses the CPUs of the servers and of the load that follow from --cores.
func (s *Setup) setCores() error {
	m, n := s.runner.Machine, s.System.Cores
	most := 0 // of all systems that fit
	for _, cores := range append([]int{n}, s.System.OtherCores...) {
		if cores < m.UsableCPUs() {
			most = max(most, cores)
		}
	}
	s.Client.ServerCores = most
	if n == 0 {
		return nil
	}
	servers, err := system.ParseCPUs("--server-cpus", s.System.ServerCPUs)
	s.division = m.Divide(host.Division{Servers: servers, Load: s.clientCPUs}, n, most)
	if m.Assumed || s.division.Unpinned || err != nil {
		return err
	}
	s.System.ServerCPUs = cmp.Or(s.System.ServerCPUs, host.CPURanges(s.division.Servers))
	if s.pinsLoad() {
		s.clientCPUs = s.division.Load
		s.Client.CPUs = cmp.Or(s.Client.CPUs, host.FormatCPUs(s.clientCPUs))
	}
	return nil
}

func (s *Setup) pinsLoad() bool { return !s.Agents.Shared() && s.Client.Driver != engine.DriverGoRedis }

// whyCoresShared says why the servers do not have their --cores to themselves, or returns "".
func (s *Setup) whyCoresShared() string {
	m, n, d := s.runner.Machine, s.System.Cores, s.division
	switch {
	case n == 0:
		return ""
	case n >= m.UsableCPUs():
		return fmt.Sprintf("--cores %d and loadgen need %d CPUs, and this machine has %s", n, n+1, usableText(m))
	case len(d.Servers) < n:
		return fmt.Sprintf("--server-cpus or --client-cpus leave the servers fewer CPUs than --cores %d", n)
	case len(d.Load) == 0 || slices.ContainsFunc(d.Load, func(cpu int) bool { return slices.Contains(d.Servers, cpu) }):
		return "--server-cpus includes CPUs of loadgen"
	case m.Assumed:
		return "the CPUs are only assumed, so nothing is pinned"
	case !s.pinsLoad() && !s.Agents.Shared():
		return "--driver go-redis cannot be kept off the servers' CPUs"
	}
	return ""
}

func usableText(m host.Machine) string {
	if m.UsableCPUs() < len(host.CPUsOf(m.Cores)) {
		return fmt.Sprintf("a quota of %.3g", m.CPUQuota)
	}
	return fmt.Sprint(m.UsableCPUs())
}

// coresNotices warns if what the user has set breaks a rule of --cores.
func (s *Setup) coresNotices() (notices notice.List) {
	m, n, d := s.runner.Machine, s.System.Cores, s.division
	if n == 0 {
		return nil
	}
	if _, each := s.System.Threads(); s.System.Nodes*each != n {
		notices.Addf(coresUneven, "%s are not the %d of --cores", s.shapeText(), n)
	}
	if len(d.Servers) > n {
		notices.Addf(coresUneven, "--server-cpus gives the servers %d CPUs, not the %d of --cores", len(d.Servers), n)
	}
	if s.Plan.CoresShared == "" && d.Unpinned {
		notices.Addf(coresUnpinned, "under %s, other containers share the %d CPUs, so --cores sets nodes and threads but pins nothing; "+
			"to pin, start loadgen on as many CPUs as the quota, with taskset or a cpuset", usableText(m), len(host.CPUsOf(m.Cores)))
	} else if s.Plan.CoresShared == "" && m.CoresOf(slices.Concat(d.Servers, d.Load)) < m.CoresOf(d.Servers)+m.CoresOf(d.Load) {
		notices.Addf(coresSiblings, "some CPUs of the servers and of loadgen are SMT siblings, which slow each other down")
	}
	return notices
}

func (s *Setup) shapeText() string {
	_, each := s.System.Threads()
	return human.Counted(s.System.Nodes, "node") + " × " + human.Counted(each, "thread")
}

// chosenCores returns what --cores has chosen, or nil.
func (s *Setup) chosenCores() *preflight.Cores {
	if s.System.Cores == 0 {
		return nil
	}
	c := &preflight.Cores{Shape: s.shapeText(), LoadThreads: s.Plan.Threads, Shared: s.Plan.CoresShared}
	if !s.division.Unpinned {
		c.Servers = s.division.Servers
		c.Load = s.division.Load
	}
	return c
}
