package sweep

import (
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/app/run"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
)

// defaults holds the rules by which a sweep chooses what the user has left open. The journal
// stores them, so that all rounds are alike even if another release resumes the sweep. The zero
// value of each field is the rule of the releases that did not store it.
type defaults struct {
	// Waits is the duration of a point in mean wait times, if that is longer than DefaultDuration.
	Waits int `json:"waits"`
	// SameNodes gives the points without replicas the cluster that those with replicas get.
	SameNodes bool `json:"same_nodes"`
	// FileKeys leaves a workload file all its keys. Without it, files shrink as presets do.
	FileKeys bool `json:"file_keys"`
	// RecordedSlots lets local nodes have the slots of a recording. Without it, they have equal ranges.
	RecordedSlots bool `json:"recorded_slots"`
}

// keepOlderRules changes the options of a point where the sweep began under other rules than today's.
func (d defaults) keepOlderRules(o *run.Options) {
	if !d.FileKeys {
		versus.ShrinkWorkload(o)
	}
	o.IgnoresRecordedSlots = !d.RecordedSlots
}

// defaultsFor returns the defaults of the sweep that has begun in a folder, or else those of a new one.
func defaultsFor(folder string) defaults {
	if folder != "" {
		if stored, err := readJournal(folder); err == nil && stored.begun() > 0 { // series.open reports a damaged journal
			return stored.Defaults
		}
	}
	return defaults{Waits: DefaultWaits, SameNodes: true, FileKeys: true, RecordedSlots: true}
}

// choosePoints sets the points with their options.
func (e *Experiment) choosePoints() (err error) {
	if e.points, err = e.newPoints(false); err != nil {
		return err
	}
	getsCluster := func(p *point) bool { return p.Options.System.ChoosesNodesForReplicas() }
	if e.plan.Defaults.SameNodes && slices.ContainsFunc(e.points, getsCluster) {
		e.points, err = e.newPoints(true)
	}
	return err
}

func (e *Experiment) newPoints(besideReplicas bool) (points []*point, err error) {
	for _, at := range e.plan.places() {
		p := &point{Side: versus.Side{Name: e.plan.name(at)}}
		if p.Options, err = e.Options(at.system, e.plan.values(at), besideReplicas); err != nil {
			return nil, app.Usagef("%s: %w", p.Name, err)
		}
		e.plan.Defaults.keepOlderRules(&p.Options)
		points = append(points, p)
	}
	all := lists.Map(points, func(p *point) *run.Options { return &p.Options })
	versus.ShrinkPresets(all)
	versus.ShareDefaultSlots(all)
	return points, nil
}

// chooseDuration gives one duration to all loads that have no length of their own.
func (e *Experiment) chooseDuration(runner *run.Runner) error {
	duration := DefaultDuration
	for _, p := range e.points {
		duration = max(duration, (time.Duration(e.plan.Defaults.Waits) * p.setup.Plan.Wait.Mean()).Round(time.Second))
	}
	for _, p := range e.points {
		if p.Options.Duration != 0 || !p.isSteady() {
			continue
		}
		p.Options.Duration = duration
		if err := p.prepare(runner); err != nil {
			return fmt.Errorf("%s: %w", p.Name, err)
		}
	}
	return nil
}

var sweepNodesDiffer = notice.Define("sweep_nodes_differ", notice.Warning)

// nodesNotice warns if a sweep without SameNodes has changed the primaries along with the replicas.
func (r *Result) nodesNotice() (notices notice.List) {
	setsNodes := func(s Setting) bool { return s.Name == "nodes" || s.Name == cores }
	if r.journal.Defaults.SameNodes || slices.ContainsFunc(r.Varied, setsNodes) {
		return nil
	}
	local := lists.Where(r.points(), func(p Point) bool { return p.sample != nil && p.sample.Target.Launched })
	without := lists.Find(local, func(p *Point) bool { return p.sample.Target.Replicas == 0 })
	with := lists.Find(local, func(p *Point) bool { return p.sample.Target.Replicas > 0 })
	if with != nil && without != nil && with.sample.NodesAtStart() != without.sample.NodesAtStart() {
		notices.Addf(sweepNodesDiffer, "the points also differ in their primaries: %s without replicas, and %d with them. "+
			"A resumed sweep keeps its nodes; to measure only the replicas, begin again in another folder",
			human.Counted(without.sample.NodesAtStart(), "node"), with.sample.NodesAtStart())
	}
	return notices
}
