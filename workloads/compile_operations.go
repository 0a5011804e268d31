package workloads

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
)

func (w *Workload) compileOperations() {
	// total is the weight of all requests. An operation makes one request per step.
	total := lists.SumOf(w.spec.Operations, func(m Mix) float64 { return valueOr(m.Weight, 1) * float64(m.requests()) })
	for i := range w.spec.Operations {
		m := &w.spec.Operations[i]
		share := valueOr(m.Weight, 1) / total
		first := request.Op(len(w.programs))
		w.addOperation(m, share)
		families := w.spec.familiesOf(m)
		sum := lists.SumOf(families, func(f int) float64 { return w.spec.Families[f].weight() })
		for _, f := range families {
			w.picks = append(w.picks, pick{first, uint16(f), newOpening(&w.families[f], &w.programs[first])})
			w.weights = append(w.weights, share*w.spec.Families[f].weight()/sum)
		}
	}
	w.hasForms = slices.ContainsFunc(w.programs, func(p program) bool { return p.form != nil })
	w.choice = newChoice(w.weights)
	w.ops = append(w.ops, Operation{Name: preloadName, Command: "SET", Write: true, Stamped: true, Keys: 1})
}

// addOperation adds an operation's program, or a program for each of its steps.
func (w *Workload) addOperation(m *Mix, share float64) {
	calls, families := m.calls(&w.spec)
	shared := int64(0)
	if len(m.Steps) > 0 {
		shared = w.sharedNumbers(m, families)
	}
	if m.Transaction {
		p := program{transaction: true, last: true, shared: shared, form: w.spec.newForm(calls, true)}
		op := Operation{Name: m.name(), Command: "MULTI", Weight: share}
		for i := range calls {
			w.addCall(&p, &op, &calls[i], families[i])
		}
		w.programs, w.ops = append(w.programs, p), append(w.ops, op)
		return
	}
	for i := range calls {
		p := program{last: i == len(calls)-1, follows: i > 0, shared: shared, insert: m.Insert, form: w.spec.newForm(calls[i:i+1], false)}
		op := Operation{Name: m.stepName(i), Weight: share, Insert: m.Insert}
		w.addCall(&p, &op, &calls[i], families[i])
		w.programs, w.ops = append(w.programs, p), append(w.ops, op)
	}
}

// addCall adds one command to a program.
func (w *Workload) addCall(p *program, op *Operation, m *Mix, family int) {
	parsed, _ := m.call()
	made := w.spec.newCall(m, family, &w.reach)
	p.calls = append(p.calls, made)
	p.write = p.write || parsed.write
	op.Keys += made.mostKeys()
	op.Command = cmp.Or(op.Command, parsed.form.name)
	op.Write = p.write
	op.OtherKeys = op.OtherKeys || made.otherKeys
	op.Stamped = op.Stamped || parsed.form.has(argValue, argPairs)
	op.Removes = op.Removes || parsed.removes || m.TTL != ""
	w.commands = append(w.commands, parsed.form.name)
}

// sharedNumbers returns the minimum of family.numbers over an operation's
// families. Only numbers below this minimum exist in all these families.
func (w *Workload) sharedNumbers(m *Mix, families []int) int64 {
	least := int64(MaxKeys)
	for _, i := range append(w.spec.familiesOf(m), families...) {
		if i != ownFamily {
			least = min(least, w.families[i].numbers())
		}
	}
	return least
}

// calls returns an operation's commands and the family of each.
func (m *Mix) calls(s *Spec) (calls []Mix, families []int) {
	if len(m.Steps) == 0 {
		return []Mix{*m}, []int{ownFamily}
	}
	for i := range m.Steps {
		calls = append(calls, m.Steps[i].mix())
		families = append(families, s.familyNumber(m.Steps[i].Family))
	}
	return calls, families
}

// requests returns the number of requests that one execution of the
// operation makes.
func (m *Mix) requests() int {
	if m.Transaction {
		return 1
	}
	return max(len(m.Steps), 1)
}

// preloadName is the name of the preload's operation.
const preloadName = "preload"

func (f *Family) weight() float64 { return valueOr(f.Weight, valueOr(f.Share, 1)) }

// name returns the operation's name in reports.
func (m *Mix) name() string {
	switch {
	case m.Name != "":
		return m.Name
	case len(m.Steps) > 0:
		return commandName(m.Steps[0].Command)
	}
	verb, _, _ := strings.Cut(m.Command, " ")
	return verb
}

// commandName returns the name of a command without its arguments.
func commandName(command string) string {
	name, _, _ := strings.Cut(command, " ")
	return strings.ToUpper(name)
}

// stepName returns the name of a step in reports. The step of an operation with
// one command has the operation's name.
func (m *Mix) stepName(i int) string {
	if len(m.Steps) == 0 {
		return m.name()
	}
	return cmp.Or(m.Steps[i].Name, fmt.Sprintf("%s %d %s", m.name(), i+1, commandName(m.Steps[i].Command)))
}

// familiesOf returns the indices of the families that an operation works on:
// the named families, or else all families whose keys suit the operation's
// command.
func (s *Spec) familiesOf(m *Mix) []int {
	names := m.Families
	if len(m.Steps) > 0 && m.Steps[0].Family != "" {
		names = []string{m.Steps[0].Family}
	}
	calls, _ := m.calls(s)
	c, _ := calls[0].call()
	var found []int
	for i := range s.Families {
		f := &s.Families[i]
		if len(names) > 0 && slices.Contains(names, f.Name) || len(names) == 0 && c.byDefault(f) {
			found = append(found, i)
		}
	}
	return found
}
