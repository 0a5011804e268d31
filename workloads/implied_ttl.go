package workloads

import (
	"cmp"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/keyspec"
)

// This file gives a time to live to the commands that do not state one: that of their
// operation, or else that of their family.

// noTTL is the ttl of an operation or a step that does without that of its family.
const noTTL = "none"

// ttl returns the time to live of a command that is written out, or "".
func (m *Mix) ttl() string {
	if m.TTL == noTTL {
		return ""
	}
	return m.TTL
}

// writeTTL returns the time to live that writes give the family's keys, or "". The ttl of
// shapes is only for the preload. A ttl that is wrong is reported once, for the family.
func (f *Family) writeTTL() string {
	if _, err := parseTTL(f.TTL); err != nil || f.Shapes != "" || f.kind() == Channel {
		return ""
	}
	return f.TTL
}

// splitByTTL returns an operation for each time to live that m gets from its families.
// Together, they have its weight.
func (s *Spec) splitByTTL(m Mix) []Mix {
	var groups [][]Family
	total := 0.0
	for _, n := range s.familiesOf(&m) {
		f := s.Families[n]
		if f.weight() == 0 {
			continue
		}
		total += f.weight()
		i := slices.IndexFunc(groups, func(g []Family) bool { return g[0].writeTTL() == f.writeTTL() })
		if i < 0 {
			i = len(groups)
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], f)
	}
	unknown := slices.ContainsFunc(m.Families, func(name string) bool { return s.familyNumber(name) == ownFamily })
	if len(groups) < 2 || unknown || m.TTL != "" || !m.lacksTTL() {
		return []Mix{m}
	}
	return lists.Map(groups, func(group []Family) Mix {
		part := m
		part.Families = lists.Map(group, func(f Family) string { return f.Name })
		part.Weight = new(lists.ValueOr(m.Weight, 1) * lists.SumOf(group, func(f Family) float64 { return f.weight() }) / total)
		if m.Name != "" {
			part.Name += " " + group[0].Name
		}
		return part
	})
}

// lacksTTL reports whether a command of the operation would use the ttl of the drawn key's family.
func (m *Mix) lacksTTL() bool {
	return slices.ContainsFunc(m.asSteps(), func(step Step) bool {
		c, err := new(step.mix()).call()
		return err == nil && step.TTL == "" && step.Family == "" && (c.takesTTL() || (c.createsKey() && !c.statesTTL()))
	})
}

// asSteps returns a copy of the operation's steps, or its one command as a step.
func (m *Mix) asSteps() []Step {
	if len(m.Steps) > 0 {
		return slices.Clone(m.Steps)
	}
	only := Step{
		Command: m.Command, Keys: m.Keys, TTL: m.TTL, Start: m.Start, End: m.End, By: m.By,
		Count: m.Count, Expect: m.Expect, Misses: m.Misses,
	}
	if len(m.Outcomes) > 0 {
		only.Outcomes = new(m.Outcomes)
	}
	return []Step{only}
}

// withTTLs returns an operation in which each command has its time to live. A write that
// has no argument for one gets an EXPIRE, unless another step sets the life of its key.
func (s *Spec) withTTLs(m Mix) Mix {
	drawn := ownFamily
	for _, n := range s.familiesOf(&m) {
		if s.Families[n].weight() > 0 { // splitByTTL has left only those with the same ttl
			drawn = n
		}
	}
	if drawn == ownFamily {
		return m
	}
	steps := m.asSteps()
	expires := make([]Step, len(s.Families)) // for the key of each family
	settled := make([]bool, len(s.Families)) // a step sets the life of that key
	used := false
	for i := range steps {
		step := &steps[i]
		c, err := new(step.mix()).call()
		if err != nil {
			return m
		}
		name := cmp.Or(c.form.keyFamily(), step.Family)
		n := s.familyNumber(name)
		if n == ownFamily {
			n = drawn
		}
		ttl := cmp.Or(step.TTL, m.TTL, s.Families[n].writeTTL())
		switch {
		case ttl == "" || ttl == noTTL:
		case c.takesTTL():
			step.TTL = ttl
			settled[n], used = true, true
		case c.statesTTL():
			settled[n] = true
		case c.form.name == "SET":
			step.Command += " {px}"
			step.TTL = ttl
			settled[n], used = true, true
		case c.createsKey() && !c.form.has(argKeys, argPairs):
			step.TTL = ""
			expires[n] = expireStep(name, ttl)
			used = true
		}
	}
	for n, expire := range expires {
		if expire.Command != "" && !settled[n] {
			steps = append(steps, expire)
		}
	}
	switch {
	case !used: // a ttl that no command uses stays, and is refused
	case len(m.Steps) > 0:
		m.Steps = steps
		if m.TTL != noTTL {
			m.TTL = ""
		}
	case len(steps) == 1:
		m.Command = steps[0].Command
		m.TTL = steps[0].TTL
	default: // in a transaction, so that no key is left without its time to live, and the weight stays one of requests
		return Mix{
			Name:   cmp.Or(m.Name, commandName(m.Command)+"+"+steps[1].Command),
			Weight: m.Weight, Families: m.Families, Insert: m.Insert, Recent: m.Recent, Steps: steps, Transaction: true,
		}
	}
	return m
}

// expireStep returns the step that gives the key of a family a time to live.
func expireStep(family, ttl string) Step {
	if life, _ := parseTTL(ttl); !life.wholeSeconds() {
		return Step{Command: "PEXPIRE", Family: family, TTL: ttl}
	}
	return Step{Command: "EXPIRE", Family: family, TTL: ttl}
}

// keyFamily returns the family that the form's first key names, as in {key:cart}, or "".
func (f *form) keyFamily() string {
	if i := slices.IndexFunc(f.words, func(w word) bool { return w.kind == argKey }); i >= 0 {
		return f.words[i].text
	}
	return ""
}

// takesTTL reports whether the command has a placeholder for a time to live.
func (c *call) takesTTL() bool { return c.form.has(argSeconds, argMillis, argPX) }

// createsKey reports whether the command is known to create a key that is missing.
func (c *call) createsKey() bool {
	known := keyspec.Named(c.form.name)
	return known != nil && known.Makes()
}

// statesTTL reports whether the command's own words decide the life of its key.
func (c *call) statesTTL() bool {
	if c.form.name == "SET" || c.form.name == "GETEX" {
		options := []string{"EX", "PX", "EXAT", "PXAT", "KEEPTTL", "PERSIST"}
		return slices.ContainsFunc(c.form.words, func(w word) bool {
			return w.kind == argText && slices.Contains(options, strings.ToUpper(w.text))
		})
	}
	return slices.Contains([]string{"SETEX", "PSETEX", "EXPIRE", "PEXPIRE", "EXPIREAT", "PEXPIREAT", "PERSIST"}, c.form.name)
}

// validateFamilyTTL checks the ttl of a family.
func validateFamilyTTL(f *Faults, at string, in *Family) {
	_, err := parseTTL(in.TTL)
	f.addError(at+".ttl", err)
	f.addIf(in.TTL != "" && in.kind() == Channel, at+".ttl", "has no meaning for a channel; leave it out")
}
