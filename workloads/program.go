package workloads

import (
	"cmp"
	"iter"
	"slices"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
)

// program is a compiled load, or a compiled stage of a preload. Both syntaxes
// compile to it; doc.go shows how. It never changes, so all streams share it.
type program struct {
	requests []*requestProgram
	picks    []pick // what a stream chooses from
	choice   choice // draws an index of picks
	cursors  int    // number of cursors that a stream needs

	unbatched bool                           // it has a transaction, a script or an iteration, which a request.Batch cannot hold
	iterates  bool                           // it has an iteration
	checks    *[request.MaxOps]*request.Form // the other forms, as in request.Batch

	clientRules
	keyspace *keyspace // the keys of command lines; nil if the keys belong to families
	named    namedKeys // of command lines
	stage    stageSize // zero for the load
	clock    Clock     // nil unless a command line reads it
}

// clientRules says how the streams of a program differ from each other. Commands
// explains the fields.
type clientRules struct {
	streams   int64
	seed      uint64 // of the workload and of the program together
	inTurn    bool
	alike     bool
	blocks    bool
	sizeByKey bool
	memtier   bool
	slotEvery uint64
	counters  *counters // nil: each line has its own sequence of keys
}

// pick is a way to begin an operation: its first request, and the family of its keys.
type pick struct {
	request *requestProgram
	family  *family
	opening opening // beginning of the request's frames
	share   float64 // number of times that it is chosen, for each request of the program
	times   int64   // with inTurn: how often it is chosen in a row
	clients int     // number of streams that choose only this pick
	recentRole

	onlyPopularity bool // the result of drawsOnlyByPopularity; false for a command line
}

// requestProgram makes the frames of one kind of request.
type requestProgram struct {
	op          request.Op
	calls       []*callProgram
	transaction bool          // MULTI and EXEC enclose the calls
	code        []step        // the steps of all calls, as link joins them
	form        *request.Form // nil for one command whose answer is not checked
	write       bool
	next        *requestProgram // the next request of the operation or the line, or nil
	position    uint64          // number of earlier steps in its iteration; 0 outside iterations

	// A request on families has one drawn key, to which its other keys are related.
	insert  bool  // the drawn key is new
	recent  int64 // as in Mix
	follows bool  // the key was drawn for an earlier request of the operation
	shared  int64 // number of key numbers that the operation's families have in common; 0: no limit

	// A command line draws each of its keys by itself.
	keyDraw *keyDraw // nil for a request on families
}

// callProgram is one command of a request. The estimates read it; a stream runs
// the code that is linked from it.
type callProgram struct {
	verb   string  // name of the command
	family *family // family of its keys; nil: that of the pick
	head   []byte  // length of the array and name of the command; only the name if the length varies
	steps  []step  // one for each argument outside the repeated part
	group  []step  // the repeated part, which stands at argGroup
	args   int     // length of the array without the repeated part
	each   int     // number of array elements in one repetition; 0 if the length does not vary
	items  sizes   // number of repetitions, or of keys
	names  bool    // the repeated part names elements, which must all be different
	chunk  bool    // the preload sets the repetitions: the next chunk of a collection

	misses  float64 // as in Mix
	anySlot bool

	ttl         *lifetime  // the operation's time to live, or nil
	replyValues float64    // mean number of values in the reply
	keys        int        // largest number of keys
	otherKeys   bool       // it names keys outside the families
	words       []lineWord // of a command line, with the name and without the prefix; for a named script, see asEval
}

// argKind is the kind of a placeholder, and of the step that writes it. Where a
// name means different things in the two syntaxes, each meaning has its own kind.
type argKind uint8

const (
	// Both syntaxes.
	argText   argKind = iota // constant text
	argValue                 // a value; the parameter overrides the size
	argNumber                // a uniform integer within the range in the parameter
	argSeq                   // the number of the request in its stream
	argUnique                // a text that no other request has

	// Forms.
	argKey     // the drawn key; with a parameter, the related key of the named family
	argKeys    // several keys of one tag; their number is the operation's count
	argPairs   // several keys of one tag, each followed by a value
	argN       // the drawn key's number
	argCount   // number of repetitions of the brackets, or of keys
	argElement // name of a field or member
	argScore
	argLow // lower end of a range that covers a tenth of all scores
	argHigh
	argIndex  // index of a list element or a bit
	argLength // number of elements in the key's shape
	argSeconds
	argMillis

	// Forms; the compiler replaces these with other kinds.
	argPX // PX and the time to live in milliseconds, if the operation has one
	argStart
	argEnd
	argBy
	argScript // the SHA-1 of a script; also in command lines

	// Command lines.
	argLineKey // a key that is drawn here; with a label, the same key wherever a request has this label
	argLineN   // the number of the key that was drawn last
	argDecimal // a uniform number with decimals
	argVector  // random floating-point numbers of four bytes each
	argSlot    // a hash tag for a random slot, the same in the whole request
	argColumn  // a cell in the request's row of the dataset
	argNow     // the time at which the request or iteration was made

	// Only the compiler makes these.
	argCall  // begins a command on families: finds its key, and draws its repetitions
	argGroup // the part in brackets
	argWord  // an argument that is joined from several parts
	argBits  // a bitmap of the preload
	argLife  // the milliseconds that a preloaded key has left to live
)

