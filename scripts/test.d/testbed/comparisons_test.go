package testbed

import (
	"strings"

	"slotbench/internal/redis/peer/staging"
	"slotbench/results/assess"
)

var comparisonRows = []row{
	{name: "loadgen versus", rights: "loadgen run", on: anywhere, ci: cluster, check: versus},
	{name: "loadgen versus bounds the CPU time", rights: "loadgen run", on: only(sentinel), timed: true, check: cpuOfOthers},
	{name: "loadgen run A B", rights: "loadgen run", on: anywhere, ci: tls, check: func(s *site) {
		other, _ := s.other()
		s.askedOnce("loadgen SYSTEM " + other + " --name a --name b --out both" + counted)
		s.countRuns()
	}},
	{name: "loadgen sweep", rights: "loadgen run", on: anywhere, ci: cluster, check: func(s *site) {
		s.run("loadgen sweep SYSTEM --vary pipeline=1,2 --runs 1 --turns 0 --name a" + counted)
		s.countRuns()
	}},
	{name: "loadgen capacity", rights: "loadgen run", on: anywhere, check: func(s *site) {
		s.run("loadgen capacity URL CONSENT --slo 'p50<1m' --keys 300 -c 4 --trial 500ms --searches 1 --resolution 0.3 --hold 0 --curve 0" + patient)
	}},
	{name: "loadgen capacity below the round trip", rights: "loadgen run", on: anywhere, ci: cluster, check: func(s *site) {
		out := s.run("loadgen capacity URL CONSENT --keys 300 -c 4 --trial 300ms" + patient)
		s.says(out, "round trip")
		s.want("trials", strings.Count(out.text, "fails:"), 1)
	}},
}

// askedOnce runs a command without CONSENT in a terminal, and agrees.
func (s *site) askedOnce(line string) {
	s.t.Helper()
	out := s.inTerminal(strings.Replace(line, "CONSENT", "", 1), "yes\nno\n")
	s.want("questions", strings.Count(out.text, "(yes/no)"), 1)
}

// versus sends a load that only reads, so all SETs are those of preloads, locks and the application.
func versus(s *site) {
	other, _ := s.other()
	s.askedOnce("loadgen versus SYSTEM " + other + " -w uniform --ratio 0:1 -c 16 --duration 5s --turns 250ms" + small)
	s.succeeded()
	s.App.Stop()
	const planted = staging.Keys // at most
	if sets := staging.Calls(s.Primaries(), "set") - s.App.Rounds(); sets >= planted+2*300 {
		s.t.Errorf("%d SETs for 300 keys: the cluster was preloaded more than once", sets)
	}
}

// cpuOfOthers demands that the application's CPU time is not charged to the requests of the load.
func cpuOfOthers(s *site) {
	other, _ := s.other()
	s.run("loadgen versus SYSTEM " + other + " -c 16 --duration 5s --turns 250ms" + small)
	for _, rec := range s.succeeded() {
		s.want("the CPU time of "+rec.Config.Target+" is a bound", assess.Run(rec).Figure("cpu").Kind == assess.AtMost, rec.Config.Target != other)
	}
}
