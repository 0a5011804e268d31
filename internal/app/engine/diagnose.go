package engine

import (
	"context"
	"slices"
	"time"

	"slotbench/internal/app/diagnosis"
	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// diagnosisShare is the most commands that the diagnosis sends, as a share of the limit for
// commands outside the load, if there is one.
const diagnosisShare = 0.1

// watchCauses starts to collect the evidence for the causes of slow requests. It returns nil
// if the plan does not ask for that, or if this process does not see the requests.
func (e *engine) watchCauses(ctx context.Context) *diagnosis.Watch {
	if e.NewReader == nil || e.NoDiagnosis || e.coordinator != nil {
		return nil
	}
	t := e.target.Topology
	addrs := slices.Concat(e.primaryAddrs(), lists.Map(e.replicas(), func(r targets.Replica) string { return r.Addr }))
	o := diagnosis.Options{
		Nodes: lists.Map(addrs, e.nodeToWatch), Workers: e.driver.Workers(), Load: e.describeLoad(),
		KeyNames: e.KeyNames, MaxPerSec: diagnosisShare * e.statement.PerSec,
	}
	if e.Reads == nil && !e.reshapes() {
		o.Owner = func(s slot.Slot) int { return t.Owner(s % slot.Slot(t.Count())) }
	}
	return diagnosis.Start(ctx, o)
}

func (e *engine) primaryAddrs() []string {
	return lists.Map(e.target.Topology.Nodes, func(n slot.Node) string { return n.Addr() })
}

func (e *engine) nodeToWatch(addr string) diagnosis.Node {
	switch about := e.target.About; {
	case about.Unseen != "":
		return diagnosis.Node{Addr: addr, Unseen: "the target " + about.Unseen}
	case product.Named(about.Service).HasQuota:
		return diagnosis.Node{Addr: addr, Unseen: "the service counts every command against a quota"}
	}
	return diagnosis.Node{Addr: addr, Client: e.NewReader(addr)}
}

// NewReader returns a client with which a diagnosis reads the node that announces an address.
func NewReader(access targets.Access, addr string) redisclient.Client {
	access.DB = 0
	return redisclient.New(redisclient.Options{
		Connection: access.Connection(), Addr: access.Dial(addr), Node: access.Expect(addr), Timeout: diagnosis.ReplyLimit,
	})
}

// describeLoad says which commands are the run's own.
func (e *engine) describeLoad() diagnosis.Load {
	load := diagnosis.Load{Closed: e.Closed(), Open: e.Trace != nil || e.timeline.Len() > 0 || e.Workload.Receives(), Prefix: e.keyPrefix()}
	load.Alone = !e.target.Attached()
	load.Waits = e.WaitReplicas > 0
	load.Migrates = len(e.timeline.Moves()) > 0
	if e.Trace != nil {
		return load
	}
	load.Commands = e.Workload.Commands()
	load.Waits = load.Waits || slices.ContainsFunc(load.Commands, diagnosis.Blocks)
	for i := range e.Workload.Ops() {
		effects := e.Workload.Effects(i)
		load.Open = load.Open || effects.Hidden
		load.PerRequest = max(load.PerRequest, effects.Commands)
	}
	return load
}

// watched returns the sink for a measured load, which also feeds the diagnosis, and lets the
// load tell the diagnosis when it begins.
func (m *measurement) watched(load *request.Load, sink request.Sink) request.Sink {
	if m.causes == nil {
		return sink
	}
	began := load.Began
	load.Began = func(origin time.Time) {
		m.causes.Began(origin)
		if began != nil {
			began(origin)
		}
	}
	return sinks.Join(m.causes.Sink(), sink)
}

// fillDiagnosis records the causes of slow requests. The record must have its events.
func (e *engine) fillDiagnosis(m *measurement) {
	var events []diagnosis.Event
	at := func(seconds float64) time.Time {
		return e.rec.Measured.Add(time.Duration(seconds * float64(time.Second)))
	}
	for _, event := range e.rec.Events {
		if event.Outage != nil && event.ToBeExpected && event.AtSeconds >= 0 {
			events = append(events, diagnosis.Event{Name: event.Kind, Node: event.Target, From: at(event.AtSeconds), Until: at(event.AtSeconds + event.Seconds)})
		}
	}
	addrs := m.DriverNodes
	if addrs == nil {
		addrs = e.primaryAddrs()
	}
	e.rec.Diagnosis = m.causes.Explain(addrs, events...)
	if d := e.rec.Diagnosis; d != nil && e.rec.Totals.Errors > 0 {
		d.AboveP99 = false // the run's p99 counts failed requests, which the diagnosis does not see
	}
}
