package keyset

import "slotbench/internal/rdb"

// Key is a key with everything that an input contains about it. If the input is
// a log, a Key is an operation on a key. Visitors must not change it.
type Key struct {
	Text   []byte // valid only until the visitor returns
	Logged bool   // set for an operation in a log
	// Count is 1 for a key, and 0 for a further operation on the same key.
	// Keys that the log deletes later are visited too. In a survey, it can
	// be more than 1.
	Count                             uint64
	Bytes, Ops, Writes, Elements      uint64
	Kind                              rdb.Kind
	Encoding                          rdb.Encoding
	TTL                               TTLClass
	HasBytes, HasOps, HasKind, HasTTL bool
	// LeftMillis is the remaining time to live, unless TTL is NoTTL.
	// ExpireMillis is the Unix time in milliseconds at which the key
	// expires, or 0 if that is unknown.
	LeftMillis, ExpireMillis int64
	DB                       int
	HasDB                    bool
	// Estimated is set if the key of a running server was not measured. Its
	// bytes, type and time to live are then estimated from keys with
	// similar names.
	Estimated bool

	idle uint32 // 1 + the seconds since the last use; 0: unknown
}

// show passes a key to the visitor and to the survey.
func (w *worker) show(k *Key) {
	if w.visit != nil {
		w.visit(k)
	}
	if w.survey != nil {
		w.survey(k)
	}
}

// visitOperation calls the visitor with an operation of a log.
func (w *worker) visitOperation(op *operation, first bool) {
	if w.visit == nil && w.survey == nil {
		return
	}
	w.current = Key{Text: op.key, Logged: true, Ops: op.times, HasOps: true, Kind: op.kind, HasKind: op.kind != rdb.None, DB: op.db, HasDB: true}
	if first {
		w.current.Count, w.current.Bytes, w.current.HasBytes = 1, op.bytes, op.bytes > 0
	}
	if op.write {
		w.current.Writes = op.times
	}
	w.show(&w.current)
}
