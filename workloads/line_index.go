package workloads

import (
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/redis/keyspec"
)

// This file decides whether an index is on the run's keys, which have its prefix, or on a user's documents.

// isIndexPrefix reports whether an argument is the beginning of the keys that FT.CREATE indexes.
func isIndexPrefix(args [][]byte, arg int) bool {
	is := func(at int, word string) bool { return strings.EqualFold(string(args[at]), word) }
	if !is(0, "FT.CREATE") {
		return false
	}
	const firstOption = 2 // after the name of the index
	for at := firstOption; at+1 < arg && !is(at, "SCHEMA"); at++ {
		if count, err := strconv.Atoi(string(args[at+1])); err == nil && is(at, "PREFIX") {
			return arg <= at+1+count
		}
	}
	return false
}

// indexesOwnKeys reports whether a PREFIX of FT.CREATE may mean keys under the run's prefix.
func (w *Workload) indexesOwnKeys(word lineWord) bool {
	prefix, literal := word.literal()
	if !w.freshPrefix || !literal {
		return true
	}
	for _, stage := range append([]Stage{w.spec.mainStage()}, w.spec.Preload...) {
		name, _ := parseKeyName(w.spec.completed(stage).Key)
		for _, line := range stage.Send {
			if slices.ContainsFunc(line.Texts(), func(text string) bool { return w.spec.writesUnder(text, &name, prefix) }) {
				return true
			}
		}
	}
	return false
}

// writesUnder reports whether a command line may write a key that begins with a prefix.
func (s *Spec) writesUnder(line string, name *keyName, prefix string) bool {
	var scratch Workload // takes the notes of keysOfLine
	var r requestProgram
	words, _ := parseLine(line)
	words, _ = s.asEval(words)
	args := exampleOf(words, scratch.reach.Example())
	positions := scratch.keysOfLine(&r, words, args)
	extended := keyspec.Of(string(args[0])).Script()
	return r.write && slices.ContainsFunc(positions, func(at int) bool { return words[at].mayBeginWith(prefix, name, extended) })
}

// mayBeginWith reports whether a key that the word stands for may begin with a prefix. It
// looks as far as the first placeholder. extended says that a script may append to the key.
func (w lineWord) mayBeginWith(prefix string, name *keyName, extended bool) bool {
	fixed, next := "", argText
	for _, part := range w {
		if next = part.kind; next != argText {
			break
		}
		fixed += part.word
	}
	if next == argLineKey {
		fixed += name.before
	}
	rest, isLonger := strings.CutPrefix(prefix, fixed)
	if !isLonger || rest == "" {
		return strings.HasPrefix(fixed, prefix)
	}
	switch next {
	case argText:
		return extended
	case argLineN, argNumber, argSeq, argUnique:
		return strings.Contains("-0123456789", rest[:1])
	}
	return true
}
