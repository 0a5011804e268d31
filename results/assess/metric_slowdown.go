package assess

import (
	"cmp"
	"math"
	"slices"

	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// This file says how many times worse a run was in its migrations than outside them.

func slowdowns() []*Metric {
	return []*Metric{latencySlowdown("p50"), latencySlowdown("p99"), throughputSlowdown()}
}

func latencySlowdown(name string) *Metric {
	inMigration := func(r *results.Record) (float64, bool) {
		return largestOf(r.Events, func(e results.Event) *float64 {
			if r.MigrationOf(e) == nil {
				return nil
			}
			return percentileIn(e.During, name)
		})
	}
	m := slowdown(name, inMigration, outside(name).value)
	m.Help = "latency in the worst migration, over that outside"
	m.dividend = "during." + name
	m.divisor = "outside." + name
	return m
}

func throughputSlowdown() *Metric {
	m := slowdown("throughput", outsideThroughput, duringThroughput)
	m.Help = "ops/s outside migrations, over ops/s in them"
	m.dividend = "outside.throughput"
	m.divisor = "during.throughput"
	return m
}

func slowdown(name string, dividend, divisor func(*results.Record) (float64, bool)) *Metric {
	m := &Metric{Name: "slowdown." + name, Title: "slowdown of " + name, Unit: gate.Ratio, Place: NoRow, Hidden: true, ofMover: true}
	m.value = func(r *results.Record) (float64, bool) {
		over, hasOver := dividend(r)
		under, hasUnder := divisor(r)
		if !hasOver || !hasUnder || over <= 0 || under <= 0 || whyNoSlowdown(r) != "" {
			return 0, false
		}
		return over / under, true
	}
	m.whyNone = func(r *results.Record) string {
		return cmp.Or(whyNoSlowdown(r), "too few requests were in a migration, or outside"+longerMoves(r))
	}
	return m
}

// whyNoSlowdown says why the time outside a run's migrations is no baseline for them, or returns "".
func whyNoSlowdown(r *results.Record) string {
	disturbs := func(e results.Event) bool {
		isItsEffect := func(other results.Event) bool {
			return other.CausedBy > 0 && other.CausedBy <= len(r.Events) && r.Events[other.CausedBy-1].AtSeconds == e.AtSeconds
		}
		if isProgram(e) { // its outages are events too, but one that has caused neither may have done anything
			return !slices.ContainsFunc(r.Events, isItsEffect)
		}
		return r.MigrationOf(e) == nil && !resizes(e)
	}
	switch {
	case !migrated(r):
		return "no slot migrated"
	case slices.ContainsFunc(r.Events, disturbs):
		return "the time outside the migrations includes another event"
	case len(r.Phases) > 1 || (len(r.Phases) == 1 && r.Phases[0].LowPerSec != r.Phases[0].HighPerSec):
		return "the target rate changed during the run"
	}
	return r.Methods.WhyOutdated(results.MethodDuring)
}

// ratioCaveats returns the caveats of both parts of a ratio.
func (a *Assessment) ratioCaveats(m *Metric, value float64) (all []Caveat) {
	dividend, divisor := a.Figure(m.dividend), a.Figure(m.divisor)
	for _, c := range dividend.Caveats {
		c.Range = c.scaled(dividend.Value, value)
		all = append(all, c)
	}
	for _, c := range divisor.Caveats {
		c.Range = c.inverted(divisor.Value, value)
		all = append(all, c)
	}
	return all
}

var slowdownByChance = notice.Define("slowdown_by_chance", unlisted)

// judgeSlowdown gives the slowdown of the throughput a range: two standard deviations of the number
// of requests that arrive in a migration.
func judgeSlowdown(rec *results.Record) []finding {
	m := Named("slowdown.throughput")
	if _, known := m.value(rec); !known {
		return nil
	}
	requests := min(rec.Throughputs.During.Requests, rec.Throughputs.Outside.Requests)
	factor := 1 + 2*math.Sqrt(dispersion(&rec.Totals)/float64(requests))
	byChance := effect(func(_ *Metric, value float64) Range { return between(value/factor, value*factor) })
	n := slowdownByChance.Newf("it rests on %s, and varies by %s by chance%s", human.Counted(requests, "request"), human.Percent(factor-1), longerMoves(rec))
	return []finding{{Notice: n, cause: ByMethod, leaves: byChance.on(m.Name), minor: true}}
}
