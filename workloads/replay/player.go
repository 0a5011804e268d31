package replay

import (
	"slices"
	"strconv"

	"slotbench/internal/base/hash"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// player makes the requests for the pipelines of MONITOR logs.
type player struct {
	*dispatcher
	*Options
	scripts scripts
	clients map[string]int
	slots   map[int32]slot.Slot   // that each client has used last
	forms   map[int]*request.Form // of transactions, by their number of replies
	earlier int64                 // added to the recorded times of a Loop's copy
	looped  int32                 // the number of that copy
	pass    int32                 // and of its keys

	// The state of the current copy of a pipeline.
	from    *pipeline
	copy    int
	sender  request.Sender
	atomic  bool // a transaction is being made
	made    draft
	request recordedRequest

	words [][]byte // the current command, as it is sent
	text  []byte   // holds the words that differ from the recorded ones

	pieceForms map[pieceForm]*request.Form
	parts      [][][]byte        // the words of the current command's pieces
	partOf     map[slot.Slot]int // indexes parts
}

// draft describes the request whose frame is in dispatcher.render.
type draft struct {
	commands int
	placed   bool // a key has decided its slot
	writes   bool
}

var (
	frameMulti = resp.AppendCommand(nil, "MULTI")
	frameExec  = resp.AppendCommand(nil, "EXEC")
	// noLookup is for commands that a server counts neither as a hit nor as a miss.
	noLookup = &request.Form{Answers: 1, Check: func(r *request.Request, _ []byte) string {
		r.Lookups = request.NewLookups(keyspec.Found{})
		return ""
	}}
)

func newPlayer(d *dispatcher) *player {
	o := &d.trace.options
	return &player{
		dispatcher: d, Options: o, scripts: newScripts(o),
		clients: map[string]int{}, slots: map[int32]slot.Slot{}, forms: map[int]*request.Form{},
		pieceForms: map[pieceForm]*request.Form{}, partOf: map[slot.Slot]int{},
	}
}

// play makes the requests of the logs' next pipeline.
func (p *player) play(from *pipeline) error {
	t := p.trace
	nanos := from.nanos()
	if !p.begun {
		p.begun = true
		p.first = nanos
		p.last = nanos
	}
	p.last = max(p.last, nanos)
	if p.UntilNanos > 0 && t.due(0, p.last-p.first) >= p.UntilNanos {
		t.cut.Store(true)
		return errEnough
	}
	t.mu.Lock()
	t.counts.Format = Monitor
	t.counts.Read += int64(len(from.lines))
	t.counts.SpanNanos = max(t.counts.SpanNanos, from.lines[len(from.lines)-1].nanos-p.first)
	if nanos < p.last {
		t.counts.OutOfOrder += int64(len(from.lines))
	}
	t.mu.Unlock()
	return p.playAmplified(from)
}

// playAmplified makes the requests of a pipeline at the time p.last, Amplify times.
func (p *player) playAmplified(from *pipeline) error {
	p.from = from
	gap := min(max(0, from.until-p.last), maxCopyGapNanos)
	for p.copy = 0; p.copy < p.Amplify; p.copy++ {
		p.due = p.trace.due(p.earlier+p.last-p.first, gap*int64(p.copy)/int64(p.Amplify))
		p.sender = request.Sender{Link: request.Link{Client: p.client(from.client)}}
		for i := range from.lines {
			p.playLine(i)
			if l := &from.lines[i]; !l.queued || l.role == roleExec {
				p.commit()
			}
		}
		p.commit() // the log may end within a transaction
		if err := p.flushIfFull(); err != nil {
			return err
		}
	}
	return nil
}

// client returns the number of the current copy of a recorded client.
func (p *player) client(addr []byte) int32 {
	if p.Clients == 0 {
		return 0
	}
	n, known := p.clients[string(addr)]
	switch {
	case known:
	case len(p.clients) < p.Clients:
		n = len(p.clients)
		p.clients[string(addr)] = n
	default:
		n = int(hash.SplitMix(hash.FNV1a(addr)) % uint64(p.Clients))
		p.alter(SharedConnection, len(p.from.lines))
	}
	if p.looped > 0 {
		n += int(p.looped) * p.copies.loop.clients
	}
	return int32((n*p.Amplify + p.copy) % p.Clients)
}

func (p *player) playLine(i int) {
	l := &p.from.lines[i]
	if l.called {
		p.skip(l, skipScripted)
		return
	}
	p.scripts.learn(l)
	if why := p.refusal(l); why != "" {
		p.skip(l, why)
		return
	}
	if p.trace.mode == catchingUp {
		if !l.writes {
			return
		}
		if l.blocks() {
			p.begin() // in a transaction, it does not wait
		}
	}
	p.request.name = l.name
	if l.queued {
		p.request.name = "MULTI"
		p.begin()
	}
	switch l.role {
	case roleMulti:
	case roleExec:
		if p.made.commands == 0 && p.from.endsEmpty(i) { // it was aborted, and must still end a WATCH
			p.start(l)
			p.finish(nil)
		}
	case roleScript:
		p.playScript(l, p.from.calls(i))
	default:
		p.send(l, nil)
	}
}

// refusal returns why this replay does not send a line, or "".
func (p *player) refusal(l *line) skip {
	switch why := l.refusal(); {
	case why != "":
		return why
	case (p.ReadOnly && l.changes()) || (p.Confined && l.role == roleListing):
		return skipUnconfined
	case l.role == roleSelect && (!p.Databases || l.queued || l.called || !l.has(1, strconv.Itoa(l.db))):
		return skipConnection
	case (l.role == roleExec && !l.queued) || (l.called && (l.role == roleMulti || l.role == roleExec)):
		return skipConnection
	case p.Clients == 0 && (len(l.keys) == 0 || l.name == "WATCH" || l.blocks()):
		return skipNoClients
	}
	return ""
}

// changes reports whether others can notice a command, apart from its cost.
func (l *line) changes() bool { return l.writes || l.role == rolePublish || l.role == roleSubscribe }

// alter counts lines that are not sent as they were recorded.
func (p *player) alter(how Alteration, lines int) {
	if p.copy == 0 {
		p.trace.mu.Lock()
		p.trace.counts.Altered[how] += int64(lines)
		p.trace.mu.Unlock()
	}
}

// rename puts a command into p.words, with the keys and channels that it has on the target.
// It reports whether a cluster would refuse it for having keys in several slots.
func (p *player) rename(l *line) (crosses bool) {
	p.words = append(p.words[:0], l.args...)
	p.text = p.text[:0]
	if p.renames(l) {
		for _, k := range l.keys {
			p.words[k.Arg] = p.key(l.db, l.args[k.Arg])
		}
		for i, channel := range channels(l.role, l.args) {
			p.words[1+i] = p.channel(channel)
		}
	}
	return p.trace.cluster && len(l.keys) > 1 && !p.within(l, slot.Of(p.words[l.keys[0].Arg]))
}

// within reports whether all keys in p.words are in a slot.
func (p *player) within(l *line, s slot.Slot) bool {
	return !slices.ContainsFunc(l.keys, func(k keyspec.Key) bool { return slot.Of(p.words[k.Arg]) != s })
}

func (p *player) renames(l *line) bool {
	return p.Prefix != "" || p.copy > 0 || p.folds(l.db) || (p.pass > 0 && p.copies.loop.changes())
}

func (p *player) key(db int, recorded []byte) []byte {
	from := len(p.text)
	p.text = appendKey(p.text, p.prefixIn(db), recorded, p.copy)
	if p.pass > 0 && p.copies.loop.written[string(recorded)] != nil {
		p.text = p.copies.ownKey(p.text, from, p.pass)
	}
	return p.text[from:]
}

func (p *player) channel(recorded []byte) []byte {
	from := len(p.text)
	p.text = appendKey(p.text, p.Prefix, recorded, p.copy)
	if p.looped > 0 {
		p.text = appendMark(p.text, p.looped)
	}
	return p.text[from:]
}

// send makes a request for a command, or adds the command to the current transaction.
func (p *player) send(l *line, form *request.Form) {
	crosses := p.rename(l)
	if p.trace.mode == removing {
		for _, k := range l.keys {
			if k.Effect.Has(keyspec.Writes) { // keys that were only read may have existed before
				p.removeKey(p.words[k.Arg], p.database(l.db))
			}
		}
		return
	}
	p.shiftTimes(l)
	if len(l.keys) > 0 && p.folds(l.db) {
		p.alter(FoldedDatabase, 1)
	}
	switch {
	case !crosses:
		p.put(l, p.words, l.firstKey(), form)
	case l.perKey == 0:
		p.skip(l, skipCrossSlot)
	default:
		p.request.crosses = true
		p.putBySlot(l)
	}
}

// firstKey returns the argument that decides a command's slot, or 0.
func (l *line) firstKey() int {
	switch {
	case len(l.keys) > 0:
		return l.keys[0].Arg
	case len(l.args) > 1 && (l.name == "SPUBLISH" || l.name == "SSUBSCRIBE" || l.name == "SUNSUBSCRIBE"):
		return 1
	}
	return 0
}

// put renders a command. key is as firstKey returns it.
func (p *player) put(l *line, words [][]byte, key int, form *request.Form) {
	r := &p.render
	s := slot.Of(words[key])
	if p.made.commands > 0 {
		elsewhere := p.trace.cluster && key > 0 && p.made.placed && s != r.slot
		if elsewhere || p.database(l.db) != p.sender.DB || p.made.commands == maxAtomicLines {
			p.request.crosses = true
			p.finish(nil)
		}
	}
	if p.made.commands == 0 {
		p.start(l)
	}
	r.head = resp.AppendArray(r.head, len(words))
	for i, word := range words {
		places := key > 0 && i == key && !p.made.placed
		r.bulkKey(&r.head, word, places)
		if places {
			r.slot = s
			p.made.placed = true
		}
	}
	p.made.commands++
	p.made.writes = p.made.writes || l.writes
	if !p.atomic {
		if form == nil && p.Clients > 0 && (len(l.keys) == 0 || l.role == roleScript || l.name == "WATCH") {
			form = noLookup
		}
		p.finish(form)
	}
}

// start begins the frame of a request.
func (p *player) start(l *line) {
	p.render.clear()
	p.sender.DB = p.database(l.db)
	p.sender.Use = request.Prompt
	switch {
	case p.atomic:
		p.render.head = append(p.render.head, frameMulti...)
	case l.role == roleSubscribe:
		p.sender.Use = request.Subscribed
	case l.blocks():
		p.sender.Use = request.Blocking
	}
}

// finish completes a frame, and passes it to its stream.
func (p *player) finish(form *request.Form) {
	r := &p.render
	if p.atomic {
		r.head = append(r.head, frameExec...)
		replies := p.made.commands + 2
		if p.forms[replies] == nil {
			p.forms[replies] = &request.Form{Answers: replies}
		}
		form = p.forms[replies]
	}
	if p.made.placed {
		p.from.near = r.slot
	} else if last, known := p.slots[p.sender.Client]; known {
		r.slot = last
	} else {
		r.slot = p.from.near
	}
	p.slots[p.sender.Client] = r.slot
	if p.trace.mode != removing {
		p.queuePiece(record{write: p.made.writes, form: form, sender: p.sender})
	}
	p.sender.Joins = true
	p.made = draft{}
}

// begin makes the following commands a transaction, if the driver can send one.
func (p *player) begin() { p.atomic = p.Clients > 0 }

// commit ends the current request.
func (p *player) commit() {
	if p.made.commands > 0 {
		p.finish(nil)
	}
	p.atomic = false
	p.endRequest()
}
