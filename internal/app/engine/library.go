package engine

import (
	"context"
	"fmt"
	"maps"
	"time"

	"slotbench/internal/app/engine/progress"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/text/shell"
	"slotbench/results"
	"slotbench/targets"
)

// observeLibrary measures a client library's CPU time, and the stages of its requests.
func observeLibrary(_ context.Context, e *engine, m *measurement) (observer, error) {
	if _, ok := e.driver.(targets.LibraryReporter); !ok {
		return observer{}, nil
	}
	stages := results.NewStages(e.driver.Workers())
	start := func() { m.library = watchLibrary(e.driver) }
	stop := func() part {
		m.library.end()
		return func(rec *results.Record) {
			m.library.fill(rec, e.LibraryOptions)
			stages.Fill(rec.Library)
		}
	}
	return observer{sink: stages, start: start, stop: stop}, nil
}

// libraryUse measures how much CPU time a client library uses during a load.
type libraryUse struct {
	driver targets.LibraryReporter
	before targets.Library
	after  targets.Library
	begun  time.Time
	took   time.Duration
}

// watchLibrary begins to measure the client library. It returns nil if the load
// is not sent through a client library.
func watchLibrary(d request.Driver) *libraryUse {
	driver, ok := d.(targets.LibraryReporter)
	if !ok {
		return nil
	}
	return &libraryUse{driver: driver, before: driver.Library(), begun: time.Now()}
}

// end stops the measurement. u may be nil.
func (u *libraryUse) end() {
	if u != nil {
		u.after, u.took = u.driver.Library(), time.Since(u.begun)
	}
}

// withoutSecrets returns a library's options as a record may have them.
func withoutSecrets(options map[string]any) map[string]any {
	shown := maps.Clone(options)
	for name, value := range options {
		switch value := value.(type) {
		case map[string]any:
			shown[name] = withoutSecrets(value)
		default:
			if typed := fmt.Sprint(name, "=", value); shell.WithoutSecret(typed) != typed {
				shown[name] = "SECRET"
			}
		}
	}
	return shown
}

// fill adds the results of the measurement to the record.
func (u *libraryUse) fill(rec *results.Record, options map[string]any) {
	out := &results.Library{
		Name: u.before.Name, Version: u.before.Version, Runtime: u.before.Runtime, Options: withoutSecrets(options), BusyShare: []float64{},
	}
	rec.Library = out
	out.BusyShare = append(out.BusyShare, u.busyShares()...)
	if len(out.BusyShare) == 0 || len(out.BusyShare) < len(u.after.CPU) {
		return
	}
	seconds := (lists.Sum(u.after.CPU) - lists.Sum(u.before.CPU)).Seconds()
	out.CPUSeconds = &seconds
	if n := rec.Totals.Requests; n > 0 {
		out.CPUPerRequest = new(seconds * 1e6 / float64(n))
	}
}

// busyShares returns the share of a CPU that each process has used. u may be nil.
func (u *libraryUse) busyShares() (shares []float64) {
	if u == nil {
		return nil
	}
	for i, cpu := range u.after.CPU {
		if i >= len(u.before.CPU) || u.before.CPU[i] < 0 || cpu < u.before.CPU[i] {
			break // the CPU time is unknown, or the process was replaced by a new one
		}
		shares = append(shares, float64(cpu-u.before.CPU[i])/float64(u.took))
	}
	return shares
}

// measureOwnCost measures the cost of the client library itself, on servers
// that do no work and at the rate of the run. It does nothing if several
// systems are measured in interleaved slices, since such a comparison has many runs.
func (e *engine) measureOwnCost(ctx context.Context) {
	if e.rec.Library == nil || e.Hooks.LibraryCost == nil || e.Participant != nil || e.rec.Partial != "" || ctx.Err() != nil {
		return
	}
	e.watch.Enter(progress.TimingLibrary, 0, 0, nil)
	cost, err := e.Hooks.LibraryCost(ctx, e.rec.Config.RatePerSec)
	if err != nil {
		e.rec.Notify(libraryCostUnknown.Newf("the cost of the client library itself was not measured: %v", err))
		return
	}
	e.rec.Library.Own = cost
}

// LibraryCost measures the cost of a client library itself. The session's
// target must be servers that do no work. If rate is 0, the load is a closed
// loop.
func LibraryCost(ctx context.Context, s *Session, rate float64) (*results.LibraryCost, error) {
	closed, err := s.Trial(ctx, ClosedLoop, 0, DefaultCalibration)
	if err != nil {
		return nil, err
	}
	cost := &results.LibraryCost{CeilingPerSec: closed.Totals.OpsPerSec, RatePerSec: closed.Totals.OpsPerSec}
	response := closed.Totals.Response
	if rate > 0 && rate < cost.CeilingPerSec {
		open, err := s.Trial(ctx, rate, calibrationWarmup, DefaultCalibration)
		if err != nil {
			return nil, err
		}
		cost.RatePerSec, response = rate, open.Totals.Response
	}
	cost.P50US, cost.P99US = response.P50, response.P99
	return cost, nil
}
