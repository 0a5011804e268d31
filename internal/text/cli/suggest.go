package cli

import (
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/text/shell"
)

// Redirect returns the line with which the user has called one command, for another command.
// It leaves out the flags which that lacks. change, unless it is nil, rewrites each argument.
func Redirect(line shell.Line, from, to *cobra.Command, change func(arg string) string) shell.Line {
	words := shell.Line(strings.Fields(to.CommandPath()))
	named := !from.HasParent()
	for i := 1; i < len(line); i++ {
		switch word := line[i]; {
		case word == from.Name() && !named:
			named = true
		case len(word) > 1 && word[0] == '-':
			first := i
			if wantsValue(from.Flags(), word) && i+1 < len(line) {
				i++
			}
			name, _, _ := strings.Cut(word, "=")
			if !strings.HasPrefix(name, "--") {
				name = word[:2] // a value may follow at once, as in -c50
			}
			if optionNamed(to.Flags(), name) != nil {
				words = append(words, line[first:i+1]...)
			}
		case change != nil:
			words = append(words, change(word))
		default:
			words = append(words, word)
		}
	}
	return words
}

// SplitForeign takes the flags that cmd lacks and the root command has out of a line, with their values.
func SplitForeign(line shell.Line, cmd *cobra.Command) (rest, foreign shell.Line) {
	for i := 0; i < len(line); i++ {
		name, _, _ := strings.Cut(line[i], "=")
		to, flags := &rest, cmd.Flags()
		if optionNamed(flags, name) == nil && optionNamed(cmd.Root().Flags(), name) != nil {
			to, flags = &foreign, cmd.Root().Flags()
		}
		*to = append(*to, line[i])
		if wantsValue(flags, line[i]) && i+1 < len(line) {
			i++
			*to = append(*to, line[i])
		}
	}
	return rest, foreign
}

// Suggest returns an error that ends with a command line to copy.
func Suggest(fault, purpose string, line shell.Line) error {
	return fmt.Errorf("%s. To %s:\n  %s", fault, purpose, shell.Join(line))
}

var numberList = regexp.MustCompile(`^\d[\w.]*(,\d[\w.]*)+$`)

// RefusedList returns the name and the value of a flag that takes one number, if err says
// that it got several, as in --nodes 3,6,12.
func RefusedList(err error) (name, list string, ok bool) {
	invalid, ok := errors.AsType[*pflag.InvalidValueError](err)
	if !ok || !numberList.MatchString(invalid.GetValue()) {
		return "", "", false
	}
	return invalid.GetFlag().Name, invalid.GetValue(), true
}

// fileFormats holds the formats that the ending of a file's name stands for, the likeliest first.
var fileFormats = map[string][]string{
	".csv": {"csv-table", "csv"}, ".md": {"markdown"}, ".markdown": {"markdown"}, ".json": {"json"}, ".html": {"html"},
}

// FileMeant returns the folder of --out and a format of the command, if the folder's name
// shows that the user has expected a file of that format.
func FileMeant(cmd *cobra.Command) (folder, format string, ok bool) {
	if out := cmd.Flags().Lookup("out"); out != nil {
		folder = out.Value.String()
	}
	format = formatFor(cmd.Flags(), filepath.Ext(folder))
	return folder, format, format != ""
}

// formatFor returns the choice of --format for the ending of a file's name, or "".
func formatFor(flags *pflag.FlagSet, ending string) string {
	for _, format := range fileFormats[strings.ToLower(ending)] {
		if f := flags.Lookup("format"); f != nil && slices.Contains(Choices(f), format) {
			return format
		}
	}
	return ""
}
