package histories

import (
	"fmt"
	"math"
	"strings"
	"time"
)

// kind is the type of an operation.
type kind byte

// The kinds of operations. A set also returns the value that it replaces (SET
// with GET).
const (
	get kind = iota
	set
	incr
)

// never is the return time of an operation whose answer was lost. Such an
// operation may take effect at any later time, or not at all.
const never = time.Duration(math.MaxInt64)

// operation is an operation of one client on a key, with its answer. Values are
// numbers, and an absent key counts as 0. No two sets of a run write the same
// value.
type operation struct {
	client   int
	kind     kind
	value    int64         // the value that a set writes
	answer   int64         // the current value for get, the old value for set, the new value for incr
	answered bool          // answer is valid
	call     time.Duration // since the run began
	ret      time.Duration // since the run began; never if the answer was lost
	node     string        // the node that answered, or received the last attempt
	// confirmed reports whether the write counts as acknowledged. With -wait, a
	// replica must also have confirmed the write.
	confirmed bool
}

func (o operation) String() string {
	text := [...]string{get: "GET", set: fmt.Sprint("SET ", o.value), incr: "INCR"}[o.kind]
	switch {
	case o.ret == never:
		text += ", answer not seen"
	case o.answered && o.kind == set:
		text += fmt.Sprintf(", which replaced %d", o.answer)
	case o.answered:
		text += fmt.Sprintf(" = %d", o.answer)
	}
	until := "…"
	if o.ret != never {
		until = millis(o.ret)
	}
	return fmt.Sprintf("%12s to %-12s client %-3d %-22s %s", millis(o.call), until, o.client, o.node, text)
}

func millis(d time.Duration) string {
	return fmt.Sprintf("%.3f ms", float64(d)/float64(time.Millisecond))
}

// transcript returns a history as text, with a line for each operation.
func transcript(history []operation) string {
	var b strings.Builder
	for _, o := range history {
		fmt.Fprintf(&b, "    %s\n", o)
	}
	return b.String()
}
