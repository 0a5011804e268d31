// Package metrics turns a measurement into the metrics of its record, and holds
// them against a second witness: the servers' own counts, or the workload's plan.
// It sends no load.
package metrics

import (
	"context"
	"errors"
	"slices"
	"time"

	"slotbench/internal/app/engine/machine"
	"slotbench/internal/app/engine/runconfig"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/serverinfo"
	"slotbench/results"
	"slotbench/targets"
	"slotbench/workloads"
)

// Snapshot holds the statistics of the nodes and the machine at one moment.
type Snapshot struct {
	Nodes []serverinfo.Stats
	At    time.Time             // when Nodes were read
	Slots [][]targets.SlotStats // nil: the target has no statistics by slot
	Host  machine.Usage

	Overhead Overhead // up to the reading of Nodes
}

// ReadNodes reads the statistics of the nodes.
func (s *Snapshot) ReadNodes(ctx context.Context, target targetstate.Target) (err error) {
	s.Nodes, err = target.Cluster.Stats(ctx)
	s.At = time.Now()
	return err
}

// ReadSlots adds the statistics by slot to a snapshot, if the target has any. That can keep a node
// busy for seconds, so it does not belong between two readings of the nodes.
func (r Run) ReadSlots(ctx context.Context, s *Snapshot) (err error) {
	if !r.Target.About.Can.SlotStats || r.SkipsSlots {
		return nil
	}
	if s.Slots, err = r.Target.Cluster.SlotStats(ctx); errors.Is(err, targets.ErrUnsupported) {
		return nil
	}
	return err
}

// Measurement holds what is known when the measured load has ended.
type Measurement struct {
	Tally         request.Tally
	Result        results.Result
	Before, After Snapshot
	AfterErr      error              // set if a node did not answer
	Standby       []serverinfo.Stats // statistics of the replicas before the load
	Unloaded      []serverinfo.Stats // statistics of the nodes before the preload, with the run's locks
	Preloaded     []serverinfo.Stats // and those after it, before the load's clients connected; or nil
	DriverNodes   []string           // addresses of the nodes, in the order in which the driver numbers them
}

// Run describes the run that was measured. Its methods return parts of the record,
// and change none of their arguments, except for ReadSlots.
type Run struct {
	runconfig.Settings
	Target   targetstate.Target
	Workload *workloads.Workload
	// SkipsSlots spares the servers all questions about single slots, if only the throughput is wanted.
	SkipsSlots bool
}

// WithRequests returns only those operations that have sent requests.
func WithRequests(operations []results.Operation) []results.Operation {
	return slices.DeleteFunc(append([]results.Operation{}, operations...), func(op results.Operation) bool { return op.Requests == 0 })
}
