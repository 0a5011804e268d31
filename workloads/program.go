package workloads

import (
	"cmp"
	"crypto/sha1"
	"encoding/hex"
	"slices"
	"strconv"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
)

// program is a compiled operation, or one step of it: the constant bytes and the
// steps from which a stream makes its frames.
type program struct {
	write   bool
	insert  bool
	last    bool // whether it is the last step of its operation
	follows bool // whether it is not the first step of its operation
	calls   []callProgram
	form    *request.Form // nil for one command whose answer is not checked
	shared  int64         // how many key numbers the families of all steps have in common; 0 if no step needs this
	// transaction is true if MULTI and EXEC enclose the calls.
	transaction bool
}

// callProgram makes one command of a frame.
type callProgram struct {
	verb   string    // name of the command
	family int       // family of the key, or ownFamily
	head   []byte    // length of the array and name of the command; only the name if varies is true
	steps  []step    // steps outside the brackets
	group  []step    // steps inside the brackets, which are repeated at argGroup
	items  sizes     // number of repetitions, or of keys
	ttl    *lifetime // times to live for argSeconds and argMillis; nil if the command sets none
	args   int       // length of the array without the repeated steps
	each   int       // number of array elements in one repetition
	varies bool      // whether the length of the array varies
	names  bool      // whether the repeated steps write names of elements, which must all be different

	otherKeys bool // whether it names keys outside the families
}

// ownFamily stands for the family from which the operation's key is drawn.
const ownFamily = -1

// step writes one piece of a frame.
type step struct {
	kind   argKind
	family int    // for argKey: a family, or ownFamily
	word   string // for argText: the constant word
	text   []byte // for argText: the word as a bulk string
	low    uint64 // for argNumber: the smallest number; the largest is low+span
	span   uint64
	prefix string // is put before what the step writes, because that is a key outside the families
	sizes  *sizes // for argValue; nil means the sizes of the family
}

// newCall compiles a validated command. family is the index of the family that
// contains the command's keys, or ownFamily. It adds the command to reach.
func (s *Spec) newCall(m *Mix, family int, reach *Reach) callProgram {
	parsed, _ := m.call()
	otherKeys := reach.otherKeys(s, m, &parsed)
	p := callProgram{verb: parsed.form.name, family: family, args: 1, items: compileSizes(m.repeat())}
	if m.TTL != "" {
		life, _ := parseTTL(m.TTL)
		p.ttl = &life
	}
	for i, w := range parsed.form.words {
		steps := s.stepsOf(m, w)
		if slices.Contains(otherKeys, i) {
			p.otherKeys = true
			for j := range steps {
				reach.addPrefix(s, &steps[j], parsed.write)
			}
		}
		switch {
		case parsed.form.repeated(i):
			if i == parsed.form.from {
				p.steps = append(p.steps, step{kind: argGroup})
			}
			p.group = append(p.group, steps...)
			p.each += len(steps)
			p.names = p.names || w.kind == argElement
		case w.kind == argKeys:
			p.each++
			p.steps = append(p.steps, steps...)
		case w.kind == argPairs:
			p.each += 2
			p.steps = append(p.steps, steps...)
		default:
			p.args += len(steps)
			p.steps = append(p.steps, steps...)
		}
	}
	p.varies = p.each > 0
	if !p.varies {
		p.head = resp.AppendArray(p.head, p.args)
	}
	p.head = resp.AppendBulk(p.head, parsed.form.name)
	return p
}

// repeat returns, in the syntax of sizes, how often the bracketed part repeats
// or how many keys a call has.
func (m *Mix) repeat() string {
	if m.Keys > 0 {
		return strconv.Itoa(m.Keys)
	}
	return cmp.Or(m.Count, "1")
}

// stepsOf returns the steps for a word of a form. Each makes one argument.
func (s *Spec) stepsOf(m *Mix, w word) []step {
	text := func(text string) []step {
		return []step{{kind: argText, word: text, text: resp.AppendBulk(nil, text)}}
	}
	number := func(n int64) []step { return text(strconv.FormatInt(n, 10)) }
	switch w.kind {
	case argText:
		return text(w.text)
	case argKey:
		return []step{{kind: argKey, family: s.familyNumber(w.text)}}
	case argValue:
		if w.text != "" {
			return []step{{kind: argValue, sizes: new(compileSizes(w.text))}}
		}
	case argNumber:
		low, high, _ := parseSpan(w.text)
		return []step{{kind: argNumber, low: uint64(low), span: uint64(high - low)}}
	case argPX:
		if m.TTL == "" {
			return nil
		}
		return append(text("PX"), step{kind: argMillis})
	case argStart:
		return number(m.Start)
	case argEnd:
		return number(valueOr(m.End, -1))
	case argBy:
		return number(cmp.Or(m.By, 1))
	case argScript:
		sum := sha1.Sum([]byte(s.Scripts[w.text]))
		return text(hex.EncodeToString(sum[:]))
	}
	return []step{{kind: w.kind}}
}

// familyNumber returns the index of the family with the given name, or ownFamily
// if there is none.
func (s *Spec) familyNumber(name string) int {
	return slices.IndexFunc(s.Families, func(f Family) bool { return name != "" && f.Name == name })
}

// familyOr returns the family of the call's key. drawn is the family from which
// the operation's key is drawn.
func (p *callProgram) familyOr(drawn uint16) int {
	if p.family == ownFamily {
		return int(drawn)
	}
	return p.family
}

// programsOf returns the programs of a pick's operation, one for each request.
func (w *Workload) programsOf(p *pick) []program {
	programs := w.programs[p.op:]
	return programs[:1+slices.IndexFunc(programs, func(p program) bool { return p.last })]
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
