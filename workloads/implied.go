package workloads

import (
	"fmt"
	"slices"
	"strings"
)

// A file may leave out what follows from the rest of it. This file writes that out, so
// that the checks, the compiler and the run record all see the commands that are sent.
// A spec that leaves nothing out stays as it is.

// writtenOut returns a copy of the spec with all that it implies, and the origin of each
// of its operations. The spec need not be valid.
func (s *Spec) writtenOut() (*Spec, []origin) {
	s = s.withImpliedFields()
	if !s.mayImply() {
		return s, nil
	}
	out := *s
	out.Operations = nil
	var origins []origin
	for i, m := range s.Operations {
		for _, part := range out.splitByTTL(m) {
			origins = append(origins, origin{index: i, hasSteps: len(m.Steps) > 0})
			out.Operations = append(out.Operations, out.withTTLs(part))
		}
	}
	out.nameOperations(s.Operations, origins)
	return &out, origins
}

// origin is the operation of a file from which a written-out operation comes.
type origin struct {
	index    int
	hasSteps bool
}

// traceBack makes the faults of a written-out spec name the fields of its file.
func (f *Faults) traceBack(origins []origin) {
	var traced []Fault
	for _, fault := range f.List {
		var i int
		if _, err := fmt.Sscanf(fault.Field, "operations[%d]", &i); err == nil && i < len(origins) {
			_, rest, _ := strings.Cut(fault.Field, "]")
			if !origins[i].hasSteps && strings.HasPrefix(rest, ".steps[") {
				_, rest, _ = strings.Cut(rest, "]")
			}
			fault.Field = fmt.Sprintf("operations[%d]%s", origins[i].index, rest)
		}
		if !slices.Contains(traced, fault) {
			traced = append(traced, fault)
		}
	}
	f.List = traced
}

// nameOperations tells apart the operations that would have the same name in reports: by
// their family, or else by a number. A name that the file gives stays.
func (s *Spec) nameOperations(given []Mix, origins []origin) {
	uses := map[string]int{}
	for i := range s.Operations {
		uses[s.Operations[i].firstName()]++
	}
	taken := map[string]bool{}
	for i := range s.Operations {
		m := &s.Operations[i]
		if given[origins[i].index].Name != "" || uses[m.firstName()] < 2 {
			taken[m.name()] = true
		}
	}
	for i := range s.Operations {
		m := &s.Operations[i]
		if given[origins[i].index].Name != "" || uses[m.firstName()] < 2 {
			continue
		}
		name := m.name()
		if families := s.familiesOf(m); len(families) == 1 && len(s.Families) > 1 {
			name += " " + s.Families[families[0]].Name
		}
		m.Name = name
		for n := 2; taken[m.Name]; n++ {
			m.Name = fmt.Sprintf("%s %d", name, n)
		}
		taken[m.Name] = true
	}
}

// firstName returns the name of the operation's first request in reports.
func (m *Mix) firstName() string {
	if m.Transaction {
		return m.name()
	}
	return m.stepName(0)
}
