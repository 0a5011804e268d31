package workloads

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
)

// wantOutcomes ends the faults in the form of outcomes.
const wantOutcomes = `want names with their replies, such as {allowed: 1, limited: "0|-1", missing: null, found: "{any}"}`

// outcomesPath matches the outcomes of a line, an operation or a step, but not a script of that name.
var outcomesPath = regexp.MustCompile(`\]\.outcomes$`)

// spellOutOutcomes replaces each mapping of outcomes with a list of NamedReply, which keeps their
// order. Afterwards, no name of an outcome can be taken for a field.
func spellOutOutcomes(body ast.Node) *Fault {
	for _, group := range ast.Filter(ast.MappingType, body) {
		field := fieldIn(group, "outcomes")
		if field == nil || !outcomesPath.MatchString(field.Value.GetPath()) || isSpelledOut(field.Value) {
			continue
		}
		mapping, isMapping := field.Value.(*ast.MappingNode)
		if !isMapping {
			return new(faultAt(body, field.Value.GetToken(), "is not a mapping; "+wantOutcomes))
		}
		list := ast.Sequence(mapping.GetToken(), true)
		list.SetPath(mapping.GetPath())
		for _, outcome := range mapping.Values {
			name := outcome.Key.GetToken()
			if problem := misspelledReply(outcome.Value.GetToken()); problem != "" {
				return new(faultAt(body, name, problem))
			}
			reply, ok := replyOfOutcome(outcome)
			if !ok {
				return new(faultAt(body, name, "is not a reply; "+wantOutcomes))
			}
			list.Values = append(list.Values, ast.Mapping(name, true, textField(name, "name", name.Value), textField(name, "reply", reply)))
		}
		field.Value = list
	}
	return nil
}

// spellingOfReply holds what to write for the values of Lua and redis-cli that no server sends as text.
var spellingOfReply = map[string]string{
	"true":  "a script's true arrives as 1: write 1",
	"false": "a script's false arrives as a null: write null",
	"nil":   "a missing value is spelled null: write null",
}

// rangeOfReplies matches ranges such as 1-10, 1..10 and <=10.
var rangeOfReplies = regexp.MustCompile(`^(-?\d+(-| - |\.\.)|[<>]=? ?)-?\d+$`)

// misspelledReply returns the problem of an unquoted value that was hardly meant as a text, or "".
func misspelledReply(written *token.Token) string {
	if written.Type == token.SingleQuoteType || written.Type == token.DoubleQuoteType {
		return ""
	}
	for reply := range strings.SplitSeq(written.Value, "|") {
		advice := spellingOfReply[strings.ToLower(strings.Trim(reply, "()"))]
		if rangeOfReplies.MatchString(reply) {
			advice = `there are no ranges: list the replies, as in "1|2|3"`
		}
		if reply != written.Value { // among alternatives, null would be a text too
			advice = strings.Replace(advice, "write null", `write {null}, as in "0|{null}"`, 1)
		}
		if advice != "" {
			return fmt.Sprintf("has %s, but %s, or %q in quotes for that text", clip(reply), advice, clip(written.Value))
		}
	}
	return ""
}

// isSpelledOut reports whether outcomes are a list of NamedReply, as in a Spec that a program has written.
func isSpelledOut(outcomes ast.Node) bool {
	list, isList := outcomes.(*ast.SequenceNode)
	if !isList {
		return false
	}
	for _, outcome := range list.Values {
		if reply := fieldIn(outcome, "reply"); reply == nil || reply.Value.Type() != ast.StringType {
			return false
		}
	}
	return true
}

// replyOfOutcome returns the value of an outcome as a NamedReply.Reply.
func replyOfOutcome(outcome *ast.MappingValueNode) (reply string, ok bool) {
	acceptAsWritten(outcome)
	written := outcome.Value.GetToken()
	switch outcome.Value.Type() {
	case ast.NullType:
		return expectNull, written.Type == token.NullType // and not blank
	case ast.StringType, ast.IntegerType, ast.FloatType, ast.BoolType:
		return written.Value, true
	}
	return "", false
}

// textField returns a field with a text, at the position of a token.
func textField(at *token.Token, name, text string) *ast.MappingValueNode {
	return ast.MappingValue(at, ast.String(token.String(name, name, at.Position)), ast.String(token.String(text, text, at.Position)))
}
