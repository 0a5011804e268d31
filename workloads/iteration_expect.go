package workloads

import (
	"bytes"
	"strings"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
)

// The placeholders in what a step of an iteration expects.
const (
	expectUnique = "{unique}" // the same text as in the iteration's commands
	expectAny    = "{any}"    // any reply that is not null or an empty array
	expectNull   = "{null}"   // a null, also as an element of an array
)

// expectation holds the replies that a step of an iteration accepts.
type expectation struct {
	any      bool
	texts    [][][]byte // each accepted text, split at its {unique}
	position uint64     // of the step
}

func newExpectation(text string, position int) *expectation {
	e := &expectation{any: strings.TrimSpace(text) == expectAny, position: uint64(position)}
	for _, accepted := range parseExpect(text) {
		e.texts = append(e.texts, bytes.Split(accepted, []byte(expectUnique)))
	}
	return e
}

// validateExpect refuses the placeholders whose value a step's check does not know. No reply
// would match them.
func validateExpect(f *Faults, at, text string) {
	if strings.TrimSpace(text) == expectAny {
		return
	}
	for _, match := range braced.FindAllStringSubmatch(text, -1) {
		f.addIf(isPlaceholderInReply(match) && match[0] != expectUnique, at, "can't have %s here; want replies such as OK or 0|1, "+
			"a text with %s, or %s by itself", clip(match[0]), expectUnique, expectAny)
	}
}

// isPlaceholderInReply reports whether a match of braced is {any}, or a placeholder of commands.
func isPlaceholderInReply(match []string) bool {
	kind, isPlaceholder := lineKind(match[1], match[2])
	return (isPlaceholder && kind != argScript) || match[1] == "column" || match[0] == expectAny
}

// usualExpectBytes is the size up to which a comparison allocates nothing.
const usualExpectBytes = 256

// accepts implements request.Step.Expects. It compares the elements of an array joined by spaces.
func (e *expectation) accepts(r *request.Request, raw []byte) bool {
	got := make([]byte, 0, usualExpectBytes)
	values := 0
	elements := resp.ElementsOf(raw)
	for part, ok := elements.Next(); ok; part, ok = elements.Next() {
		text := part.Text
		switch part.Kind {
		case resp.Null:
			if e.any {
				return false
			}
			text = []byte(expectNull)
		case resp.Array, resp.Map, resp.Set:
			continue
		}
		values++
		if !e.any {
			got = append(append(got, text...), ' ')
		}
	}
	if e.any {
		return values > 0
	}
	got = bytes.TrimSuffix(got, []byte(" "))
	want := make([]byte, 0, usualExpectBytes)
	for _, pieces := range e.texts {
		want = append(want[:0], pieces[0]...)
		for _, piece := range pieces[1:] {
			want = append(appendUnique(want, r.Stream, r.Seq-e.position), piece...)
		}
		if bytes.Equal(got, want) {
			return true
		}
	}
	return false
}
