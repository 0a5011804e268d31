package shell

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
)

// Line is a command line as the user has typed it, without secrets.
type Line []string

// Join returns words as a line that a shell splits into the same words.
func Join(words []string) string { return strings.Join(lists.Map(words, Word), " ") }

// Without returns the line without a flag that takes a value, however often and in whichever form it is given.
func (l Line) Without(flag string) (kept Line) {
	for i := 0; i < len(l); i++ {
		if l[i] == flag {
			i++
		} else if !strings.HasPrefix(l[i], flag+"=") {
			kept = append(kept, l[i])
		}
	}
	return kept
}

// With returns the line with a flag at its end, in place of any that it has of that name.
func (l Line) With(flag, value string) Line { return append(l.Without(flag), flag, value) }

// WithFiles returns the line with some files in place of some arguments, or "" if it lacks one of those.
func (l Line) WithFiles(args, files []string) string {
	return l.replace(args, cmp.Or(patternOf(files), Join(files)))
}

// WithPattern is like WithFiles for an argument that the program expands itself, and that may be a list such as {a,b}.
func (l Line) WithPattern(arg string, files []string) string {
	listed := lists.Map(files, func(path string) string { return strings.ReplaceAll(path, ",", `\,`) })
	return l.replace([]string{arg}, Word(cmp.Or(patternOf(files), "{"+strings.Join(listed, ",")+"}")))
}

// SplitList returns the files in a list of WithPattern, or nil for any other argument.
func SplitList(arg string) []string {
	if !strings.HasPrefix(arg, "{") || !strings.HasSuffix(arg, "}") {
		return nil
	}
	files := strings.Split(strings.ReplaceAll(arg[1:len(arg)-1], `\,`, "\x00"), ",") // no name has that byte
	return lists.Map(files, func(path string) string { return strings.ReplaceAll(path, "\x00", ",") })
}

func (l Line) replace(args []string, text string) string {
	words := lists.Map(l, Word)
	for i, word := range slices.Backward(l) { // a folder may have the name of the command
		if at := slices.Index(args, word); at >= 0 {
			words = slices.Delete(words, i, i+1)
			if args = slices.Concat(args[:at], args[at+1:]); len(args) == 0 {
				return strings.Join(slices.Insert(words, i, text), " ")
			}
		}
	}
	return ""
}

// patternOf returns a pattern that matches just these files, of which there may be hundreds, or "". It needs no quotes.
func patternOf(files []string) string {
	prefix, suffix := lists.CommonEnds(files)
	pattern := prefix + "*" + suffix
	if len(files) == 1 {
		pattern = prefix
	}
	if matches, _ := filepath.Glob(pattern); !slices.Equal(matches, slices.Sorted(slices.Values(files))) || Word(prefix+suffix) != prefix+suffix {
		return ""
	}
	return pattern
}
