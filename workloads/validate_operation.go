package workloads

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/keyspec"
)

func (s *Spec) validateOperations(f *Faults) {
	requests := 0
	for i := range s.Operations {
		requests += s.Operations[i].requests()
	}
	switch {
	case len(s.Operations) == 0:
		f.add("operations", "is empty; add at least one command, such as - {command: GET}")
		return
	case requests > MaxOperations:
		f.add("operations", "make %d kinds of requests, the limit is %d", requests, MaxOperations)
		return
	}
	sum := 0.0
	names := map[string]bool{preloadName: true}
	for i := range s.Operations {
		m := &s.Operations[i]
		at := fmt.Sprintf("operations[%d]", i)
		validateWeight(f, at+".weight", m.Weight)
		sum += lists.ValueOr(m.Weight, 1)
		for step := range m.requests() {
			name := m.name()
			if !m.Transaction {
				name = m.stepName(step)
			}
			f.addIf(names[name], at+".name", "%q is already used; give the operation another name", name)
			names[name] = true
		}
		s.validateOperation(f, at, m)
		validateOperationOutcomes(f, at, m)
	}
	f.addIf(sum == 0, "operations", "have a total weight of 0; give one of them a weight")
}

// validateOperation checks the command of an operation, or its steps.
func (s *Spec) validateOperation(f *Faults, at string, m *Mix) {
	f.addIf(m.Recent < 0 || m.Recent > maxRecent, at+".recent", "is %d; want how many writes ago the key was written, from 1 to %d", m.Recent, maxRecent)
	f.addIf(m.Recent > 0 && m.Insert, at+".recent", "uses a key that was written before, but insert makes a new one; leave one of them out")
	if len(m.Steps) > 0 {
		s.validateSteps(f, at, m)
		return
	}
	f.addIf(m.Transaction, at+".transaction", "applies only to several commands; write them as steps: [{command: …}, …]")
	f.addIf(m.Iteration, at+".iteration", "applies only to steps; write the commands as steps: [{command: …}, …]")
	if m.Command == "" {
		f.add(at+".command", "is missing; write a command, or steps")
		return
	}
	c, err := m.call()
	if err != nil {
		f.add(at+".command", "%v", err)
		return
	}
	s.validateForm(f, at, m, &c)
	s.validateArguments(f, at, m, &c)
	s.validateTargets(f, at, m, &c)
}

// validateForm checks the names that the placeholders of a command refer to.
func (s *Spec) validateForm(f *Faults, at string, m *Mix, c *call) {
	for i, w := range c.form.words {
		switch w.kind {
		case argKey:
			if w.text == "" || s.familyNumber(w.text) != ownFamily {
				break
			}
			if problem := wordOfOtherSyntax("{key:" + w.text + "}"); problem != "" {
				f.add(at+".command", "has {key:%s}; %s", clip(w.text), problem)
			} else {
				f.add(at+".command", "{key:%s} does not name a known family", clip(w.text))
			}
		case argValue:
			if _, err := parseSizes(w.text); w.text != "" && err != nil {
				f.add(at+".command", "{value:%s}: %v", clip(w.text), err)
			}
		case argNumber:
			if _, _, err := parseSpan(w.text); err != nil {
				f.add(at+".command", "{number:%s}: %v", clip(w.text), err)
			}
		case argScript:
			if _, known := s.Scripts[w.text]; !known {
				f.add(at+".command", "{script:%s} does not name a known script; define it under scripts", clip(w.text))
			}
			f.addIf(i != 0 || c.form.name != "EVALSHA" && c.form.name != "EVALSHA_RO", at+".command", "{script:%s} is not where the command takes a script; write EVALSHA {script:%s} 1 {key}", clip(w.text), clip(w.text))
		}
		f.addIf((w.kind == argKeys || w.kind == argPairs || w.kind == argKey && w.text == "") && c.form.repeated(i), at+".command", "has a key inside the repeated [...] part; to send several keys with the same tag, use {keys} without brackets")
	}
	f.addIf(c.form.to > 0 && c.form.has(argKeys, argPairs), at+".command", "has both brackets and {keys}; count can apply to only one of them")
	if strings.HasPrefix(c.form.name, "EVALSHA") {
		validateScriptCall(f, at, c)
	}
	s.validateKeyOrder(f, at, c)
}

