package reshardings

import (
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
)

// heat is a cluster with a new node, ready for a mover.
type heat struct {
	*cluster
	product  string
	entry    string  // the address that the mover is given
	weight   float64 // of the new node; the others have 1
	plan     *rebalance.Plan
	planFile string
	reported *applied // nil unless analyze has moved the slots
}

// applied is what analyze balance reports of its moves.
type applied struct {
	Slots   int     `json:"slots_moved"`
	Bytes   float64 `json:"bytes_moved"`
	Seconds float64
}

// makePlan plans what redis-cli does: each node gives away its lowest slots.
func (h *heat) makePlan(ctx context.Context) error {
	before, err := h.Topology(ctx)
	if err != nil {
		return err
	}
	after := before.Clone()
	for node := range firstNodes {
		first := before.Owned(node)[0].First
		count := slot.Slot(float64(before.Slots(node)) * h.weight / (firstNodes + h.weight))
		after.SetRange(slot.Range{First: first, Last: first + count - 1}, firstNodes)
	}
	h.plan = rebalance.NewPlan(before, after)
	return h.storePlan()
}

func (h *heat) byCLI(ctx context.Context) (time.Duration, error) {
	result, err := manage(ctx, "rebalance", h.entry, "--cluster-use-empty-masters",
		"--cluster-weight", fmt.Sprintf("%s=%g", h.plan.Nodes[firstNodes].ID, h.weight))
	return result.Wall, err
}

// byBalance returns a mover that runs analyze balance, with or without the plan file.
func byBalance(planned bool, flags ...string) func(*heat, context.Context) (time.Duration, error) {
	return func(h *heat, ctx context.Context) (time.Duration, error) {
		line := []string{trial.Program("analyze"), "balance", "redis://" + h.entry, "--apply", "--format", "json", "--log", h.planFile + ".log"}
		if planned {
			line = append(line, "--plan", h.planFile)
		}
		var report struct{ Applied applied }
		_, err := trial.RunJSON(ctx, &report, append(line, flags...)...)
		h.reported = &report.Applied
		return time.Duration(report.Applied.Seconds * float64(time.Second)), err
	}
}

// byServers sends the servers' own commands, and waits until each source has given up its slots.
func (h *heat) byServers(ctx context.Context) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	began := time.Now()
	to := h.plan.Nodes[firstNodes]
	awaitMove := func(m rebalance.PlanMove) error {
		return await.Until(ctx, probeEvery, func(context.Context) error {
			view, err := trial.View(h.Addrs[m.From])
			if err == nil && view.Owner(slot.Slot(m.Start)) != to.ID {
				err = fmt.Errorf("slots %d to %d have not moved", m.Start, m.End)
			}
			return err
		})
	}
	for _, m := range h.plan.Moves {
		var err error
		if h.product == "valkey" {
			_, err = trial.Ask(h.Addrs[m.From], "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", strconv.Itoa(m.Start), strconv.Itoa(m.End), "NODE", to.ID)
		} else if _, err = trial.Ask(to.Addr, "CLUSTER", "MIGRATION", "IMPORT", strconv.Itoa(m.Start), strconv.Itoa(m.End)); err == nil {
			err = awaitMove(m)
		}
		if err != nil {
			return 0, err
		}
	}
	for _, m := range h.plan.Moves {
		if err := awaitMove(m); err != nil {
			return 0, err
		}
	}
	return time.Since(began), nil
}

// distance holds a proxy for each node, by the node's address, that adds 2 ms to a round trip.
// CLUSTER NODES names the proxies, so that redis-cli uses them too. MIGRATE gets the true
// port again, since the nodes stay near each other.
type distance map[string]*tcpproxy.Proxy

func startDistance(addrs []string) (distance, error) {
	d := distance{}
	var inRequests, inReplies []string
	ready := make(chan struct{})
	defer close(ready)
	options := tcpproxy.Options{Delay: time.Millisecond, OnConnect: func(_ context.Context, c *tcpproxy.Conn) bool {
		<-ready
		c.Requests = replacing(inRequests)
		c.Replies = replacing(inReplies)
		return true
	}}
	for _, addr := range addrs {
		proxy, err := tcpproxy.Listen(addr, options)
		if err != nil {
			d.close()
			return nil, err
		}
		d[addr] = proxy
		inReplies = append(inReplies, addr+"@", proxy.Addr()+"@") // free ports all have five digits
		inRequests = append(inRequests, migrateTarget(proxy.Addr()), migrateTarget(addr))
	}
	return d, nil
}

func migrateTarget(addr string) string { return strings.Replace(addr, ":", "\r\n$5\r\n", 1) }

// replacing returns a relay that replaces texts. They must stand near the start of a message,
// where no read divides them.
func replacing(pairs []string) tcpproxy.Relay {
	replacer := strings.NewReplacer(pairs...)
	return func(_ context.Context, to io.Writer, from io.Reader) {
		chunk := make([]byte, 64<<10)
		for {
			n, err := from.Read(chunk)
			if _, failed := io.WriteString(to, replacer.Replace(string(chunk[:n]))); err != nil || failed != nil {
				return
			}
		}
	}
}

func (d distance) close() {
	for _, proxy := range d {
		proxy.Close()
	}
}
