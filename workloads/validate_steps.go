package workloads

import (
	"fmt"
	"strconv"
)

// validateSteps checks an operation of several commands.
func (s *Spec) validateSteps(f *Faults, at string, m *Mix) {
	if f.overLimit(at+".steps", len(m.Steps), MaxSteps) {
		return
	}
	only := func(field string, isSet bool) {
		f.addIf(isSet, at+"."+field, "can't be combined with steps; move it into the step that it is for")
	}
	only("command", m.Command != "")
	only("insert", m.Insert)
	only("keys", m.Keys != 0)
	only("ttl", m.TTL != "")
	only("start", m.Start != 0)
	only("end", m.End != nil)
	only("by", m.By != 0)
	only("count", m.Count != "")
	only("expect", m.Expect != "")
	before := len(f.List)
	for i := range m.Steps {
		s.validateStep(f, fmt.Sprintf("%s.steps[%d]", at, i), m, i)
	}
	if m.Transaction && len(f.List) == before {
		s.validateOneSlot(f, at, m)
	}
}

func (s *Spec) validateStep(f *Faults, at string, m *Mix, i int) {
	step := m.Steps[i].mix()
	c, err := step.call()
	if err != nil {
		f.add(at+".command", "%v", err)
		return
	}
	s.validateForm(f, at, &step, &c)
	s.validateArguments(f, at, &step, &c)
	f.addIf(m.Transaction && c.form.has(argScript), at+".command", "calls a script in a transaction; do all of it in the script")
	if family := m.Steps[i].Family; family != "" {
		if n := s.familyNumber(family); n == ownFamily {
			f.add(at+".family", "%q is none of the families", family)
		} else {
			s.validateTarget(f, at+".family", &step, &c, &s.Families[n])
		}
		return
	}
	if i == 0 {
		step.Families = m.Families
		s.validateTargets(f, at, &step, &c)
		return
	}
	for _, n := range s.familiesOf(m) {
		s.validateTarget(f, at+".command", &step, &c, &s.Families[n])
	}
}

// validateOneSlot checks that the keys of a transaction share a slot.
func (s *Spec) validateOneSlot(f *Faults, at string, m *Mix) {
	_, families := m.calls(s)
	involved := s.familiesOf(m)
	for _, n := range families {
		if n != ownFamily {
			involved = append(involved, n)
		}
	}
	first := s.hashedShape(involved[0])
	for _, n := range involved[1:] {
		if n != involved[0] && (first == "" || s.hashedShape(n) != first) {
			f.add(at+".transaction", "needs all its keys in one slot, but those of families %q and %q do not share a hash tag: put the same text and number, and nothing else, into the braces of both",
				s.Families[involved[0]].Name, s.Families[n].Name)
			return
		}
	}
}

// hashedShape returns the text between the braces of a family's keys. The text
// may contain only one number: the number that all families of an operation
// share, which is the tag's or the key's own. If it contains another number,
// hashedShape returns "".
func (s *Spec) hashedShape(family int) string {
	in := &s.Families[family]
	parts, err := parseTemplate(in.Key)
	if err != nil || in.Slots != "" { // each family with slots has its own distribution over them
		return ""
	}
	parts, from, to := layOut(parts)
	shared := idField
	if in.Tags != nil {
		shared = tagField
	}
	shape := ""
	for _, p := range parts[from:max(from, to)] {
		switch {
		case p.kind == literalField:
			shape += strconv.Quote(p.text)
		case p.kind == slotField:
			shape += "slot"
		case p.kind == shared && len(in.Ranges) == 0:
			shape += fmt.Sprintf("%%%d%v", p.width, p.hex)
		default:
			return ""
		}
	}
	return shape
}
