package assess

import (
	"strings"
	"testing"

	"slotbench/results"
)

func TestTheSlowestAgentIsNamed(t *testing.T) {
	rec := func(lagB, busyC float64, lost string) *results.Record {
		r := &results.Record{Agents: []results.Agent{{Name: "a"}, {Name: "b"}, {Name: "c", Lost: lost}}}
		r.Totals = results.Totals{Requests: 1000, Succeeded: 1000, Seconds: 1, OpsPerSec: 1000, Response: results.Latency{P99: 2000}}
		r.Pacing = &results.Pacing{OfferedPerSec: 1000, Offered: 1000, Sent: 1000, Error: results.Latency{P99: lagB}}
		r.Agents[1].Load.LagP99US, r.Agents[2].Load.BusyShare = lagB, []float64{0.2, busyC}
		return r
	}
	disturbed := func(steal, throttled float64) *results.Record {
		r := rec(900, 0.5, "")
		r.Agents[1].Load.CPUSeconds, r.Agents[1].Load.StealShare, r.Agents[1].Load.Throttled = 1, steal, throttled
		return r
	}
	shared := func(load results.AgentLoad) *results.Record {
		r := rec(150, 0.5, "")
		r.Agents[0].Load = load
		return r
	}
	for _, test := range []struct {
		rec              *results.Record
		status, by, text string
	}{
		{rec(150, 0.5, ""), results.Valid, "", ""},
		{rec(900, 0.5, ""), results.ClientBound, "b", "agent b sent 1 % of the requests at least 900 µs late"},
		{disturbed(0.09, 0), results.ClientBound, "b", "took 9.0 % of the CPU time"},
		{disturbed(0.09, 0.5), results.ClientBound, "b", "a CPU quota held its threads back for 500 ms"},
		{shared(results.AgentLoad{OthersShare: 0.95, PressureShare: 0.99}), results.Unsteady, "", "agent a, because other processes used 95.0 %"},
		{shared(results.AgentLoad{OthersShare: 0.4, PressureShare: 0.4}), results.Valid, "", ""},
		{shared(results.AgentLoad{OthersShare: 0.8, PressureShare: 0.1}), results.Valid, "", ""},
		{shared(results.AgentLoad{OthersShare: 0.02, WaitShare: new(0.6)}), results.Unsteady, "", "agent a, because other processes"},
		{shared(results.AgentLoad{OthersShare: 0.9, PressureShare: 0.9, WaitShare: new(0.0)}), results.Valid, "", ""},
		{shared(results.AgentLoad{StealShare: 0.2}), results.Unsteady, "", "took 20.0 % of the CPU time"},
		{shared(results.AgentLoad{CPUSeconds: 0.5, Throttled: 0.3}), results.Unsteady, "", "a CPU quota"},
		{rec(150, 0.95, ""), results.ClientBound, "c", "a worker of agent c was busy 95 %"},
		{rec(900, 0.95, ""), results.ClientBound, "b", "agent c"},
		{rec(150, 0.5, "agent c was ended"), results.ShortOffered, "", "agent c was ended: its share"},
	} {
		got := Run(test.rec).Verdict
		if got.Status == results.Unsteady && got.Cause == "" {
			t.Errorf("%+v does not name the source of the noise", got)
		}
		if got.Status != test.status || got.Agent != test.by || !strings.Contains(strings.Join(got.Reasons, "; "), test.text) {
			t.Errorf("got %+v, want status %s, agent %q, and a reason containing %q", got, test.status, test.by, test.text)
		}
	}
}
