package operate

import (
	"path/filepath"

	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results/costs"
)

// costsFile is the name of the report in the experiment's folder.
const costsFile = "operate.json"

// Report holds the costs of operating the systems.
type Report struct {
	Costs costs.OperatingCosts
	dir   string
}

// Tables names the tables of the report besides its summary.
var Tables = []string{"systems", "idle", "slots"}

// Output implements experiment.Report.
func (r *Report) Output() output.Report {
	out := experiment.Output(r, r.dir, Tables...)
	out.Document = func(view output.View) *human.Document {
		doc := r.Document()
		if view.Medium == human.OnPage {
			doc.Sections = append(doc.Sections, r.overTime()...)
		}
		return experiment.Finish(doc, view, r.dir)
	}
	return out
}

// JSON implements experiment.Content.
func (r *Report) JSON() any {
	whole := r.Costs
	whole.Notices = whole.Document().Notices
	return &whole
}

// Reader reads a Report from its folder.
var Reader = experiment.Reader{
	Holds: experiment.HoldsFile(costsFile),
	Read: func(dir string) (experiment.Report, error) {
		found := &Report{dir: dir}
		if err := rundir.ReadJSON(filepath.Join(dir, costsFile), &found.Costs); err != nil {
			return nil, err
		}
		return found, found.upgrade()
	},
}
