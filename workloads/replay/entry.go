package replay

import (
	"errors"
	"fmt"

	"slotbench/internal/load/traffic"
)

// entry is one operation of a cache trace.
type entry struct {
	nanos  int64    // timestamp in the trace
	repeat int      // number of identical operations, at least 1
	write  bool     // whether the operation changes a key
	name   string   // name in reports
	args   [][]byte // arguments, beginning with the command's name and its key; args[value] is nil
	value  int      // index of the argument that is a value of valueBytes random bytes; 0: there is none
	// valueBytes is the size of the value that the operation wrote or found.
	valueBytes int
}

// next reads the trace's next operation. The entry's memory is valid until the next
// call. The error is io.EOF at the end of the trace. After an error of type fault,
// reading continues with the next entry. Any other error ends the reading.
func (in *input) next(e *entry) error {
	record, err := in.reader.Next()
	if err != nil {
		return faultOf(err)
	}
	e.nanos = record.Nanos
	return in.rows.fillEntry(&record.Row, e)
}

// faultOf returns a fault for a bad record, and any other error as it is.
func faultOf(err error) error {
	switch bad, isBad := errors.AsType[*traffic.BadRecord](err); {
	case !isBad:
		return err
	default:
		return fault{bad.Reason} // without the line, whose keys and values must not get into a report
	}
}

// fault describes a line that cannot be read.
type fault struct{ reason string }

func (f fault) Error() string { return f.reason }

func faultf(format string, args ...any) error { return fault{fmt.Sprintf(format, args...)} }

// skip is the reason why an operation is not replayed. Operations are counted
// by this text.
type skip string

// The Redis commands that replace the operations of cache traces.
var (
	wordSet    = []byte("SET")
	wordGet    = []byte("GET")
	wordDel    = []byte("DEL")
	wordAppend = []byte("APPEND")
	wordIncr   = []byte("INCR")
	wordDecr   = []byte("DECR")
	wordNX     = []byte("NX")
	wordXX     = []byte("XX")
	wordEX     = []byte("EX")
)

// cacheOp is the Redis command that replaces an operation of a cache.
type cacheOp struct {
	word   []byte
	option []byte // NX, XX or nil
	value  bool   // whether the command has a value of the recorded size
}

// cacheOps maps the operations of cache traces to Redis commands. Redis has
// neither cas nor prepend: a cas becomes a SET, and a prepend becomes an
// APPEND.
var cacheOps = [traffic.Ops]cacheOp{
	traffic.Get:      {word: wordGet},
	traffic.Gets:     {word: wordGet},
	traffic.GetLease: {word: wordGet},
	traffic.Set:      {word: wordSet, value: true},
	traffic.SetLease: {word: wordSet, value: true},
	traffic.Add:      {word: wordSet, option: wordNX, value: true},
	traffic.Replace:  {word: wordSet, option: wordXX, value: true},
	traffic.CAS:      {word: wordSet, value: true},
	traffic.Append:   {word: wordAppend, value: true},
	traffic.Prepend:  {word: wordAppend, value: true},
	traffic.Delete:   {word: wordDel},
	traffic.Incr:     {word: wordIncr},
	traffic.Decr:     {word: wordDecr},
}

// cache fills the entry for an operation of a cache. ttl is a decimal number of
// seconds, or "" if there is none.
func (e *entry) cache(done traffic.Op, key, ttl []byte, valueBytes int) {
	op := &cacheOps[done]
	e.repeat = 1
	e.name = done.String()
	e.write = !done.Reads()
	e.value, e.valueBytes = 0, valueBytes
	e.args = append(e.args[:0], op.word, key)
	if op.value {
		e.value = len(e.args)
		e.args = append(e.args, nil)
	}
	if op.option != nil {
		e.args = append(e.args, op.option)
	}
	if op.value && &op.word[0] == &wordSet[0] && len(ttl) > 0 {
		e.args = append(e.args, wordEX, ttl)
	}
}
