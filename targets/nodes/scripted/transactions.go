package scripted

import "slotbench/internal/redis/resp"

// transaction is the state of MULTI on one connection to Dragonfly 1.40.1. Unlike Redis, Dragonfly
// stops queueing when it refuses a command, and carries out the later ones at once:
//
//	idle ─MULTI─▶ queueing ─a refusal─▶ aborted ─MULTI─▶ queueing
//	  ▲               │                    │
//	  └───────────────┴── EXEC or DISCARD ─┘
type transaction struct {
	queueing bool
	aborted  bool
	queued   [][]string
}

// reply returns the reply to a command. refusal is the error with which the node refuses
// it before it is queued or run, or nil. run carries a command out.
func (x *transaction) reply(words []string, refusal []byte, run func(words []string) []byte) []byte {
	before := *x
	switch {
	case refusal != nil:
		*x = transaction{aborted: before.queueing || before.aborted, queued: before.queued}
		return refusal
	case words[0] == "MULTI" && before.queueing:
		return resp.AppendError(nil, "ERR MULTI calls can not be nested")
	case words[0] == "MULTI":
		*x = transaction{queueing: true, queued: before.queued} // those of an aborted one stay
		return OK()
	case words[0] == "EXEC" || words[0] == "DISCARD":
		*x = transaction{}
		return before.end(words[0], run)
	case before.queueing:
		x.queued = append(x.queued, words)
		return resp.AppendSimple(nil, "QUEUED")
	}
	return run(words)
}

// end returns the reply to EXEC or DISCARD.
func (x *transaction) end(command string, run func(words []string) []byte) []byte {
	switch {
	case x.aborted && command == "EXEC":
		return resp.AppendError(nil, "EXECABORT Transaction discarded because of previous errors")
	case !x.queueing:
		return resp.AppendError(nil, "ERR "+command+" without MULTI")
	case command == "DISCARD":
		return OK()
	}
	var replies [][]byte
	for _, words := range x.queued {
		replies = append(replies, run(words))
	}
	return List(replies...)
}
