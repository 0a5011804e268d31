package system

import (
	"context"
	"time"

	"slotbench/internal/app/engine"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// Simulated is a system in a test's memory. It has no address, so it brings its own
// clients, and it runs on no machine whose noise could be watched.
type Simulated interface {
	targets.Cluster
	// OpenDriver stands in for the wire driver.
	OpenDriver(access targets.Access, timeout time.Duration) request.Driver
	// Values is engine.Plan.Hooks.NewValues.
	Values(*slot.Topology) (engine.Values, error)
}

// Simulator returns the system that stands in for the one described.
type Simulator func(Options) (Simulated, error)

type simulatorKey struct{}

// Simulate returns a context in which Open launches nothing and connects to nothing, but
// calls simulator.
func Simulate(ctx context.Context, simulator Simulator) context.Context {
	return context.WithValue(ctx, simulatorKey{}, simulator)
}
