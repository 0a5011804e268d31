package backupfiles

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/unpack"
	"slotbench/internal/text/human"
)

// maxReadings limits the other backups that a warning spells out.
const maxReadings = 2

// describeChoice says which backup is read, and how to read the others.
func (v *Inventory) describeChoice(chosen backup, others []backup) string {
	all := slices.Concat(chosen, slices.Concat(others...))
	root, named := commonFolder(namesOf(all)), without(v.Saves, chosen...)
	text := fmt.Sprintf("The files hold %d backups, without proof that one replaces the others. Taken: %s.", 1+len(others), chosen.describe(root))
	for _, b := range others[:min(len(others), maxReadings)] {
		text += " Left out: " + b.describe(root)
		if !b.covers(v.shards) {
			text += ", which lacks a shard"
		}
		text += v.advise("to read that", slices.Concat(named, b)) + "."
	}
	if more := len(others) - maxReadings; more > 0 {
		text += fmt.Sprintf(" Also left out: %s.", human.Counted(more, "more backup"))
	}
	if !v.o.Plain && len(all) == 1+len(others) {
		text += " They may be different servers" + v.advise("to count all", slices.Concat(named, all)) + "."
	}
	return text
}

func (b backup) describe(root string) string {
	names := lists.Map(b, func(s *Save) string { return strings.TrimPrefix(s.name, root) })
	text := fmt.Sprintf("%s (%s", someOf(slices.Sorted(slices.Values(names))), human.Counted(b.keys(), "key"))
	if saved := slices.Max(lists.Map(b, (*Save).TakenUnix)); saved > 0 {
		text += ", " + minute(saved) + " UTC"
	}
	return text + ")"
}

// advise returns a clause with the Command for some saves, or "". A Plain caller refuses all but one server or a whole cluster.
func (v *Inventory) advise(purpose string, saves []*Save) string {
	isCluster := haveOwnSlots(saves...) || !anyPair(saves, func(a, b *Save) bool { return a.id == "" || conflict(a, b) })
	if v.o.Plain && (!isCluster || !backup(saves).covers(v.shards)) {
		return ""
	}
	if command := v.Command(saves); command != "" {
		return fmt.Sprintf("; %s, run `%s`", purpose, command)
	}
	return ""
}

// Command returns the command line that names each of some saves, and the inputs that are no saves.
// It returns "" if there is none, as when an input came through a pipe.
func (v *Inventory) Command(saves []*Save) string {
	others := filtered(v.files, func(f *file) bool { return f.fate == read && !f.isSave() && f.kind != clutter })
	files := append(lists.Map(saves, func(s *Save) *file { return s.file }), others...)
	if v.o.Command == nil || len(files) == 0 || slices.ContainsFunc(files, func(f *file) bool { return !unpack.Exists(f.argument) }) {
		return ""
	}
	return v.o.Command(v.args, lists.Map(files, func(f *file) string { return v.Name(f.path) }))
}
