package engine

import (
	"context"
	"slices"
	"strings"
	"time"

	"slotbench/internal/app/engine/metrics"
	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/app/engine/streamspec"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/request"
	"slotbench/results"
	"slotbench/workloads"
)

// generated is the Traffic of a workload.
type generated struct {
	*engine
	prefix string
	sample *workloads.RequestSample // of the measurement; nil for commands
	tried  bool                     // a trial has used the streams of a run's measurement

	start    workloads.Start // of the measurement
	warmedBy int64           // requests of the last warm-up of a cache, if the load fills its misses too
}

// fit takes the prefix off the keys, if the plan and the target allow it. The lock and the
// probes keep it.
func (g *generated) fit(_ context.Context, target targetstate.Target) (notice.List, error) {
	if g.Unprefixed == nil || g.needsPrefix(target) {
		return nil, nil
	}
	w, err := g.Unprefixed()
	if err != nil {
		return nil, err
	}
	g.workload = w
	g.streamMaker = streamspec.NewMaker(w, g.WaitReplicas, g.WaitLimit)
	g.prefix = ""
	return nil, nil
}

// needsPrefix reports whether keys without the prefix could be somebody else's. That is so even
// on an empty server, to which another client may come later.
func (g *generated) needsPrefix(target targetstate.Target) bool {
	if g.Dataset != nil {
		return !g.Dataset.e.statement.KeepsNames()
	}
	return target.Shared() || (target.Attached() && !g.Overwrite)
}

func (g *generated) traits() traits {
	w := g.workload
	t := traits{
		demand:       preflight.OfWorkload{},
		spec:         w.Spec().WithoutSecrets(),
		prefix:       g.prefix,
		commands:     w.Commands(),
		hidden:       w.Receives(),
		incomparable: incomparable(w),
		recomputable: true,
		namesAllKeys: w.NamesAllKeys(),
		numberedKeys: !w.HasCommands(), // commands may write a key several times, in an order that only the run shows
		original:     w.Spec().Original,
		tolerance:    metrics.OfFit(),
	}
	for i := range w.Ops() {
		effects := w.Effects(i)
		t.hidden = t.hidden || effects.Hidden
		t.perRequest = max(t.perRequest, effects.Commands)
	}
	return t
}

// incomparable returns traits.incomparable for a workload.
func incomparable(w *workloads.Workload) string {
	if w.HasCommands() {
		return "commands may have several keys, or none"
	}
	for _, op := range w.Ops() {
		switch {
		case op.Command == "PUBLISH" || op.Command == "SPUBLISH":
			return op.Name + " has no key by which the servers could assign it to a slot"
		case op.Keys > 1:
			return op.Name + " is a single request with several keys"
		case strings.HasPrefix(op.Command, "EVAL") || strings.HasPrefix(op.Command, "FCALL"):
			return op.Name + " is a script, and the servers count each of its calls"
		}
	}
	for _, r := range w.Receptions() {
		if r.Command == request.ReadGroup {
			return "the servers count what the consumers read and acknowledge too"
		}
	}
	return ""
}

func (g *generated) phasesAhead() []preflight.Phase {
	config := g.Config
	config.Warmup += g.warmupRamp()
	phases := config.phasesAt(g.shape, g.capacity())
	switch {
	case g.Pilot:
		phases = slices.Insert(phases, 0, preflight.Phase{Name: preflight.PeakSearch, Seconds: searchStretch * g.Probe.Seconds()})
	case g.raisesConnections() && !g.AwaitsPilots && g.capacity() == 0:
		phases[0].Seconds *= searchStretch
	}
	if len(phases) > 0 && phases[0].Name == preflight.PeakSearch {
		phases[0].Seconds += rampsInSearch * g.threadRamp().Seconds()
	}
	return phases
}

func (g *generated) trial(ctx context.Context, warmup, _ time.Duration) (_ trialLoad, err error) {
	first := 0 // agents find the keys of the slow start only in these streams
	if g.tried {
		first = g.newStreams(2 * g.shape.streams())
	}
	g.tried = true
	if warmup > 0 {
		load := g.load(first + g.shape.streams())
		load.Nanos = int64(warmup)
		_, err = g.send(ctx, load, sinks.NewCounter(g.driver.Workers()))
	}
	g.beforeTrial = g.countForTrial(ctx)
	return trialLoad{Load: g.load(first), end: func() {}}, err
}

func (g *generated) measured(m *measurement) sender {
	g.start = g.startNow()
	if !g.workload.HasCommands() { // only families are a plan to compare with
		g.sample = g.workload.NewRequestSample(g.driver.Workers(), results.DefaultTagsOneIn)
		m.sampled = g.sample
	}
	load := g.load(0)
	g.limit(&load)
	load.End = m.end
	m.idle = g.endIdleConsumers(load)
	return func(ctx context.Context, sink request.Sink) (request.Tally, error) {
		switch {
		case g.Participant != nil:
			return g.sendSlices(ctx, m, sink)
		case len(g.Phases) > 0:
			return g.sendPhases(ctx, m, sink)
		}
		return g.sendPart(ctx, m, load, 0, sink)
	}
}

func (g *generated) opNames() []string {
	names := lists.Map(g.workload.Ops(), func(op workloads.Operation) string { return op.Name })
	if g.FillMisses {
		names[len(names)-1] = results.FillName // the last operation is the preload; the measurement sends fills instead
	}
	return names
}

func (g *generated) fillFidelity(m *measurement) {
	profiles, _ := g.profiles(g.measuredPhases()) // can't fail, because the load was computed from the same profiles
	g.rec.Intervals = metrics.WithOffered(&m.Result, &g.rec.Config, g.rec.Phases, profiles)
	if g.sample != nil {
		g.rec.Certificate = g.metrics.Fidelity(&m.Measurement, g.sample)
	}
	if g.cacheDoubt != nil && g.rec.Totals.Misses > 0 {
		g.rec.Notify(*g.cacheDoubt)
	}
	g.noteUnsettled(m)
	g.noteLengthReads()
}

func (g *generated) length(context.Context) (time.Duration, error) { return 0, nil }
