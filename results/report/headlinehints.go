package report

import (
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
	"slotbench/results"
	"slotbench/results/tables"
)

// hint returns a command below its purpose. It is never wrapped, since it would then not run when pasted.
func hint(purpose string, command shell.Line) human.Line {
	return human.Line{Text: purpose + ":", Script: "  " + shell.Join(command)}
}

// migrateHint names the flag that gives the table a migration time, if it has none.
func (h *headline) migrateHint() []human.Line {
	if hasRow(h.rows, "migration") || !h.all(couldMigrate) {
		return nil
	}
	return human.Say("To time a slot migration, add --migrate 100.")
}

// shortest returns a command without the words that do not change what it measures: the
// name of the default command, and the flags that only shape its output.
func shortest(line shell.Line) shell.Line {
	if len(line) > 1 && line[1] == "run" {
		line = slices.Concat(line[:1], line[2:])
	}
	return slices.DeleteFunc(line.Without("--format"), func(word string) bool {
		flag, _, _ := strings.Cut(word, "=")
		return flag == "--quiet" || flag == "--details" || flag == "--files"
	})
}

// atomicHint gives the user's command with atomic migration, for the systems that have one and did not use it.
func (h *headline) atomicHint() (hints []human.Line) {
	var records []*results.Record
	for _, c := range h.columns {
		records = append(records, c.first())
	}
	if slices.ContainsFunc(records, func(rec *results.Record) bool { return movedBy(rec, atomic) }) { // the user has seen it
		return nil
	}
	for _, group := range lists.GroupBy(records, func(rec *results.Record) string { return tables.Commands(rec) }) {
		able := slices.DeleteFunc(slices.Clone(group), func(rec *results.Record) bool { return !leftAtomicUnused(rec) })
		line := tables.CommandLine(group[0])
		if len(able) == 0 || line == nil || slices.ContainsFunc(group, choseStrategy) {
			continue
		}
		if len(able) == len(group) {
			line = line.With("--strategy", atomic)
		} else if line = withAtomicSystems(line, able); line == nil {
			continue
		}
		names := lists.Map(able, func(rec *results.Record) string { return tables.TargetName(rec.Target) })
		subject := upperFirst(human.Enumerate(slices.Compact(names), "and"))
		hints = append(hints, hint(subject+" can also move slots atomically", shortest(line)))
	}
	return hints
}

// choseStrategy reports whether the user has named a strategy, also within an event or for another system.
func choseStrategy(rec *results.Record) bool {
	return slices.ContainsFunc(rec.GivenFlags(), func(f results.Flag) bool { return f.Name == "strategy" || strings.Contains(f.Value, "strategy") })
}

func leftAtomicUnused(rec *results.Record) bool {
	can := slices.Contains(rec.Target.Strategies, atomic) || (rec.Target.Product == referenceProduct && rec.Target.Launched)
	return can && movedBy(rec, keyByKey)
}

func movedBy(rec *results.Record, strategy string) bool {
	return slices.ContainsFunc(rec.Migrations, func(m results.Migration) bool { return m.Strategy == strategy && m.Observed == nil })
}

// withAtomicSystems returns a line in which the systems of some runs have --strategy atomic
// among their own flags. It returns nil if one of them is no argument of the line.
func withAtomicSystems(line shell.Line, records []*results.Record) shell.Line {
	for _, rec := range records {
		system := append([]string{rec.Config.Target}, rec.Config.SystemFlags...)
		at := slices.IndexFunc(line, func(arg string) bool {
			words, _ := shell.Split(arg)
			return slices.Equal(words, system)
		})
		if at < 1 || line[at-1] == "--target" {
			return nil
		}
		line[at] += " --strategy " + atomic
	}
	return line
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
		if flags := systemWords(rec); len(flags) > 0 {
			system = strings.Join(lists.Map(append([]string{system}, flags...), quotedWithin), " ")
		}
		if !slices.Contains(systems, system) {
			systems = append(systems, system)
		}
	}
	if len(systems) == 0 {
		return nil
	}
	words := slices.Concat([]string{"loadgen", "migrate"}, systems, []string{"--bytes", "100mb", "--slots", "1000"}, rateLimits(h.records()))
	allowsData := func(f results.Flag) bool { return f.Name == "allow-data" && f.Value == "true" && !f.Own }
	if slices.ContainsFunc(h.records(), func(rec *results.Record) bool { return slices.ContainsFunc(rec.GivenFlags(), allowsData) }) {
		words = append(words, "--allow-data")
	}
	return []human.Line{hint("To time a larger migration", words)}
}

// rateLimits returns the flags with which the user has spared an existing server. A hint that
// repeats the consent must not send more.
func rateLimits(records []*results.Record) (words []string) {
	i := slices.IndexFunc(records, func(rec *results.Record) bool { return !rec.Target.Launched })
	if i < 0 {
		return nil
	}
	for _, f := range records[i].GivenFlags() {
		switch rate := records[i].Config.RatePerSec; {
		case f.Name == "rate" && rate > 0: // migrate takes no share of the peak
			words = append(words, "--rate", strconv.Itoa(max(1, int(rate))))
		case f.Name == "preload-rate":
			words = append(words, f.Words...)
		}
	}
	return words
}

func movedSmallSlots(rec *results.Record) bool {
	if rec.Config.MigrateSlots == 0 || len(rec.Migrations) != 1 {
		return false
	}
	m := rec.Migrations[0]
	return m.Error == "" && m.Bytes >= 0 && m.Bytes < smallSlotBytes*int64(m.Slots)
}

// systemFlags holds the flags that say which system loadgen migrate shall start or reach.
var systemFlags = []string{
	"binary", "nodes", "replicas", "cores", "total-memory", "control", "server-arg", "strategy", "admin-port-offset",
	"server-cpus", "emulated", "address-only",
	"user", "password-file", "map", "tls-ca", "tls-cert", "tls-key", "tls-server-name", "tls-skip-verify",
}

// systemWords returns those flags of a run as they were typed.
func systemWords(rec *results.Record) (words []string) {
	for _, f := range rec.GivenFlags() {
		if slices.Contains(systemFlags, f.Name) {
			words = append(words, f.Words...)
		}
	}
	return words
}

// quotedWithin quotes a word of a system that is itself in single quotes.
func quotedWithin(word string) string {
	if shell.Word(word) == word || strings.ContainsAny(word, "\"\\$`") {
		return shell.Word(word)
	}
	return `"` + word + `"`
}
