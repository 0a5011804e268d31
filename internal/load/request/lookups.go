package request

import (
	"bytes"

	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/resp"
)

// Lookups holds the number of keys that a request read, as its answer shows
// them. Servers count the same keys as keyspace_hits and keyspace_misses.
//
// The zero value means that the status says it all, as it does for GET and SET:
// a read is one hit or one miss, and a write is neither. The counts share one
// word, because every request carries them.
type Lookups uint32

// The layout of Lookups, from the lowest bit: hits, misses, undecided keys, and
// a bit that distinguishes three zeros from the zero value.
const (
	decidedBits   = 11
	undecidedBits = 9
	maxDecided    = 1<<decidedBits - 1
	maxUndecided  = 1<<undecidedBits - 1
	lookupsSet    = 1 << 31
)

// NewLookups packs the counts of a request. A request with more keys than fit
// counts as undecided.
func NewLookups(f keyspec.Found) Lookups {
	if f.Hits > maxDecided || f.Misses > maxDecided {
		f = keyspec.Found{Undecided: maxUndecided}
	}
	return Lookups(lookupsSet | f.Hits | f.Misses<<decidedBits | min(f.Undecided, maxUndecided)<<(2*decidedBits))
}

// Found unpacks the counts.
func (l Lookups) Found() keyspec.Found {
	return keyspec.Found{
		Hits:      int(l & maxDecided),
		Misses:    int(l >> decidedBits & maxDecided),
		Undecided: int(l >> (2 * decidedBits) & maxUndecided),
	}
}

// Plain reports whether a frame begins with GET or SET. A driver need not pass
// their answers to an Inspector.
func Plain(frame []byte) bool {
	return len(frame) >= 12 && (string(frame[4:12]) == "$3\r\nGET\r" || string(frame[4:12]) == "$3\r\nSET\r")
}

// Inspector finds the lookups of requests. It keeps memory from one request to
// the next, so each worker needs its own. The zero value is ready.
type Inspector struct {
	args   [][]byte
	latest []knownCommand // by Op
}

// knownCommand spares looking up a command that an operation sends again and again.
type knownCommand struct {
	head     []byte // its frame, up to the end of its name
	evidence keyspec.Evidence
}

// Inspect sets the lookups of a request that was answered without an error.
// answer is the whole answer in RESP, whose strings may be cut. It is nil if
// the driver knows only that the answer was not null.
func (in *Inspector) Inspect(r *Request, answer []byte) {
	r.Lookups, r.Status = in.Outcome(r.Op, r.Frame, r.Write, r.Status, answer)
}

// Outcome is Inspect for a request that is part of a batch. It returns the
// lookups and the status. The status becomes Miss if a read found none of its
// keys.
func (in *Inspector) Outcome(op Op, frame []byte, write bool, status Status, answer []byte) (Lookups, Status) {
	found := in.found(op, frame, write, answer)
	if status == OK && !write && found.Misses > 0 && found.Hits+found.Undecided == 0 {
		status = Miss
	}
	return NewLookups(found), status
}

// found adds up the lookups of a command, or of the commands in a transaction.
func (in *Inspector) found(op Op, frame []byte, write bool, answer []byte) (sum keyspec.Found) {
	const multi = "*1\r\n$5\r\nMULTI\r\n"
	parts := resp.ElementsOf(answer)
	if len(frame) < len(multi) || string(frame[:len(multi)]) != multi {
		evidence := in.evidence(op, frame)
		if write && evidence == 0 {
			return sum // spares parsing the values of most writes
		}
		return evidence.Lookups(&parts, func() [][]byte {
			in.next(frame)
			return in.args
		})
	}
	parts.Next() // the head of EXEC's array
	for frame = in.next(frame[len(multi):]); len(frame) > 0; frame = in.next(frame) {
		if own := parts; len(in.args) > 0 {
			sum.Add(keyspec.EvidenceOf(in.args[0]).Lookups(&own, func() [][]byte { return in.args }))
		}
		parts.Skip()
	}
	return sum
}

// next reads the first command of frame into in.args, and returns the rest.
func (in *Inspector) next(frame []byte) (rest []byte) {
	var reader resp.CommandReader
	args, size, err := reader.Next(frame, in.args[:0])
	if err != nil || size == 0 {
		in.args = in.args[:0]
		return nil
	}
	in.args = args
	return frame[size:]
}

// evidence returns that of the first command in a frame of an operation.
func (in *Inspector) evidence(op Op, frame []byte) keyspec.Evidence {
	for len(in.latest) <= int(op) {
		in.latest = append(in.latest, knownCommand{})
	}
	known := &in.latest[op]
	if len(known.head) == 0 || !bytes.HasPrefix(frame, known.head) {
		words := resp.ElementsOf(frame)
		array, _ := words.Next()
		name, _ := words.Next()
		known.head = append(known.head[:0], frame[:len(array.Raw)+len(name.Raw)]...)
		known.evidence = keyspec.EvidenceOf(name.Text)
	}
	return known.evidence
}
