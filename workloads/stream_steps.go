package workloads

import (
	"cmp"
	"encoding/binary"
	"math"
	"strconv"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
)

// callState holds the random choices that all placeholders of one command share.
type callState struct {
	count       int64 // number of repetitions, or of keys
	element     int64 // number of the first repeated name
	item        int64 // index of the current repetition
	inGroup     bool
	position    int64 // of the last element of a shaped key that the command has named
	hasPosition bool
	haveScore   bool
	low, high   uint64 // range of scores
	// The key from which the stamps of values are made: the first of a command on
	// families, and the latest of a command line. keyLen is 0 until there is one.
	keyAt, keyLen int

	misses  float64 // as in Mix
	anySlot bool
}

// run appends what some steps write to s.frame. d is the key of the current command.
func (s *stream) run(r *request.Request, code []step, d *drawn) {
	for i := range code {
		step := &code[i]
		at := len(s.frame)
		switch step.kind {
		case argText:
			s.frame = append(s.frame, step.text...)
			continue
		case argCall:
			d = &s.drawnKey
			if step.call.family != nil {
				s.related = s.relatedKey(step.call.family)
				d = &s.related
			}
			s.call = callState{misses: step.call.misses, anySlot: step.call.anySlot}
			if step.call.varies() {
				s.repeat(step.call, d)
			}
		case argKey:
			s.familyKey(r, step.family, d)
		case argLineKey:
			keyAt, keySlot := s.key(d.family, s.lineKey(step.label), 0, 0)
			s.stampKey(keyAt)
			route(r, keyAt, s.call.keyLen, keySlot)
		case argKeys, argPairs:
			s.many(r, step.kind == argPairs, d)
		case argValue:
			s.value(d.family, d.n, step, s.call.keyAt, s.call.keyLen)
		case argElement:
			if d.family.shaping != nil {
				s.shapedElement(d)
			} else {
				s.element(&d.family.elements, s.elementNumber(&d.family.elements))
			}
		case argGroup:
			s.group(r, step.parts, d)
		case argWord:
			s.joinedWord(r, step, d)
		case argUnique:
			var room [2*maxNumberBytes + 1]byte
			s.bulk(s.appendUnique(room[:0]))
		case argBits:
			s.bits(d.family)
		default:
			s.number(s.numberOf(step, d))
		}
		if step.prefix != "" {
			s.prepend(at, step.prefix)
		}
	}
}

// route gives a request the slot of a key, unless it has a key already.
func route(r *request.Request, keyAt, keyLen int, keySlot slot.Slot) {
	if r.KeyAt == 0 {
		r.KeyAt, r.KeyLen = keyAt, keyLen
		r.Slot = keySlot
	}
}

// stampKey makes the last argument, whose text begins at keyAt, the key of the next stamps.
func (s *stream) stampKey(keyAt int) {
	s.call.keyAt = keyAt
	s.call.keyLen = len(s.frame) - len("\r\n") - keyAt
}

// repeat draws the number of repetitions, and begins the array. The number is
// capped, because a call cannot have more keys than the tag has, or contain the
// same element twice.
func (s *stream) repeat(p *callProgram, d *drawn) {
	c, f := &s.call, d.family
	switch {
	case p.chunk:
		c.element, c.count = s.chunk.first, s.chunk.count
	case len(p.group) == 0 && !p.anySlot: // the repeated items are keys
		_, size := f.tagKeys(d.tag)
		c.count = min(s.drawCount(&p.items), size)
	case p.names && f.shaping != nil:
		shape, _ := f.shaping.of(d.n)
		c.count = min(s.drawCount(&p.items), shape.Elements)
		c.element = int64(s.random.below(uint64(shape.Elements)))
	case p.names && f.elements.universe > 0:
		c.count = min(s.drawCount(&p.items), f.elements.universe)
		c.element = int64(s.random.below(uint64(f.elements.universe)))
	default:
		c.count = s.drawCount(&p.items)
	}
	s.array(p.args + p.each*int(c.count))
}

func (s *stream) drawCount(counts *sizes) int64 { return int64(max(counts.draw(&s.random), 1)) }

// group appends the bracketed part once for each repetition.
func (s *stream) group(r *request.Request, steps []step, d *drawn) {
	s.call.inGroup = true
	for s.call.item = 0; s.call.item < s.call.count; s.call.item++ {
		s.run(r, steps, d)
	}
	s.call.inGroup = false
}

