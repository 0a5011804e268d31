package rehearse

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"slotbench/internal/app/analyze/balance"
	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/buildinfo"
	"slotbench/internal/base/host"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/product"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/targets"
	"slotbench/targets/products"
	"slotbench/workloads"
	"slotbench/workloads/profile"
)

// rehearsal holds one plan, its sample, and what its runs have found.
type rehearsal struct {
	e      *Experiment
	runner *experiment.Runner
	from   *source
	plan   *plan.Report
	moves  []rebalance.SlotMove
	local  *localCluster
	sample *sample
	spec   *workloads.Spec
	report *Report

	mayReplan bool
	canAtomic bool     // the servers of the rehearsal can
	tooBig    []BigKey // keys for which the plan must be made again
}

// The size of a rehearsal, unless the user sets it.
const (
	usualMemoryBytes = 400e6 // more takes long to write, and the slots can move several times instead
	freeDivisor      = 4     // the sample may take one part in this many of the free memory, and so may the big keys
)

// newRehearsal makes the plan and its sample.
func (e *Experiment) newRehearsal(ctx context.Context, runner *experiment.Runner, from *source, staying []BigKey) (*rehearsal, error) {
	planned, err := e.makePlan(ctx, from, staying)
	if err != nil {
		return nil, err
	}
	r := &rehearsal{e: e, runner: runner, from: from, plan: planned, moves: slices.Collect(planned.File.Slots())}
	if r.local, err = newLocalCluster(from.owners, r.moves); err != nil {
		return nil, fmt.Errorf("the slots of the source: %w", err)
	}
	r.report = r.newReport(staying)
	if from.ReadingSeconds > 0 {
		r.timeReading(ctx)
	}
	copies := float64(1 + r.report.Rehearsal.Replicas)
	room := math.Inf(1)
	if free := host.FreeBytes(); free >= 0 {
		room = float64(free) / freeDivisor
	}
	r.sample = newSample(from, r.moves, cmp.Or(e.MaxMemoryBytes, min(room, usualMemoryBytes))/copies, room/copies)
	e.readCompression(ctx, from, r.sample.big)
	for i, k := range r.sample.big { // their excerpts come first
		r.sample.excerpts[i].Compression = k.Compression
	}
	r.report.Rehearsal.Sample = r.sample.built().rounded()
	r.report.Rehearsal.Rest = r.sample.rest.rounded()
	if r.report.isPushed() && r.sample.built().Bytes < r.sample.rest.Bytes*finishedWork {
		r.report.doubts.Addf(smallerNodes, "Dragonfly walks all keys of a node in each step. Your nodes have more than the sample, so the time may be too short.")
	}
	r.report.HotSlot = r.sample.hot
	shape := profile.Shape{Name: "rehearsal", MemoryBytes: from.sizesAreMemory(), Model: from.summary.Estimator()}
	r.spec = profile.FitExcerpts(shape, r.sample.excerpts, from.writeShare())
	runner.Progress.Say("the plan moves %s with %s", human.Counted(len(r.moves), "slot"), human.Bytes(r.report.MovedBytes))
	return r, nil
}

// notableImbalance is the load of the fullest node, over its fair share, from which the answer explains it.
const notableImbalance = 1.2