// validateScriptCall checks that EVALSHA has its keys in the right position.
func validateScriptCall(f *Faults, at string, c *call) {
	words := c.form.words
	f.addIf(len(words) < 3 || words[0].kind != argScript || words[2].kind != argKey && words[2].kind != argKeys, at+".command", "is not a valid script call; write EVALSHA {script:NAME} 1 {key} and its arguments, or {count} {keys}")
}

// validateKeyOrder checks that a key comes before the value that is made for it.
func (s *Spec) validateKeyOrder(f *Faults, at string, c *call) {
	for _, w := range c.form.words {
		switch w.kind {
		case argKey, argKeys, argPairs:
			return
		case argValue:
			f.add(at+".command", "has {value} before its key; values carry a stamp of the key, so the key must come first")
			return
		}
	}
}

// validateArguments checks the operation's own fields.
func (s *Spec) validateArguments(f *Faults, at string, m *Mix, c *call) {
	name := c.form.name
	only := func(field string, isSet, has bool) {
		f.addIf(isSet && !has, at+"."+field, "is not an argument of %s; leave it out", name)
	}
	only("keys", m.Keys != 0, c.many)
	only("count", m.Count != "", c.form.repeats() && !c.many)
	f.addIf(m.ttl() != "" && !c.takesTTL(), at+".ttl", "is not an argument of %s; give it to the family, whose keys then expire", name)
	only("start", m.Start != 0, c.form.has(argStart))
	only("end", m.End != nil, c.form.has(argEnd))
	only("by", m.By != 0, c.form.has(argBy))
	only("any_slot", m.AnySlot, c.form.has(argKeys, argPairs))
	// A run could not remove a missing key that a command has created.
	only("misses", m.Misses != 0, !c.write || slices.Contains([]string{"DEL", "UNLINK", "GETDEL", "GETEX"}, name) || keyspec.Of(name).Change == keyspec.Pops)
	f.addIf(!(m.Misses >= 0 && m.Misses <= 1), at+".misses", "is %v; want a share from 0 to 1", m.Misses)
	f.addIf(c.many && (m.Keys < 1 || m.Keys > MaxKeysPerCall), at+".keys", "is %d; want the number of keys in one %s, from 1 to %d", m.Keys, name, MaxKeysPerCall)
	if m.Count != "" && !c.many {
		most := MaxElements
		if c.form.has(argKeys, argPairs) {
			most = MaxKeysPerCall
		}
		validateAmount(f, at+".count", m.Count, most)
	}
	f.addIf(m.Start < 0 && name == "SETRANGE", at+".start", "is %d; SETRANGE needs an offset of 0 or more", m.Start)
	life, err := parseTTL(m.ttl())
	switch {
	case err != nil:
		f.add(at+".ttl", "%v", err)
	case m.ttl() == "" && (c.ttl || c.form.has(argSeconds, argMillis)):
		f.add(at+".ttl", `is missing; %s needs one, such as "60s", here or in its family`, name)
	case c.form.has(argSeconds) && !life.wholeSeconds():
		f.add(at+".ttl", "%q: %s takes whole seconds", m.TTL, name)
	}
	f.addIf(m.Insert && (m.Command == "MSET" || !c.write || c.removes || !c.form.has(argKey)), at+".insert", "can't be done by %s; SET, SETEX, PSETEX, SETNX, HSET, RPUSH, SADD, ZADD and similar commands can insert", name)
}

