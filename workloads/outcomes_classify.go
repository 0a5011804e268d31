package workloads

import (
	"bytes"
	"slices"

	"slotbench/internal/redis/resp"
)

// classifier finds the outcome of a reply. Outcomes are numbered from 1.
type classifier struct {
	patterns []replyPattern // the longest first, so that "1 0" wins over "1"
	any      uint8          // the outcome of {any}, or else other
	other    uint8
	skipped  int // elements of the reply before those that are compared
}

// replyPattern is the beginning of the replies of an outcome: their elements, joined by spaces.
type replyPattern struct {
	text    []byte
	outcome uint8
}

// newClassifier returns the classifier of valid outcomes, whose numbers follow the order of names.
func newClassifier(outcomes []NamedReply, names []string, skipped int) *classifier {
	other := uint8(len(names))
	c := &classifier{any: other, other: other, skipped: skipped}
	for _, o := range outcomes {
		outcome := uint8(1 + slices.Index(names, o.Name))
		for _, text := range o.alternatives() {
			if string(text) == expectAny {
				c.any = outcome
			} else {
				c.patterns = append(c.patterns, replyPattern{text, outcome})
			}
		}
	}
	slices.SortFunc(c.patterns, func(a, b replyPattern) int { return len(b.text) - len(a.text) })
	return c
}

// alternatives returns the replies that have the name. An empty text is one of them, unlike in expect.
func (o NamedReply) alternatives() [][]byte {
	if o.Reply == "" {
		return [][]byte{nil}
	}
	return parseExpect(o.Reply)
}

// classify implements request.Form.Classify. It reads only as much of a reply as the patterns need.
func (c *classifier) classify(raw []byte) uint8 {
	elements := resp.ElementsOf(raw)
	if c.skipped > 0 {
		elements.Next() // the head of EXEC's array
		for range c.skipped {
			elements.Skip()
		}
	}
	for _, p := range c.patterns {
		if beginsWith(elements, p.text) {
			return p.outcome
		}
	}
	if first, ok := nextValue(&elements); ok && !slices.Contains(valuelessKinds, first.Kind) {
		return c.any
	}
	return c.other
}

// valuelessKinds holds the results of nextValue that {any} does not stand for.
var valuelessKinds = []resp.Kind{resp.Null, resp.Array, resp.Map, resp.Set, resp.Error, resp.BulkError}

// beginsWith reports whether some of the next values, joined by spaces, are equal to a text.
func beginsWith(elements resp.Elements, text []byte) bool {
	for {
		value, ok := nextValue(&elements)
		if !ok {
			return false
		}
		rest, fits := bytes.CutPrefix(text, comparedText(value))
		if !fits || len(rest) == 0 {
			return fits
		}
		if rest[0] != ' ' {
			return false
		}
		text = rest[1:]
	}
}

// nextValue returns the next part of a reply that has no elements, which may be an empty array.
func nextValue(elements *resp.Elements) (resp.Reply, bool) {
	for {
		if part, ok := elements.Next(); !ok || part.Len == 0 {
			return part, ok
		}
	}
}

// The texts of values that have none of their own.
var (
	nullText  = []byte(expectNull)
	trueText  = []byte("1")
	falseText = []byte("0")
)

// comparedText returns the text of a value as RESP2 has it, so that both protocols give the same outcomes.
func comparedText(value resp.Reply) []byte {
	switch {
	case value.Kind == resp.Null:
		return nullText
	case value.Kind == resp.Bool && string(value.Text) == "t":
		return trueText
	case value.Kind == resp.Bool:
		return falseText
	case value.Kind == resp.Verbatim:
		return bytes.TrimPrefix(value.Text, []byte("txt:"))
	}
	return value.Text
}
