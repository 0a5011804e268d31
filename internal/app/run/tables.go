package run

import (
	"strings"

	"slotbench/internal/load/timeline"
)

// WhyNoTable says why the run will have no rows in a format such as csv-phases. It returns "" if it
// will, or if only the result can tell.
func (s *Setup) WhyNoTable(format string) string {
	p := &s.Plan
	migrates := p.Migrate > 0 || s.migrates()
	switch table := strings.TrimPrefix(format, "csv-"); {
	case table == "phases" && len(p.Phases) == 0:
		return "the load has no phases (--phase)"
	case table == "stages" && timeline.First(s.events, timeline.Interrupts) == nil && !s.runsPrograms():
		return "no --event takes a node away"
	case table == "events" && len(s.events) == 0 && !migrates:
		return "there is no --event, and no slot migrates (--migrate)"
	case (table == "migrations" || table == "migration-nodes" || table == "roles") && !migrates:
		return "no slot migrates (--migrate)"
	case table == "replicas" && p.Reads == nil:
		return "no replica answers reads (--read-from)"
	case table == "deliveries" && (p.Workload == nil || !p.Workload.Receives()):
		return "the workload has no receivers"
	case table == "iterations" && (p.Workload == nil || len(p.Workload.Iterations()) == 0):
		return "the workload has no iteration"
	case table == "outcomes" && (p.Workload == nil || len(p.Workload.Outcomes()) == 0):
		return "the workload has no outcomes"
	case table == "agents" && !s.Agents.Shared():
		return "no agents send the load (--join, --listen)"
	case table == "skew" && !s.System.Attached() && s.System.Nodes == 1 && !migrates:
		return "there is only one node (--nodes)"
	}
	return ""
}
