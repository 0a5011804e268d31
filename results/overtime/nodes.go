package overtime

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
	"slotbench/results"
)

// NodesName names the table of NodesTable, and the section of Nodes.
const NodesName = "node-series"

// Roles holds, by address, the parts that nodes had in events, such as "source".
type Roles map[string][]string

// Add notes a role of each node in a list that is separated by commas, as in a record.
func (r Roles) Add(addrs, role string) {
	for addr := range strings.SplitSeq(addrs, ", ") {
		if !slices.Contains(r[addr], role) {
			r[addr] = append(r[addr], role)
		}
	}
}

// RolesIn returns the roles of the nodes in the events of a run.
func RolesIn(rec *results.Record) Roles {
	roles := Roles{}
	for _, m := range rec.Migrations {
		roles.Add(m.From, "source")
		roles.Add(m.To, "destination")
	}
	for _, e := range eventsOf(rec) {
		if kind := timeline.Kind(e.Kind); !kind.Has(timeline.MovesSlots) && kind != timeline.AddNode { // such a node has Joined
			roles.Add(e.Target, e.Kind)
			roles.Add(e.Successor, "took over")
		}
	}
	return roles
}

// measure is one of the series of a node.
type measure struct {
	name, title, axis string
	of                func(results.NodeHistory) []*float64
	text, tick        func(float64) string
}

var measures = []measure{
	{
		name: "nodes-cpu", title: "CPU by node over time", axis: "CPUs kept busy",
		of:   func(n results.NodeHistory) []*float64 { return n.CPUs },
		text: func(cpus float64) string { return strconv.FormatFloat(cpus, 'f', 3, 64) },
	},
	{
		name: "nodes-commands", title: "Commands by node over time", axis: "commands/s",
		of:   func(n results.NodeHistory) []*float64 { return n.CommandsPerSec },
		text: human.Rate, tick: plot.Count,
	},
	{
		name: "nodes-memory", title: "Memory by node over time", axis: "used memory",
		of:   func(n results.NodeHistory) []*float64 { return n.MemoryBytes },
		text: human.Bytes[float64], tick: human.Bytes[float64],
	},
	{
		name: "nodes-keys", title: "Keys by node over time", axis: "keys",
		of:   func(n results.NodeHistory) []*float64 { return n.Keys },
		text: func(keys float64) string { return human.Count(int64(keys)) }, tick: plot.Count,
	},
}

// Nodes returns the section for NodePictures, without them. It says what they show, or why
// there are none. series may be nil.
func Nodes(series *results.NodeSeries, roles Roles) human.Section {
	s := human.Section{ID: NodesName, Title: "Nodes over time"}
	switch {
	case series == nil:
		return human.Section{}
	case series.Missing != "":
		s.Lead = human.Say("There are no series by node: " + series.Missing + ".")
		return s
	case steps(series) < 2:
		return human.Section{}
	}
	text := fmt.Sprintf("From each node's INFO, in steps of %s. Commands are those of all clients, including slotbench's own checks, "+
		"which can outnumber the load around a migration.", human.Seconds(series.StepSeconds))
	if shown := drawn(series, roles); len(shown) < len(series.Nodes) {
		which := "the busiest"
		if slices.ContainsFunc(shown, roles.has) {
			which = "nodes of the events, and the busiest other"
		}
		text += fmt.Sprintf(" %d of %d nodes are drawn: %s. --format csv-%s has all.", len(shown), len(series.Nodes), which, NodesName)
	}
	s.Only = human.OnPage | human.InMarkdownFiles
	s.Lead = []human.Line{human.Remark(text)}
	return s
}

// NodePictures returns a chart for each measure that a node has reported. frame gives their
// time axis, their marks and their cursor. series may be nil.
func NodePictures(series *results.NodeSeries, roles Roles, frame plot.Curves) (all []human.Picture) {
	if series == nil || steps(series) < 2 {
		return nil
	}
	shown := *series
	shown.Nodes = drawn(series, roles)
	for _, m := range measures {
		if slices.ContainsFunc(shown.Nodes, func(n results.NodeHistory) bool { return peak(m.of(n)) >= 0 }) {
			all = append(all, m.picture(&shown, roles, frame))
		}
	}
	return all
}

