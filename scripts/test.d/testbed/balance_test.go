package testbed

import (
	"regexp"
	"slices"

	"slotbench/internal/base/lists"
)

const balance = "analyze balance URL --tolerance 10%"

var balanceRows = []row{
	{name: "analyze balance --apply", rights: "balance --apply", on: clusters, ci: least, changes: "^slots ", check: func(s *site) {
		s.dryRun(balance)
		s.countFields(s.run(balance+" --apply --format json"), "keys", "bytes", "moved_keys", "moved_bytes")
		s.wantEven()
	}},
	{name: "analyze balance names all rights", rights: "analyze keys", on: only(cluster), ci: cluster, changes: "^slots ", check: func(s *site) {
		refusal := s.start(balance + " --apply").wait(1)
		s.says(refusal, "nothing was moved", "!half moved", "+set") // without SET, slots would move without the lock
		named := regexp.MustCompile(`ACL SETUSER \S+( '?[+&]\S+)+`).FindString(refusal.text)
		s.Grant(rulesOf(s.t, "analyze keys, +"+named, s.variant))
		s.dryRun(balance)
		s.run(balance + " --apply")
		s.wantEven()
	}},
	{name: "analyze balance of hidden keys", rights: "balance --apply", on: only(cluster), ci: cluster, check: func(s *site) {
		s.Grant(rulesOf(s.t, "balance --apply", s.variant) + " resetkeys ~report:* ~slotbench*")
		s.says(s.run(balance), "570 keys without a size", "!The plan moves")
		s.says(s.run(balance+" --format csv-summary"), "bytes,3,,,")
		s.start(balance + " --apply").wait(1)
	}},
}

// bytesByNode adds up MEMORY USAGE on each primary.
func (s *site) bytesByNode() []int64 {
	sums := make([]int64, len(s.Primaries()))
	for i, node := range s.Primaries() {
		for _, key := range node.Keys() {
			size, _ := node.Value("MEMORY", "USAGE", key).Int()
			sums[i] += size
		}
	}
	return sums
}

// wantEven demands that no primary is above the tolerance. The first began at twice the mean.
func (s *site) wantEven() {
	s.t.Helper()
	if sums := s.bytesByNode(); float64(slices.Max(sums)) > 1.11*float64(lists.Sum(sums))/3 {
		s.t.Errorf("the primaries hold %d bytes", sums)
	}
}
