package histories

import (
	"cmp"
	"slices"
	"time"

	"slotbench/internal/base/lists"

	"github.com/anishathalye/porcupine"
)

// checkLimit is the timeout for checking one piece of a history.
const checkLimit = 20 * time.Second

// state is the value of a key. At first it may be unknown; the first answer
// then determines it.
type state struct {
	known bool
	value int64
}

// step reports whether the answer to o is possible when the key is in state s.
// It also returns the key's state after o.
func step(s state, o operation) (possible bool, next state) {
	before, after := o.answer, o.answer
	switch o.kind {
	case set:
		after = o.value
	case incr:
		before--
		if !o.answered && !s.known {
			return true, s
		}
		if !o.answered {
			after = s.value + 1
		}
	}
	if o.answered && s.known && s.value != before {
		return false, s
	}
	return true, state{true, after}
}

// model returns Porcupine's model of a key with the given initial state. The
// function step defines its transitions.
func model(start state) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return start },
		Step: func(s, input, _ any) (bool, any) {
			possible, next := step(s.(state), input.(operation))
			return possible, next
		},
	}
}

// historiesCheck checks whether a history is linearizable from the given initial
// state. If it is, historiesCheck also returns an order of the operations that
// explains all answers.
func historiesCheck(start state, history []operation) (porcupine.CheckResult, []operation) {
	operations := make([]porcupine.Operation, len(history))
	for i, o := range history {
		operations[i] = porcupine.Operation{ClientId: o.client, Input: o, Call: int64(o.call), Return: int64(o.ret)}
	}
	result, info := porcupine.CheckOperationsVerbose(model(start), operations, checkLimit)
	if result != porcupine.Ok || len(history) == 0 {
		return result, nil
	}
	order := lists.Map(info.PartialLinearizations()[0][0], func(i int) operation { return history[i] })
	return result, order
}

// verdict is the result of checking a key's history.
type verdict struct {
	result porcupine.CheckResult
	order  []operation // an order that explains all answers, if there is one
	start  state       // the key's state before the operations in broken
	broken []operation // the shortest history that no order explains
}

// judge checks the whole history of a key, piece by piece. It cuts the history
// at operations that overlap no other operation. The answer of such an
// operation determines the state, so the later operations can be checked
// without the earlier ones. Short pieces are checked faster, and make a fault
// easier to understand.
func judge(start state, history []operation) verdict {
	history = slices.DeleteFunc(slices.Clone(history), func(o operation) bool { return o.kind == get && !o.answered })
	slices.SortFunc(history, func(a, b operation) int { return cmp.Compare(a.call, b.call) })
	v := verdict{result: porcupine.Ok}
	first, busy := 0, time.Duration(-1) // busy is the latest return of the operations before i
	for i, o := range history {
		last := i == len(history)-1
		alone := o.answered && busy < o.call && (last || o.ret < history[i+1].call)
		busy = max(busy, o.ret)
		if !last && (!alone || i == first) {
			continue
		}
		piece := history[first : i+1]
		result, order := historiesCheck(start, piece)
		if result != porcupine.Ok {
			start, piece = shortest(start, piece)
			return verdict{result: result, start: start, broken: piece}
		}
		if first > 0 {
			order = order[1:] // the previous piece ended with this operation
		}
		v.order = append(v.order, order...)
		first, start = i, state{}
	}
	return v
}
