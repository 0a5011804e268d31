package command_test

import (
	"fmt"
	"strings"
)

// form describes a command, its possible arguments, and how the test compares
// the replies. The syntax consists of these parts:
//
//	WORD        the literal word
//	<argument>  the output of the generator with that name
//	[A|B C]     one of these or nothing
//	(A|B C)     one of these
//	{A}         A, one to four times
type form struct {
	syntax  string
	compare comparison // nil: exact
	weight  int        // how often the test uses the form, relative to others; 0 means 1
	bare    bool       // true: do not compare the encoding of its keys
	strict  bool       // true: never remove, repeat or replace an argument

	parsed sequence
}

// name returns the name of the command.
func (f *form) name() string {
	name, _, _ := strings.Cut(f.syntax, " ")
	return name
}

// sequence is a list of parts that follow each other.
type sequence []part

// part is a word, the name of an argument, or a choice between sequences.
type part struct {
	word     string
	argument string
	choice   []sequence
	optional bool
	most     int // maximum number of times that the choice is repeated
}

// maxTimes is the largest number of repetitions for {A}.
const maxTimes = 4

// parser parses the syntax of a form.
type parser struct {
	rest string
}

// parseForm parses the syntax of a form. It panics if the syntax is wrong,
// which is a bug in the test.
func parseForm(syntax string) sequence {
	p := parser{syntax}
	s := p.sequence()
	if p.rest != "" {
		panic(fmt.Sprintf("form %q: unexpected trailing text %q", syntax, p.rest))
	}
	return s
}

const brackets = "[](){}|<"

func (p *parser) sequence() (s sequence) {
	for {
		p.rest = strings.TrimLeft(p.rest, " ")
		if p.rest == "" || strings.IndexByte("])}|", p.rest[0]) >= 0 {
			return s
		}
		s = append(s, p.part())
	}
}

func (p *parser) part() part {
	switch open := p.rest[0]; open {
	case '<':
		argument, rest, ok := strings.Cut(p.rest[1:], ">")
		if _, known := arguments[argument]; !ok || !known {
			panic(fmt.Sprintf("no such argument: %q", argument))
		}
		p.rest = rest
		return part{argument: argument}
	case '[', '(', '{':
		p.rest = p.rest[1:]
		group := part{choice: []sequence{p.sequence()}, optional: open == '[', most: 1}
		for strings.HasPrefix(p.rest, "|") {
			p.rest = p.rest[1:]
			group.choice = append(group.choice, p.sequence())
		}
		if p.rest == "" {
			panic("unclosed bracket")
		}
		p.rest = p.rest[1:]
		if open == '{' {
			group.most = maxTimes
		}
		return group
	}
	end := strings.IndexAny(p.rest, brackets+" ")
	if end < 0 {
		end = len(p.rest)
	}
	word := p.rest[:end]
	p.rest = p.rest[end:]
	return part{word: word}
}

// append generates words for each part of the sequence, and appends them to
// words.
func (s sequence) append(words []string, g *generator) []string {
	for _, p := range s {
		switch {
		case p.word != "":
			words = append(words, p.word)
		case p.argument != "":
			words = append(words, arguments[p.argument](g)...)
		default:
			if p.optional && g.chance(60) {
				continue
			}
			for range 1 + g.IntN(p.most) {
				words = p.choice[g.IntN(len(p.choice))].append(words, g)
			}
		}
	}
	return words
}
