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

// fixedKey matches the keys that the originals write unless the user names others. In a
// cluster, redis-benchmark puts up to three characters in place of its tag.
var fixedKey = regexp.MustCompile(`^(?:memtier-\d+|(?:key|counter)(?::?\{.{1,3}\})?:(?:\d{12}|__rand_int__)|my(?:list|set|hash|zset|stream)(?::?\{.{1,3}\})?)$`)

// fixedLibrary is the name of the function library in the tests of valkey-benchmark.
const fixedLibrary = "benchlib"

// fixedFunction matches the names of the functions in fixedLibrary.
var fixedFunction = regexp.MustCompile(`^foo\d+$`)

// fixedName is fixedKey for the words of a workload: %d is a key number of
// memtier_benchmark, and %012d one of redis-benchmark.
var fixedName = regexp.MustCompile(`^(memtier-%d|(key|counter)(\{tag\}|\{\{slot\}\})?:(%012d|__rand_int__)|my(list|set|hash|zset|stream)(\{tag\}|\{\{slot\}\})?)$`)

// drawnKey matches the placeholders for a key.
var drawnKey = regexp.MustCompile(`\{key(:\d)?\}`)

// Line describes the keys that the line writes, for the checks before its runs.
func (t *Translation) Line() *preflight.Line {
	line := &preflight.Line{Fixed: fixedKey, FixedLibrary: fixedLibrary, FixedFunction: fixedFunction}
	for _, r := range t.Runs {
		keys, all := r.writtenKeys()
		if !r.WritesFixedNames() || (r.ownCommands && (len(keys) > 0 || !all)) {
			line.Fixed = nil
			line.FixedLibrary = ""
		}
		for _, key := range keys {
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

// WritesFixedNames reports whether the run changes only what has the originals' own
// names, such as memtier-1 and mylist. A name that the user chose may be an
// application's.
func (r Run) WritesFixedNames() bool {
	keys, all := r.writtenKeys()
	return r.isTest || (all && !slices.ContainsFunc(keys, func(key string) bool {
		return !fixedName.MatchString(drawnKey.ReplaceAllLiteralString(key, r.Spec.Commands.Key))
	}))
}

// writtenKeys returns the words that name the keys which the run writes. all is false if it
// may change something else too.
func (r Run) writtenKeys() (words []string, all bool) {
	all = true
	for _, line := range r.Spec.Commands.Send {
		for _, text := range append([]string{line.Command}, line.Transaction...) {
			args, _ := resp.SplitWords([]byte(strings.ReplaceAll(text, "{brace}", "{")), nil)
			if len(args) == 0 {
				continue
			}
			command := keyspec.Find(args)
			if command == nil {
				all = false
				words = append(words, firstWithKey(args)...)
				continue
			}
			if command.Name == "FUNCTION" || (command.Script() && command.Writes()) || keyspec.LeavesDatabase(args) {
				all = false
			}
			keys, _ := command.Keys(nil, args)
			for _, key := range keys {
				if key.Effect.Has(keyspec.Writes) {
					words = append(words, string(args[key.Arg]))
				}
			}
		}
	}
	return words, all
}

// firstWithKey returns the first argument that has a placeholder for a key, if there is one.
func firstWithKey(args [][]byte) []string {
	if at := slices.IndexFunc(args, drawnKey.Match); at >= 0 {
		return []string{string(args[at])}
	}
	return nil
}
