// Package gossip measures the cluster bus of idle clusters, simulated and launched:
// the messages, their cost in CPU time and memory, and how long a change takes to
// reach all nodes. It sends no load.
package gossip

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/buildinfo"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/internal/text/live"
	"slotbench/internal/text/output"
	"slotbench/results/tables"
	"slotbench/targets"
)

// The limits of an Experiment.
const (
	minNodes     = 3
	maxSimulated = 1000
	maxProcesses = 64
	maxSlots     = 1 << 20
)

// Experiment describes the clusters to measure. A list that consists only of 0
// counts as empty.
type Experiment struct {
	Simulated []int // numbers of nodes to simulate
	Processes []int // numbers of nodes to launch
	Slots     []int // numbers of slots for which to compute the traffic
	Target    string
	Binary    string
	Timeout   time.Duration // the node timeout
	Simulator Simulator
}

// CheckSizes returns an error for numbers of nodes or slots beyond their limits.
func (e *Experiment) CheckSizes() error {
	for _, list := range []struct {
		flag        string
		values      *[]int
		least, most int
	}{
		{"simulate", &e.Simulated, minNodes, maxSimulated},
		{"processes", &e.Processes, minNodes, maxProcesses},
		{"slots", &e.Slots, 1, maxSlots},
	} {
		if slices.Equal(*list.values, []int{0}) {
			*list.values = nil
		}
		for _, n := range *list.values {
			if n < list.least || n > list.most {
				return app.Usagef("--%s %d: want %d to %d, or a single 0 for none", list.flag, n, list.least, list.most)
			}
		}
	}
	return nil
}

// Prepare implements experiment.Experiment. The experiment keeps no folder.
func (e *Experiment) Prepare(*run.Runner) (string, error) {
	if err := e.CheckSizes(); err != nil {
		return "", err
	}
	o := e.system(minNodes)
	switch {
	case len(e.Simulated)+len(e.Processes) == 0:
		return "", app.Usagef("--simulate 0 with --processes 0: nothing is left to measure")
	case !o.Product().Gossips:
		return "", app.Usagef("--target %q: want %s", o.Redacted(), system.Those(system.Gossips, "or"))
	}
	return "", cmp.Or(system.CheckNodeTimeout(e.Timeout), o.Check())
}

var table = experiment.Table[Row]{Unit: "cluster", Error: func(r *Row) *string { return &r.Error }}

// system returns the options of a cluster of processes.
//
// Reference nodes are normally copies of this program, in which the NATS library
// wakes up once a second to sample the CPU time. That is a noticeable share of an
// idle node's work, so here Binary may also name the program "server", which
// does not contain the library.
func (e *Experiment) system(nodes int) system.Options {
	o := system.Options{Target: e.Target, Nodes: nodes}
	if o.Product().BuiltIn {
		o.NodeBinary = e.Binary
	} else {
		o.Binary = e.Binary
	}
	return o
}

// Measure implements experiment.Experiment.
func (e *Experiment) Measure(ctx context.Context, runner *experiment.Runner) (*Report, error) {
	started := time.Now()
	watch := runner.Progress.Watch
	point := func(how string, nodes int) experiment.Point[Row] {
		return experiment.Point[Row]{
			Name: fmt.Sprintf("%d nodes, %s", nodes, how),
			Row:  Row{Nodes: nodes, How: how, Slots: int(slot.DefaultCount)},
			Observe: func(ctx context.Context, row *Row) (err error) {
				if how == simulated {
					*row, err = Simulate(ctx, e.Simulator, nodes, e.Timeout, watch)
					return err
				}
				return e.launch(ctx, row, watch)
			},
		}
	}
	rows, failures := table.Measure(ctx, runner, slices.Concat(
		experiment.Grid([]string{simulated}, e.Simulated, experiment.BySystem, point),
		experiment.Grid([]string{e.Target}, e.Processes, experiment.BySystem, point)))
	found := &Report{Rows: rows, Started: started, Tool: buildinfo.Version()}
	for _, row := range rows {
		for _, slots := range e.Slots {
			if row.How == simulated && row.MessagesPerSec > 0 && slots != int(slot.DefaultCount) {
				found.Rows = append(found.Rows, withSlots(row, slots))
			}
		}
	}
	return found, experiment.Failure(ctx, failures)
}

// launch starts a cluster of real processes, and fills its row.
func (e *Experiment) launch(ctx context.Context, row *Row, watch live.Watcher) error {
	twin, err := Simulate(ctx, e.Simulator, row.Nodes, e.Timeout, watch)
	if err != nil {
		return err
	}
	watch.Begin(live.Step("starting the servers"))
	o := e.system(row.Nodes)
	o.Control = system.ControlGossip
	o.ServerArgs = []string{system.NodeTimeoutArg(e.Timeout)}
	return o.With(ctx, func(cluster targets.Cluster) error {
		measured, err := measureBus(ctx, cluster, e.Timeout, twin.MessageBytes, watch)
		if measured.How != "" {
			*row = measured
		}
		return err
	})
}

// Report holds a row for each cluster.
type Report struct {
	Rows    []Row
	Started time.Time
	Tool    string // slotbench's version
}

// Tables names the tables of the report besides its summary.
var Tables = []string{"slots"}

// Output implements experiment.Report. Without rows it is empty.
func (r *Report) Output() output.Report {
	if len(r.Rows) == 0 {
		return output.Report{}
	}
	return experiment.Output(r, "", Tables...)
}

// Document implements experiment.Content.
func (r *Report) Document() *human.Document {
	subject := tables.Distinct(lists.Map(r.Rows, func(row Row) string { return tables.ProductName(row.How) }))
	return document(r.Rows, human.Origin{Subject: subject, Time: r.Started, Version: r.Tool})
}

// JSON implements experiment.Content.
func (r *Report) JSON() any {
	type noticed struct {
		Row
		Notices notice.List `json:"notices"`
	}
	return lists.Map(r.Rows, func(row Row) noticed { return noticed{row, noticesOf(row)} })
}
