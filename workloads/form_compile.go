package workloads

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
)

// compileOperations compiles the load of a workload with families.
func (w *Workload) compileOperations() {
	w.load = &program{clientRules: clientRules{streams: int64(w.streams), seed: w.seed}, cursors: len(w.families)}
	// total is the weight of all requests. An operation makes one request per step.
	total := lists.SumOf(w.spec.Operations, func(m Mix) float64 { return lists.ValueOr(m.Weight, 1) * float64(m.requests()) })
	for i := range w.spec.Operations {
		m := &w.spec.Operations[i]
		share := lists.ValueOr(m.Weight, 1) / total
		families := w.spec.familiesOf(m)
		calls, ofCalls := m.calls(&w.spec)
		if leader := w.leader(families[0], ofCalls); len(families) == 1 && leader != families[0] {
			for j := range ofCalls {
				if ofCalls[j] == ownFamily {
					ofCalls[j] = families[0]
				}
			}
			first := w.addOperation(m, share, calls, ofCalls)
			w.load.picks = append(w.load.picks, newPick(first, &w.families[leader], share))
			continue
		}
		first := w.addOperation(m, share, calls, ofCalls)
		sum := lists.SumOf(families, func(f int) float64 { return w.spec.Families[f].weight() })
		for _, f := range families {
			w.load.picks = append(w.load.picks, newPick(first, &w.families[f], share*w.spec.Families[f].weight()/sum))
		}
	}
	for _, p := range w.load.picks {
		if hot := p.family.hot; hot != nil {
			hot.weights[writeIndex(p.request.write)] += p.share
		}
	}
	w.load.linkRecent()
	for i := range w.load.picks {
		p := &w.load.picks[i]
		p.onlyPopularity = p.drawsOnlyByPopularity()
	}
	w.load.choice = newChoice(lists.Map(w.load.picks, func(p pick) float64 { return p.share }))
	w.ops = append(w.ops, Operation{Name: preloadName, Command: "SET", Write: true, Stamped: true, Keys: 1})
}

// addOperation adds an operation's request, or a request for each of its steps. It
// returns the first one.
func (w *Workload) addOperation(m *Mix, share float64, calls []Mix, families []int) (first *requestProgram) {
	shared := int64(0)
	if len(m.Steps) > 0 && !m.Insert { // the number of a new key is beyond all others
		shared = w.sharedNumbers(m, families)
	}
	if m.Transaction {
		first = &requestProgram{transaction: true, shared: shared, insert: m.Insert, recent: int64(m.Recent)}
		w.addRequest(first, Operation{Name: m.name(), Command: "MULTI", Weight: share, Insert: m.Insert}, calls, families)
		return first
	}
	link := &first
	for i := range calls {
		r := &requestProgram{follows: i > 0, shared: shared, insert: m.Insert, recent: int64(m.Recent)}
		op := Operation{Name: m.stepName(i), Weight: share, Insert: m.Insert}
		if m.Iteration {
			calls[i].Expect = "" // the iteration checks it, by its own rules
		} else {
			op.Continues = i < len(calls)-1
		}
		w.addRequest(r, op, calls[i:i+1], families[i:i+1])
		*link = r
		link = &r.next
	}
	if m.Iteration {
		w.makeIteration(w.load, m.name(), first, lists.Map(m.Steps, func(s Step) string { return s.Expect }))
	}
	return first
}

// addRequest compiles the commands of a request, and adds it to the load as an
// operation of the reports.
func (w *Workload) addRequest(r *requestProgram, op Operation, calls []Mix, families []int) {
	for i := range calls {
		m := &calls[i]
		parsed, _ := m.call()
		c := w.compileForm(m, &parsed)
		c.family = w.familyAt(families[i])
		r.calls = append(r.calls, c)
		r.write = r.write || parsed.write
		op.Keys += c.keys
		op.Command = cmp.Or(op.Command, c.verb)
		op.OtherKeys = op.OtherKeys || c.otherKeys
		op.Stamped = op.Stamped || parsed.form.has(argValue, argPairs)
		op.Removes = op.Removes || parsed.removes || m.ttl() != ""
	}
	op.Write = r.write
	r.op = request.Op(len(w.ops))
	r.form = w.spec.newForm(calls, r.transaction)
	w.load.add(r)
	for i := range calls {
		w.addOutcomes(r, calls[i].Outcomes, i)
	}
	w.ops = append(w.ops, op)
	w.effects = append(w.effects, formEffects(r))
}

