// Package partupgrade converts a summary file of version 1 or 2 to the current version, so that no other
// code knows of these. It opens no files.
//
// Both have their kinds of keys within the section of the templates.
//
// Version 1 has the sizes of keys without their entries in the server's tables. A file has no keys
// to size again, but it tells how many keys each sum has, and mostly how many of them expire or hold
// a shared integer. The errors of MEMORY USAGE before Redis 8.6 follow from its classes of values.
// So the total and the key patterns become what a new reading would give. Slots and hash tags
// get the mean entries of the file.
package partupgrade

import (
	"encoding/json"
	"slices"

	"slotbench/internal/keys/partfile"
	"slotbench/internal/text/shell"
)

// ToCurrent converts a file in place. Its digest stays, since that identifies the keys that it holds.
func ToCurrent(f *partfile.File) error {
	if f.Version < 2 {
		if err := toVersion2(f); err != nil {
			return err
		}
		f.Recipe.PicksSlots = f.Recipe.PicksSlots || namesSlots(f.Recipe.Flags)
	}
	if f.Version < 3 && f.Templates != nil {
		var within struct {
			Kinds json.RawMessage `json:"kinds"`
		}
		if err := partfile.Decode(f.Templates, &within); err != nil {
			return err
		}
		f.Kinds = within.Kinds
	}
	f.Version = partfile.Version
	return nil
}

// namesSlots reports whether the flags of a part select slots. Parts of older releases
// say so in no other way. Each of these flags has one value.
func namesSlots(flags string) bool {
	words, _ := shell.Split(flags) // damaged flags silence no warning
	for pair := range slices.Chunk(words, 2) {
		if pair[0] == "--slot" || pair[0] == "--node" {
			return true
		}
	}
	return false
}
