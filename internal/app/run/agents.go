package run

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"

	"slotbench/internal/app"
	"slotbench/internal/app/engine"
	"slotbench/internal/app/engine/agentrpc"
	"slotbench/internal/app/run/agents"
	"slotbench/internal/app/run/client"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/live"
	"slotbench/targets"
	"slotbench/targets/wire"
)

// checkAgents returns an error for options that agents do not support.
func (s *Setup) checkAgents() error {
	if !s.Agents.Shared() {
		if s.Agents != (agents.Options{}) {
			return app.Usagef("--agents, --token and --link-… are for several load machines: add --listen or --join to connect them")
		}
		return nil
	}
	c := &s.Plan.Config
	s.Agents.Count = cmp.Or(s.Agents.Count, 1)
	switch {
	case s.Agents.Count < 1 || s.Agents.Count > agents.Max:
		return app.Usagef("--agents %d: want 1 to %d", s.Agents.Count, agents.Max)
	case s.Agents.Count > c.Connections:
		return app.Usagef("--agents %d with --connections %d: each agent needs a connection", s.Agents.Count, c.Connections)
	case s.System.Partitions:
		return app.Usagef("--join, --listen: an event cuts nodes off, and agents do not report the writes that these nodes still accept: " +
			"leave out --join, --listen or the event")
	}
	if err := checkFiles(s.traceOptions.Files); err != nil {
		return err
	}
	return s.Agents.Check()
}

// checkFiles returns an error if agents cannot get one of the files.
func checkFiles(names []string) error {
	for _, name := range names {
		if err := agentrpc.CheckFile(name); err != nil {
			return app.Usagef("--join, --listen: %w", err)
		}
	}
	return nil
}

// AwaitAgents waits until all agents of a run have joined, unless they have for an earlier run,
// and gives them the run's files. The target argument is used only to check reachability and in
// error messages.
func (s *Setup) AwaitAgents(ctx context.Context, target string) error {
	if !s.Agents.Shared() {
		return nil
	}
	files, err := s.traceOptions.TraceFiles(ctx)
	files = append(files, s.Plan.Workload.Files()...)
	if err := cmp.Or(err, checkFiles(files)); err != nil {
		return err
	}
	r := s.runner
	if r.joined == nil {
		if r.joined, err = s.Agents.Gather(ctx, s.System.Attached(), target, r.Progress.Say); err != nil {
			return err
		}
	}
	for _, name := range files {
		show := func(share float64) {
			r.Progress.Watch(live.Part("sending "+filepath.Base(name)+" to the agents", share))
		}
		if err := r.joined.SendFile(ctx, name, show); err != nil {
			return fmt.Errorf("send %s to the agents: %w", name, err)
		}
	}
	return nil
}

// newAgentDriver returns a driver that delegates sending the load to the agents.
func (s *Setup) newAgentDriver(access targets.Access, t *slot.Topology) (_ request.Driver, err error) {
	out := agents.Order{
		Spec: *s.Spec, Options: s.options,
		Addrs: access.Addrs, Cluster: access.Cluster, Username: access.Username, Password: access.Connection().Current().Password, DB: access.DB,
		KeysOnly: access.KeysOnly, NamePerNode: access.NamePerNode, Members: access.Roster.Members(),
		Maps: client.MapRules(access, t, s.Plan.Reads), Reads: s.Plan.Reads, Topology: agents.TopologyOf(t),
		Driver: s.Client.Driver, Threads: s.Client.Threads, ClientCPUs: s.Client.CPUs, Spin: s.Client.Spin, Local: !s.System.Attached(),
		Timeout: s.Client.Timeout, GoneAfter: s.goneAfter(), TimedGoneAfter: s.timedGoneAfter(), Protocol: s.Client.RESP,
		ConnectTimeout: s.Client.ConnectTimeout,
		WaitReplicas:   s.Plan.WaitReplicas, WaitLimit: s.Plan.WaitLimit, GoRedis: s.goRedisOptions(),
	}
	out.Spec.Events = nil // only this process runs them, and their commands may hold secrets
	out.Options.Prefix = s.Plan.Prefix
	out.Options.Streams = s.Plan.Streams()
	if access.Primary != nil {
		out.Followed = s.System.Target
		out.AddressOnly = s.System.AddressOnly
	}
	if access.TLS != nil {
		files := s.System.TLS
		files.ServerName = access.TLS.ServerName
		files.SkipVerify = access.TLS.InsecureSkipVerify
		if out.TLS, err = files.Read(); err != nil {
			return nil, err
		}
	}
	text, err := json.Marshal(&out)
	if err != nil {
		return nil, fmt.Errorf("encode the run's configuration for the agents: %w", err)
	}
	access.Reads = s.Plan.Reads
	local, err := wire.New(access, t, s.wireOptions(len(t.Nodes), engine.RolePause))
	if err != nil {
		return nil, err
	}
	return s.runner.joined.NewDriver(text, local)
}
