package wire

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
)

// This file describes wrong replies for the record. It quotes no stored string, which may be a user's data.

// isFirstWrong notes a wrong reply, and reports whether it is the worker's first of its class.
func (c *core) isFirstWrong(class string) bool {
	if slices.Contains(c.wrongClasses, class) {
		return false
	}
	c.wrongClasses = append(c.wrongClasses, class)
	return true
}

// quoteChecked records why a reply has failed its check, if it is the first of its class. For a
// transaction, that is the first error among its replies.
func (c *core) quoteChecked(class string, reply *resp.Reply) {
	if !c.isFirstWrong(class) {
		return
	}
	if class == request.ClassUnexpected {
		c.book.quotes.Note(class, "the workload does not expect "+describeReply(reply))
		return
	}
	elements := resp.ElementsOf(reply.Raw)
	for part, ok := elements.Next(); ok; part, ok = elements.Next() {
		if part.IsError() {
			c.book.quotes.Note(class, string(part.Text))
			return
		}
	}
}

// shownElements is the number of an array's elements that describeReply lists.
const shownElements = 5

// describeReply describes a reply, and the first elements of an array. Nested arrays are
// flattened, as they are for the expectation of a step.
func describeReply(reply *resp.Reply) string {
	if !isAggregate(reply) {
		return describeScalar(reply)
	}
	var shown []string
	elements := resp.ElementsOf(reply.Raw)
	for part, ok := elements.Next(); ok; part, ok = elements.Next() {
		if isAggregate(&part) {
			continue
		}
		if len(shown) == shownElements {
			shown = append(shown, "...")
			break
		}
		shown = append(shown, describeScalar(&part))
	}
	return fmt.Sprintf("an array of length %d: [%s]", reply.Len, strings.Join(shown, ", "))
}

func isAggregate(reply *resp.Reply) bool {
	return reply.Kind == resp.Array || reply.Kind == resp.Map || reply.Kind == resp.Set
}

func describeScalar(reply *resp.Reply) string {
	switch reply.Kind {
	case resp.Null:
		return "null"
	case resp.Int, resp.Simple, resp.Error:
		return string(reply.Text)
	}
	return fmt.Sprintf("a string of length %d", len(reply.Text))
}
