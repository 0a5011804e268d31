package helptest

import (
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/text/shell"
)

// Example is one call of a program in the text of its help.
type Example struct {
	Args   []string // without the name of the program
	Output string   // the file to which the example writes stdout, or ""
}

var (
	shellWord = regexp.MustCompile(`(?:'[^']*'|"[^"]*"|[^\s'"])+`)
	variable  = regexp.MustCompile(`^[A-Z_]+=`)
)

// Examples returns the calls of a program in shell commands. It knows as much of
// the shell as examples use: quotes, comments, continued lines, pipes and redirections.
func Examples(program, text string) (all []Example) {
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", " ")) {
		rest := shellWord.FindAllString(line, -1)
		if comment := slices.Index(rest, "#"); comment >= 0 {
			rest = rest[:comment]
		}
		for len(rest) > 0 {
			end := slices.IndexFunc(append(slices.Clone(rest), "|"), endsCommand)
			if example, ours := parseCommand(program, rest[:end]); ours {
				all = append(all, example)
			}
			rest = rest[min(end+1, len(rest)):]
		}
	}
	return all
}

func endsCommand(word string) bool { return word == "|" || word == "&&" || word == "&" || word == ";" }

// parseCommand reads the words of one command, and reports whether it calls the program.
func parseCommand(program string, command []string) (e Example, ours bool) {
	for len(command) > 0 && variable.MatchString(command[0]) {
		command = command[1:]
	}
	if len(command) == 0 || command[0] != program {
		return e, false
	}
	e.Args = []string{}
	for i := 1; i < len(command); i++ {
		switch {
		case command[i] == ">" && i+1 < len(command):
			i++
			e.Output = command[i]
		case command[i] == "<" || command[i] == ">>":
			i++
		default:
			e.Args = append(e.Args, words(command[i])...)
		}
	}
	return e, true
}

// words splits a text as the shell does.
func words(text string) []string {
	all, _ := shell.Split(text) // the program refuses what an open quote leaves of a line
	return all
}
