package preflight

import (
	"slices"

	"slotbench/internal/app"
	"slotbench/internal/redis/product"
)

// checkRole returns an error if the run would write to a replica.
func (s *Statement) checkRole() error {
	target := s.run.Target
	switch primary := target.About.ReplicaOf; {
	case primary == "":
	case s.Writes || MayMakeObjects(s.run.Workload):
		return app.Usagef("%s is a replica of %s, and the run would write: use the primary. A replica takes a workload that only reads "+
			"and has no preload: write its keys on the primary with --keep, and read them here with --reuse", target.Name, primary)
	default:
		s.Notices.Addf(targetIsReplica, "the system is a replica of %s", primary)
	}
	return nil
}

// checkQuota keeps a run from using up a service's quota of requests unasked, after which
// it could not delete its keys either.
func (s *Statement) checkQuota() {
	service := product.Named(s.run.Target.About.Service)
	if !service.HasQuota {
		return
	}
	const risk = " may use up the quota of requests, after which the clean-up fails too"
	switch phases := s.run.Phases; {
	case slices.ContainsFunc(phases, func(p Phase) bool { return p.ByProbe }):
		s.need("", service.String()+" meters requests, and the search for the peak throughput"+risk, "choose a rate, such as --rate 100")
	case slices.ContainsFunc(phases, func(p Phase) bool { return p.saturates() && p.Requests == 0 }):
		s.Notices.Addf(requestsMetered, "%s meters requests, and a load without a rate%s", service, risk)
	}
}