// newReport returns the report as far as it follows from the plan.
func (r *rehearsal) newReport(staying []BigKey) *Report {
	e, from := r.e, r.from
	nodes := nodesOf(r.plan, from, e.NodeMemoryBytes)
	report := &Report{
		Schema: schema, From: len(serving(from.owners)), MovedSlots: len(r.moves), Nodes: nodes, Imbalance: r.plan.Plan.Worst(),
		Source: from.Source, Network: e.Network, Staying: staying, doubts: slices.Clone(from.doubts), dir: r.runner.Folder,
		BytesAre: "memory, by MEMORY USAGE or the model of RDB files", Started: time.Now(), Tool: buildinfo.Version(),
	}
	report.doubts.Add(from.summary.Notices().Of(keyset.OtherProduct)...) // no doubt of the plan, since no snapshot lacks it
	report.BalancedBy = r.plan.BalancedBy
	report.PlanGiven = e.Plan != nil
	report.PlanDoubted = len(r.planFile().Doubts) > 0
	report.PlanRefused = isRefused(from, r.planFile())
	report.ofPlan = balance.PlanNotices(e.Plan)
	if len(e.By) > 0 {
		report.ofPlan = r.plan.OwnNotices().Serious()
	}
	if !from.sizesAreMemory() {
		report.BytesAre = "the sizes that the inputs give"
	}
	if report.Imbalance > notableImbalance && len(staying) == 0 {
		report.Uneven = strings.Join(lists.Map(r.plan.Remarks(), func(l human.Line) string { return l.Text }), " ")
	}
	for _, m := range r.moves {
		report.MovedKeys += int64(from.volumeOf(m.Slot).Keys)
		report.MovedBytes += int64(from.volumeOf(m.Slot).Bytes)
	}
	for _, n := range r.plan.Nodes {
		if n.Weight > 0 {
			report.To++
		}
	}
	report.Rehearsal = Setup{
		Target:   e.target(from),
		Nodes:    len(r.local.layout.Nodes),
		Added:    r.local.added,
		Replicas: lists.ValueOr(e.Replicas, lists.ValueOr(from.Replicas, 0)),
	}
	if !report.isPushed() {
		report.EqualShares = equalShares(r.plan, from)
	} else if report.Rehearsal.Replicas > 0 {
		report.Rehearsal.Replicas = 0
		report.doubts.Addf(withoutReplicas, "The rehearsal ran without replicas, which %s cannot have, so the real moves may take longer.", report.Rehearsal.Target)
	}
	report.Rehearsal.OpsPerSec, report.Rehearsal.RateIs = chooseRate(e.Rate, &from.Source)
	return report
}

// measure rehearses the plan with one method, and adds its row to the report.
func (r *rehearsal) measure(ctx context.Context, strategy targets.Strategy) error {
	m := &mover{plan: r.plan, sample: r.sample, strategy: strategy, duration: r.e.Duration}
	m.mustStay = func() []BigKey { return r.replannedFor(m, r.bigKeys(m, nil)) }
	defer m.end(ctx) // if the run has ended before its last event
	table := experiment.Table[Method]{
		Fill:      func(row *Method, record *results.Record) { r.fill(row, m, record) },
		Error:     func(row *Method) *string { return &row.Error },
		OneTarget: true,
	}
	rows, err := table.Measure(ctx, r.runner, []experiment.Point[Method]{{
		Name: string(strategy),
		Row:  Method{Method: methodNames[strategy]},
		Run:  func(*Method) (experiment.RunSpec, error) { return r.runSpec(m) },
	}})
	r.report.Methods = append(r.report.Methods, rows...)
	if strategy == targets.KeyByKey && len(rows) > 0 {
		r.canAtomic = m.canAtomic
		r.tooBig = r.replannedFor(m, rows[0].BigKeys)
		r.tooBig = append(r.tooBig, r.replannedFor(m, r.from.keysLike(r.tooBig, r.report.Staying))...)
	}
	return err
}

// replannedFor returns the keys that should stay where they are: those too big to move key
// by key, unless there is another way, or their node has to be emptied.
func (r *rehearsal) replannedFor(m *mover, keys []BigKey) []BigKey {
	if !r.mayReplan || m.strategy != targets.KeyByKey || (m.canAtomic && r.mayMoveAtomically()) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(keys), func(k BigKey) bool {
		return !k.endangers(r.from.NodeTimeoutSeconds) || r.plan.Nodes[r.from.owners.Owner(k.Slot)].Weight == 0
	})
}

// mayMoveAtomically reports whether the source can do what the servers of the rehearsal can.
// If that is unknown, the rehearsal must run on the source's product, or on the user's choice.
func (r *rehearsal) mayMoveAtomically() bool {
	return lists.ValueOr(r.from.Atomic, r.from.Product == "" && r.e.Target != "" || r.sameProduct())
}

// sameProduct reports whether the servers of the rehearsal are the source's product.
func (r *rehearsal) sameProduct() bool {
	target := r.report.Rehearsal.Target
	return target == "local:"+r.from.Product || (target == products.Reference && r.from.Product == product.Reference)
}

// firstEventAt returns how long a load runs undisturbed, to measure its usual p99.
func firstEventAt(rate float64) time.Duration {
	const least, most, spare = 3 * time.Second, 20 * time.Second, 1.5
	return max(least, time.Duration(min(spare*results.MinWindowSamples/rate, most.Seconds())*float64(time.Second)).Round(time.Second))
}