// compileForm compiles a validated command, and adds it to the reach.
func (w *Workload) compileForm(m *Mix, parsed *call) *callProgram {
	otherKeys := w.reach.otherKeys(&w.spec, m, parsed)
	var ttl *lifetime
	if m.ttl() != "" {
		life, _ := parseTTL(m.TTL)
		ttl = &life
	}
	var steps []step
	for i, word := range parsed.form.words {
		own := w.stepsOf(m, word, ttl)
		if slices.Contains(otherKeys, i) {
			for j := range own {
				w.reach.addPrefix(&w.spec, &own[j], parsed.write)
			}
		}
		switch {
		case !parsed.form.repeated(i):
			steps = append(steps, own...)
		case i == parsed.form.from:
			steps = append(steps, step{kind: argGroup, parts: own})
		default:
			group := &steps[len(steps)-1]
			group.parts = append(group.parts, own...)
		}
	}
	c := newCall(parsed.form.name, steps...)
	c.items = compileSizes(m.repeat())
	c.ttl = ttl
	c.misses = m.Misses
	c.anySlot = m.AnySlot
	c.keys = c.mostKeys()
	c.otherKeys = len(otherKeys) > 0
	if readsValues(c.verb) {
		c.replyValues = max(1, c.items.mean())
	}
	return c
}

// stepsOf returns the steps for a word of a form. Each makes one argument.
func (w *Workload) stepsOf(m *Mix, word word, ttl *lifetime) []step {
	number := func(n int64) []step { return []step{textStep(strconv.FormatInt(n, 10))} }
	switch word.kind {
	case argText:
		return []step{textStep(word.text)}
	case argKey:
		return []step{{kind: argKey, family: w.familyAt(w.spec.familyNumber(word.text))}}
	case argValue:
		if word.text != "" {
			return []step{{kind: argValue, sizes: new(compileSizes(word.text))}}
		}
	case argNumber:
		low, high, _ := parseSpan(word.text)
		return []step{{kind: argNumber, low: uint64(low), span: uint64(high - low)}}
	case argSeconds, argMillis:
		return []step{{kind: word.kind, ttl: ttl}}
	case argPX:
		if ttl == nil {
			return nil
		}
		return []step{textStep("PX"), {kind: argMillis, ttl: ttl}}
	case argStart:
		return number(m.Start)
	case argEnd:
		return number(lists.ValueOr(m.End, -1))
	case argBy:
		return number(cmp.Or(m.By, 1))
	case argScript:
		return []step{textStep(scriptDigest(w.spec.Scripts[word.text]))}
	}
	return []step{{kind: word.kind}}
}

// repeat returns, in the syntax of sizes, how often the bracketed part repeats
// or how many keys a call has.
func (m *Mix) repeat() string {
	if m.Keys > 0 {
		return strconv.Itoa(m.Keys)
	}
	return cmp.Or(m.Count, "1")
}

// mostKeys returns the largest number of keys in a call.
func (p *callProgram) mostKeys() (keys int) {
	for _, step := range p.steps {
		switch step.kind {
		case argKey:
			keys++
		case argKeys, argPairs:
			keys += p.items.high
		}
	}
	return keys
}

// ownFamily stands for the family from which the operation's key is drawn.
const ownFamily = -1

// familyNumber returns the index of the family with the given name, or ownFamily
// if there is none.
func (s *Spec) familyNumber(name string) int {
	return slices.IndexFunc(s.Families, func(f Family) bool { return name != "" && f.Name == name })
}

// familyAt returns the family with an index, or nil for ownFamily.
func (w *Workload) familyAt(index int) *family {
	if index == ownFamily {
		return nil
	}
	return &w.families[index]
}

// sharedNumbers returns the minimum of family.numbers over an operation's
// families. Only numbers below this minimum exist in all these families.
func (w *Workload) sharedNumbers(m *Mix, families []int) int64 {
	least := int64(MaxKeys)
	for _, i := range append(w.spec.familiesOf(m), families...) {
		if i != ownFamily && !w.families[i].apart {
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

func (f *Family) weight() float64 { return lists.ValueOr(f.Weight, lists.ValueOr(f.Share, 1)) }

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
// command. Other commands than those that count use counters only if there is nothing else.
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
	if len(found) > 0 || len(names) > 0 || c.needsCounters() {
		return found
	}
	for i := range s.Families {
		if c.suits(&s.Families[i]) {
			found = append(found, i)
		}
	}
	return found
}
