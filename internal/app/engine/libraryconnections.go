package engine

import (
	"context"
	"slices"

	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/app/engine/streamspec"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// fillPool makes a client library open its connections, where no warm-up does. A library opens
// one only when a call finds none free, so all clients call each node at once, in ways that change
// no data. Their errors do not matter, and no record of the run's requests gets them.
func (e *engine) fillPool(ctx context.Context) error {
	_, isLibrary := e.driver.(targets.LibraryReporter)
	clients := min(e.shape.connections, e.statement.SpareConnections())
	if !isLibrary || clients == 0 || e.workload.Verbatim() || e.SelfTimed {
		return nil
	}
	pipelines := []int{e.Pipeline}
	if e.Pipeline == 1 && slices.Contains(e.workload.Commands(), "EXEC") {
		pipelines = append(pipelines, 2) // go-redis sends transactions through the pool of its pipelines
	}
	for _, source := range e.harmlessSources() {
		for _, pipeline := range pipelines {
			load := request.Load{
				Streams: slices.Repeat([]request.Stream{{Source: source}}, clients), Connections: clients, Pipeline: pipeline,
				Requests: int64(clients * pipeline), DrainNanos: int64(e.shape.drain), Sink: sinks.All{},
			}
			if e.target.IsCluster() {
				load.Slots = int(e.target.Topology.Count())
			}
			if _, err := e.driver.Run(ctx, load); err != nil || ctx.Err() != nil {
				return err
			}
		}
	}
	return nil
}

// harmlessSources returns sources of requests that change nothing, one for each server that the load
// can reach. In a cluster they name a key that nobody has, since a library finds the node by that.
func (e *engine) harmlessSources() (sources []request.Source) {
	if !e.target.IsCluster() && !e.Cluster.Access().KeysOnly {
		return []request.Source{streamspec.Pings(0)}
	}
	for node := range e.target.Topology.Serving() {
		key := e.Prefix + "connect:" + slot.RandomTag(e.target.Topology, node)
		sources = append(sources, streamspec.OnAbsentKey("EXISTS", key))
		if e.Reads != nil { // only a write is sure to go to the primary
			sources = append(sources, streamspec.OnAbsentKey("PERSIST", key))
		}
	}
	return sources
}