// runSpec returns the run that adds the nodes, moves each big key, and then the rest.
func (r *rehearsal) runSpec(m *mover) (experiment.RunSpec, error) {
	setup := &r.report.Rehearsal
	at := firstEventAt(setup.OpsPerSec) // all events are due then, and each waits for the one before
	options := run.Options{
		System: system.Options{
			Target: setup.Target, Nodes: setup.Nodes, Replicas: setup.Replicas, Binary: r.e.Binary, ServerArgs: r.e.ServerArgs,
			Layout:       r.local.layout,
			SamePriority: true, // servers that yield would move keys more slowly than the real ones
			Private:      true,
		},
		Given: r.spec, Rate: &setup.OpsPerSec, Strategy: string(m.strategy),
	}
	options.NoDiagnosis = true // the cause of each stall is the rehearsal itself
	switch {
	case options.System.Product().OwnArgs: // the source's settings are those of redis-server
	case !options.System.Product().Controls:
		options.System.ServerArgs = slices.Concat(r.from.settings, r.e.ServerArgs)
	case !r.sameProduct() || r.mayMoveAtomically(): // otherwise the source is configured from outside, as the default is
		options.System.Control = system.ControlGossip
	}
	if options.System.LaunchesStandalone() { // no node could join it
		options.System.ServerArgs = append([]string{"cluster-enabled yes"}, options.System.ServerArgs...)
	}
	if !options.System.Product().Controls || options.System.Control == system.ControlGossip {
		setup.AddedReplicas = setup.Replicas
	}
	options.Events = slices.Repeat([]timeline.Event{{At: at, Kind: timeline.AddNode, Replicas: setup.AddedReplicas}}, setup.Added)
	folder := methodNames[m.strategy]
	for i, moves := range append(slices.Collect(slices.Chunk(r.sample.bigMoves, 1)), r.sample.moves) {
		file := filepath.Join(r.runner.Path(folder), fmt.Sprintf("moves-%d.json", i+1))
		if err := writePlan(file, r.local.plan(moves)); err != nil {
			return experiment.RunSpec{}, err
		}
		options.Events = append(options.Events, timeline.Event{At: at, Kind: timeline.Plan, File: file})
	}
	r.runner.Progress.Say("rehearsing on %s, %s", setup.Target, methodTitles[folder])
	return experiment.RunSpec{Options: options, Folder: folder, UntilEvents: true, Mover: m.move}, nil
}

func writePlan(path string, planned *rebalance.Plan) error {
	var text bytes.Buffer
	if err := planned.Write(&text); err != nil {
		return err
	}
	return results.WriteFile(path, text.Bytes())
}

// finish recommends a method, and stores the plan and the report.
func (r *rehearsal) finish(ctx context.Context) error {
	report := r.report
	ofRuns := r.runner.Notices()
	if ctx.Err() != nil {
		ofRuns = nil // they would blame the events that were not reached
		report.doubts.Addf(wasInterrupted, "The rehearsal ended early, so its results rest on less than was planned.")
	}
	if !r.sameProduct() && r.from.Product != "" {
		report.doubts.Add(otherProduct.Newf("The source is %s, but the rehearsal ran on %s, which moves keys at another speed "+
			"and with other pauses.", results.ProductText(r.from.Product), report.Rehearsal.Target))
	}
	strategy := r.recommend(ctx.Err() != nil)
	report.setNotices(ofRuns)
	file, err := filepath.Abs(r.runner.Path(planFileName))
	if err != nil {
		return err
	}
	report.setCommands(r.from, file, strategy, r.e.AccessWords)
	report.Gates = lists.Map(r.e.Gates, report.judge)
	return errors.Join(writePlan(file, r.planFile()), report.store())
}

// recommend marks the method that the command is to use, and returns it. That is atomic
// migration wherever it is possible, even if an interruption has left it unmeasured.
func (r *rehearsal) recommend(interrupted bool) targets.Strategy {
	methods := r.report.Methods
	atomic := lists.Find(methods, func(m *Method) bool { return m.Method == methodAtomic })
	switch measured := atomic != nil && atomic.Seconds != nil && atomic.Error == ""; {
	case measured && r.mayMoveAtomically():
		atomic.Recommended = true
		return targets.Atomic
	case interrupted && !r.report.isPushed() && lists.ValueOr(r.from.Atomic, false):
		if atomic != nil {
			atomic.Recommended = true
		}
		r.report.doubts.Addf(atomicUnmeasured, "The command moves slots atomically, which was not measured to its end.")
		return targets.Atomic
	case len(methods) > 0:
		methods[0].Recommended = true
	}
	return r.basicStrategy()
}

// basicStrategy returns the method that every release of the rehearsal's product has.
func (r *rehearsal) basicStrategy() targets.Strategy {
	if r.report.isPushed() {
		return targets.Pushed
	}
	return targets.KeyByKey
}
