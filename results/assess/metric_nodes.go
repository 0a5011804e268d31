package assess

import (
	"cmp"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// This file has the metrics of the busiest node, and of the nodes' roles in migrations.

// role is the part that some nodes have in a migration.
type role struct {
	name, title string
	of          func(*results.Roles) *results.Role
}

var (
	sourceRole      = &role{"source", "source", func(r *results.Roles) *results.Role { return &r.Source }}
	destinationRole = &role{"destination", "destination", func(r *results.Roles) *results.Role { return &r.Destination }}
	othersRole      = &role{"others", "other nodes", func(r *results.Roles) *results.Role { return &r.Others }}
)

// during returns the figures of the role in a migration, which may be nil.
func (r *role) during(m *results.Migration) results.RolePeriod {
	if m == nil || m.Roles == nil {
		return results.RolePeriod{}
	}
	return r.of(m.Roles).During
}

func timesOf(p results.RolePeriod) *results.Window {
	return &results.Window{P50US: p.P50US, P99US: p.P99US, MaxUS: p.MaxUS}
}

// IsByRole reports whether the metric covers only the sources, the destinations or the other nodes of migrations.
func (m *Metric) IsByRole() bool { return m.role != nil }

func nodeMetrics() []*Metric {
	all := []*Metric{{
		Name: "busiest.cpu", Title: "CPUs of busiest node", Unit: gate.Ratio, Help: "CPUs that the busiest primary kept busy",
		Place: MainRow, column: "busiest_cpus", Hidden: true, Unlisted: true, value: busiestCPU, meanOfRun: true,
		whyNone: func(r *results.Record) string { return cmp.Or(whyPartlyIdle(r), "no node reported its CPU time") },
		shows:   func(r *results.Record) bool { return len(r.Nodes) > 1 },
	}}
	for _, r := range []*role{sourceRole, destinationRole, othersRole} {
		all = append(all, r.latency("p50"), r.latency("p99"), r.latency("max"), r.cpu())
	}
	return all
}

func (r *role) latency(name string) *Metric {
	m := during(name, Metric{Place: NoRow})
	m.Name = "during." + r.name + "." + name
	m.Title = name + " of " + r.title
	m.Help = "response time of a migration's " + r.title
	m.role = r
	m.whyNone = func(rec *results.Record) string {
		tooFew := "too few requests went straight to the " + r.title + " in a migration" + longerMoves(rec)
		return cmp.Or(r.whyAbsent(rec), WhyNoRequestsByRole(rec), tooFew)
	}
	return m
}

// WhyNoRequestsByRole says why the roles of a run have only what the nodes report, or returns "".
func WhyNoRequestsByRole(rec *results.Record) string {
	switch {
	case len(rec.Agents) > 0:
		return "agents do not record requests by role"
	case rec.Totals.Redirects == nil:
		return "this client library does not say which node answered a request"
	}
	return ""
}

func (r *role) cpu() *Metric {
	m := &Metric{
		Name: "during." + r.name + ".cpu", Title: "CPUs of " + r.title, Unit: gate.Ratio, Help: "CPUs that the busiest such node kept busy",
		Place: MainRow, column: r.name + "_cpus", Hidden: true, Unlisted: true, ofMover: true, role: r,
	}
	if r == othersRole {
		m.Place = NoRow
	}
	m.value = func(rec *results.Record) (float64, bool) {
		return largestOf(rec.Migrations, func(m results.Migration) *float64 { return r.during(&m).CPUs })
	}
	m.whyNone = func(rec *results.Record) string {
		return cmp.Or(r.whyAbsent(rec), "a node did not report its CPU time, or the move was too short to read it: move more keys")
	}
	return m
}

// whyAbsent says why no node of a run had the role, or returns "".
func (r *role) whyAbsent(rec *results.Record) string {
	divided := lists.Where(rec.Migrations, func(m results.Migration) bool { return m.Roles != nil })
	switch {
	case len(divided) == 0:
		return "the record has no figures by role, which need a migration by the run itself"
	case !slices.ContainsFunc(divided, func(m results.Migration) bool { return r.of(m.Roles).Nodes > 0 }):
		return "every node gave or took slots"
	}
	return ""
}

func cpuSecondsOf(n results.Node) *float64 { return cmp.Or(n.CPUSeconds, n.SeriesCPUSeconds) }

// busiestCPU has no value if a migration outlasted the load, since the nodes are read only after both.
func busiestCPU(r *results.Record) (float64, bool) {
	seconds, ok := largestOf(r.Nodes, cpuSecondsOf)
	if !ok || r.Totals.Seconds <= 0 || whyPartlyIdle(r) != "" {
		return 0, false
	}
	return seconds / r.Totals.Seconds, true
}

// judgeBusiest reports nodes that may have been busier than those whose CPU time is known.
func judgeBusiest(rec *results.Record) []finding {
	why := whyNoCPU(rec)
	if slices.ContainsFunc(rec.Nodes, func(n results.Node) bool { return cpuSecondsOf(n) == nil }) {
		why = "the CPU time of a node is unknown"
	}
	if _, known := busiestCPU(rec); !known || why == "" {
		return nil
	}
	return []finding{boundUpTo(unbounded, Named("busiest.cpu"), why, "")}
}

var cpuResolution = notice.Define("cpu_resolution", unlisted)

// judgeRoles finds what the metrics by role leave out.
func judgeRoles(rec *results.Record) (found []finding) {
	for _, m := range lists.Where(Metrics, (*Metric).IsByRole) {
		value, known := m.value(rec)
		if !known {
			continue
		}
		if why := whyRoleIncomplete(rec, m); why != "" {
			found = append(found, boundUpTo(unbounded, m, why, ""))
		}
		switch {
		case !m.during:
			found = append(found, judgeCPUMargin(rec, m))
		case m.role == sourceRole:
			found = append(found, judgeHeldRequests(rec, m, value)...)
		}
	}
	return found
}

// whyRoleIncomplete says why a metric by role may be higher by any amount, or returns "".
func whyRoleIncomplete(rec *results.Record, metric *Metric) string {
	for _, e := range rec.Events {
		switch m := rec.MigrationOf(e); {
		case m == nil || m.Slots == 0:
		case m.Roles == nil:
			return "a migration has no figures by role"
		case metric.during && e.During != nil && e.During.LowerBounds > 0:
			return "requests that got no reply count for no node"
		case !metric.during && metric.role.of(m.Roles).Nodes > 0 && metric.role.during(m).CPUs == nil:
			return "the CPU time of a migration is unknown"
		}
	}
	if metric.during { // see whySlowerDuring
		return ""
	}
	return cmp.Or(whyPartlyIdle(rec), whyEventMissing(rec))
}

func judgeCPUMargin(rec *results.Record, metric *Metric) finding {
	margin, _ := largestOf(rec.Migrations, func(m results.Migration) *float64 {
		if metric.role.during(&m).CPUs == nil {
			return nil
		}
		return &m.Roles.CPUMargin
	})
	within := effect(func(_ *Metric, value float64) Range { return between(value*(1-margin), value*(1+margin)) })
	n := cpuResolution.Newf("the move was so short that its CPU time is uncertain by %s", human.Percent(margin))
	return finding{Notice: n, cause: ByMethod, leaves: within.on(metric.Name), minor: true}
}

// judgeHeldRequests makes a latency of the source a lower bound if redirected requests could raise it.
func judgeHeldRequests(rec *results.Record, metric *Metric, value float64) []finding {
	high, _ := largestOf(rec.Migrations, func(m results.Migration) *float64 {
		atMost := cmp.Or(m.Roles, &results.Roles{}).SourceAtMost
		return cmp.Or(percentileIn(timesOf(atMost), metric.quantile.name), atMost.MaxUS)
	})
	if high <= value {
		return nil
	}
	f := boundUpTo(high, metric, "redirected requests may have waited at the source", "; with them it is up to "+human.Micros(high))
	f.minor = high < results.NoiseTolerance*value
	return []finding{f}
}