// validateTargets checks that the operation has families, and that its command
// works on them.
func (s *Spec) validateTargets(f *Faults, at string, m *Mix, c *call) {
	for i, name := range m.Families {
		f.addIf(s.familyNumber(name) == ownFamily, fmt.Sprintf("%s.families[%d]", at, i), "%q is not a known family", name)
	}
	targets := s.familiesOf(m)
	sum := 0.0
	for _, i := range targets {
		in := &s.Families[i]
		sum += in.weight()
		s.validateTarget(f, at+".families", m, c, in)
		parts, _ := parseTemplate(in.Key)
		fixedKeys := in.Tags != nil && in.Tags.Exponent > 0 || in.Slots != "" || !namesEveryKey(parts)
		f.addIf(m.Insert && fixedKeys, at+".insert", "keeps adding keys, but family %q has a fixed number of keys: it has tags of unequal size, or slots, or no %%d in its key; list a different family in families", in.Name)
	}
	if len(targets) == 0 || sum == 0 {
		hint := "add a family of type " + string(c.on)
		if c.on == anyType || c.on == String {
			hint = "add a family of strings"
		}
		if c.needsCounters() {
			hint = "name the family of the counters in families"
		}
		f.add(at+".families", "%s has no suitable family with a weight above 0; %s", c.form.name, hint)
	}
}

// validateTarget checks that a command works on a family.
func (s *Spec) validateTarget(f *Faults, at string, m *Mix, c *call, in *Family) {
	name := c.form.name
	switch {
	case !c.suits(in) && !(c.on == String && (in.kind() == Bitmap || in.kind() == HyperLogLog)) && !(c.on == Bitmap && in.kind() == String && m.Command != name):
		f.add(at, "%s works on type %s, but family %q is of type %s; choose another family", name, c.on, in.Name, in.kind())
	case c.needsCounters() && !in.Counter && (in.Shapes == "" || m.Command == name):
		f.add(at, "%s needs integers; add counter: true to family %q in place of its sizes, or choose another family", name, in.Name)
	case c.text && in.Counter:
		f.add(at, "%s would corrupt the integers of family %q; choose another family", name, in.Name)
	}
	f.addIf((in.kind() == String || in.kind() == Channel) && c.form.has(argElement, argScore, argLow, argHigh, argIndex), at,
		"%s draws an element, but family %q has none; use a collection type, such as %s", name, in.Name, c.collectionType())
	f.addIf((in.kind() == List || in.kind() == Bitmap) && c.form.has(argElement), at, "%s draws the name of an element, but the elements of a %s have no names; use {index} instead", name, in.kind())
	f.addIf(in.Shapes == "" && c.form.has(argLength), at, "%s uses {length}, but family %q has no shapes; write a number instead", name, in.Name)
	if m.Misses > 0 {
		parts, _ := parseTemplate(in.Key)
		f.addIf(in.Slots == "" && !namesEveryKey(parts), at, "%s has misses, but family %q has no further names; put %%d into its key", name, in.Name)
	}
	if c.form.has(argKeys, argPairs) {
		s.validateMany(f, at, m, c, in)
		f.addIf(c.createsKey() && !c.takesTTL() && m.TTL == "" && in.writeTTL() != "", at,
			"%s cannot give its keys the ttl of family %q; use SET, or add ttl: none to the operation", name, in.Name)
	}
	if !c.form.has(argValue, argPairs) {
		return
	}
	sizes, err := parseSizes(s.valueSize(in))
	count, errCount := parseSizes(m.repeat())
	if err == nil && errCount == nil && count.high*sizes.high > MaxCallBytes && !in.Counter {
		field := ".count"
		if c.many {
			field = ".keys"
		}
		f.add(strings.TrimSuffix(at, ".families")+field, "is %s, with values of up to %d bytes in family %q; the values of one call may total at most %d bytes",
			m.repeat(), sizes.high, in.Name, MaxCallBytes)
	}
}

