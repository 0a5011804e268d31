package keyspec

import "slotbench/internal/redis/rdb"

// The functions below make specs for common positions of keys.

// at1 describes a key that is the first argument.
func at1(kind rdb.Kind, effect Effect) spec { return span(1, 1, 1, kind, effect) }

// key describes a command whose only key is its first argument.
func key(kind rdb.Kind, effect Effect) []spec { return specs(at1(kind, effect)) }

// from describes keys from the given argument to the last one.
func from(first int, kind rdb.Kind, effect Effect) spec { return span(first, -1, 1, kind, effect) }

func span(first, last, step int, kind rdb.Kind, effect Effect) spec {
	return spec{first: first, last: last, step: step, kind: kind, effect: effect}
}

// numbered describes keys that are preceded by their count. The count is the
// argument at the given position.
func numbered(number int, kind rdb.Kind, effect Effect) spec {
	return spec{place: counted, first: number, step: 1, kind: kind, effect: effect}
}

// after describes a key that follows a word. The word is at position first or
// later.
func after(word string, first int, kind rdb.Kind, effect Effect) spec {
	return spec{place: afterWord, word: word, first: first, step: 1, kind: kind, effect: effect}
}

// holding returns the spec for a command that sets the key's whole value. The
// parameter is the distance from the key to the value argument.
func (s spec) holding(value int) spec {
	s.value = value
	return s
}

func specs(all ...spec) []spec { return all }

// anyKind marks keys of commands that accept every type.
const anyKind = rdb.None

// streams describes the keys of XREAD. They follow the word STREAMS and precede
// the same number of ids.
func streams(first int, effect Effect) spec {
	return spec{place: halfAfter, word: "STREAMS", first: first, step: 1, kind: rdb.Stream, effect: effect}
}
