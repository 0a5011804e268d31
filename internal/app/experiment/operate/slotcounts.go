package operate

import (
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/results/costs"
	"slotbench/targets/products"
	"slotbench/workloads"
)

// slotCountDuration is how long each slot count is measured.
const slotCountDuration = 3 * time.Second

// hasConfigurableSlots reports whether the system supports slot counts other than Redis
// Cluster's 16384.
func (s plane) hasConfigurableSlots() bool {
	return s.target == products.Reference && s.control != system.ControlGossip
}

var slotCountTable = experiment.Table[costs.SlotCountCost]{
	Unit:  "slot count",
	Fill:  (*costs.SlotCountCost).Fill,
	Error: func(r *costs.SlotCountCost) *string { return &r.Error },
}

// slotCountPoints returns a point for each number of slots, on the systems that
// can have it. Its run is a closed loop, at whose end one slot moves.
func (e *Experiment) slotCountPoints(runner *run.Runner) []experiment.Point[costs.SlotCountCost] {
	planes := slices.DeleteFunc(e.planes(), func(s plane) bool { return !s.hasConfigurableSlots() })
	return experiment.Grid(planes, e.SlotCounts, experiment.BySystem, func(s plane, slots int) experiment.Point[costs.SlotCountCost] {
		options := run.Options{System: e.cluster(s), Rate: new(0.0), Keys: keys}
		options.System.ServerArgs = append(options.System.ServerArgs, fmt.Sprint("cluster-slots ", slots))
		options.Events = []timeline.Event{e.event(s, slotCountDuration, timeline.Event{Kind: timeline.Migrate, Slots: 1})}
		r := s.run(options, fmt.Sprint("slots-", slots))
		return experiment.Point[costs.SlotCountCost]{
			Name: fmt.Sprintf("%d slots, %s", slots, s),
			Row:  costs.SlotCountCost{Target: s.target, Control: s.control, Slots: slots, Strategy: string(e.strategy(s))},
			Run: func(row *costs.SlotCountCost) (experiment.RunSpec, error) {
				setup, err := runner.Prepare(options, time.Now()) // the balance needs the compiled workload
				if err != nil {
					return r, err
				}
				if shares, _ := setup.Plan.Workload.SlotShares(); shares != nil {
					row.Balance = bestBalance(workloads.FoldShares(shares, slots), e.Nodes)
				}
				return r, nil
			},
		}
	})
}

// bestBalance returns how evenly nodes could share the load if slots were
// placed well. The result is the load of the busiest node divided by the mean.
// bestBalance takes the slots in order, the busiest first, and gives each to
// the node with the least load.
func bestBalance(shares []float64, nodes int) float64 {
	loads := make([]float64, nodes)
	for _, share := range slices.Backward(slices.Sorted(slices.Values(shares))) {
		loads[slices.Index(loads, slices.Min(loads))] += share
	}
	return slices.Max(loads) / lists.Sum(loads) * float64(nodes)
}
