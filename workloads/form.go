package workloads

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"slotbench/internal/redis/keyspec"
	"slotbench/internal/text/human"
)

// A form is a command with placeholders for the parts that change from request
// to request:
//
//	ZADD {key} [{score} {member}]
//
// Words are separated by spaces. The part in brackets is repeated as often as
// the operation's count requires. docs/reference/workload-operations.md lists the
// placeholders.

// formPlaceholders holds the names of the placeholders of forms, which are written
// in braces. A parameter follows a colon.
var formPlaceholders = map[string]argKind{
	"key": argKey, "keys": argKeys, "pairs": argPairs, "count": argCount, "value": argValue,
	"field": argElement, "member": argElement, "element": argElement, "index": argIndex, "length": argLength,
	"score": argScore, "low": argLow, "high": argHigh,
	"number": argNumber, "seq": argSeq, "unique": argUnique, "n": argN,
	"seconds": argSeconds, "millis": argMillis, "px": argPX,
	"start": argStart, "end": argEnd, "by": argBy, "script": argScript,
}

// word is one word of a form.
type word struct {
	kind argKind
	text string // text of an argText, or parameter of a placeholder
}

// form is a parsed form. The words words[from:to] are repeated. If from equals
// to, no words are.
type form struct {
	name     string // name of the command, in capitals
	words    []word // words after the name
	from, to int
}

// parseForm reads a form.
func parseForm(text string) (form, error) {
	fields := strings.Fields(text)
	if len(fields) == 0 {
		return form{}, fmt.Errorf("is empty; write a command, such as GET or ZADD {key} {score} {member}")
	}
	if len(fields) > MaxForm {
		return form{}, fmt.Errorf("has %d words, the limit is %d", len(fields), MaxForm)
	}
	if strings.ContainsAny(fields[0], "{}[]") {
		return form{}, fmt.Errorf("begins with %q; the command's name comes first, as in ZADD {key} {score} {member}", clip(fields[0]))
	}
	f := form{name: strings.ToUpper(fields[0])}
	open := false
	for _, field := range fields[1:] {
		if strings.HasPrefix(field, "[") {
			if open || f.to > 0 {
				return form{}, fmt.Errorf("has a second '[' at %q; only one part of a command can be repeated", clip(field))
			}
			open, field, f.from = true, field[1:], len(f.words)
		}
		closes := open && strings.HasSuffix(field, "]")
		if closes {
			field = field[:len(field)-1]
		}
		if field != "" {
			w, err := parseWord(field)
			if err != nil {
				return form{}, err
			}
			f.words = append(f.words, w)
		}
		if closes {
			open, f.to = false, len(f.words)
		}
	}
	if open {
		return form{}, fmt.Errorf("has a '[' without a ']'")
	}
	if f.to == 0 {
		f.from = 0
	} else if f.from == f.to {
		return form{}, fmt.Errorf("has nothing between '[' and ']'")
	}
	return f, nil
}

// parseWord reads a word: a literal, or one placeholder in braces.
func parseWord(field string) (word, error) {
	if !strings.ContainsAny(field, "{}[]") {
		return word{text: field}, nil
	}
	inner, opened := strings.CutPrefix(field, "{")
	inner, closed := strings.CutSuffix(inner, "}")
	if !opened || !closed || strings.ContainsAny(inner, "{}[]") {
		problem := cmp.Or(wordOfOtherSyntax(field), "a word is either text or one placeholder, such as {key}")
		return word{}, fmt.Errorf("has %q; %s", clip(field), problem)
	}
	name, parameter, given := strings.Cut(inner, ":")
	kind, known := formPlaceholders[name]
	needsParameter := kind == argNumber || kind == argScript
	takesParameter := needsParameter || kind == argKey || kind == argValue
	switch {
	case !known:
		return word{}, fmt.Errorf("has %q; %s", clip(field), cmp.Or(wordOfOtherSyntax(field), closestPlaceholder(name)))
	case given && !takesParameter:
		return word{}, fmt.Errorf("has %q; {%s} takes no parameter after a colon", clip(field), name)
	case needsParameter && parameter == "":
		return word{}, fmt.Errorf("has %q without a parameter; write it as {number:1-100} or {script:NAME}", clip(field))
	}
	return word{kind, parameter}, nil
}

// closestPlaceholder returns a hint for an unknown placeholder: the most
// similar name, or the command that lists all placeholders.
func closestPlaceholder(name string) string {
	if best := human.ClosestName(name, slices.Sorted(maps.Keys(formPlaceholders))); best != "" {
		return fmt.Sprintf("did you mean {%s}?", best)
	}
	return "`loadgen help workload-operations` lists the placeholders"
}

// has reports whether the form has at least one of the given placeholders.
func (f *form) has(wanted ...argKind) bool {
	return slices.ContainsFunc(f.words, func(w word) bool { return slices.Contains(wanted, w.kind) })
}

// repeated reports whether word i is in the brackets.
func (f *form) repeated(i int) bool { return f.from <= i && i < f.to }

// repeats reports whether the form needs the operation's count.
func (f *form) repeats() bool { return f.to > 0 || f.has(argKeys, argPairs, argCount) }

// call is one command of an operation.
type call struct {
	command
	form    form
	write   bool
	removes bool // may delete a key
}

// callOf returns the call of a form. It assumes that an unknown command both
// changes and deletes its keys.
func callOf(c command, f form) call {
	args := [][]byte{[]byte(f.name), []byte(f.words[0].text)} // the first word may be a subcommand
	known := keyspec.Find(args)
	return call{c, f, known == nil || known.Writes(), known == nil || known.MayRemove()}
}

// call parses the operation's command: the name of a known command, or a form.
func (m *Mix) call() (call, error) {
	if c, known := commands[m.Command]; known {
		f, err := parseForm(m.Command + " " + c.form)
		if err != nil {
			panic("workloads: the table of commands: " + err.Error())
		}
		return callOf(c, f), nil
	}
	f, err := parseForm(m.Command)
	if err != nil {
		return call{}, err
	}
	if why := refusal(f.name); why != "" {
		return call{}, fmt.Errorf("%s %s", f.name, why)
	}
	if len(f.words) == 0 {
		names := slices.Sorted(maps.Keys(commands))
		if best := human.ClosestName(f.name, names); best != "" && best != m.Command {
			return call{}, fmt.Errorf("%q is unknown; did you mean %s? `loadgen help workload-operations` lists the commands; write any other command with its arguments, as in ZADD {key} {score} {member}",
				clip(m.Command), best)
		}
		return call{}, fmt.Errorf("%q is unknown; want one of %s, or a command with its arguments, as in ZADD {key} {score} {member}", clip(m.Command), strings.Join(names, ", "))
	}
	if !f.has(argKey, argKeys, argPairs) {
		return call{}, fmt.Errorf("%q has no key; write {key} where the key belongs", clip(m.Command))
	}
	// The arguments in a form can change the kind of answer, so the answer check
	// of the known command does not apply.
	c := commands[f.name]
	c.ttl, c.check, c.many = false, keyspec.NoValues, false
	if c.typedByName {
		c.on = anyType
	}
	return callOf(c, f), nil
}
