package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/text/human"
)

// The help prints the description of an option as its command has registered it.
// A description has this form, of which only the beginning is required:
//
//	what it is: a, b or c; a remark; another remark (default: in words)
//	what it is, such as 100 or 10k; 0: what 0 means
//
// The short help drops remarks from the end, but never the default. Tests try
// the values after the colon and the examples, and demand that SetChoices declares
// the former.

// The layout of the lists in the help.
const (
	commandColumns = 19 // width of the column with the names of commands
	taskColumns    = 23 // of tasks
	optionColumns  = 27 // and of options
	briefLines     = 2  // the short help drops remarks until a description has no more lines
)

// defaultMark begins a default that a description gives in words.
const defaultMark = " (default"

// Options returns the options that the help of a command lists.
func Options(cmd *cobra.Command) (options []*pflag.Flag) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && f.Name != "help" && f.Name != "help-all" {
			options = append(options, f)
		}
	})
	return options
}

// Hide takes options out of the help of a command: those that it registers together
// with others but refuses, and those that another option has replaced.
func Hide(f *pflag.FlagSet, names ...string) {
	for _, name := range names {
		f.Lookup(name).Hidden = true
	}
}

// SetDefault replaces the default in the description of an option, for a command
// in which it is another.
func SetDefault(f *pflag.FlagSet, name, words string) {
	option := f.Lookup(name)
	text, _, _ := strings.Cut(option.Usage, defaultMark)
	option.Usage = text + defaultMark + ": " + words + ")"
}

// writeOptions writes a list of options under a title, or nothing if it is empty.
func writeOptions(w io.Writer, title string, options []*pflag.Flag, describe func(*pflag.Flag) string) {
	if len(options) > 0 {
		fmt.Fprintf(w, "\n%s:\n", title)
	}
	for _, f := range options {
		indent := "      "
		if f.Shorthand != "" {
			indent = "  "
		}
		fmt.Fprint(w, columns(indent+optionName(f), optionColumns, describe(f)))
	}
}

// columns returns a name with a text beside it, or below it if the name is too wide.
func columns(name string, width int, text string) string {
	pad := strings.Repeat(" ", width)
	text = strings.Join(human.Wrap(text, helpWidth-width), "\n"+pad) + "\n"
	if used := utf8.RuneCountInString(name); used < width {
		return name + pad[used:] + text
	}
	return name + "\n" + pad + text
}

// valueNames gives the values of options a name for people, in place of Go's type.
var valueNames = map[string]string{
	"int": "N", "int64": "N", "uint": "N", "uint64": "N", "float": "N", "float64": "N", "ints": "N,…",
	"string": "text", "stringArray": "text", "strings": "list", "duration": "time",
}

// optionName returns the spellings of an option and the name of its value, such as "-w, --workload name".
func optionName(f *pflag.Flag) string {
	name := "--" + f.Name
	if f.Shorthand != "" {
		name = "-" + f.Shorthand + ", " + name
	}
	value, _ := pflag.UnquoteUsage(f)
	return strings.TrimSpace(name + " " + cmp.Or(valueNames[value], value))
}

// wholeUsage returns the description of an option with its default.
func wholeUsage(f *pflag.Flag) string {
	_, usage := pflag.UnquoteUsage(f)
	return usage + defaultOf(f)
}

// briefUsage returns the description of an option with its default, and with as
// many of its remarks as fit.
func briefUsage(f *pflag.Flag) string {
	text, defaults, found := strings.Cut(wholeUsage(f), defaultMark)
	if found {
		defaults = defaultMark + defaults
	}
	parts := SplitOutside(text, "; ")
	for {
		brief := strings.Join(parts, "; ") + defaults
		if len(parts) == 1 || len(human.Wrap(brief, helpWidth-optionColumns)) <= briefLines {
			return brief
		}
		parts = parts[:len(parts)-1]
	}
}

// Default returns the default of an option as one would type it. It returns "" if
// there is no default, or if the description gives it in words.
func Default(f *pflag.Flag) string {
	if slices.Contains([]string{"0", "false", "[]", "0s"}, f.DefValue) || strings.Contains(f.Usage, defaultMark) {
		return ""
	}
	if _, isList := f.Value.(pflag.SliceValue); isList {
		return strings.Trim(f.DefValue, "[]")
	}
	return f.DefValue
}

// defaultOf returns the remark " (default …)" for an option, or "" if Default returns none.
func defaultOf(f *pflag.Flag) string {
	if value := Default(f); value != "" {
		return defaultMark + " " + value + ")"
	}
	return ""
}

// SplitOutside splits a text at the first of the separators that matches, except
// within parentheses and single quotes.
func SplitOutside(text string, separators ...string) (parts []string) {
	depth := 0
	quoted := false
	start := 0
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\'' && (quoted || i == 0 || text[i-1] == ' '): // any other is an apostrophe
			quoted = !quoted
		case quoted:
		case c == '(':
			depth++
		case c == ')':
			depth--
		case depth == 0:
			if n := slices.IndexFunc(separators, func(s string) bool { return strings.HasPrefix(text[i:], s) }); n >= 0 {
				parts = append(parts, text[start:i])
				start = i + len(separators[n])
				i = start - 1
			}
		}
	}
	return append(parts, text[start:])
}
