package engine

import (
	"cmp"
	"context"
	"fmt"

	"slotbench/internal/load/clients"
	"slotbench/internal/load/request"
	"slotbench/results"
	"slotbench/targets"
)

// tentativeConnector is a driver that stops at the first connection that its target does not take.
type tentativeConnector interface {
	TryConnect(ctx context.Context, connections int) *clients.Refusal
}

// unansweredKinds are the kinds of errors of requests that got no reply.
var unansweredKinds = []string{
	request.TimedOut.String(), request.CutOff.String(), request.Unsent.String(), request.Unknown.String(),
	targets.ClassRefused, targets.ClassReset, targets.ClassClosed, targets.ClassConnTimeout,
}

// tryConnect returns nil if the target takes the connections, or if the driver cannot tell.
func (p *peakSearch) tryConnect(ctx context.Context, connections int) *clients.Refusal {
	if driver, ok := p.driver.(tentativeConnector); ok && p.ReconnectEvery == 0 {
		return driver.TryConnect(ctx, connections)
	}
	return nil
}

// openFirst opens the connections with which the run begins. If even they are too many, a run
// that chooses its connections leaves half of the room to other clients.
func (p *peakSearch) openFirst(ctx context.Context) {
	tried := p.shape.connections
	refusal := p.tryConnect(ctx, tried)
	if refusal == nil {
		return
	}
	if p.raisesConnections() {
		half := max(1, refusal.Answered/2)
		p.choose(half, clients.Search{From: half, Most: half})
		p.lighter = clients.Step{}
	}
	p.giveBack(ctx, refusal, tried, p.shape.connections)
}

// openStep opens the connections of a step, and reports whether the target has taken them.
func (p *peakSearch) openStep(ctx context.Context, connections int) (taken bool, err error) {
	if connections <= p.shape.connections {
		_, err := p.settle(ctx, connections)
		return err == nil, err
	}
	refusal := p.tryConnect(ctx, connections)
	if refusal == nil { // agents cannot tell, and a proxy may answer PING itself
		unanswered, err := p.settle(ctx, connections)
		if err = cmp.Or(err, context.Cause(ctx)); err != nil || unanswered == 0 {
			return err == nil, err
		}
		refusal = &clients.Refusal{Server: "the system", Answered: max(0, connections-int(unanswered)), Cause: clients.Unanswered}
	}
	p.giveBack(ctx, refusal, connections, p.last.Connections)
	return false, nil
}

// giveBack closes all but kept connections, and reports the target's limit.
func (p *peakSearch) giveBack(ctx context.Context, refusal *clients.Refusal, tried, kept int) {
	outcome := "Other clients may be refused too: lower --connections, or raise"
	if kept < tried {
		// A proxy still passes on the connections in its queue. One more shows when that is over.
		p.connect(ctx, kept-1)
		p.tryConnect(ctx, kept)
		outcome = fmt.Sprintf("The run went back to %d; other clients may have been refused for a moment. "+
			"To avoid that, pass --connections %[1]d, or raise", kept)
	}
	p.refused = true
	p.steps = append(p.steps, results.ProbeStep{Connections: tried, Errors: int64(tried - refusal.Answered)})
	p.rec.Notify(connectionsRefused.Newf("%s refused a connection (%s) when %d of %d were open. %s maxclients or the proxy's limit",
		refusal.Server, refusal.Cause, refusal.Answered, tried, outcome))
}
