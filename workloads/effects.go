package workloads

import (
	"slices"
	"strings"

	"slotbench/internal/redis/keyspec"
)

// Effects describes what one request of an operation may do on a server.
type Effects struct {
	Commands int  // number of commands in the request
	Hidden   bool // it may run commands or read keys that its reply does not show
	Deletes  bool // it may delete keys, other than by letting them expire
	Expires  bool // it may give keys a time to live
}

// Effects returns the effects of the operation with an index in Ops.
func (w *Workload) Effects(op int) Effects {
	if op >= len(w.effects) {
		return Effects{Commands: 1} // the write after a miss
	}
	e := w.effects[op]
	// The keys of a family with a ttl expire although no operation gives them a time to live.
	e.Expires = e.Expires || slices.ContainsFunc(w.families, func(f family) bool { return f.shaping.expires() }) ||
		slices.ContainsFunc(w.spec.Families, func(f Family) bool { return f.writeTTL() != "" })
	return e
}

// formEffects returns the effects of a request on families.
func formEffects(r *requestProgram) Effects {
	e := Effects{Commands: len(r.verbs())}
	for _, call := range r.calls {
		known := keyspec.Named(call.verb)
		unusual := !isModelled(call.verb) || known == nil || call.option("GET") >= 0
		e.Hidden = e.Hidden || unusual
		e.Deletes = e.Deletes || unusual || (known.MayRemove() && call.keyTTL() == nil)
		e.Expires = e.Expires || unusual || call.keyTTL() != nil || slices.ContainsFunc([]string{"EX", "PX", "EXAT", "PXAT"},
			func(option string) bool { return call.option(option) >= 0 }) || known.MayRemove()
	}
	return e
}

// addLine adds the effects of a command line. Only modelled commands are known well enough.
func (e *Effects) addLine(r *requestProgram) {
	verb := r.calls[0].verb
	e.Commands = max(e.Commands, len(r.verbs()))
	e.Hidden = e.Hidden || r.transaction || (!isModelled(verb) && verb != "PING")
	mayRemove := r.write && slices.ContainsFunc(r.calls, func(c *callProgram) bool { return !c.leavesItsKey() })
	e.Deletes = e.Deletes || mayRemove
	e.Expires = e.Expires || r.write
}

// leavesItsKey reports whether a command is known to neither delete its key nor give it a time to live.
func (c *callProgram) leavesItsKey() bool {
	return isModelled(c.verb) && !c.maySetTTL() && !keyspec.Of(c.verb).MayRemove()
}

// expiresElements holds the commands that give a time to live to a part of a key. The last two are Dragonfly's.
var expiresElements = []string{"HEXPIRE", "HPEXPIRE", "HEXPIREAT", "HPEXPIREAT", "HSETEX", "HGETEX", "FIELDEXPIRE", "SADDEX"}

// ExpiresElements reports whether the load or its preload gives fields or members a time to live. A
// key then goes with the last of them, and no server counts it as expired.
func (w *Workload) ExpiresElements() bool {
	return slices.ContainsFunc(w.Commands(), func(name string) bool { return slices.Contains(expiresElements, name) })
}

// MaySetTTL reports whether the load or its preload may give a key or a field a time to live.
// Scripts and unknown commands may.
func (w *Workload) MaySetTTL() bool {
	for _, p := range w.programs() {
		for _, r := range p.requests {
			if r.write && slices.ContainsFunc(r.calls, (*callProgram).maySetTTL) {
				return true
			}
		}
	}
	return slices.ContainsFunc(w.spec.Families, func(f Family) bool { return f.writeTTL() != "" })
}

func (c *callProgram) maySetTTL() bool {
	known := keyspec.Named(c.verb)
	if known == nil || known.Script() || known.Is(keyspec.Learned) || c.ttl != nil {
		return true
	}
	if c.verb != "SET" {
		takesTTL := strings.Contains(known.Syntax, "seconds") || strings.Contains(known.Syntax, "millis")
		return takesTTL || known.Is(keyspec.AtOption|keyspec.AtSeconds|keyspec.AtMillis)
	}
	line := exampleOf(c.words, "")
	return slices.ContainsFunc([]string{"EX", "PX", "EXAT", "PXAT"}, func(option string) bool {
		return c.option(option) >= 0 || optionAt(line, option) > 0
	})
}
