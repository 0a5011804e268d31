package engine

import (
	"encoding/json"
	"fmt"
	"strings"

	"slotbench/internal/app/engine/machine"
	"slotbench/internal/app/engine/metrics"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/results"
	"slotbench/workloads"
	"slotbench/workloads/replay"
)

// newRecord returns a record with everything that is known before the run sends
// anything.
func (e *engine) newRecord(target targetstate.Target) *results.Record {
	nodes := []results.Node{}
	for i, node := range target.Topology.Nodes {
		nodes = append(nodes, results.Node{
			Addr: node.Addr(), ID: node.ID, SlotsStart: target.Topology.Slots(i), Slots: target.Topology.Slots(i),
			RangesStart: metrics.RangesOf(target.Topology, i), Ranges: metrics.RangesOf(target.Topology, i),
		})
		if i < len(target.Before) {
			nodes[i].Machine = machine.OfServer(target.Before[i].PID)
		}
	}
	return &results.Record{
		Schema:        results.Schema,
		Name:          e.Name,
		Command:       e.Command,
		Labels:        e.Labels,
		Config:        e.recordedConfig(),
		Environment:   machine.Describe(),
		ReachableKeys: e.reachableKeys(),
		Target: results.Target{
			Product:   target.About.Product,
			Version:   target.About.Version,
			Service:   target.About.Service,
			Mode:      target.About.Mode,
			Launched:  target.About.Launched,
			Settings:  target.About.Settings,
			Placement: target.About.Placement,
			Nice:      niceOf(target.Before),
		},
		Operations: []results.Operation{},
		Deliveries: []results.Delivery{},
		Intervals:  []results.Interval{},
		Nodes:      nodes,
		Migrations: []results.Migration{},
		Events:     []results.Event{},
	}
}

// reachableKeys returns Record.ReachableKeys.
func (e *engine) reachableKeys() *int64 {
	if keys := e.Workload.ReachableKeys(); keys != e.Workload.Keys() {
		return &keys
	}
	return nil
}

// note adds notices to the record.
func (e *engine) note(notices notice.List) { e.rec.Notify(notices...) }

// recordedConfig returns the options of the run in the form that the record uses.
func (e *engine) recordedConfig() results.Config {
	c := e.Recorded()
	c.Target = e.Target
	c.Driver = e.Plan.Driver
	c.Workload = e.workloadMap()
	c.Seed = e.Seed
	c.Keys = e.Workload.Keys()
	c.KeyPrefix = e.keyPrefix()
	c.Arrival = string(e.Arrival)
	c.Threads = e.Threads
	c.GivenConnections = e.GivenConnections
	c.WarmupSeconds = e.Warmup.Seconds()
	c.DrainSeconds = e.Drain.Seconds()
	c.MigrateSlots = e.Migrate
	c.Events = e.timeline.Texts()
	c.ServerCPUs = e.ServerCPUs
	c.ServerArgs = e.ServerArgs
	c.ClientCPUs = e.ClientCPUs
	if e.Reads != nil {
		c.ReadFrom = string(e.Reads.From)
	}
	switch {
	case len(e.Phases) > 0:
		c.RateFrom = fromPhases // setMeanRate sets the rate later
	case e.Rate == 0:
		c.RateFrom = "closed loop"
	case e.Common.PerSec > 0:
		c.RatePerSec = e.Common.PerSec
		c.RateFrom = fromPilots
		c.RateChosen = true
	case e.Rate == RateProbe:
		c.RateFrom = fromProbe
	default:
		c.RatePerSec = e.rate
		c.RateFrom = "given"
	}
	return c
}

// specMap converts a workload's spec to the form that the record uses.
func specMap(spec any) (fields map[string]any) {
	if err := json.Unmarshal(mustJSON(spec), &fields); err != nil {
		panic("engine: a workload's spec is not a JSON object: " + err.Error())
	}
	return fields
}

// mustJSON encodes a value as JSON. It panics if that fails.
func mustJSON(value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(fmt.Sprintf("engine: %T cannot be written as JSON: %v", value, err))
	}
	return text
}

// opNames returns the names of the operations. The operations of a trace are
// unknown before it is read. So opNames returns empty names for them, and
// nameOps sets the names later.
func (e *engine) opNames() []string {
	if e.Trace != nil {
		return make([]string, replay.MaxOps)
	}
	names := lists.Map(e.Workload.Ops(), func(op workloads.Operation) string { return op.Name })
	if e.FillMisses {
		names[len(names)-1] = results.FillName // the last operation is the preload; the measurement sends fills instead
	}
	return names
}

// nameOps sets the names of a trace's operations.
func (e *engine) nameOps(operations []results.Operation) {
	if e.Trace == nil {
		return
	}
	for i, name := range e.Trace.Ops() {
		operations[i].Name = name
	}
}

// workloadMap describes the workload in the form that the record uses.
func (e *engine) workloadMap() map[string]any {
	if e.Trace == nil {
		return specMap(e.Workload.Spec())
	}
	o := e.Trace.Options()
	return map[string]any{
		"name": e.Name, "files": strings.Join(o.Files, " "), "format": o.Format, "speed": o.Speed,
		"amplify": o.Amplify, "limit": o.Limit, "fill": o.Fill, "max_bad": o.MaxBad,
	}
}
