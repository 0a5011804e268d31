package events

import (
	"context"
	"fmt"
	"time"

	"slotbench/internal/app/engine/events/plan"
	"slotbench/internal/app/engine/events/watch"
	"slotbench/results"
	"slotbench/targets"
)

// findReplica finds the server of a step that names a replica.
func (r *Runner) findReplica(s *step) error {
	launched := r.target.Cluster.(plan.ReplicaLauncher).LaunchedReplicas(s.NodeIndex)
	if s.Replica > len(launched) {
		return fmt.Errorf("%s has not been launched yet", s.ProcessText())
	}
	s.Standby = &launched[s.Replica-1]
	return nil
}

// signal sends a signal to the process of a step.
func (r *Runner) signal(ctx context.Context, s *step, signal targets.Signal) error {
	if s.Standby != nil {
		return r.target.Cluster.(plan.ReplicaLauncher).SignalReplica(ctx, *s.Standby, signal)
	}
	return r.target.Cluster.Signal(ctx, s.NodeIndex, signal)
}

// processBack notes that the process which a step took away runs again. For a primary, follow does that.
func (r *Runner) processBack(away *step) {
	if !away.OnReplica {
		return
	}
	r.nodes.ChangeSurvey(func() {
		away.Survey.Returned = time.Now()
		away.Survey.ReturnedAs = results.ReturnedReplica
	})
}

// concludeOnReturn concludes the kill of a replica when that has been started again. Nothing takes
// its place until then, so writes that need it may fail at any time.
func (r *Runner) concludeOnReturn(ctx context.Context, kill *step) {
	if r.Poll(ctx, watch.ServePoll, func() bool { return !r.nodes.SurveyOf(&kill.Period).Returned.IsZero() }) {
		r.conclude(ctx, kill)
	}
}
