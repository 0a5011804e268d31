package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/sent"
	"slotbench/results/tables"
)

// trait words a condition of a run. It returns "" if the run lacks it. The lines above the
// table have the conditions that all systems share, and its rows the others.
type trait = sent.Trait

var (
	workloadTraits = sent.Traits(sent.Workload)
	optionTraits   = sent.Traits(sent.Options | sent.Driver)
	cpuTraits      = []trait{tables.CPUs, tables.Placement}
)

// conditions returns the lines above the table.
func (h *headline) conditions(room squeeze) []human.Line {
	traits := slices.Concat(workloadTraits, []trait{clientsAndPipeline}, optionTraits, []trait{givenRateText})
	if h.columns[0].brief {
		traits = append([]trait{sent.Mix, sent.Keys, sent.Alive, sent.ChosenPopularity, sent.Values, clientsAndPipeline}, optionTraits...)
	}
	load := "Load: " + cmp.Or(h.shared(traits...), human.None)
	if h.all(closedLoop) && !h.isOneRun() { // whose remark says it
		load = clauses(load, "closed loop")
	}
	switch c := h.comparison; {
	case c == nil:
	case len(c.Sides) == 1:
		load = clauses(load, human.Counted(c.Sides[0].Runs, "run"))
	default:
		load = clauses(load, runsText(c))
	}
	if !h.columns[0].brief && room < withoutCommands {
		load = clauses(load, h.durationText())
	}
	labelled := func(label, text string) string {
		if text == "" {
			return ""
		}
		return label + ": " + text
	}
	lines := human.Say(load)
	systems := labelled("servers", strings.Join(h.columns[0].head.Shared, ", "))
	if second := clauses(systems, labelled("CPUs", h.shared(cpuTraits...)), h.priorityText(), h.rateChoice()); second != "" && room < withoutConditions {
		lines = append(lines, human.Say(upperFirst(second))...)
	}
	return lines
}

// priorityText says that all servers ran at a lower priority, which matters on a busy machine. A summary has no room for it.
func (h *headline) priorityText() string {
	nice := orZero(h.columns[0].first().Target.Nice)
	if nice <= 0 || h.onScreen || h.columns[0].brief || !h.all(func(rec *results.Record) bool { return orZero(rec.Target.Nice) == nice }) {
		return ""
	}
	return fmt.Sprintf("servers at a lower priority (nice %d)", nice)
}

// durationText says for how long the load was measured, or returns "".
func (h *headline) durationText() string {
	switch duration := sent.Duration(h.records()...); {
	case duration == "":
		return ""
	case len(h.records()) == 1:
		return "measured for " + duration
	default:
		return "measured for " + duration + " per run"
	}
}

// firstRuns returns a run of each system.
func (h *headline) firstRuns() []*results.Record { return lists.Map(h.columns, (*column).first) }

// shared lists the traits that all systems have in common.
func (h *headline) shared(traits ...trait) string { return sent.Shared(traits, h.firstRuns()...) }

// ownRow returns a row with the traits in which the systems differ. One that a record lacks makes no row.
func (h *headline) ownRow(title string, traits []trait) row {
	differs := func(describe trait) bool {
		known := slices.DeleteFunc(lists.Map(h.columns, func(c *column) string { return describe(c.first()) }), func(text string) bool { return text == "" })
		return len(slices.Compact(known)) > 1
	}
	if !slices.ContainsFunc(traits, differs) {
		return row{}
	}
	own := sent.Differing(traits, h.firstRuns()...)
	return h.words(title, strings.ToLower(title), func(c *column) string {
		return listed(lists.Map(own, func(describe trait) string { return breakable(describe(c.first())) }), ","+softBreak)
	})
}

// breakable lets a narrow table break a trait within its parentheses, where a key distribution has its parameters.
func breakable(trait string) string {
	name, parameters, has := strings.Cut(trait, " (")
	if !has {
		return trait
	}
	return name + softBreak + "(" + strings.NewReplacer(" %", " %", " ", softBreak).Replace(parameters)
}

// optionsRow returns a row with the options in which the systems' clients differ. CSV has columns for them.
func (h *headline) optionsRow() row {
	own := sent.Differing(optionTraits, h.firstRuns()...)
	if len(own) == 0 {
		return row{}
	}
	return h.counts("client options", func(c *column) cell {
		return cell{text: strings.ReplaceAll(cmp.Or(sent.Shared(own, c.first()), "default"), " ", softBreak)}
	})
}

// listed joins the parts that are not empty.
func listed(parts []string, separator string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
}

// rateChoice says how the rate of all systems came about, or returns "".
func (h *headline) rateChoice() string {
	switch {
	case !h.all(assess.RateIsChosen), h.isOneRun(): // whose remark says it
		return ""
	case !h.all(func(rec *results.Record) bool { return rec.Config.RatePerSec == h.columns[0].first().Config.RatePerSec }):
		return "each run chose its rate from its peak"
	}
	lowest := slices.Min(lists.Map(h.columns, func(c *column) float64 { return c.figure("capacity").Value }))
	peak := "the lowest peak"
	if len(h.columns) == 1 {
		peak = "the peak"
	}
	if lowest <= 0 {
		return "rate chosen from " + peak
	}
	return fmt.Sprintf("latency at %.0f %% of %s", 100*h.columns[0].first().Config.RatePerSec/lowest, peak)
}

func givenRateText(rec *results.Record) string {
	if !hasTargetRate(rec) || assess.RateIsChosen(rec) || len(rec.Phases) > 0 {
		return ""
	}
	return sent.Pace.Text(rec)
}

// clientsAndPipeline names the load for which the rate of a closed loop holds.
// Other clients or another pipeline get another rate from the same target.
func clientsAndPipeline(rec *results.Record) string { return sent.Clients.Text(rec) }

// The strategies of migrations, as records name them.
const (
	keyByKey = "key-by-key"
	atomic   = "atomic"
)

// loadDifferences names the properties in which the loads of separate runs differ.
func loadDifferences(records []*results.Record) []string {
	loads := lists.Map(records, func(rec *results.Record) map[string]string { load, _ := compare.Properties(rec); return load })
	differ := map[string]bool{}
	for _, load := range loads {
		for path, value := range load {
			if slices.ContainsFunc(loads, func(other map[string]string) bool { return other[path] != value }) {
				parts := strings.Split(path, ".")
				differ[strings.ReplaceAll(parts[min(1, len(parts)-1)], "_", " ")] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(differ))
}
