package run

import (
	"context"
	"errors"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/run/system"
	"slotbench/results"
	"slotbench/targets/null"
	"slotbench/targets/products"
	"slotbench/workloads"
)

// WithResponders starts a null responder for each node, opens a session on them,
// passes it to use(), and then stops the responders.
func (s *Setup) WithResponders(ctx context.Context, cpus []int, use func(*engine.Session) error) (err error) {
	command, err := system.OwnCommand(system.ResponderArg)
	if err != nil {
		return err
	}
	w := s.Plan.Workload
	valueBytes := min(null.MaxValueBytes, int(w.DataBytes()/max(1, w.Keys())))
	cluster, err := null.Launch(ctx, null.Options{Command: command, Nodes: s.System.Nodes, ValueBytes: valueBytes, CPUs: cpus})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close(context.WithoutCancel(ctx))) }()
	s.connect(cluster)
	s.Plan.ChoosesConnections = false
	session, err := engine.Open(ctx, s.Plan, false)
	if err != nil {
		return err
	}
	return errors.Join(use(session), session.Close(ctx))
}

// libraryCost measures the overhead of the run's client library. It uses one
// null responder, and takes about three seconds.
func (s *Setup) libraryCost(ctx context.Context, rate float64) (cost *results.LibraryCost, err error) {
	own := *s
	own.System = system.Options{Target: products.Reference, Nodes: 1}
	own.ReadFrom = ""
	own.costsLibrary = true
	own.standalone = !s.Plan.Cluster.Access().Cluster

	// The load needs only valid values, since the session sets the rates.
	p := &own.Plan
	p.Rate = engine.RateProbe
	p.Arrival = workloads.Poisson
	p.Probe = engine.DefaultProbe
	p.Duration = engine.DefaultDuration
	p.Phases = nil
	p.Requests = 0
	p.Iterations = 0
	p.IterationRate = 0

	// The session changes nothing, and tells nobody.
	p.Events = nil
	p.Migrate = 0
	p.Reads = nil
	p.Participant = nil
	p.Hooks.Watch = nil
	p.Hooks.Warn = nil
	p.Hooks.Tell = nil
	p.Hooks.Log = nil
	p.Hooks.Calibration = nil
	p.Hooks.LibraryCost = nil
	p.Pending = &engine.PendingChanges{}
	err = own.WithResponders(ctx, nil, func(session *engine.Session) (err error) {
		cost, err = engine.LibraryCost(ctx, session, rate)
		return err
	})
	return cost, err
}
