package plan

import (
	"slices"
	"time"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/load/timeline"
)

// rule says how one kind of event is planned. Its name, syntax and traits are a row in timeline.Kinds,
// since workload files and reports need them without an engine. Only plan must be set.
type rule struct {
	// plan returns an error if the target cannot do the step. Otherwise it finds the step's nodes
	// and slots, and changes the model as the step will change the target.
	plan func(p *planner, s *Step) error
	// risk is for a kind that can lose a write which an existing system has acknowledged to another
	// client. It continues the sentence "EVENT can lose acknowledged writes of other clients", or
	// returns "" if this step cannot. TestLossesOfOtherClients has the answer for every kind.
	risk func(target targetstate.Target, s *Step) string
	// reshapes is for a kind whose options decide whether it changes slots or roles.
	reshapes func(event *timeline.Event) bool
	// tooShort is for a kind with the trait TimesOut. It returns why the step's for= leaves no time
	// for a failover, which needs the given time, or "".
	tooShort func(s *Step, timeout, needs time.Duration) string
}

// rules holds an entry for each row of timeline.Kinds.
var rules = map[timeline.Kind]rule{
	timeline.Migrate:     {plan: (*planner).migrate},
	timeline.Plan:        {plan: (*planner).followPlan},
	timeline.Stop:        {plan: (*planner).stop},
	timeline.Kill:        {plan: (*planner).kill, tooShort: killTooShort},
	timeline.Start:       {plan: (*planner).start},
	timeline.Partition:   {plan: (*planner).partition, tooShort: partitionTooShort},
	timeline.Failover:    {plan: (*planner).failover, risk: failoverRisk},
	timeline.AddNode:     {plan: (*planner).addNode},
	timeline.RemoveNode:  {plan: (*planner).removeNode},
	timeline.ReplaceNode: {plan: (*planner).replaceNode},
	timeline.Save:        {plan: (*planner).persist},
	timeline.Rewrite:     {plan: (*planner).persist},
	timeline.Command:     {plan: (*planner).command, risk: commandRisk, reshapes: commandReshapes},
	timeline.Exec:        {plan: (*planner).exec, risk: execRisk},
}

// Reshapes reports whether one of the events may change the owners of slots, or
// the primaries.
func Reshapes(events []timeline.Event) bool {
	return slices.ContainsFunc(events, func(event timeline.Event) bool {
		decide := rules[event.Kind].reshapes
		return event.Kind.Has(timeline.Reshapes) || (decide != nil && decide(&event))
	})
}
