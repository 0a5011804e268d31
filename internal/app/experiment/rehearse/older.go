package rehearse

import (
	"path/filepath"
	"strings"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/app/experiment"
)

// upgrade derives what the report's file lacks if an older release has written it.
func (r *Report) upgrade() (err error) {
	if r.BalancedBy == nil {
		r.BalancedBy = []string{plan.Bytes.String()}
	}
	if r.Started.IsZero() {
		r.Started, r.Tool = experiment.MadeBy(r.dir)
	}
	for i, command := range r.Before {
		r.Before[i] = strings.TrimSuffix(command, gossipWait) // older releases stored no waits
	}
	r.Before = paced(r.Before)
	if r.Notices == nil {
		r.Notices, err = experiment.ReadSentences(filepath.Join(r.dir, reportFile))
	}
	return err
}
