package assess

import (
	"fmt"
	"slices"

	"slotbench/internal/text/human"
	"slotbench/results"
)

// judgeAgents reports the agents that sent their part of the load late, or
// from a disturbed machine.
func judgeAgents(rec *results.Record) []finding {
	var reasons []finding
	limit := results.LagLimitMicros(rec.Totals.Response.P99)
	for _, a := range rec.Agents {
		busiest := largest(a.Load.BusyShare)
		switch {
		case a.Lost != "":
			reasons = append(reasons, reason("agent_lost", results.ShortOffered, "%s: %s", a.Lost, lostText(rec, &a)).
				with(ByErrors, partOfLoad))
		case a.Load.LagP99US > limit && mostlyService(&rec.Totals) && busiest <= results.MaxBusyShare:
			advice := ""
			if a.Load.Disturber() != "" {
				advice = agentAdvice(&a.Load)
			}
			reasons = append(reasons, lateButServed(rec, "agent "+a.Name+" "+lateText(a.Load.LagP99US, limit), advice))
		case a.Load.LagP99US > limit:
			reasons = append(reasons, delay(rec, "sent_late", results.ClientBound,
				"agent %s %s; %s",
				a.Name, lateText(a.Load.LagP99US, limit), agentAdvice(&a.Load)))
		case busiest > results.MaxBusyShare:
			reasons = append(reasons, delay(rec, "client_busy", results.ClientBound,
				"a worker of agent %s was busy %.0f %% of the time, more than %.0f %%: add --threads where CPUs are free, or share the load among more agents",
				a.Name, 100*busiest, 100*results.MaxBusyShare))
		case a.MostlyDisturbed(rec.Totals.Seconds):
			reasons = append(reasons, reason("agent_noisy", results.Unsteady,
				"the results include noise from the machine of agent %s, because %s", a.Name, agentAdvice(&a.Load)).
				with(ByNoise, lateSending(rec)))
		}
	}
	return reasons
}

// lostText says what a record has of an agent that was lost.
func lostText(rec *results.Record, a *results.Agent) string {
	if a.Load.Requests == 0 {
		return "its share of the load and its results are missing"
	}
	return fmt.Sprintf("the throughput is that of the first %s; its %s count in totals and operations, but not for nodes, slots, events or service time",
		human.Seconds(rec.Totals.Window()), human.Counted(a.Load.Requests, "reported request"))
}

// agentAdvice says what the user can do about a late or disturbed agent.
func agentAdvice(l *results.AgentLoad) string {
	switch l.Disturber() {
	case results.DisturbedByQuota:
		return fmt.Sprintf("a CPU quota held its threads back for %s: raise the container's limit", human.Seconds(l.Throttled))
	case results.DisturbedByHost:
		return fmt.Sprintf("the host of its virtual machine took %s of the CPU time: repeat the run, or use a machine with CPUs of its own", human.Percent(l.StealShare))
	case results.DisturbedByOthers:
		return fmt.Sprintf("other processes used %s of its machine's CPU time: give each agent CPUs of its own, apart from the servers",
			human.Percent(l.OthersShare))
	}
	return "give it a free CPU, or share the load among more agents"
}

// bottleneck returns the name of the agent that limited the load, for a run
// with the verdict CLIENT-BOUND. It is the agent that was furthest over the
// limit for lag or busy time. bottleneck returns "" if no agent exceeded either
// limit.
func bottleneck(rec *results.Record) string {
	limit := results.LagLimitMicros(rec.Totals.Response.P99)
	worst, name := 0.0, ""
	for _, a := range rec.Agents {
		behind := max(a.Load.LagP99US/limit, largest(a.Load.BusyShare)/results.MaxBusyShare) // above 1, the agent exceeded a limit
		if behind > max(worst, 1) {
			worst, name = behind, a.Name
		}
	}
	return name
}

// anyAgentLost reports whether an agent was lost, so that its part of the load is
// missing.
func anyAgentLost(rec *results.Record) bool {
	return slices.ContainsFunc(rec.Agents, func(a results.Agent) bool { return a.Lost != "" })
}

// partOfLoad is the effect of a load of which a part is missing.
func partOfLoad(m *Metric, value float64) Range {
	if m.queues || m.isMeasuredRate() {
		return atLeast(m, value)
	}
	return exactly(value)
}
