package keyset

// Package partupgrade converts the summary files of older releases. This file tells the user what it cannot supply.

import (
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
)

// supplyRequests takes the operations of a part for its requests if it has not counted these, and says so in the
// note on its log.
func (p *partSums) supplyRequests(notes []Note) {
	if p.LoggedRequests > 0 || p.LoggedOps == 0 {
		return
	}
	p.LoggedRequests = p.LoggedOps
	if log := lists.Find(notes, func(n *Note) bool { return n.Format == Monitor }); log != nil {
		log.Notices.Addf(OpsByKey, "its summary file is from a release that counted a request once for each key, "+
			"so slots with scripts, transactions or multi-key commands look too busy: make it again")
	}
}

// uncorrectedNotices returns a notice if partupgrade could not correct the collections of a part.
func (s *Summary) uncorrectedNotices() (found notice.List) {
	if s.Uncorrected {
		found.Addf(Uncorrected, "A summary file of release 0.15.0 or earlier has collections with the sizes that MEMORY USAGE gives them, "+
			"which are far off on its server. Make it again.")
	}
	return found
}
