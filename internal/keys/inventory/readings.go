package inventory

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
)

// maxReadings limits the other backups that a warning spells out.
const maxReadings = 2

// describeChoice says which backup is read, and how to read the others.
func (v *Inventory) describeChoice(chosen backup, others []backup) string {
	all := slices.Concat(chosen, slices.Concat(others...))
	root := commonFolder(namesOf(all))
	text := fmt.Sprintf("The files hold %d backups, without proof that one replaces the others. Taken: %s.", 1+len(others), chosen.describe(root))
	for _, b := range others[:min(len(others), maxReadings)] {
		text += " Left out: " + b.describe(root)
		if !b.covers(all) {
			text += ", which lacks a shard"
		}
		text += v.command("to read that", b) + "."
	}
	if more := len(others) - maxReadings; more > 0 {
		text += fmt.Sprintf(" Also left out: %s.", human.Counted(more, "more backup"))
	}
	if v.o.Command != "" && len(all) == 1+len(others) {
		text += " They may be different servers" + v.command("to count all", all) + "."
	}
	return text
}

func (b backup) describe(root string) string {
	names := lists.Map(b, func(s *Save) string { return strings.TrimPrefix(s.name, root) })
	text := fmt.Sprintf("%s (%s", someOf(slices.Sorted(slices.Values(names))), human.Counted(b.keys(), "key"))
	if saved := slices.MaxFunc(b, compareAge).knownUnix(); saved > 0 {
		text += ", " + minute(saved) + " UTC"
	}
	return text + ")"
}

// command returns a clause with the command line that reads just these saves, or "".
func (v *Inventory) command(purpose string, saves []*Save) string {
	paths := slices.Sorted(slices.Values(lists.Map(saves, (*Save).Path)))
	switch {
	case v.o.Command == "":
		return ""
	case slices.ContainsFunc(paths, func(path string) bool { return v.Name(path) != path }):
		return fmt.Sprintf("; %s, unpack the archive and name the files", purpose)
	}
	words := lists.Map(paths, shell.Word)
	if pattern := patternOf(paths); pattern != "" {
		words = []string{pattern}
	}
	return fmt.Sprintf("; %s, run `%s %s`", purpose, v.o.Command, strings.Join(words, " "))
}

// patternOf returns a shell's pattern that matches just these files, of which there may be hundreds, or "".
func patternOf(sorted []string) string {
	prefix, suffix := sorted[0], sorted[0]
	for _, path := range sorted {
		for !strings.HasPrefix(path, prefix) {
			prefix = prefix[:len(prefix)-1]
		}
		for !strings.HasSuffix(path, suffix) {
			suffix = suffix[1:]
		}
	}
	pattern := prefix + "*" + suffix
	if matches, _ := filepath.Glob(pattern); !slices.Equal(matches, sorted) || shell.Word(prefix+suffix) != prefix+suffix {
		return ""
	}
	return pattern
}
