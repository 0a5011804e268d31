package run

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/engine"
	"slotbench/internal/app/engine/machine"
	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/app/engine/readback"
	"slotbench/internal/app/run/client"
	"slotbench/internal/app/run/system"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/admin"
	"slotbench/targets/goredis"
	"slotbench/targets/products"
	"slotbench/targets/receive"
	"slotbench/targets/redis"
	"slotbench/targets/wire"
)

// checkDriver checks the options of the driver and adds them to the plan.
func (s *Setup) checkDriver() error {
	s.Client.Driver = cmp.Or(s.Client.Driver, engine.DriverWire)
	s.Client.Spin = cmp.Or(s.Client.Spin, client.SpinAuto)
	s.Client.RESP = cmp.Or(s.Client.RESP, client.DefaultRESP)
	from := targets.ReadFrom(cmp.Or(s.ReadFrom, string(targets.ReadPrimary)))
	switch {
	case !slices.Contains([]targets.ReadFrom{targets.ReadPrimary, targets.ReadReplica, targets.ReadAny}, from):
		return app.Usagef("--read-from %q: want primary, replica or any", from)
	case (from != targets.ReadPrimary || s.WaitReplicas > 0) && !s.System.Attached() && !products.Find(s.System.Target).Replicas:
		return app.Usagef("--read-from and --wait-replicas need replicas, and %s has none", s.System.Redacted())
	case from != targets.ReadPrimary && !s.System.Attached() && s.System.Replicas == 0:
		return app.Usagef("--read-from %s: %s has no replicas; launch it with --replicas 1, or attach to a cluster that has some",
			from, s.System.Redacted())
	case from != targets.ReadPrimary && s.System.LaunchesStandalone():
		return app.Usagef("--read-from %s needs a cluster, and %s is a standalone server: use --server-arg 'cluster-enabled yes'",
			from, s.System.Redacted())
	case s.WaitReplicas > 0 && !s.System.Attached() && s.WaitReplicas > s.System.Replicas:
		return app.Usagef("--wait-replicas %d: a node of %s has %d replicas; launch it with --replicas %d",
			s.WaitReplicas, s.System.Redacted(), s.System.Replicas, s.WaitReplicas)
	case s.WaitReplicas > 0 && s.Client.Driver == engine.DriverGoRedis:
		return app.Usagef("--wait-replicas with --driver go-redis: go-redis sends WAIT to any node, not to the node that received the write")
	case (s.ReconnectEvery != 0 || s.ConnectRamp != 0) && s.Client.Driver != engine.DriverWire:
		return app.Usagef("--reconnect-every and --connect-ramp need the default driver: %s manages its connections itself",
			s.Client.Driver)
	case s.Client.ConnectTimeout != 0 && s.Client.Driver != engine.DriverWire:
		return app.Usagef("--connect-timeout needs the default driver: %s manages its connections itself", s.Client.Driver)
	case s.OutageLimit < 0:
		return app.Usagef("--outage-limit %s: want a positive time", s.OutageLimit)
	case s.WaitLimit != 0 && s.WaitReplicas == 0:
		return app.Usagef("--wait-limit %s: no write waits for replicas; add --wait-replicas 1", s.WaitLimit)
	case !slices.Contains([]string{client.SpinAuto, "on", "off"}, s.Client.Spin):
		return app.Usagef("--spin %q: want auto, on or off", s.Client.Spin)
	case s.Client.Driver == engine.DriverGoRedis && s.Client.Spin == "on":
		return app.Usagef("--spin on: only the default driver spins")
	case s.Client.Driver == engine.DriverGoRedis && (s.Client.Threads != 0 || s.Client.CPUs != ""):
		return app.Usagef("--threads and --client-cpus: the go-redis driver uses goroutines, not its own threads")
	case s.Client.RESP != 2 && s.Client.RESP != 3:
		return app.Usagef("--resp %d: want 2 or 3", s.Client.RESP)
	}
	if from != targets.ReadPrimary {
		s.Plan.Reads = &targets.Reads{From: from}
	}
	return s.checkLibrary()
}

// replacePatience is how much longer a run waits for a server that another one may
// replace. By default, Sentinels need 30 s to declare a server down, and then
// they still have to promote another.
const replacePatience = time.Minute

