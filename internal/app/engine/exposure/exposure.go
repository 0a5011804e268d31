// Package exposure says what a run's migrations mean for the application that shares its cluster:
// beforehand, which slot of theirs will be open and for how long, and afterwards, how long it was.
// It reads counts, names and sizes of keys, and never their values.
package exposure

import (
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app/openslot"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/results/tables"
	"slotbench/targets"
)

var slotWillBeOpen = notice.DefineProminent("slot_will_be_open")

// Migration is a planned move of slots.
type Migration struct {
	Moves    []targets.Move
	Strategy targets.Strategy
	Batch    int  // keys in a MIGRATE; 0: as the mover chooses
	Keep     bool // the slots do not return
}

// Exposure describes the migrations of a run on an existing cluster. The zero value has none.
type Exposure struct {
	migrations []Migration
	shared     bool // the cluster may hold keys of others
	hasAtomic  bool
	losses     notice.List

	keys    map[slot.Slot]int64 // before the run, in the moving slots
	longest *openslot.Estimate  // nil: no slot with keys moves key by key
}

// Losses returns the warnings that the servers can lose acknowledged writes in the migrations.
func (e Exposure) Losses() notice.List { return e.losses }

// WayBack says how the slots return, or "" if none does.
func (e Exposure) WayBack() string {
	returns := func(strategy targets.Strategy) bool {
		return slices.ContainsFunc(e.migrations, func(m Migration) bool { return m.Strategy == strategy && !m.Keep })
	}
	const exceptions = ". Only a node's last slot, and slots whose atomic return fails, go key by key instead"
	switch {
	case returns(targets.Atomic) && returns(targets.KeyByKey):
		return "at the end, each slot returns as it last moved, atomically or key by key" + exceptions
	case returns(targets.Atomic):
		return "at the end, the slots return atomically" + exceptions
	case returns(targets.KeyByKey):
		return "at the end, the slots return key by key, so each is open once more"
	case returns(targets.Pushed):
		return "at the end, the slots are pushed back"
	}
	return ""
}

// Risk says in sentences which errors other clients can get, or "" if no slot is opened beside their keys.
func (e Exposure) Risk() string {
	if !e.shared || !slices.ContainsFunc(e.migrations, opens) {
		return ""
	}
	text := openslot.Risk
	if e.longest.Notable() {
		text = e.longest.Warning() + " That can hit other clients in every slot that moves, and the run's own keys add to the time."
	}
	if e.hasAtomic {
		return text + " --strategy atomic avoids that."
	}
	return text
}

func opens(m Migration) bool { return m.Strategy == targets.KeyByKey }

// Warnings returns the Risk if keys of others will be in an open slot for a notable time.
func (e Exposure) Warnings() notice.List {
	if !e.longest.Notable() {
		return nil
	}
	return notice.List{slotWillBeOpen.New(e.Risk()).About(fmt.Sprint(e.longest.Slot))}
}

// Outcome says for how long keys of others were in open slots, given all moves key by key.
func (e Exposure) Outcome(moved []targets.Moved) notice.List {
	var longest targets.Moved
	var total time.Duration
	counted := map[time.Time]bool{} // the slots of a group are open together
	for _, m := range moved {
		if e.keys[m.Slot] == 0 {
			continue
		}
		if !counted[m.Started] {
			counted[m.Started] = true
			total += m.Took
		}
		if m.Took > longest.Took || (m.Took == longest.Took && e.keys[m.Slot] > e.keys[longest.Slot]) {
			longest = m
		}
	}
	if total == 0 {
		return nil
	}
	which := fmt.Sprintf("slot %d (%s)", longest.Slot, human.Counted(e.keys[longest.Slot], "key"))
	return notice.List{tables.OthersKeysOpen.Newf("existing keys were in open slots for %s, up to %s at a time: %s was open longest, and "+
		"other clients' scripts and multi-key commands may have got TRYAGAIN, which the run's errors do not count",
		human.Seconds(total.Seconds()), human.Seconds(longest.Took.Seconds()), which)}
}
