package workloads

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
)

// This file fills in the fields that can have only one value, given the rest of a file.

// withImpliedFields returns a copy of the spec with these fields. Its lists keep their order.
func (s *Spec) withImpliedFields() *Spec {
	out := *s
	out.Families = slices.Clone(s.Families)
	out.Operations = slices.Clone(s.Operations)
	if s.Keys == 0 && !s.usesKeyCount() {
		out.Keys = 1
	}
	if !s.mayImply() {
		return &out
	}
	if out.hasFixedKeys() {
		out.Keys = int64(len(out.Families))
	}
	for i := range out.Families {
		if f := &out.Families[i]; f.Elements == "0" && f.Preload == nil { // a server holds no empty collection
			f.Elements = ""
			f.Preload = new(false)
		}
	}
	for i := range out.Operations {
		m := &out.Operations[i]
		m.Steps = slices.Clone(m.Steps)
		m.Command = inCapitals(m.Command)
		out.implyType(m, m.Command, "")
		out.implyCounters(m, &m.Command, "")
		for j := range m.Steps {
			m.Steps[j].Command = inCapitals(m.Steps[j].Command)
			out.implyType(m, m.Steps[j].Command, m.Steps[j].Family)
			out.implyCounters(m, &m.Steps[j].Command, m.Steps[j].Family)
		}
	}
	for i := range out.Operations {
		out.implyKeys(&out.Operations[i])
	}
	return &out
}

// mayImply reports whether the spec has families and operations, and few enough to look into.
func (s *Spec) mayImply() bool {
	return s.Commands == nil && len(s.Families) <= MaxFamilies && len(s.Operations) <= MaxOperations &&
		!slices.ContainsFunc(s.Operations, func(m Mix) bool { return len(m.Steps) > MaxSteps })
}

// inCapitals returns the usual spelling of a command that is given by its name. A form stays as it is.
func inCapitals(command string) string {
	name := strings.ToUpper(command)
	if _, known := commands[name]; known {
		return name
	}
	return command
}

// namedFamilies returns the families that the file names for a command of m. family is that of
// the command's step, or "".
func (m *Mix) namedFamilies(family string) []string {
	if len(m.Steps) > 0 && cmp.Or(family, m.Steps[0].Family) != "" {
		return []string{cmp.Or(family, m.Steps[0].Family)}
	}
	return m.Families
}

// implyType makes bitmaps or HyperLogLogs of the families without a type on which a command of m
// needs them. Redis stores both as strings, so users seldom think of a type.
func (s *Spec) implyType(m *Mix, command, family string) {
	c, err := (&Mix{Command: command}).call()
	kind, bare := commands[c.form.name].on, command == c.form.name
	if err != nil || !(kind == HyperLogLog || kind == Bitmap && bare) {
		return
	}
	names := m.namedFamilies(family)
	var typed []string
	var untyped []*Family
	for i := range s.Families {
		switch f := &s.Families[i]; {
		case len(names) > 0 && !slices.Contains(names, f.Name):
		case f.Type == kind:
			typed = append(typed, f.Name)
		case f.Type == "" && f.Shapes == "" && !f.Counter:
			untyped = append(untyped, f)
		}
	}
	if len(names) == 0 && (len(typed) > 0 || len(untyped) > 1) { // among several, the file must say which
		untyped = nil
	}
	for _, f := range untyped {
		// Without elements, a written-out command is valid for strings. These stay strings if the
		// preload leaves them out, or if the file uses them as such, as a fitted one may.
		if bare || c.form.has(argElement) || (lists.ValueOr(f.Preload, true) && !s.StartEmpty && !s.namedAsStrings(f)) {
			f.Type = kind
			typed = append(typed, f.Name)
		}
	}
	if len(names) == 0 && !bare && (len(m.Steps) == 0 || command == m.Steps[0].Command) {
		m.Families = typed
	}
}

// namedAsStrings reports whether an operation names a family for a command on strings.
func (s *Spec) namedAsStrings(f *Family) bool {
	return slices.ContainsFunc(s.Operations, func(m Mix) bool {
		return slices.ContainsFunc(m.asSteps(), func(step Step) bool {
			return commands[commandName(step.Command)].on == String && slices.Contains(m.namedFamilies(step.Family), f.Name)
		})
	})
}

// countInOwnField is HINCRBY for hashes whose other fields hold no integers.
const countInOwnField = "HINCRBY {key} count {by}"

// implyCounters gives integers to the families in which a command of m counts, unless they
// have a size for their values. family is that of the command's step, or "".
func (s *Spec) implyCounters(m *Mix, command *string, family string) {
	c, err := (&Mix{Command: *command}).call()
	if err != nil || !c.needsCounters() {
		return
	}
	names := m.namedFamilies(family)
	var targets []*Family
	for i := range s.Families {
		if f := &s.Families[i]; c.suits(f) && (len(names) == 0 || slices.Contains(names, f.Name)) {
			targets = append(targets, f)
		}
	}
	if len(names) == 0 && len(targets) > 1 { // the file must say which
		return
	}
	for _, f := range targets {
		sized := f.ValueSize != "" || (len(names) == 0 && s.ValueSize != "")
		switch {
		case f.Counter || f.Shapes != "":
		case !sized:
			f.Counter = true
		case *command == "HINCRBY":
			*command = countInOwnField
		}
	}
}

// needsCounters reports whether the command counts in the values that the preload writes.
// A form may count in a field of its own instead.
func (c *call) needsCounters() bool { return c.counter && (c.on != Hash || c.form.has(argElement)) }

// implyKeys completes an operation that may have several keys. Without a common hash tag,
// they are in any slot.
func (s *Spec) implyKeys(m *Mix) {
	c, err := m.call()
	if err != nil || !c.form.has(argKeys, argPairs) {
		return
	}
	if keys, err := strconv.Atoi(m.Count); err == nil && c.many && m.Keys == 0 {
		m.Keys = keys
		m.Count = ""
	}
	m.AnySlot = m.AnySlot || slices.ContainsFunc(s.familiesOf(m), func(n int) bool { return !s.Families[n].tagInOneSlot() })
}
