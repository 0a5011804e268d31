package keyspec

import (
	"bytes"
	"cmp"
	"strconv"
	"strings"

	"slotbench/internal/redis/resp"
)

// Found is the number of keys that commands read, by what their replies show.
type Found struct {
	Hits   int // the key exists
	Misses int // the key does not exist
	// Undecided counts the keys whose reply fits both cases. For example, HGET
	// answers null for a missing key and for a missing field.
	Undecided int
}

// Add adds other counts.
func (f *Found) Add(other Found) {
	f.Hits += other.Hits
	f.Misses += other.Misses
	f.Undecided += other.Undecided
}

// Evidence is the way in which a reply shows whether a key exists.
type Evidence uint8

const (
	noEvidence     Evidence = iota // the reply does not show it
	nullIsMiss                     // GET
	emptyIsMiss                    // HGETALL: a collection without elements does not exist
	valueIsHit                     // HGET: null may mean a missing field
	contentIsHit                   // ZCOUNT: an existing key may give 0 or nothing too
	rankRange                      // LRANGE: emptyIsMiss if the range has an element in every collection, or else contentIsHit
	elementIsHit                   // HMGET: one element with content proves the key
	elementPerKey                  // MGET
	countOfKeys                    // EXISTS
	minusTwoIsMiss                 // TTL
	noneIsMiss                     // TYPE
)

// EvidenceOf returns the evidence in the replies to a command, or 0 if they hold none.
func EvidenceOf(name []byte) Evidence {
	var scratch [maxName]byte
	if len(name) > maxName {
		return noEvidence
	}
	return cmp.Or(commands[string(appendUpper(scratch[:0], name))], unknown).evidence
}

// ReadsWhileWriting reports whether a command that writes also counts as a
// read of its key, as GETEX does.
func ReadsWhileWriting(name []byte) bool { return EvidenceOf(name) != noEvidence }

// Lookups returns the keys that a command with this evidence read, as its reply shows them.
// reply stands before the command's reply, which is no error. If it has no parts, the reply
// is only known not to be null. args returns the command's name and arguments; it is not
// called if the reply says it all.
//
// Writes, scripts and commands without keys read nothing, except the writes of
// ReadsWhileWriting.
func (kind Evidence) Lookups(reply *resp.Elements, args func() [][]byte) Found {
	if kind == rankRange {
		kind = rangeEvidence(args())
	}
	head, known := reply.Next()
	switch {
	case kind == nullIsMiss:
		return oneKey(head.Kind != resp.Null, Found{Misses: 1})
	case kind == valueIsHit:
		return oneKey(head.Kind != resp.Null, Found{Undecided: 1})
	case kind == noEvidence || !known:
		return Found{Undecided: keysRead(args())}
	}
	switch kind {
	case emptyIsMiss:
		return oneKey(hasContent(head) || head.Kind == resp.Bulk, Found{Misses: 1}) // a member may be the empty string
	case contentIsHit:
		return oneKey(hasContent(head), Found{Undecided: 1})
	case minusTwoIsMiss:
		return oneKey(string(head.Text) != "-2", Found{Misses: 1})
	case noneIsMiss:
		return oneKey(string(head.Text) != "none", Found{Misses: 1})
	case countOfKeys:
		return someKeys(head, max(0, len(args())-1))
	}
	return byElements(kind, head.Len, reply)
}

// oneKey returns one hit if hit is true, and the alternative if not.
func oneKey(hit bool, otherwise Found) Found {
	if hit {
		return Found{Hits: 1}
	}
	return otherwise
}

// someKeys reads a reply that is the number of existing keys.
func someKeys(reply resp.Reply, keys int) Found {
	n, err := strconv.Atoi(string(reply.Text))
	if err != nil || n < 0 || n > keys {
		return Found{Undecided: keys}
	}
	return Found{Hits: n, Misses: keys - n}
}

// byElements reads the n elements of an array.
func byElements(kind Evidence, n int, elements *resp.Elements) (found Found) {
	for range n {
		element, ok := elements.Next()
		switch {
		case !ok:
			return Found{Undecided: 1}
		case kind == elementPerKey:
			found.Add(oneKey(element.Kind != resp.Null, Found{Misses: 1}))
		case hasContent(element) || element.Kind == resp.Bulk:
			return Found{Hits: 1}
		}
	}
	if kind == elementIsHit {
		found.Undecided = 1
	}
	return found
}

// hasContent reports whether a reply is more than a missing key would give:
// null, an empty string or collection, false, or a number below 1.
func hasContent(reply resp.Reply) bool {
	switch reply.Kind {
	case resp.Int:
		return len(reply.Text) > 0 && reply.Text[0] != '0' && reply.Text[0] != '-'
	case resp.Bool:
		return string(reply.Text) == "t"
	}
	return reply.Len > 0 || len(reply.Text) > 0
}

// rangeEvidence returns the evidence of a command that reads a range. Only a
// range of ranks that holds the first or the last element is never empty.
func rangeEvidence(args [][]byte) Evidence {
	if len(args) < 4 {
		return contentIsHit
	}
	for _, option := range args[4:] {
		if !bytes.EqualFold(option, []byte("WITHSCORES")) && !bytes.EqualFold(option, []byte("REV")) {
			return contentIsHit
		}
	}
	start, stop := string(args[2]), string(args[3])
	holdsFirst := start == "0" && !strings.HasPrefix(stop, "-")
	holdsLast := stop == "-1" && (start == "0" || strings.HasPrefix(start, "-"))
	if holdsFirst || holdsLast {
		return emptyIsMiss
	}
	return contentIsHit
}

// keysRead returns the number of keys of a command that only reads. It returns 0
// for all other commands.
func keysRead(args [][]byte) int {
	c := Find(args)
	if c == nil || c.Writes() || c.Script() {
		return 0
	}
	var scratch [8]Key
	keys, _ := c.Keys(scratch[:0], args)
	return len(keys)
}
