package workloads

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/resp"
	"slotbench/internal/text/human"
)

// linePlaceholders holds the names of the placeholders of lines.
var linePlaceholders = map[string]argKind{
	"key": argLineKey, "n": argLineN, "value": argValue, "number": argNumber, "decimal": argDecimal,
	"vector": argVector, "seq": argSeq, "unique": argUnique, "slot": argSlot, "brace": argText,
}

// The limits of placeholders.
const (
	maxKeyLabel   = 9
	maxDimensions = 1 << 15
	maxDecimal    = 1e12
)

// lineWord is one argument of a line: its texts and placeholders.
type lineWord []step

// literal returns the text of a word, and whether it has no placeholder.
func (w lineWord) literal() (string, bool) {
	var text strings.Builder
	for _, p := range w {
		if p.kind != argText {
			return "", false
		}
		text.WriteString(p.word)
	}
	return text.String(), true
}

// braced matches what may be a placeholder. JSON does not match, because its
// names are quoted.
var braced = regexp.MustCompile(`\{([a-z]+)(?::([^{}"\s]*))?\}`)

// parseLine reads a command. Its words are quoted as for redis-cli.
func parseLine(text string) ([]lineWord, error) {
	split, closed := resp.SplitWords([]byte(text), nil)
	switch {
	case !closed:
		return nil, errors.New(`has a quote that is not closed, or text right after a closing quote; put JSON into single quotes: '{"a":1}'`)
	case len(split) == 0:
		return nil, errors.New("is empty; write a command, such as HSET {key} field {value}")
	case len(split) > MaxLineWords:
		return nil, fmt.Errorf("has %d words, the limit is %d", len(split), MaxLineWords)
	}
	words := make([]lineWord, len(split))
	for i, word := range split {
		var err error
		if words[i], err = parseLineWord(string(word)); err != nil {
			return nil, err
		}
	}
	if name, literal := words[0].literal(); !literal || name == "" {
		return nil, fmt.Errorf("begins with %q; the command's name comes first", clip(string(split[0])))
	}
	return words, nil
}

// parseLineWord divides a word into texts and placeholders. Other braces are
// text, as those of hash tags.
func parseLineWord(text string) (word lineWord, err error) {
	done := 0
	for _, at := range braced.FindAllStringSubmatchIndex(text, -1) {
		name, parameter := text[at[2]:at[3]], ""
		if at[4] >= 0 {
			parameter = text[at[4]:at[5]]
		}
		kind, known := lineKind(name, parameter)
		if !known {
			if err := checkNoPlaceholder(name); err != nil {
				return nil, err
			}
			continue
		}
		p, err := parseLinePlaceholder(kind, name, parameter)
		if err != nil {
			return nil, fmt.Errorf("has %s: %w", clip(text[at[0]:at[1]]), err)
		}
		if at[0] > done {
			word = append(word, step{word: text[done:at[0]]})
		}
		word = append(word, p)
		done = at[1]
	}
	if done < len(text) {
		word = append(word, step{word: text[done:]})
	}
	return word, nil
}

// lineKind returns the kind of a placeholder of lines, and false if it is none. Names that only
// resemble those outside linePlaceholders, as {scripts} does, remain hash tags.
func lineKind(name, parameter string) (kind argKind, known bool) {
	switch name {
	case "column":
		return argColumn, parameter != "" // without a name, it is a hash tag
	case "script":
		return argScript, true
	case "now":
		_, known = parseClock(parameter)
		return argNow, known
	}
	kind, known = linePlaceholders[name]
	return kind, known
}

// checkNoPlaceholder returns an error if a name in braces was probably meant as a
// placeholder. Sent as text, it would silently turn many keys into one.
func checkNoPlaceholder(name string) error {
	const shortest = 4 // shorter names, such as that of {tag}, resemble too many words
	asText := fmt.Sprintf("to send it as text, write {brace}%s}", name)
	if kind, ofForms := formPlaceholders[name]; ofForms {
		instead := cmp.Or(placeholdersOfOperations[kind], drawANumber)
		return fmt.Errorf("has {%s}, which belongs to the other syntax, operations; under commands, %s; %s", name, instead, asText)
	}
	names := slices.Sorted(maps.Keys(linePlaceholders))
	if best := human.ClosestName(name, names); best != "" && (len(name) >= shortest && len(best) >= shortest || best == "key" && name[0] == 'k') {
		return fmt.Errorf("has {%s}; did you mean {%s}? Otherwise, %s", name, best, asText)
	}
	return nil
}

func parseLinePlaceholder(kind argKind, name, parameter string) (step, error) {
	p := step{kind: kind}
	switch {
	case kind == argNumber:
		low, high, err := parseSpan(parameter)
		p.low = uint64(low)
		p.span = uint64(high - low)
		return p, err
	case kind == argDecimal:
		first, last, _ := strings.Cut(parameter, "..")
		low, errLow := strconv.ParseFloat(first, 64)
		high, errHigh := strconv.ParseFloat(last, 64)
		if errLow != nil || errHigh != nil || !(low <= high && math.Abs(low) <= maxDecimal && math.Abs(high) <= maxDecimal) {
			return p, errors.New("want a range, as in {decimal:-85..85}")
		}
		p.least = low
		p.width = high - low
	case kind == argVector:
		dimensions, err := strconv.Atoi(parameter)
		if err != nil || dimensions < 1 || dimensions > maxDimensions {
			return p, fmt.Errorf("want 1 to %d dimensions, as in {vector:128}", maxDimensions)
		}
		p.low = uint64(dimensions)
	case kind == argNow:
		p, _ = parseClock(parameter)
	case kind == argScript && parameter == "":
		return p, errors.New("want {script:NAME}; to send it as text, write {brace}script}")
	case parameter == "":
		if kind == argText {
			p.word = "{"
		}
	case kind == argLineKey:
		label, err := strconv.Atoi(parameter)
		if err != nil && unicode.IsLetter(rune(parameter[0])) {
			return p, fmt.Errorf("a family belongs to the other syntax, operations; under commands, write its pattern, as in %s:{n}, "+
				"or {key:1} for a key that occurs several times", clip(parameter))
		}
		if err != nil || label < 1 || label > maxKeyLabel {
			return p, fmt.Errorf("want {key}, or {key:1} to {key:%d} for a key that occurs several times", maxKeyLabel)
		}
		p.label = label
	case kind == argColumn, kind == argScript:
		p.word = parameter
	case kind == argValue:
		own, err := parseSizes(parameter)
		p.sizes = &own
		return p, err
	default:
		return p, fmt.Errorf("{%s} takes nothing after a colon", name)
	}
	return p, nil
}

// Literal returns text in a form that a line sends as it is, even if it looks
// like a placeholder.
func Literal(text string) string {
	return braced.ReplaceAllStringFunc(text, func(match string) string {
		if word, err := parseLineWord(match); err == nil && len(word) == 1 && word[0].word == match {
			return match
		}
		return "{brace}" + match[1:]
	})
}

// JoinLine returns the line that has the given words. It quotes those that need it.
func JoinLine(words []string) string {
	return strings.Join(lists.Map(words, func(word string) string {
		if word != "" && !strings.ContainsFunc(word, func(r rune) bool { return r <= ' ' || r > '~' || r == '"' || r == '\'' }) {
			return word
		}
		return string(resp.AppendQuoted(nil, []byte(word)))
	}), " ")
}