// familyKey appends the key of the command, or its related key if f is not nil.
func (s *stream) familyKey(r *request.Request, f *family, d *drawn) {
	if f != nil {
		related := s.relatedKey(f)
		d = &related
	}
	keyAt, keySlot := s.keyOrMiss(d)
	if s.call.keyLen == 0 {
		s.stampKey(keyAt)
		route(r, keyAt, s.call.keyLen, keySlot)
	}
}

// keyOrMiss appends a key or, for the command's share of misses, the name that a further key
// of its tag would have.
func (s *stream) keyOrMiss(d *drawn) (at int, keySlot slot.Slot) {
	f := d.family
	if s.call.misses == 0 || s.random.unit() >= s.call.misses {
		return s.key(f, d.n, d.tag, d.member)
	}
	_, size := f.tagKeys(d.tag)
	beyond := d.n
	if f.inserted { // only its own later inserts are known to be absent
		beyond = s.program.streams*(s.cursors[f.index].inserted+d.n%f.keys) + s.index
	}
	return s.key(f, f.keys+beyond, d.tag, d.member+size)
}

// usualValue writes a value of the family's sizes, as in {pairs}.
var usualValue = step{kind: argValue}

// many appends several keys of the drawn key's tag, each with a value if values
// is true. It begins with the drawn key. After the last key of the tag, it
// continues with the first. With anySlot, a standalone server gets keys that are drawn
// one by one.
func (s *stream) many(r *request.Request, values bool, d *drawn) {
	f := d.family
	first, size := f.tagKeys(d.tag)
	key := *d
	if !f.tagInOneSlot && !s.standalone && s.call.misses > 0 { // a missing key is in another slot, so all miss or none
		s.call.misses = math.Floor(s.call.misses + s.random.unit())
	}
	for i := range s.call.count {
		switch {
		case i == 0:
		case s.call.anySlot && s.standalone:
			key.set(f, s.drawKey(f, r.Write))
			if f.tags != nil {
				key.findTag()
			}
		case f.tagInOneSlot:
			key.member = (d.n - first + i) % size
			key.n = first + key.member
		}
		keyAt, keySlot := s.keyOrMiss(&key)
		keyLen := len(s.frame) - len("\r\n") - keyAt
		route(r, keyAt, keyLen, keySlot)
		if values {
			s.value(f, key.n, &usualValue, keyAt, keyLen)
		}
	}
}

// elementNumber draws the number of an element. The elements of a group have
// consecutive numbers.
func (s *stream) elementNumber(e *elements) int64 {
	if !s.call.inGroup {
		return int64(s.random.below(uint64(e.universe)))
	}
	n := s.call.element + s.call.item
	if n >= e.universe {
		n -= e.universe
	}
	return n
}

// The initial values of counters are below counterBelow.
const counterBelow = 1_000_000

// value appends a value for key n, which is at keyAt, with a stamp if it is long enough.
func (s *stream) value(f *family, n int64, step *step, keyAt, keyLen int) {
	var shape *Shape
	if f.hasShapedSizes() && step.sizes == nil {
		shape, _ = f.shaping.of(n)
	}
	switch {
	case shape != nil && shape.Digits > 0:
		s.number(s.integer(shape.Digits))
		return
	case f.counter:
		s.number(s.random.below(counterBelow))
		return
	case step.sizes == nil && f.content.values != nil:
		s.bulk(f.content.pick(&s.random))
		return
	}
	var size int
	bytes := &s.random
	switch {
	case shape != nil:
		size = s.shapedSize(f.elements.kind, shape)
	case s.program.keyspace == nil:
		size = cmp.Or(step.sizes, &f.sizes).draw(&s.random)
	default:
		size = s.lineValueSize(step.sizes)
		bytes = &s.content
		if s.memtier != nil {
			s.memtier.countValue()
		}
	}
	s.length(size)
	start := len(s.frame)
	s.frame = f.content.fill(s.frame, size, bytes)
	if f.stamps && size >= request.StampBytes && (keyLen > 0 || !step.needsKey) {
		request.PutStamp(s.frame[start:], s.frame[keyAt:][:keyLen], s.stream, s.seq)
	}
	s.frame = append(s.frame, '\r', '\n')
}

// lineValueSize returns the size of a value in a command line. own is the
// distribution that the placeholder names, or nil.
func (s *stream) lineValueSize(own *sizes) int {
	usual, k := &s.program.keyspace.sizes, &s.lineKeys
	switch {
	case own != nil:
		return own.draw(&s.random)
	case s.program.sizeByKey && k.drawn != 0:
		share := min(1, float64(k.last-k.first)/float64(max(1, k.count-1)))
		return usual.low + int(max(0, share)*float64(usual.high-usual.low))
	case s.memtier != nil && usual.kind == sizeUniform:
		return s.memtier.valueSize(usual)
	case s.program.inTurn && usual.kind == sizeList:
		s.values++
		return usual.list[usual.choice.at(s.values*goldenRatio)]
	}
	return usual.draw(&s.random)
}

