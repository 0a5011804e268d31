package plot

import (
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

// cutNodeNames shortens the names of nodes to some columns. If any is too long, what all share goes first.
func cutNodeNames(names []string, columns int) []string {
	if slices.ContainsFunc(names, func(name string) bool { return cut(name, columns) != human.Clean(name) }) {
		names = distinctParts(names, "…")
	}
	return cutAll(names, columns)
}

// cutAll shortens the names of one chart to some columns, so that different names stay different.
// As a last resort, each gets its index.
func cutAll(names []string, columns int) (short []string) {
	count := func(texts []string) int { return len(slices.Compact(slices.Sorted(slices.Values(texts)))) }
	for _, texts := range [][]string{names, distinctParts(names, "…")} {
		if short = lists.Map(texts, func(text string) string { return cut(text, columns) }); count(short) == count(names) {
			return short
		}
	}
	for i, name := range names {
		index := strconv.Itoa(slices.Index(names, name)) + ":"
		short[i] = index + cut(name, max(1, columns-len(index)))
	}
	return short
}

// distinctParts returns the names without the words that all of them begin or end with:
// 7001 for 127.0.0.1:7001, if the nodes differ only in their ports. mark replaces what is left out.
func distinctParts(names []string, mark string) []string {
	if len(names) < 2 {
		return names
	}
	inWord := func(r rune) bool { return !strings.ContainsRune(" .:/-_", r) }
	prefix, _ := lists.CommonEnds(names)
	prefix = strings.TrimRightFunc(prefix, inWord)
	_, suffix := lists.CommonEnds(lists.Map(names, func(name string) string { return name[len(prefix):] }))
	suffix = strings.TrimLeftFunc(suffix, inWord)
	return lists.Map(names, func(name string) string {
		part := name[len(prefix) : len(name)-len(suffix)]
		if prefix != "" {
			part = mark + part
		}
		if suffix != "" {
			part += mark
		}
		return part
	})
}
