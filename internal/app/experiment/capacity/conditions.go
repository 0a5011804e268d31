package capacity

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/sent"
	"slotbench/results/tables"
)

// asRun views a search as a run without results, so that its load, its CPUs and its
// command are described by the code that describes those of runs.
func (s *Record) asRun() *results.Record {
	rec := &results.Record{
		Name:        s.Name,
		Command:     s.Command,
		Config:      s.Config,
		Environment: s.Environment,
		Target:      s.Target,
		Nodes:       make([]results.Node, s.Primaries),
	}
	switch {
	case s.RecordedPerSec > 0: // the commands and keys were those of the recording
		rec.Config.Workload = nil
		rec.Config.Keys = 0
	case s.ReachableKeys > 0 || s.Config.Workload["commands"] != nil: // command lines may not reach Config.Keys
		rec.ReachableKeys = &s.ReachableKeys
	}
	return rec
}

func (r *Report) asRuns() []*results.Record {
	return lists.Map(r.Systems, func(s Record) *results.Record { return s.asRun() })
}

// conditionsSection says what the trials sent, and on which CPUs.
func (r *Report) conditionsSection() human.Section {
	runs := r.asRuns()
	clients := func(rec *results.Record) string { return r.Systems[slices.Index(runs, rec)].clientsText() }
	load := r.conditions("Load", runs, append(sent.Traits(sent.Load&^(sent.Clients|sent.Pace)), clients))
	cpus := r.conditions("CPUs", runs, []sent.Trait{tables.CPUs, placement})
	return human.Section{ID: tables.ConditionsID, Role: human.Answer, Layout: human.Aside, Lead: human.Say(append(load, cpus...)...)}
}

// conditions returns a line with the traits that the runs of all systems share, and one for each system that has others.
func (r *Report) conditions(label string, runs []*results.Record, traits []sent.Trait) (lines []string) {
	if shared := sent.Shared(traits, runs...); shared != "" {
		lines = append(lines, label+": "+shared)
	}
	differing := sent.Differing(traits, runs...)
	for i, name := range r.names() {
		if own := sent.Shared(differing, runs[i]); own != "" {
			lines = append(lines, label+" of "+name+": "+own)
		}
	}
	return lines
}

// placement is tables.Placement for a search, which keeps no list of its agents.
func placement(rec *results.Record) string {
	meetsAgents := func(f results.Flag) bool { return f.Name == "listen" || f.Name == "join" }
	if slices.ContainsFunc(rec.GivenFlags(), meetsAgents) {
		return "load from agents"
	}
	return tables.Placement(rec)
}