// bits appends a bitmap of random bits.
func (s *stream) bits(f *family) {
	size := int(s.drawCount(&f.elements.count)+7) / 8
	s.length(size)
	s.frame = f.bits.fill(s.frame, size, &s.random)
	s.frame = append(s.frame, '\r', '\n')
}

// scoreParts sets the width of a drawn score range: 1/scoreParts of the full
// range.
const scoreParts = 10

// numberOf returns the number that a step stands for.
func (s *stream) numberOf(step *step, d *drawn) uint64 {
	c, e := &s.call, &d.family.elements
	switch step.kind {
	case argNumber:
		if s.memtier != nil && s.lineKeys.request.write && d.family.sizes.kind == sizeUniform {
			s.lineValueSize(nil) // the original draws the size before the time to live
		}
		return step.low + s.below(step.span+1)
	case argSeconds:
		return step.ttl.draw(&s.random, time.Second)
	case argMillis:
		return step.ttl.draw(&s.random, time.Millisecond)
	case argLife:
		return s.chunk.lifeMillis
	case argSeq:
		return s.seq - s.laterSteps
	case argNow:
		return s.timeOf(step)
	case argCount:
		return uint64(c.count)
	case argN:
		return uint64(d.n)
	case argLineN:
		if s.lineKeys.drawn == 0 {
			s.lineKey(0)
		}
		return uint64(s.lineKeys.last)
	case argLength:
		shape, _ := d.family.shaping.of(d.n)
		return uint64(shape.Elements)
	case argIndex:
		if d.family.shaping != nil {
			_, position := s.shapedPosition(d)
			return uint64(position)
		}
		return s.random.below(uint64(e.universe))
	case argScore:
		if g := d.family.shaping; g != nil {
			if shape, _ := g.of(d.n); shape.Score > 0 {
				return s.integer(shape.Score)
			}
		}
		return e.low + s.random.below(e.span+1)
	}
	if !c.haveScore {
		c.haveScore = true
		c.low = e.low + s.random.below(e.span+1)
		c.high = min(c.low+e.span/scoreParts, e.low+e.span)
	}
	if step.kind == argLow {
		return c.low
	}
	return c.high
}

// appendUnique appends a text that only the current request or iteration contains.
func (s *stream) appendUnique(dst []byte) []byte {
	return appendUnique(dst, s.stream, s.seq-s.step)
}

// appendUnique appends the number of a stream, which is negative in a preload, and that of a request.
func appendUnique(dst []byte, number int32, seq uint64) []byte {
	stream := int64(number)
	if stream < 0 {
		dst = append(dst, '-')
		stream = -stream
	}
	dst = append(appendNumber(dst, uint64(stream), false, 0), '-')
	return appendNumber(dst, seq, false, 0)
}

// joinedWord appends an argument that consists of several parts.
func (s *stream) joinedWord(r *request.Request, word *step, d *drawn) {
	text := s.word[:0]
	keys := s.program.keyspace
	for i := range word.parts {
		switch p := &word.parts[i]; p.kind {
		case argText:
			text = append(text, p.word...)
		case argLineKey:
			text = keys.keyName.append(text, s.lineKey(p.label))
		case argValue:
			if keys.text.values != nil && p.sizes == nil {
				text = append(text, keys.text.pick(&s.random)...)
			} else {
				text = keys.text.fill(text, s.lineValueSize(p.sizes), &s.content)
			}
		case argColumn:
			text = append(text, s.cell(p.label)...)
		case argDecimal:
			text = strconv.AppendFloat(text, p.least+p.width*s.random.unit(), 'f', 6, 64)
		case argVector:
			for range p.low {
				text = binary.LittleEndian.AppendUint32(text, math.Float32bits(float32(2*s.random.unit()-1)))
			}
		case argUnique:
			text = s.appendUnique(text)
		case argSlot:
			if s.lineKeys.slot < 0 {
				s.lineKeys.slot = int(s.random.below(uint64(slot.DefaultCount)))
			}
			text = append(text, shortTags()[s.lineKeys.slot][:]...)
		default:
			text = appendNumber(text, s.numberOf(p, d), false, 0)
		}
	}
	s.word = text
	s.bulk(text)
	if word.isKey {
		keyAt := len(s.frame) - len("\r\n") - len(text)
		s.stampKey(keyAt)
		if r.KeyAt == 0 {
			route(r, keyAt, len(text), slot.Of(text))
		}
	}
}
