package request

import (
	"bytes"

	"slotbench/internal/redis/resp"
)

// Form describes requests that consist of several commands, whose answer is checked, or that
// belong to an iteration. Requests of the same kind share a Form, which never changes. Only a joined request
// has one of its own.
type Form struct {
	// Answers is the number of answers to the frame, at least 1. The last one
	// is the answer to the request. For example, a transaction gets an answer
	// to MULTI, one to each queued command, and finally the one to EXEC. An
	// error in any of them is an error of the request.
	Answers int
	// Script is the source of the script that the frame calls with EVALSHA, or
	// "". If the server answers NOSCRIPT, the driver sends the source with EVAL.
	Script string
	// Check returns the error class of a wrong answer, or "" if the answer is
	// right. raw is the complete answer to the request itself. Check must not
	// keep its arguments. A nil Check accepts any answer.
	Check func(r *Request, raw []byte) (class string)
	// Replicas is the number of replicas that must have received the request's
	// write. If it is not 0, the frame ends with a WAIT, and the server answers
	// the request before the WAIT.
	Replicas int
	// Pieces, if not 0, is the number of pieces of the recorded request to which the frame
	// belongs. They have the same Stream, Seq and Op.
	Pieces int
	// Step is nil unless the request is a step of an iteration. Only the wire driver follows it.
	Step *Step
	// Classify, if not nil, returns the number of an answer's outcome among those of the operation,
	// from 1. raw is as for Check, but may be null. Only the wire driver follows it.
	Classify func(raw []byte) uint8

	joined []Request // see Request.Pieces
}

// The error classes of wrong answers.
const (
	ClassForeign    = "foreign-value"     // a value of another key, or one that the workload did not write
	ClassUnexpected = "unexpected-answer" // an answer that the workload does not expect
	// ClassUnreplicated means that the write was carried out, but that too few
	// replicas received it in time. A failover may lose it.
	ClassUnreplicated = "not-replicated"
)

// NoScript reports whether an error answer means that the server does not have
// the script.
func NoScript(text []byte) bool { return bytes.HasPrefix(text, []byte("NOSCRIPT")) }

// Eval turns r from an EVALSHA into an EVAL of its form's script. The new frame
// has its own memory. Eval returns false, and does not change r, if r is not an
// EVALSHA.
func (r *Request) Eval() bool {
	const keyIndex = 3 // after EVALSHA, the script and the number of keys
	var reader resp.CommandReader
	words, size, err := reader.Next(r.Frame, nil)
	if err != nil || size != len(r.Frame) || len(words) <= keyIndex || !bytes.Equal(words[keyIndex], r.Key()) {
		return false
	}
	verb := "EVAL"
	if bytes.HasSuffix(bytes.ToUpper(words[0]), []byte("_RO")) { // the server must still refuse the script's writes
		verb = "EVAL_RO"
	}
	words[0], words[1] = []byte(verb), []byte(r.Form.Script)
	r.Frame = resp.AppendArray(nil, len(words))
	for i, word := range words {
		if i == keyIndex {
			r.KeyAt = len(r.Frame) + resp.LengthBytes(len(word))
		}
		r.Frame = resp.AppendBulk(r.Frame, word)
	}
	return true
}
