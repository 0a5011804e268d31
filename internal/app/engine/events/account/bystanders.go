package account

import (
	"slices"

	"slotbench/internal/app/engine/events/watch"
	"slotbench/results"
)

// While a failed primary has no successor, the healthy nodes answer CLUSTERDOWN. If that primary is
// frozen, its own requests only wait, so the run notices the healthy nodes first.

// isBystander reports whether a program's outage is that of a node which only said that the cluster was down.
func (f *filler) isBystander(s *watch.Outage) bool {
	failed := s.ProcessEnded || s.Stalled || !s.Survey.Suspected.IsZero() || s.Survey.Successor != ""
	part := f.partOf(&s.Period)
	if failed || !s.HaveClock || part < 0 || f.causeOf(s.Begun, s.Noticed) == nil {
		return false
	}
	seen, _ := f.Clients[part].Within(f.span(&s.Period))
	return seen.Failed > 0 && seen.Kinds["CLUSTERDOWN"] == seen.Failed
}

// dropBystanders removes their outages where that of another node explains them. That one has begun
// before the run noticed it, so it gets no figures for before and during; the program has those.
func (f *filler) dropBystanders() {
	all := f.Outages
	f.Outages = slices.DeleteFunc(slices.Clone(all), func(s *watch.Outage) (explained bool) {
		if !f.isBystander(s) {
			return false
		}
		from, to := f.span(&s.Period)
		for _, cause := range all {
			if begun, ended := f.span(&cause.Period); cause.HaveClock && begun <= to && from <= ended && !f.isBystander(cause) {
				cause.Window = results.NoWindow
				explained = true
			}
		}
		return explained
	})
}