func (m measure) picture(series *results.NodeSeries, roles Roles, chart plot.Curves) human.Picture {
	chart.Title = m.title
	chart.Description = m.title + ", with a line for each node."
	chart.Y = plot.Axis{Label: m.axis, Zero: true, Format: m.tick}
	chart.Cursor = new(*chart.Cursor)
	chart.Cursor.Y = func(value float64) string {
		if math.IsNaN(value) {
			return human.None
		}
		return m.text(value)
	}
	names := lists.Map(series.Nodes, roles.label)
	chart.Lines = lists.Map(names, func(name string) plot.Line { return plot.Line{Name: name, Shape: plot.Bare} })
	table := human.NewTable(append([]string{"from"}, names...)...).Numbers(0)
	for step := range steps(series) {
		from, seconds := spanOf(series, step)
		row := []string{chart.Cursor.X(from)}
		for i, n := range series.Nodes {
			value := lists.ValueOr(valueAt(m.of(n), step), math.NaN())
			chart.Lines[i].Add(from+seconds/2, value)
			row = append(row, chart.Cursor.Y(value))
		}
		table.Add(row...)
	}
	return human.Picture{Name: m.name, Image: chart, Tables: []*human.Table{table}}
}

func (r Roles) has(n results.NodeHistory) bool { return len(r[n.Addr]) > 0 || n.Joined }

// label returns the name of a node's line.
func (r Roles) label(n results.NodeHistory) string {
	var words []string
	if n.Joined {
		words = append(words, "joined")
	}
	if n.Replica {
		words = append(words, "replica")
	}
	if words = append(words, r[n.Addr]...); len(words) == 0 {
		return human.Clean(n.Addr)
	}
	return human.Clean(n.Addr + " (" + strings.Join(words, ", ") + ")")
}

// drawn returns the nodes that get a line. Of more than there are colours, these are the nodes of
// the events and the busiest other. Peaks decide, since a mean would hide a burst in a long run.
func drawn(series *results.NodeSeries, roles Roles) []results.NodeHistory {
	if len(series.Nodes) <= plot.Colours {
		return series.Nodes
	}
	busiest := slices.SortedStableFunc(slices.Values(series.Nodes), func(a, b results.NodeHistory) int {
		return cmp.Or(cmp.Compare(peak(b.CPUs), peak(a.CPUs)), cmp.Compare(peak(b.CommandsPerSec), peak(a.CommandsPerSec)))
	})
	involved := lists.Where(busiest, roles.has)
	if len(involved) == 0 || len(involved) == len(busiest) {
		return busiest[:plot.Colours]
	}
	others := slices.DeleteFunc(busiest, roles.has)
	return append(involved[:min(len(involved), plot.Colours-1)], others[0])
}

// peak returns the highest value, or -1 if none is known.
func peak(values []*float64) float64 {
	highest := -1.0
	for _, value := range values {
		highest = max(highest, lists.ValueOr(value, -1))
	}
	return highest
}

func steps(series *results.NodeSeries) int {
	if len(series.Nodes) == 0 {
		return 0
	}
	return len(series.Nodes[0].CPUs)
}

// spanOf returns the start and the length of a step.
func spanOf(series *results.NodeSeries, step int) (from, seconds float64) {
	from = float64(step) * series.StepSeconds
	if step == steps(series)-1 {
		return from, series.Seconds - from
	}
	return from, series.StepSeconds
}

// valueAt allows for a damaged record, whose lists differ in length.
func valueAt(values []*float64, step int) *float64 {
	if step >= len(values) {
		return nil
	}
	return values[step]
}

// CPUSeconds returns the CPU time in the series of a node, or nil if they have none.
func CPUSeconds(series *results.NodeSeries, addr string) *float64 {
	n := lists.Find(series.Nodes, func(n *results.NodeHistory) bool { return n.Addr == addr })
	if n == nil || peak(n.CPUs) < 0 {
		return nil
	}
	sum := 0.0
	for step, cpus := range n.CPUs {
		_, seconds := spanOf(series, step)
		sum += seconds * lists.ValueOr(cpus, 0)
	}
	return &sum
}

// NodesTable returns the series for CSV, with a row for each node and step. series may be nil.
func NodesTable(series *results.NodeSeries) *human.Table {
	t := human.NewTable("").Named(NodesName)
	if series == nil {
		return t
	}
	for _, n := range series.Nodes {
		for step := range steps(series) {
			from, seconds := spanOf(series, step)
			t.Data = append(t.Data, []human.Field{
				{Name: "node", Value: n.Addr},
				{Name: "replica", Value: n.Replica},
				{Name: "at_s", Value: from},
				{Name: "duration_s", Value: seconds},
				{Name: "server_cpus", Value: valueAt(n.CPUs, step)},
				{Name: "commands_per_s", Value: valueAt(n.CommandsPerSec, step)},
				{Name: "memory_bytes", Value: valueAt(n.MemoryBytes, step)},
				{Name: "keys", Value: valueAt(n.Keys, step)},
			})
		}
	}
	return t
}
