// Package calibrate measures the load generator itself, against responders that do
// no work. Later runs with the same options find the result.
package calibrate

import (
	"context"
	"time"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
)

// Experiment describes the load whose own cost is measured.
type Experiment struct {
	Options run.Options
	Trial   time.Duration // how long each load is measured
	File    string        // for the result; "": in the user's cache folder

	setup *run.Setup
}

// Prepare implements experiment.Experiment. The experiment keeps a file, and no
// folder.
func (e *Experiment) Prepare(runner *run.Runner) (_ string, err error) {
	e.Options.IsTrial = true
	if e.setup, err = runner.Resolve(e.Options); err != nil {
		return "", err
	}
	return "", e.setup.Compile()
}

// Measure implements experiment.Experiment.
func (e *Experiment) Measure(ctx context.Context, runner *experiment.Runner) (*Report, error) {
	s := e.setup
	cpus, err := system.ParseCPUs("--server-cpus", s.System.ServerCPUs)
	if err != nil {
		return nil, err
	}
	if err := s.AwaitAgents(ctx, "of responders"); err != nil {
		return nil, err
	}
	s.Plan.Hooks.Watch = runner.Progress.Show
	found := &Report{path: e.File}
	err = s.WithResponders(ctx, cpus, func(session *engine.Session) (err error) {
		found.Calibration, err = engine.Calibrate(ctx, session, e.Trial)
		return err
	})
	if err != nil {
		return nil, err
	}
	if found.path == "" {
		if found.path, err = run.CalibrationPath(found.Calibration); err != nil {
			return nil, err
		}
	}
	if err := rundir.WriteJSON(found.path, found.JSON()); err != nil {
		return nil, err
	}
	return found, nil
}

// Report holds a calibration.
type Report struct {
	Calibration *results.CalibrationFile
	path        string
}

// Tables names the tables of the report besides its summary.
var Tables = []string{"floors"}

// Output implements experiment.Report.
func (r *Report) Output() output.Report { return experiment.Output(r, "", Tables...) }

// Document implements experiment.Content.
func (r *Report) Document() *human.Document { return document(r.Calibration, r.path) }

// JSON implements experiment.Content.
func (r *Report) JSON() any {
	return struct {
		*results.CalibrationFile
		Notices notice.List `json:"notices"`
	}{r.Calibration, r.Document().Notices}
}
