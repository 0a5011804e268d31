package report

import (
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
	"slotbench/results"
	"slotbench/results/tables"
)

// atomicHint says how to measure the atomic migration of the systems that have one, and did not use it.
func (h *headline) atomicHint() []human.Line {
	movedBy := func(rec *results.Record, strategy string) bool {
		return slices.ContainsFunc(rec.Migrations, func(m results.Migration) bool { return m.Strategy == strategy && m.Observed == nil })
	}
	var hints []string
	able := 0
	for _, c := range h.columns {
		rec := c.first()
		can := slices.Contains(rec.Target.Strategies, atomic) || (rec.Target.Product == referenceProduct && rec.Target.Launched)
		isShown := !h.all(func(other *results.Record) bool {
			return other.Config.Target != rec.Config.Target || !movedBy(other, atomic)
		})
		if !can || !movedBy(rec, keyByKey) || isShown {
			continue
		}
		able++
		system := rec.Config.Target
		if len(rec.Config.SystemFlags) > 0 { // they may hold long paths, or secrets
			system += " …"
		}
		if hint := shell.Word(system + " --strategy atomic"); !slices.Contains(hints, hint) {
			hints = append(hints, hint)
		}
	}
	switch {
	case len(hints) == 0:
		return nil
	case len(h.columns) == 1:
		return human.Say("It can also move slots atomically: --strategy atomic")
	case able == len(h.columns):
		return human.Say("All can also move slots atomically: --strategy atomic")
	case len(hints) == 1:
		return human.Say("To move slots atomically: " + hints[0])
	}
	return []human.Line{{Text: "To move slots atomically:", Script: "  " + strings.Join(hints, " ")}}
}

// smallSlotBytes is the size below which most of a slot's time is the fixed cost of its handover.
// On loopback, Redis takes about 1 ms for one of the default slots of 1.3 kB.
const smallSlotBytes = 10_000

// realMoveHint gives the command that moves enough data, if the slots of --migrate held too little.
// loadgen migrate and events move what the user has chosen, and get no hint.
func (h *headline) realMoveHint() []human.Line {
	var systems []string
	for _, c := range h.columns {
		rec := c.first()
		if !movedSmallSlots(rec) {
			continue
		}
		system := rec.Config.Target
		if flags := systemFlagsIn(slices.Concat(rec.Command, rec.Config.SystemFlags)); len(flags) > 0 {
			system = strings.Join(lists.Map(append([]string{system}, flags...), quotedWithin), " ")
		}
		if !slices.Contains(systems, system) {
			systems = append(systems, system)
		}
	}
	if len(systems) == 0 {
		return nil
	}
	words := slices.Concat([]string{"loadgen", "migrate"}, systems, []string{"--bytes", "100mb", "--slots", "1000"})
	return human.Say("To time a real move: " + shell.Join(words))
}

func movedSmallSlots(rec *results.Record) bool {
	if rec.Config.MigrateSlots == 0 || len(rec.Migrations) != 1 {
		return false
	}
	m := rec.Migrations[0]
	return m.Error == "" && m.Bytes >= 0 && m.Bytes < smallSlotBytes*int64(m.Slots)
}

// systemFlags holds the flags that say which system loadgen migrate shall start or reach, and
// whether each takes a value.
var systemFlags = map[string]bool{
	"--binary": true, "--nodes": true, "--replicas": true, "--cores": true, "--total-memory": true, "--control": true, "--server-arg": true,
	"--strategy": true, "--admin-port-offset": true, "--user": true, "--password-file": true, "--map": true,
	"--tls-ca": true, "--tls-cert": true, "--tls-key": true, "--tls-server-name": true, "--tls-skip-verify": false,
}

// systemFlagsIn returns the words of those flags in a command line, without secrets.
func systemFlagsIn(words []string) (kept []string) {
	words = tables.WithoutSecrets(words)
	for i := 0; i < len(words); i++ {
		name, _, joined := strings.Cut(words[i], "=")
		takesValue, wanted := systemFlags[name]
		if !wanted {
			continue
		}
		kept = append(kept, words[i])
		if takesValue && !joined && i+1 < len(words) {
			i++
			kept = append(kept, words[i])
		}
	}
	return kept
}

// quotedWithin quotes a word of a system that is itself in single quotes.
func quotedWithin(word string) string {
	if shell.Word(word) == word || strings.ContainsAny(word, "\"\\$`") {
		return shell.Word(word)
	}
	return `"` + word + `"`
}
