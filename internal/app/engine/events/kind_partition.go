package events

import (
	"context"
	"fmt"
	"strings"
	"time"

	"slotbench/internal/app/engine/consistency"
	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/base/await"
	"slotbench/internal/base/cleanup"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

func init() { define(timeline.Partition, partition{}) }

// partition cuts nodes off from the others. It reconnects them after for=, or at the
// end of the load if that comes first. Then it waits until the cluster works again
// and has as many replicas in sync as before. Until then, writes that wait for
// replicas fail.
type partition struct{}

func (partition) act(ctx context.Context, r *Runner, s *step) error {
	cluster, can := r.target.Cluster.(targets.Partitionable)
	if !can {
		return fmt.Errorf("partition: %w", targets.ErrUnsupported)
	}
	r.nodes.Disturb()
	replicas := r.onlineReplicas(ctx)
	heal, err := cluster.Partition(ctx, s.named, s.Along)
	if err != nil {
		return err
	}
	cut := time.Now()
	from, _ := r.Clock.At(cut)
	s.Split = consistency.NewSplit(from, s.CutOff, r.setup.Workers)
	r.split.Set(s.Split)
	r.Wait(ctx, s.For)
	r.split.Set(nil)
	heal()
	healed := time.Now()
	r.nodes.ChangeSurvey(func() { s.Survey.Healed = healed })
	serving, cancel := cleanup.Within(ctx, actLimit)
	defer cancel()
	if err = r.awaitServing(serving, slot.NoOwner); err != nil {
		return err
	}
	s.Detail = fmt.Sprintf("cut off from the others for %.3g s; every node served %.3g s after that",
		healed.Sub(cut).Seconds(), time.Since(healed).Seconds())
	for r.onlineReplicas(serving) < replicas {
		if serving.Err() != nil {
			return fmt.Errorf("the replicas are not back in sync %s after the partition", actLimit)
		}
		_ = await.Pause(serving, watch.ServePoll)
	}
	if replicas > 0 {
		s.Detail += fmt.Sprintf(", and the replicas were in sync after %.3g s", time.Since(healed).Seconds())
	}
	return nil
}

// onlineReplicas returns how many replicas the primaries report as online.
func (r *Runner) onlineReplicas(ctx context.Context) int {
	topology, err := r.target.Cluster.Topology(ctx)
	if err != nil {
		return 0
	}
	replicas := 0
	for i, node := range topology.Nodes {
		if node.Away {
			continue
		}
		text, err := r.target.Cluster.Command(ctx, i, "INFO", "replication")
		if err == nil {
			replicas += strings.Count(text, "state=online")
		}
	}
	return replicas
}
