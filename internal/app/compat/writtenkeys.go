package compat

import (
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/resp"
)

// drawnKey matches the placeholders for a key.
var drawnKey = regexp.MustCompile(`\{key(:\d)?\}`)

// Line describes the keys that the line writes, for the checks before its runs.
func (t *Translation) Line() *preflight.Line {
	line := &preflight.Line{IsTestLibrary: isTestLibrary}
	for _, r := range t.Runs {
		for _, key := range r.writtenKeys() {
			line.Writes = append(line.Writes, keyPattern(key, r.Spec.Commands.Key))
		}
	}
	slices.Sort(line.Writes)
	line.Writes = slices.Compact(line.Writes)
	return line
}

// keyNumber matches the place of the number in a workload's key, and an escaped percent sign.
var keyNumber = regexp.MustCompile(`%%|%\d*d`)

// keyPattern returns a regular expression for a key in which {key} stands for drawn. Any other
// placeholder but {slot} stays text, so that no key matches it.
func keyPattern(key, drawn string) string {
	numbered := keyNumber.ReplaceAllStringFunc(regexp.QuoteMeta(drawn), func(verb string) string {
		if verb == "%%" {
			return "%"
		}
		return `\d+`
	})
	parts := lists.Map(drawnKey.Split(key, -1), regexp.QuoteMeta)
	return strings.ReplaceAll(strings.Join(parts, numbered), regexp.QuoteMeta("{slot}"), ".{3}")
}

// writtenKeys returns the words that name the keys which the run writes, as far as its
// commands show them.
func (r Run) writtenKeys() (words []string) {
	for _, line := range r.Spec.Commands.Send {
		for _, text := range append([]string{line.Command}, line.Transaction...) {
			args, _ := resp.SplitWords([]byte(strings.ReplaceAll(text, "{brace}", "{")), nil)
			if len(args) == 0 {
				continue
			}
			command := keyspec.Find(args)
			if command == nil {
				words = append(words, firstWithKey(args)...)
				continue
			}
			keys, _ := command.Keys(nil, args)
			for _, key := range keys {
				if key.Effect.Has(keyspec.Writes) {
					words = append(words, string(args[key.Arg]))
				}
			}
		}
	}
	return words
}

// firstWithKey returns the first argument that has a placeholder for a key, if there is one.
func firstWithKey(args [][]byte) []string {
	if at := slices.IndexFunc(args, drawnKey.Match); at >= 0 {
		return []string{string(args[at])}
	}
	return nil
}
