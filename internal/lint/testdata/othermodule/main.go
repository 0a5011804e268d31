// This program uses slotbench as a library. It draws requests from a workload, serves
// them with a target of its own, records the results and writes a report.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"slotbench/results"
	"slotbench/results/report"
	"slotbench/targets"
	"slotbench/workloads"
)

func main() {
	if err := run(context.Background()); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	spec, err := workloads.Load("mixed")
	if err != nil {
		return err
	}
	w, err := spec.Compile(workloads.Options{Seed: 1, Keys: 1000, Streams: 1})
	if err != nil {
		return err
	}
	var names []string
	for _, op := range w.Ops() {
		names = append(names, op.Name)
	}

	own := newToy()
	var cluster targets.Cluster = own
	about, err := cluster.Describe(ctx)
	if err != nil {
		return err
	}
	recorder := results.NewRecorder(results.RecorderOptions{Ops: names, Nodes: 2, Closed: true})
	var driver targets.Driver = toyDriver{own}
	tally, err := driver.Run(ctx, targets.Load{Streams: []targets.Stream{{Source: w.Stream(0)}}, Requests: 1000, Sink: recorder})
	if err != nil {
		return err
	}
	stats, err := cluster.Stats(ctx)
	if err != nil {
		return err
	}
	fmt.Printf("served %d requests on %d nodes\n", stats[0].Commands+stats[1].Commands, len(stats))

	result := recorder.Result(tally, 0)
	record := &results.Record{
		Schema:     results.Schema,
		Name:       spec.Name,
		Target:     results.Target{Product: about.Product, Version: about.Version, Mode: about.Mode},
		Totals:     result.Totals,
		Operations: result.Operations,
	}
	return report.Markdown(os.Stdout, record, report.Options{})
}

// toy is a cluster of two nodes that count their requests.
type toy struct {
	topology *targets.Topology
	served   [2]int64
}

func newToy() *toy {
	nodes := []targets.Node{{ID: "a", Host: "toy", Port: 1}, {ID: "b", Host: "toy", Port: 2}}
	return &toy{topology: targets.EvenTopology(targets.DefaultSlots, nodes)}
}

func (t *toy) Describe(context.Context) (targets.Description, error) {
	return targets.Description{Product: "toy", Version: "1.0", Mode: "cluster"}, nil
}

func (t *toy) Topology(context.Context) (*targets.Topology, error) { return t.topology, nil }

func (t *toy) Stats(context.Context) ([]targets.NodeStats, error) {
	return []targets.NodeStats{{Commands: t.served[0]}, {Commands: t.served[1]}}, nil
}

func (t *toy) Access() targets.Access      { return targets.Access{Cluster: true} }
func (t *toy) Close(context.Context) error { return nil }

// Keyspace is an optional ability.
func (t *toy) Keyspace(context.Context, int) targets.Keyspace { return targets.CountedKeyspace(0) }

var _ targets.KeyspaceReader = (*toy)(nil)

// The toy can do nothing else.

func (t *toy) SlotStats(context.Context) ([][]targets.SlotStats, error) {
	return nil, targets.ErrUnsupported
}

func (t *toy) CountKeys(context.Context, int, []targets.Slot) ([]int64, error) {
	return nil, targets.ErrUnsupported
}

func (t *toy) KeysInSlot(context.Context, int, targets.Slot, int) ([]string, error) {
	return nil, targets.ErrUnsupported
}

func (t *toy) Migrate(context.Context, []targets.Move, targets.Migration) ([]targets.Moved, error) {
	return nil, targets.ErrUnsupported
}

func (t *toy) Command(context.Context, int, ...string) (string, error) {
	return "", targets.ErrUnsupported
}

func (t *toy) Signal(context.Context, int, targets.Signal) error { return targets.ErrUnsupported }
func (t *toy) Start(context.Context, int) error                  { return targets.ErrUnsupported }
func (t *toy) Failover(context.Context, int) error               { return targets.ErrUnsupported }
func (t *toy) AddNode(context.Context) (int, error)              { return 0, targets.ErrUnsupported }
func (t *toy) RemoveNode(context.Context, int) error             { return targets.ErrUnsupported }

// toyDriver sends one stream in a closed loop. Each request takes 1 ms of a simulated clock.
type toyDriver struct{ to *toy }

func (d toyDriver) Workers() int { return 1 }
func (d toyDriver) Close() error { return nil }

func (d toyDriver) Run(_ context.Context, load targets.Load) (targets.Tally, error) {
	const origin = 1 // a time of 0 means that something never happened
	now := int64(origin)
	var source workloads.Source = load.Streams[0].Source
	var r workloads.Request
	sent := int64(0)
	for ; sent < load.Requests && source.Next(&r); sent++ {
		node := d.to.topology.Owner(targets.SlotOf(r.Key()))
		d.to.served[node]++
		r.Due = now
		now += int64(time.Millisecond)
		r.Outcome = workloads.Outcome{Status: workloads.StatusOK, Node: int16(node), Ready: r.Due, Written: r.Due, FirstByte: now, Done: now}
		load.Sink.Record(0, &r)
	}
	return targets.Tally{Origin: origin, End: now, DrainEnd: now, Sent: sent}, nil
}
