package cli

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/base/typed"
)

// SpellOutValues returns a command line in which the values of options for numbers
// and durations have the form that pflag reads: 300,000 becomes 300000, and "1 week"
// 168h. A synonym of a choice becomes that choice. Every other word stays, so
// an error quotes what was typed.
func SpellOutValues(root *cobra.Command, args []string) []string {
	cmd, _, err := root.Find(args)
	if err != nil || cmd.DisableFlagParsing {
		return args
	}
	args = slices.Clone(args)
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		name, value, joined := strings.Cut(args[i], "=")
		switch flag := optionNamed(cmd.Flags(), name); {
		case flag == nil:
		case joined:
			args[i] = name + "=" + spellOut(flag, value)
		case flag.NoOptDefVal == "" && i+1 < len(args):
			i++
			args[i] = spellOut(flag, args[i])
		}
	}
	return args
}

// optionNamed returns the option that a word such as --rate or -r names, or nil.
func optionNamed(flags *pflag.FlagSet, word string) *pflag.Flag {
	if name, isLong := strings.CutPrefix(word, "--"); isLong {
		return flags.Lookup(name)
	}
	if len(word) == 2 && word[0] == '-' {
		return flags.ShorthandLookup(word[1:])
	}
	return nil
}

// synonyms holds other words for the choices of options, as in --format md and --by memory.
var synonyms = map[string]string{"md": "markdown", "memory": "bytes"}

func spellOut(flag *pflag.Flag, text string) string {
	if choices := Choices(flag); len(choices) > 0 {
		words := strings.Split(text, ",")
		for i, word := range words {
			if !slices.Contains(choices, word) && slices.Contains(choices, synonyms[word]) {
				words[i] = synonyms[word]
			}
		}
		text = strings.Join(words, ",")
	}
	switch flag.Value.Type() {
	case "duration":
		_, err := time.ParseDuration(text)
		if d, ok := typed.Duration(text); ok && err != nil {
			return d.String()
		}
	case "int", "int64", "uint64":
		_, err := strconv.ParseFloat(text, 64)
		if n, ok := typed.Number(text); ok && err != nil && n == math.Trunc(n) {
			return strconv.FormatFloat(n, 'f', 0, 64)
		}
	}
	return text
}
