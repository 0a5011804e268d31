package agents

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/engine/agentrpc"
	"slotbench/internal/app/run/rollbacklog"
	"slotbench/internal/base/host"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/endpoint"
)

// Max is the largest number of agents in a run.
const Max = engine.OpenStreams

// Options chooses the agents that send the load.
type Options struct {
	Link
	Count int
}

// Shared reports whether agents send the load, instead of this process.
func (o *Options) Shared() bool { return o.Join != "" || o.Listen != "" }

// Joined holds the agents that work for this process. They stay connected
// between runs.
type Joined struct {
	link  *agentrpc.Link
	group *agentrpc.Group
}

// Gather waits until all agents have joined. attached and target serve only to
// check that the agents can reach the target.
func (o *Options) Gather(ctx context.Context, attached bool, target string, say Say) (*Joined, error) {
	joining, cancel := context.WithTimeout(ctx, agentrpc.GatherLimit) // the NATS server may still be starting
	defer cancel()
	link, err := o.open(joining, say, "agents join with: loadgen agent")
	if err != nil {
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	own := host.Local().LoopbackID()
	accept := func(info agentrpc.AgentInfo) error { return reachable(attached, target, own, info.Network) }
	count := func(found int) { say("waiting for agents: %d of %d", found, o.Count) }
	group, err := agentrpc.Gather(ctx, link, o.Count, version(), accept, count)
	if err != nil {
		link.Close()
		return nil, err
	}
	return &Joined{link, group}, nil
}

// SendFile gives the agents a file that a run needs. While it is copied, show gets the share that is done.
func (j *Joined) SendFile(ctx context.Context, name string, show func(share float64)) error {
	return j.group.SendFile(ctx, name, show)
}

// NewDriver returns a driver that has the agents send the load. local is a driver
// of this process for what they do not send.
func (j *Joined) NewDriver(order []byte, local request.Driver) (request.Driver, error) {
	return agentrpc.NewDriver(context.Background(), j.group, order, local)
}

// SendUndoFile sends the list of changes to the agents, or nil if there are none.
// They undo the changes if this process ends unexpectedly.
func (j *Joined) SendUndoFile(file *rollbacklog.File) {
	var text []byte
	if file != nil {
		text, _ = json.Marshal(file) // can't fail, since the same value has been written to its file
	}
	j.group.SendChanges(text)
}

// Release releases the agents, and closes the connection to them.
func (j *Joined) Release() {
	_ = j.group.Close() // agents that do not receive the message leave by themselves
	j.link.Close()
}

// reachable returns an error if an agent can't reach the target, because the
// target listens only on the loopback interface of another machine. The
// arguments own and agent identify the networks of this process and of the
// agent.
func reachable(attached bool, target, own, agent string) error {
	if own == agent || attached && !agentrpc.IsLoopback(hostOf(target)) {
		return nil
	}
	if attached {
		return fmt.Errorf("%s is an address of this machine only, and the agent runs on another: "+
			"name the system by an address that all machines reach", target)
	}
	return fmt.Errorf("the system %s is a local server and listens on loopback only, and the agent runs on another: "+
		"attach to a cluster that all machines reach, with --target redis://HOST:PORT", target)
}

// hostOf returns the host of a target's URL.
func hostOf(target string) string {
	switch u, err := endpoint.Parse(target); {
	case err != nil:
		return ""
	case u.Unix:
		return "localhost"
	default:
		return u.Hosts[0].Host
	}
}
