// Package messages runs the subscribers and consumers of a workload during a run,
// and reports which messages reached them.
package messages

import (
	"context"
	"fmt"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/targets/receive"
	"slotbench/workloads"
)

// The settings for awaiting messages and for querying a consumer group's lag.
const (
	deliveryPoll  = time.Millisecond // how often to check whether all messages have arrived
	maxLagStreams = 256              // with more streams, the lag is not measured
)

// Receivers holds the receivers of a workload's messages, and what they got. The
// methods of a nil Receivers do nothing.
type Receivers struct {
	target   targetstate.Target
	workload *workloads.Workload
	drain    time.Duration // longest time to wait for the last messages

	receivers  *receive.Receivers
	deliveries *results.Deliveries
	received   []receive.Counts // the receivers' counters before the measurement
}

// Listener connects receivers to a target.
type Listener func(ctx context.Context, t *slot.Topology, all []request.Reception, sink request.Receipts) (*receive.Receivers, error)

// Listen starts a workload's receivers.
func Listen(ctx context.Context, listen Listener, s targetstate.Target, w *workloads.Workload,
	drain time.Duration,
) (*Receivers, error) {
	commands := lists.Map(w.Ops(), func(op workloads.Operation) string { return op.Command })
	deliveries := results.NewDeliveries(w.Receptions(), commands, time.Now())
	receivers, err := listen(ctx, s.Topology, w.Receptions(), deliveries)
	if err != nil {
		return nil, fmt.Errorf("receivers: %w", err)
	}
	return &Receivers{target: s, workload: w, drain: drain, receivers: receivers, deliveries: deliveries}, nil
}

// Sent returns the sink for the requests that send messages, or nil.
func (r *Receivers) Sent() *results.Deliveries {
	if r == nil {
		return nil
	}
	return r.deliveries
}

// Close stops the receivers.
func (r *Receivers) Close() {
	if r != nil {
		r.receivers.Close()
	}
}

// Check returns an error if the target does not support the workload's
// receivers.
func Check(ctx context.Context, s targetstate.Target, w *workloads.Workload) error {
	if s.About.Product != product.Reference || len(s.Topology.Nodes) == 1 {
		return nil
	}
	in := lists.Find(w.Receptions(), func(in *request.Reception) bool { return in.AnyNode })
	if in == nil {
		return nil
	}
	info, err := s.Cluster.Command(ctx, 0, "CLUSTER", "INFO")
	if err != nil {
		return err
	}
	if serverinfo.Parse(info).Int("cluster_stats_messages_sent") <= 0 { // there is no cluster bus
		return app.Usagef("%s: nodes: any, but these nodes of %s pass no messages on to each other: "+
			"remove that setting, enable gossip (--control gossip), or use another system", in.Name, s.About.Product)
	}
	return nil
}

// Await waits until all messages have been received and acknowledged,
// but no longer than the load's drain time.
func (r *Receivers) Await(ctx context.Context) {
	if r == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, r.drain)
	defer cancel()
	for r.deliveries.Outstanding() > 0 || r.receivers.Unacknowledged() > 0 {
		if await.Pause(ctx, deliveryPoll) != nil {
			return
		}
	}
}

// Reset waits until the messages of the warm-up have arrived, and
// then resets the counters for the measurement.
func (r *Receivers) Reset(ctx context.Context) (notes notice.List) {
	if r == nil {
		return nil
	}
	r.Await(ctx)
	if behind := r.deliveries.Outstanding(); behind > 0 && ctx.Err() == nil {
		notes.Addf(warmupMessagesPending, "when the measurement began, receivers still lacked %d messages of the warm-up", behind)
	}
	r.deliveries.Reset()
	r.received = r.receivers.Counts()
	return notes
}
