package engine

import (
	"context"
)

// A node's growth up to the end of a run includes the buffers of the load's clients. They differ
// between versions: with 10,000 keys, they made a saving of 8 % per key look like one of 16 %. So the
// memory of the keys is read right after the preload, before those clients connect.

// preloadAndWeigh preloads the keys, and reads the nodes' statistics afterwards. It reads none if the
// load changes the amount of data, of which the preload then says too little. Nor does it if a client
// library or agents send the load, since the preload would leave their connections open.
func (e *engine) preloadAndWeigh(ctx context.Context) error {
	if e.Plan.Driver != DriverWire || e.coordinator != nil || !e.workload.KeepsSizes() {
		return e.traffic.preload(ctx)
	}
	reconnect, restore := e.spareDriver()
	closesConnections := e.target.Attached() && e.Dataset == nil // resident memory would keep their buffers anyway
	if closesConnections {
		reconnect()
	}
	err := e.traffic.preload(ctx)
	restore()
	hasPreloaded := e.rec.Preload != nil && e.rec.Preload.Requests > 0
	if err != nil || ctx.Err() != nil || !hasPreloaded {
		return err
	}
	if closesConnections {
		_, _ = e.Cluster.Stats(ctx) // a server frees closed connections only after the commands that arrived with them
	}
	e.preloaded, _ = e.Cluster.Stats(ctx) // the growth of a node that does not answer stays unknown
	return nil
}
