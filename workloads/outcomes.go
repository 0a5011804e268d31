package workloads

import (
	"cmp"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
)

// NamedReply is an outcome of a line, an operation or a step: a name under which the report counts some
// of its replies. A file writes them as a mapping, such as `outcomes: {allowed: 1, limited: 0}`.
type NamedReply struct {
	Name  string `yaml:"name" json:"name"`
	Reply string `yaml:"reply" json:"reply"` // the reply or its first elements, such as "1", "0|2", "{null}" or "{any}"
}

// otherOutcome is the outcome of the replies that have no name.
const otherOutcome = "other"

// Outcomes returns the names under which replies are counted, by the index of the operation in Ops.
// The last name of each is "other". Operations without outcomes are absent.
func (w *Workload) Outcomes() map[int][]string { return w.outcomes }

func (s *Step) outcomes() []NamedReply { return lists.ValueOr(s.Outcomes, nil) }

func namesOfOutcomes(outcomes []NamedReply) []string {
	return lists.Map(outcomes, func(o NamedReply) string { return o.Name })
}

// addOutcomes makes a request of the load name its replies. In a transaction, the replies of the first
// skipped commands are ignored. The request must have its op.
func (w *Workload) addOutcomes(r *requestProgram, outcomes []NamedReply, skipped int) {
	if len(outcomes) == 0 {
		return
	}
	if w.outcomes == nil {
		w.outcomes = map[int][]string{}
	}
	op := int(r.op)
	if w.outcomes[op] == nil {
		w.outcomes[op] = append(namesOfOutcomes(outcomes), otherOutcome)
	}
	r.form = cmp.Or(r.form, &request.Form{Answers: 1})
	r.form.Classify = newClassifier(outcomes, w.outcomes[op], skipped).classify
	w.load.addForm(r)
}

// addLineOutcomes is addOutcomes for all requests of a load with commands.
func (w *Workload) addLineOutcomes(requests []Line) {
	all := w.load.eachRequest()
	for i, p := range all {
		if len(requests[i].Outcomes) == 0 {
			continue
		}
		r := p.request
		w.addOutcomes(r, requests[i].Outcomes, 0)
		if slices.ContainsFunc(all, func(other pick) bool { return other.request != r && other.request.op == r.op }) {
			w.load.unbatched = true // a batch has one form for all lines of a name
		}
	}
}
