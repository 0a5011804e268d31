package consistency

import (
	"bytes"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// effect says in which state a write has left a key. The check after the load
// uses it.
type effect uint8

const (
	effectNone    effect = iota // nothing changed
	effectValue                 // the key holds exactly the value that was sent
	effectPresent               // the key exists, with an unknown value
	effectExempt                // the key may be removed, now or later
)

// written holds one key of a write, and the value that the key has if the write
// took place.
type written struct {
	key    []byte
	value  []byte // nil unless effect is effectValue
	effect effect
}

// appendWritten appends the keys that the write r changed or may have changed.
// If r is a transaction, it appends the keys of all commands. The appended keys
// and values are slices of r.Frame, not copies. It uses *args as scratch space.
func appendWritten(dst []written, r *request.Request, args *[][]byte) []written {
	var reader resp.CommandReader
	for rest := r.Frame; ; {
		words, size, err := reader.Next(rest, (*args)[:0])
		*args = words
		if err != nil || size == 0 || len(words) == 0 {
			return append(dst, written{key: r.Key(), effect: effectExempt})
		}
		if len(words) > 1 && string(words[0]) != "WAIT" { // WAIT, MULTI and EXEC write no keys
			dst = appendCommand(dst, r, words)
		}
		rest = rest[size:]
		if len(rest) == 0 {
			return dst
		}
	}
}

// appendCommand appends the keys that a single command of r changed.
func appendCommand(dst []written, r *request.Request, words [][]byte) []written {
	if len(words) == 3 && string(words[0]) == "SET" { // most writes; they need no lookup
		return append(dst, written{key: words[1], value: words[2], effect: effectValue})
	}
	spec := keyspec.Find(words)
	if spec == nil || spec.Script() {
		return appendExempt(dst, r, words)
	}
	var room [8]keyspec.Key
	keys, err := spec.Keys(room[:0], words)
	if err != nil {
		return appendExempt(dst, r, words)
	}
	leaves := leavesAll(spec, keys, words)
	for _, k := range keys {
		w := written{key: words[k.Arg], effect: effectExempt}
		switch {
		case !k.Effect.Has(keyspec.Writes):
			continue
		case leaves && k.Value > 0:
			w.effect = effectValue
			if spec.Name == "SET" {
				w.effect = setEffect(words[3:], r.Status)
			}
			if w.effect == effectValue {
				w.value = words[k.Value]
			}
		case leaves:
			w.effect = effectPresent
		}
		dst = append(dst, w)
	}
	return dst
}

// leavesAll reports whether all keys of a command certainly exist after an
// answer other than an error. It returns false if the command may do nothing,
// depending on another key or on an option.
func leavesAll(spec *keyspec.Command, keys []keyspec.Key, words [][]byte) bool {
	for _, k := range keys {
		if !k.Effect.Has(keyspec.Present) || k.Effect.Has(keyspec.Expires) || k.Kind == rdb.None {
			return false
		}
		if k.Kind == rdb.String {
			continue // setEffect handles the options of SET
		}
		for _, option := range words[k.Arg+1:] {
			if bytes.EqualFold(option, []byte("XX")) || bytes.EqualFold(option, []byte("NOMKSTREAM")) {
				return false
			}
		}
	}
	return spec.Name != "MSETNX"
}

// appendExempt appends the keys of a command whose effect is unknown, and
// exempts them from the check. It recognises keys by their slot, since all keys
// of a request are in the same slot. Any other argument has a 1 in 16384 chance
// of being exempted too.
func appendExempt(dst []written, r *request.Request, words [][]byte) []written {
	for _, word := range words[1:] {
		if slot.Of(word) == r.Slot {
			dst = append(dst, written{key: word, effect: effectExempt})
		}
	}
	return append(dst, written{key: r.Key(), effect: effectExempt})
}

// setEffect returns the effect of a SET with options. If the key gets a time to
// live, it is exempt from the check. With NX or XX, a null answer means that
// nothing was written. If GET is given as well, null may also be the old value;
// then it is unknown which value the key holds.
func setEffect(options [][]byte, status request.Status) effect {
	conditional, get, expires := false, false, false
	for _, option := range options {
		switch string(bytes.ToUpper(option)) {
		case "NX", "XX":
			conditional = true
		case "GET":
			get = true
		case "EX", "PX", "EXAT", "PXAT", "KEEPTTL":
			expires = true
		}
	}
	switch {
	case expires:
		return effectExempt
	case conditional && get:
		return effectPresent
	case conditional && status == request.Miss:
		return effectNone
	}
	return effectValue
}