// tagInOneSlot reports whether the keys of one tag share a slot or, without tags, all keys.
func (f *Family) tagInOneSlot() bool {
	parts, err := parseTemplate(f.Key)
	if err != nil || f.Slots != "" { // another check reports the error
		return true
	}
	parts, from, to := layOut(parts)
	varies := func(p part) bool { return p.kind != literalField && p.kind != slotField && p.kind != tagField }
	return to > 0 && !slices.ContainsFunc(parts[from:to], varies)
}

// validateMany checks that the keys of one call share a slot.
func (s *Spec) validateMany(f *Faults, at string, m *Mix, c *call, in *Family) {
	f.addIf(!m.AnySlot && !in.tagInOneSlot(), at, "the keys of one %s must share a slot, but those of family %q do not: add tags to the family, and put only %%[tag]d inside the braces of its key", c.form.name, in.Name)
	inserted := slices.ContainsFunc(s.Operations, func(other Mix) bool {
		return other.Insert && slices.ContainsFunc(s.familiesOf(&other), func(i int) bool { return s.Families[i].Name == in.Name })
	})
	f.addIf(inserted && (in.Tags == nil || s.popularity(in).Kind == Latest), at, "%s needs a fixed set of keys, but other operations insert into family %q", c.form.name, in.Name)
}

// validateSteps checks an operation of several commands.
func (s *Spec) validateSteps(f *Faults, at string, m *Mix) {
	if f.overLimit(at+".steps", len(m.Steps), MaxSteps) {
		return
	}
	only := func(field string, isSet bool) {
		f.addIf(isSet, at+"."+field, "can't be combined with steps; move it into the step that it applies to")
	}
	only("command", m.Command != "")
	only("keys", m.Keys != 0)
	only("ttl", m.ttl() != "")
	ofOthers := slices.ContainsFunc(m.Steps[1:], func(step Step) bool { return step.Family != "" && step.Family != m.Steps[0].Family })
	f.addIf(m.Insert && ofOthers, at+".insert", "makes a new key in one family, but the steps have several; make them separate operations")
	only("start", m.Start != 0)
	only("end", m.End != nil)
	only("by", m.By != 0)
	only("count", m.Count != "")
	only("expect", m.Expect != "")
	only("outcomes", len(m.Outcomes) > 0)
	only("misses", m.Misses != 0)
	f.addIf(m.AnySlot, at+".any_slot", "can't be combined with steps")
	f.addIf(m.Iteration && m.Transaction, at+".iteration", "can't be combined with transaction; "+
		"only in a workload with commands can a step be a transaction")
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
	if m.TTL == noTTL {
		step.TTL = cmp.Or(step.TTL, noTTL)
	}
	step.Insert = m.Insert && i == 0
	c, err := step.call()
	if err != nil {
		f.add(at+".command", "%v", err)
		return
	}
	s.validateForm(f, at, &step, &c)
	s.validateArguments(f, at, &step, &c)
	if m.Iteration {
		validateExpect(f, at+".expect", step.Expect)
	}
	f.addIf(m.Transaction && c.form.has(argScript), at+".command", "calls a script in a transaction; move the other commands into the script instead")
	f.addIf(m.Transaction && len(m.Steps) > 1 && step.Misses > 0, at+".misses", "may put the keys of a transaction into different slots; leave it out")
	if family := m.Steps[i].Family; family != "" {
		if n := s.familyNumber(family); n == ownFamily {
			f.add(at+".family", "%q is not a known family", family)
		} else if step.Insert {
			step.Families = []string{family}
			s.validateTargets(f, at, &step, &c)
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
// may contain only one number: the one that all families of an operation share
// (the tag's number, or the key's if there are no tags). If it contains another
// number, hashedShape returns "".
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

// collectionType returns an example of a type with elements, for a command that draws one.
func (c *call) collectionType() Type {
	if on := commands[c.form.name].on; on != anyType && on != String && on != Channel {
		return on
	}
	return "hash or list"
}