// connect adds an open target to the plan.
func (s *Setup) connect(cluster targets.Cluster) {
	access := cluster.Access()
	if access.Primary != nil {
		s.failoverPatience = replacePatience
	}
	s.Plan.Cluster = cluster
	s.Plan.Hooks.NewDriver = func(t *slot.Topology, role engine.Role) (request.Driver, error) {
		return s.openDriver(access, t, role)
	}
	if simulated, ok := cluster.(system.Simulated); ok { // all that follows needs sockets, or this machine
		s.Plan.Hooks.NewValues = simulated.Values
		s.Plan.Hooks.Calibration = nil
		return
	}
	client.RaiseProcs(s.Plan.Threads + len(s.Plan.Events) + machine.Threads())
	s.Plan.Hooks.NewValues = func(t *slot.Topology) (engine.Values, error) {
		return readback.NewValues(access, t), nil
	}
	s.Plan.Hooks.Ready = func(ctx context.Context, t *slot.Topology, statement *engine.Statement) error {
		if s.checkGatesOn != nil {
			if err := s.checkGatesOn(t); err != nil {
				return err
			}
		}
		if access.KeysOnly && s.Client.RESP == 3 {
			return app.Usagef("--resp 3: the system is %s, and so not HELLO", endpoint.KeysOnlyText)
		}
		if s.NeedsCluster && s.System.Attached() {
			if about, err := cluster.Describe(ctx); err == nil && about.Mode != "cluster" {
				return app.Usagef("the line is for a cluster, but %s is none: leave out its option for cluster mode", s.System.Redacted())
			}
		}
		if s.System.AddressOnly && s.System.OneNode && statement.Redirected(ctx) {
			return system.RefuseRedirects(fmt.Errorf("%s: %w", s.System.Redacted(), redis.ErrRedirects))
		}
		if s.System.Attached() && !s.Verbatim() {
			if err := statement.CheckPermissions(ctx); err != nil {
				return err
			}
		}
		return preflight.MakeReady(ctx, access, t, s.Plan.Workload)
	}
	s.Plan.Hooks.Lock = func(ctx context.Context, o admin.Options) (*admin.Lock, error) {
		lock, _, err := admin.Take(ctx, access, o)
		return lock, err
	}
	s.Plan.Hooks.Listen = func(ctx context.Context, t *slot.Topology, all []request.Reception,
		sink request.Receipts) (*receive.Receivers, error) {
		return receive.Open(ctx, access, t, all, sink)
	}
	s.Plan.Hooks.WatchNoise = machine.StartWatch
	if !s.Verbatim() { // the servers get nothing but what the original program would send
		s.Plan.Hooks.NewReader = func(addr string) redisclient.Client { return engine.NewReader(access, addr) }
	}
}

// probePatience lets a pause probe outlast any outage. It ends with its step, or with the load.
const probePatience = 24 * time.Hour

// openDriver opens the driver for a role.
func (s *Setup) openDriver(access targets.Access, t *slot.Topology, role engine.Role) (request.Driver, error) {
	if role == engine.RoleLoad {
		if s.runner.joined != nil {
			return s.newAgentDriver(access, t)
		}
		access.Reads = s.Plan.Reads
		if s.Client.External() {
			return s.openLibrary(access, t)
		}
		if s.Client.Driver == engine.DriverGoRedis {
			return client.OpenGoRedis(access, t, s.goRedisOptions())
		}
	}
	options := s.wireOptions(len(t.Nodes), role)
	if role == engine.RolePause {
		options.GoneAfter = probePatience
	}
	if simulated, ok := s.Plan.Cluster.(system.Simulated); ok {
		return simulated.OpenDriver(access, options.Timeout), nil
	}
	return wire.New(access, t, options)
}

// wireOptions returns the options of the wire driver for the given role. The
// pause probe uses the first CPU after those of the load's threads, if there is
// one.
func (s *Setup) wireOptions(nodes int, role engine.Role) wire.Options {
	o := wire.Options{
		Threads: s.Plan.Threads, CPUs: s.clientCPUs, Timeout: s.Client.Timeout, ConnectTimeout: s.Client.ConnectTimeout,
		GoneAfter: s.goneAfter(), TimedGoneAfter: s.timedGoneAfter(), Protocol: s.Client.RESP,
	}
	if role == engine.RolePause {
		o.Threads = 1
		if n := len(s.clientCPUs); n > 0 {
			o.CPUs = []int{s.clientCPUs[s.Plan.Threads%n]}
		}
		return o
	}
	o.Spin = s.spins(!s.System.Attached(), nodes)
	return o
}

// goRedisOptions returns the options of the go-redis driver.
func (s *Setup) goRedisOptions() goredis.Options {
	return goredis.Options{
		Timeout:        s.typed.Client.Timeout,
		Protocol:       s.typed.Client.RESP,
		GoneAfter:      s.goneAfter(),
		TimedGoneAfter: s.timedGoneAfter(),
		Library:        s.Plan.LibraryOptions,
		Unpipelined:    !s.usesPipelinePool(),
	}
}

// spins reports whether the load's threads spin beside that many servers.
func (s *Setup) spins(local bool, servers int) bool {
	return s.Client.Spins(local, s.System.ServerCPUs != "", servers, len(s.clientCPUs))
}
