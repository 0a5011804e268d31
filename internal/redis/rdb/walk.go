package rdb

import (
	"errors"
	"math"
	"strconv"
)

// Visitor receives the elements of a value in order.
type Visitor interface {
	// Text receives a string, an element of a list, a member of a set or sorted
	// set, or alternately the fields and values of a hash. The text is valid
	// until Text returns.
	Text(text []byte)
	// Score receives the score of the preceding member.
	Score(score float64)
}

// Expirer is a Visitor that also accepts elements with an expiry: fields of
// hashes, and members of sets. Such values cause an error if the Visitor is not
// an Expirer.
type Expirer interface {
	Visitor
	// Expires receives the expiry of the preceding element, in Unix milliseconds.
	Expires(atMillis int64)
}

// expires passes the expiry of the last element to v.
func (w *window) expires(v Visitor, atMillis int64) {
	if e, ok := v.(Expirer); ok && w.err == nil {
		e.Expires(atMillis)
		return
	}
	w.fail(ErrFieldExpiry)
}

// Walk reads the value at the start of p, which has type t, and passes its
// elements to v. version is the version of the server's format. size is the
// number of bytes that the value takes in p. If there is an error, v may have
// received some elements. Walk does not check whether the elements are distinct
// or in the right order, or whether there are any.
func Walk(v Visitor, t Type, version uint16, p []byte) (kind Kind, size int, err error) {
	l, w := layoutOf(t, version), &window{}
	err = w.walkBytes(v, l, p)
	return l.kind, w.at, err
}

// WalkDump passes the elements in a DUMP payload to v. It does not verify the
// checksum.
func WalkDump(v Visitor, payload []byte) error { return new(window).walkDump(v, payload) }

// walkDump is WalkDump with the buffers of a window.
func (w *window) walkDump(v Visitor, payload []byte) error {
	t, version, value := splitPayload(payload)
	if value == nil {
		return ErrChecksum
	}
	err := w.walkBytes(v, layoutOf(t, version), value)
	if err == nil && w.at != len(value) {
		err = ErrFormat
	}
	return err
}

// walkBytes reads the value at the start of p, and passes its elements to v. It
// returns the same errors as RESTORE, which give no details of the damage.
func (w *window) walkBytes(v Visitor, l layout, p []byte) error {
	if l.walk == nil {
		return ErrFormat
	}
	w.buf, w.at, w.err = p, 0, nil
	l.walk(w, v)
	w.buf = nil
	if w.err != nil && !errors.Is(w.err, ErrFormat) {
		return ErrFormat
	}
	return w.err
}

const (
	doubleBytes = 8
	millisBytes = 8 // size of a timestamp
)

// double reads a score in binary form.
func (w *window) double() float64 { return math.Float64frombits(uint64(w.fixed64())) }

// The first byte of a score in text form is its length or one of these values.
const (
	textNaN         = 253
	textInfinity    = 254
	textNegInfinity = 255
)

func (w *window) textDouble() float64 {
	length := w.byte()
	switch length {
	case textNaN:
		return math.NaN()
	case textInfinity:
		return math.Inf(1)
	case textNegInfinity:
		return math.Inf(-1)
	}
	return w.parseDouble(w.bytes(int(length)))
}

func (w *window) parseDouble(text []byte) float64 {
	f, err := strconv.ParseFloat(string(text), 64)
	if err != nil {
		w.fail(ErrFormat)
	}
	return f
}

// score passes a score to v. NaN is an error.
func (w *window) score(v Visitor, f float64) {
	if math.IsNaN(f) {
		w.fail(ErrFormat)
	}
	if w.err == nil {
		v.Score(f)
	}
}

// texts returns a function that reads elements. The each parameter is the
// number of strings per element.
func texts(each int) func(*window, Visitor) {
	return func(w *window, v Visitor) {
		for n := w.elements(each) * each; n > 0 && w.err == nil; n-- {
			if text := w.string(); w.err == nil {
				v.Text(text)
			}
		}
	}
}

// scored returns a function that reads members and their scores.
func scored(score func(*window) float64) func(*window, Visitor) {
	return func(w *window, v Visitor) {
		for n := w.elements(2); n > 0 && w.err == nil; n-- {
			v.Text(w.string())
			w.score(v, score(w))
		}
	}
}

// expiring returns a function that reads hashes whose fields may expire. Such a
// hash contains the expiry, name and value of each field. An expiry of 0 means
// never.
//
// If headBytes is not 0, the hash begins with the earliest expiry. Each field's
// expiry is then stored as an offset from it, plus 1.
func expiring(headBytes int) func(*window, Visitor) {
	return func(w *window, v Visitor) {
		zero := int64(0)
		if headBytes > 0 {
			zero = w.fixed64() - 1
		}
		for n := w.elements(3); n > 0 && w.err == nil; n-- {
			at := w.count()
			v.Text(w.string())
			v.Text(w.string())
			if at != 0 {
				w.expires(v, zero+int64(at))
			}
		}
	}
}

// valkeyExpiring returns a function that reads elements, each followed by its
// expiry; -1 means never. The each parameter is the number of strings per
// element.
func valkeyExpiring(each int) func(*window, Visitor) {
	return func(w *window, v Visitor) {
		for n := w.elements(each + millisBytes); n > 0 && w.err == nil; n-- {
			for range each {
				v.Text(w.string())
			}
			if at := w.fixed64(); at != -1 {
				w.expires(v, at)
			}
		}
	}
}
