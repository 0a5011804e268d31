package workloads

import (
	"bytes"
	"slices"
	"strings"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/resp"
)

// newForm returns the request.Form that tells a driver how many answers an
// operation's requests have and how to check them. It returns nil if each
// request is a single command whose answer is not checked.
func (s *Spec) newForm(calls []Mix, transaction bool) *request.Form {
	f := &request.Form{Answers: 1}
	var checks []check
	for i := range calls {
		c, _ := calls[i].call()
		one := check{expect: parseExpect(calls[i].Expect)}
		if s.Checked {
			one.where = c.check
		}
		checks = append(checks, one)
		for _, w := range c.form.words {
			if w.kind == argScript {
				f.Script = s.Scripts[w.text]
			}
		}
	}
	switch {
	case transaction:
		f.Answers += 1 + len(calls)
		f.Check = func(r *request.Request, raw []byte) string { return checkExec(r, raw, checks) }
	case checks[0].where != keyspec.NoValues || len(checks[0].expect) > 0:
		f.Check = checks[0].answer
	case f.Script == "":
		return nil
	}
	return f
}

// ChecksAnswers reports whether the answers to some operations on families are checked.
func (w *Workload) ChecksAnswers() bool {
	return !w.HasCommands() && slices.ContainsFunc(w.load.requests, func(r *requestProgram) bool { return r.form != nil && r.form.Check != nil })
}

// check describes the correct answers of one command.
type check struct {
	where  keyspec.Answer
	expect [][]byte // accepted answers; empty: any
}

// parseExpect parses a list of accepted answers, such as "0|1".
func parseExpect(text string) (texts [][]byte) {
	if text == "" {
		return nil
	}
	for one := range strings.SplitSeq(text, "|") {
		texts = append(texts, []byte(strings.TrimSpace(one)))
	}
	return texts
}

// answer checks a whole answer and returns an error class, or "" if the answer
// is correct. The caller has already handled errors and null answers.
func (c *check) answer(r *request.Request, raw []byte) string {
	elements := resp.ElementsOf(raw)
	first, ok := elements.Next()
	switch {
	case !ok:
		return request.ClassUnexpected
	case first.IsError() || first.Kind == resp.Null:
		return ""
	case len(c.expect) > 0 && !c.expects(first.Text):
		return request.ClassUnexpected
	}
	return c.values(r, first, &elements)
}

func (c *check) expects(text []byte) bool {
	return slices.ContainsFunc(c.expect, func(accepted []byte) bool { return bytes.Equal(text, accepted) })
}

// values checks that the values in an answer belong to the request's key. It
// returns an error class, or "" if they do.
func (c *check) values(r *request.Request, first resp.Reply, rest *resp.Elements) string {
	switch c.where {
	case keyspec.NoValues:
		return ""
	case keyspec.OneValue:
		return checkValue(first.Text, r.Key())
	}
	key := r.Key()
	at, length := r.KeyAt, r.KeyLen
	for i := range first.Len {
		part, ok := rest.Next()
		if !ok {
			return request.ClassUnexpected
		}
		if c.where == keyspec.ValuePerKey && at+length <= len(r.Frame) {
			key = r.Frame[at : at+length]
			at, length = nextBulk(r.Frame, at, length)
		}
		if part.Kind == resp.Bulk && (c.where != keyspec.NamedValues || i%2 == 1) {
			if class := checkValue(part.Text, key); class != "" {
				return class
			}
		}
	}
	return ""
}

// nextBulk returns the position and length of the argument after the given
// one. The frame must come from a stream.
func nextBulk(frame []byte, at, length int) (nextAt, nextLength int) {
	at += length + len("\r\n$")
	for ; at < len(frame) && frame[at] != '\r'; at++ {
		nextLength = nextLength*10 + int(frame[at]-'0')
	}
	return at + len("\r\n"), nextLength
}

// checkValue compares the stamp in a value with the key. It returns an error
// class, or "" if they match. Values without a stamp pass. These are short
// values, and the values of counters.
func checkValue(value, key []byte) string {
	if len(value) < request.StampBytes {
		return ""
	}
	if _, _, ok := request.ReadStamp(value, key); !ok {
		return request.ClassForeign
	}
	return ""
}

// checkExec checks EXEC's answer: an array with one answer for each queued
// command, without errors.
func checkExec(r *request.Request, raw []byte, checks []check) string {
	elements := resp.ElementsOf(raw)
	first, ok := elements.Next()
	if !ok || first.Kind != resp.Array || first.Len != len(checks) {
		return request.ClassUnexpected
	}
	for i := range checks {
		part, ok := elements.Next()
		switch {
		case !ok:
			return request.ClassUnexpected
		case part.IsError():
			return "EXEC:" + execErrorClass(part.Text)
		case len(checks[i].expect) > 0 && part.Kind != resp.Null && !checks[i].expects(part.Text):
			return request.ClassUnexpected
		}
		for skip := part.Len; skip > 0; skip-- { // skip the nested elements
			inner, ok := elements.Next()
			if !ok {
				return request.ClassUnexpected
			}
			skip += inner.Len
		}
	}
	return ""
}

// execErrors holds the first words of the errors that EXEC's answer may
// contain. Other errors are reported as "ERR". A constant is reported instead
// of the word itself, which would keep the memory of the whole answer in use.
var execErrors = []string{"ERR", "WRONGTYPE", "OOM", "MOVED", "NOSCRIPT", "READONLY", "NOAUTH", "NOPERM"}

func execErrorClass(text []byte) string {
	for _, word := range execErrors {
		if bytes.HasPrefix(text, []byte(word)) {
			return word
		}
	}
	return execErrors[0]
}
