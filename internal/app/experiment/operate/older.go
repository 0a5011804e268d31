package operate

import (
	"path/filepath"

	"slotbench/internal/app/experiment"
)

// upgrade derives what the report's file lacks if an older release has written it.
func (r *Report) upgrade() (err error) {
	if r.Costs.Started.IsZero() {
		r.Costs.Started, r.Costs.Tool = experiment.MadeBy(r.dir)
	}
	if r.Costs.Notices == nil {
		r.Costs.Notices, err = experiment.ReadSentences(filepath.Join(r.dir, costsFile))
	}
	return err
}
