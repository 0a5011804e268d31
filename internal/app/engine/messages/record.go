package messages

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/notice"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/targets/receive"
)

// Deliveries returns which messages the receivers got, and when, in a measurement
// of the given length.
func (r *Receivers) Deliveries(ctx context.Context, seconds float64) (_ []results.Delivery, notices notice.List) {
	all, err := r.deliveries.Results(seconds)
	if err != nil {
		notices.Addf(deliveriesUnknown, "deliveries: %v", err)
		return nil, notices
	}
	counts := r.receivers.Counts()
	receptions := r.workload.Receptions()
	for i := range all {
		d, c := &all[i], counts[i].Since(r.received[i])
		d.Connections = c.Connections
		d.Reconnects = c.Reconnects
		d.Moved = c.Moved
		d.Errors = c.Errors
		if d.Group != nil {
			r.fillGroup(ctx, d, c, receptions[i].Receivers)
		}
		notices = append(notices, checkDelivery(d)...)
	}
	return all, notices
}

// checkDelivery warns if a problem makes the results of a delivery doubtful.
func checkDelivery(d *results.Delivery) (notices notice.List) {
	if d.Lost != nil && *d.Lost > 0 {
		notices.Add(messagesLost.Newf("%s: %d of %d messages were not received", d.Name, *d.Lost, d.Expected).About(d.Name))
	}
	if late := d.Expected - d.Delivered; d.Group != nil && late > 0 {
		notices.Add(consumersBehind.Newf("%s: %d of %d entries had not been delivered when the run ended: the consumers do not keep up",
			d.Name, late, d.Expected).About(d.Name))
	}
	if d.Untold > 0 {
		notices.Add(messagesUntracked.Newf("%s: %d messages were not tracked: more than a million were in flight at once", d.Name, d.Untold).About(d.Name))
	}
	if d.Reconnects > 0 {
		notices.Add(receiversReconnected.Newf("%s: %d connections of receivers had to be opened again", d.Name, d.Reconnects).About(d.Name))
	}
	return notices
}

// fillGroup asks the servers for the lag of a consumer group. Some entries may
// be neither delivered nor part of the lag. They were trimmed before any
// consumer read them, and count as lost.
func (r *Receivers) fillGroup(ctx context.Context, d *results.Delivery, c receive.Counts, receivers [][]string) {
	d.Group.Acknowledged = c.Acked
	if lag, ok := r.groupLag(ctx, d.Group.Group, receivers); ok {
		d.Group.LagEnd = &lag
		d.Lost = new(max(0, d.Expected-d.Delivered-lag))
	}
}

// groupLag returns how many entries a group has not yet received, over all of
// its streams. ok is false if a server does not report the number.
func (r *Receivers) groupLag(ctx context.Context, group string, receivers [][]string) (lag int64, ok bool) {
	streams := slices.Compact(slices.Sorted(slices.Values(slices.Concat(receivers...))))
	topology, err := r.target.Cluster.Topology(ctx)
	if err != nil || len(streams) > maxLagStreams {
		return 0, false
	}
	for _, stream := range streams {
		node := 0
		if r.target.IsCluster() {
			node = topology.Owner(slot.Of([]byte(stream)))
		}
		if node < 0 {
			return 0, false
		}
		reply, err := r.target.Cluster.Command(ctx, node, "XINFO", "GROUPS", stream)
		one, known := lagOf(reply, group)
		if err != nil || !known {
			return 0, false
		}
		lag += one
	}
	return lag, true
}

// lagOf returns a group's lag from a reply to XINFO GROUPS, which has one word
// per line. Servers before version 7.0 do not report the lag. Later versions
// leave the field empty if they can't compute the lag.
func lagOf(reply, group string) (lag int64, ok bool) {
	inGroup := false
	lines := strings.Split(reply, "\n")
	for i := 0; i+1 < len(lines); i += 2 {
		switch name, value := strings.TrimSpace(lines[i]), strings.TrimSpace(lines[i+1]); name {
		case "name":
			inGroup = value == group
		case "lag":
			if n, err := strconv.ParseInt(value, 10, 64); inGroup && err == nil {
				return n, true
			}
		}
	}
	return 0, false
}
