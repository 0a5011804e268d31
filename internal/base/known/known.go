// Package known keeps "the server did not say" apart from "the server said
// zero".
//
// An error, a missing field or a forbidden command must never become "none",
// "empty" or "the same", because a decision that deletes or overwrites would
// then rest on a guess. A Value gives up its content only together with an
// error, so each reader has to decide what it does without the content: find
// out in another way, ask the user, or refuse.
//
// For such decisions, use Nodes.Keyspace, Nodes.ReplicaLags, memoryfit.Of and Info.Number. Info.Int and
// the -1 of NodeStats are only for figures that are shown. One node's opinion is not the cluster's,
// and an error reply comes from a server that is up (nodes.IsAnswer). Try a change with its
// commands forbidden by an ACL.
package known

import "errors"

// errNotRead is the reason of the zero Value.
var errNotRead = errors.New("it was not read")

// Value is something that a server reported, or the reason why it is unknown.
// The zero Value is unknown.
type Value[T any] struct {
	content T
	known   bool
	why     error
}

// Is returns a known value.
func Is[T any](content T) Value[T] { return Value[T]{content: content, known: true} }

// Not returns an unknown value. The reason should be fit for a user to read.
func Not[T any](why error) Value[T] { return Value[T]{why: why} }

// Of turns the results of a call into a value, which is unknown if the call
// failed.
func Of[T any](content T, err error) Value[T] {
	if err != nil {
		return Not[T](err)
	}
	return Is(content)
}

// Get returns the content, or the reason why it is unknown.
func (v Value[T]) Get() (T, error) {
	if !v.known && v.why == nil {
		return v.content, errNotRead
	}
	return v.content, v.why
}

// Same reports whether both values are known and equal. Two unknown values are
// not the same.
func Same[T comparable](a, b Value[T]) bool { return a.known && b.known && a.content == b.content }