// step writes one piece of a frame, or one part of an argWord.
type step struct {
	kind     argKind
	isKey    bool // argWord: the command has a key here
	needsKey bool // argValue: it gets a stamp only after a key
	label    int  // argLineKey: 1 to maxKeyLabel, or 0; argColumn: the index of the column

	text   []byte // argText: the encoded argument, or several
	prefix string // is put before what the step writes, because that is a key outside the families
	word   string // argText: the text itself; argColumn, argScript: the name

	// argNow has its offset in low, as an int64, and its unit in span. Both are in milliseconds.
	low, span    uint64  // argNumber: the range is low to low+span; argVector has its dimensions in low
	least, width float64 // argDecimal: the range

	family *family      // argKey; nil: the family of the call
	sizes  *sizes       // argValue; nil: the sizes of the family
	ttl    *lifetime    // argSeconds, argMillis
	call   *callProgram // argCall
	parts  []step       // argGroup, argWord
}

// textStep returns the step that writes a constant argument.
func textStep(text string) step {
	return step{kind: argText, word: text, text: resp.AppendBulk(nil, text)}
}

// newCall returns the command with a name and the steps of its arguments.
func newCall(verb string, steps ...step) *callProgram {
	c := &callProgram{verb: verb, steps: steps, args: 1}
	for i := range steps {
		switch s := &steps[i]; s.kind {
		case argGroup:
			c.group = s.parts
			c.each += len(s.parts)
			c.names = hasStep(s.parts, argElement)
		case argKeys:
			c.each++
		case argPairs:
			c.each += 2
		default:
			c.args++
		}
	}
	if !c.varies() {
		c.head = resp.AppendArray(nil, c.args)
	}
	c.head = resp.AppendBulk(c.head, verb)
	return c
}

// hasStep reports whether one of the steps has a kind.
func hasStep(steps []step, kind argKind) bool {
	return slices.ContainsFunc(steps, func(s step) bool { return s.kind == kind })
}

// varies reports whether the number of arguments changes from request to request.
func (c *callProgram) varies() bool { return c.each > 0 }

// The encoded commands around a transaction.
var (
	multi = resp.AppendCommand(nil, "MULTI")
	exec  = resp.AppendCommand(nil, "EXEC")
)

// add links a request and adds it to the program.
func (p *program) add(r *requestProgram) {
	r.link()
	p.requests = append(p.requests, r)
	p.addForm(r)
}

// addForm gives batches the form of a request, or ends batching if they cannot hold it.
func (p *program) addForm(r *requestProgram) {
	switch f := r.form; {
	case f == nil:
	case f.Answers > 1 || f.Script != "":
		p.unbatched = true
	default:
		if p.checks == nil {
			p.checks = new([request.MaxOps]*request.Form)
		}
		p.checks[r.op] = f
	}
}

// link joins the calls to the request's code. Neighbouring constant bytes become one step.
func (r *requestProgram) link() {
	constant := func(text []byte) {
		if len(r.code) == 0 || r.code[len(r.code)-1].kind != argText {
			r.code = append(r.code, step{kind: argText})
		}
		last := &r.code[len(r.code)-1]
		last.text = append(last.text, text...)
	}
	if r.transaction {
		constant(multi)
	}
	for _, c := range r.calls {
		if r.keyDraw == nil {
			r.code = append(r.code, step{kind: argCall, call: c})
		}
		constant(c.head)
		for _, s := range c.steps {
			if s.kind == argText {
				constant(s.text)
			} else {
				r.code = append(r.code, s)
			}
		}
	}
	if r.transaction {
		constant(exec)
	}
}

// verbs returns the names of all commands in the request, one for each.
func (r *requestProgram) verbs() (names []string) {
	if r.transaction {
		names = []string{"MULTI", "EXEC"}
	}
	for _, c := range r.calls {
		names = append(names, c.verb)
	}
	return names
}

// newPick returns the pick for a linked request on a family.
func newPick(r *requestProgram, f *family, share float64) pick {
	return pick{request: r, family: f, opening: newOpening(f, r), share: share}
}

// calls returns the commands of all requests that the pick begins, each with its request.
func (p *pick) calls() iter.Seq2[*requestProgram, *callProgram] {
	return func(yield func(*requestProgram, *callProgram) bool) {
		for r := p.request; r != nil; r = r.next {
			for _, c := range r.calls {
				if !yield(r, c) {
					return
				}
			}
		}
	}
}

// familyOf returns the family of the keys in one of the pick's commands.
func (p *pick) familyOf(c *callProgram) *family {
	if c.family != nil {
		return c.family
	}
	return p.family
}

// namedFamilies returns the family of each placeholder for keys in the pick's first request, in order.
func (p *pick) namedFamilies() (families []*family) {
	for _, c := range p.request.calls {
		for _, s := range c.steps {
			if s.kind == argKey || s.kind == argKeys || s.kind == argPairs {
				families = append(families, cmp.Or(s.family, p.familyOf(c)))
			}
		}
	}
	return families
}
