package wire

import (
	"bytes"

	"slotbench/targets"
)

// maxClasses is the largest number of error classes that servers can add.
const maxClasses = 256

// errorClasses stores the classes of errors. A class is the first word of an
// error reply. Each class is stored once.
type errorClasses struct {
	seen   map[string]string
	quotes *targets.Quotes // records the text of the first error of each class; may be nil
}

// of returns the class of an error. The result does not share memory with text.
func (e *errorClasses) of(text []byte) string {
	word, _, _ := bytes.Cut(text, []byte(" "))
	if known, ok := e.seen[string(word)]; ok {
		return known
	}
	if len(e.seen) >= maxClasses {
		return targets.ClassOther
	}
	class := targets.AnswerClass(string(word))
	if class == targets.ClassOther {
		return class
	}
	if e.seen == nil {
		e.seen = make(map[string]string)
	}
	e.seen[class] = class
	if e.quotes != nil {
		e.quotes.Note(class, string(text))
	}
	return class
}
