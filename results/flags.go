package results

import (
	"cmp"
	"regexp"
	"strings"
)

// GivenFlags returns the flags of a run in their order, with the system's own last. A record
// without Flags, as for the line of another program, has only words,
// in which a short flag keeps its letter.
func (r *Record) GivenFlags() []Flag {
	if r.Flags != nil {
		return r.Flags
	}
	return append(flagsIn(r.Command, false), flagsIn(r.Config.SystemFlags, true)...)
}

var (
	isFlag   = regexp.MustCompile(`^--?[a-zA-Z]`)
	isSystem = regexp.MustCompile(`^(reference$|local:)|://`)
	// isSwitch matches the flags without a value that hints or comparisons read.
	isSwitch = regexp.MustCompile(`^--(allow-data|tls-skip-verify|emulated|address-only|fill)$`)
)

func flagsIn(words []string, own bool) (flags []Flag) {
	takesValue := false
	for _, word := range words {
		switch last := len(flags) - 1; {
		case takesValue && (flags[last].Name == "server-arg" || !(isFlag.MatchString(word) || isSystem.MatchString(word))):
			flags[last].Value = word
			flags[last].Words = append(flags[last].Words, word)
			takesValue = false
		case isFlag.MatchString(word):
			name, value, joined := strings.Cut(strings.TrimLeft(word, "-"), "=")
			flags = append(flags, Flag{Name: name, Value: cmp.Or(value, "true"), Words: []string{word}, Own: own})
			takesValue = !joined && !isSwitch.MatchString(word)
		}
	}
	return flags
}
