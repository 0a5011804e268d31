package timeline

import (
	"errors"
	"path"
	"regexp"
	"strings"

	"slotbench/internal/redis/discreet"
	"slotbench/internal/redis/resp"
)

// Any word of a user's command may be a secret, and no pattern can tell which. So the text of an
// exec event keeps only the name of the program and a digest:
//
//	at=5s exec redis-cli -a s3cret ping   ──▶   at=5s exec redis-cli …#7c1e

// hiddenMark stands for the arguments of a program, and precedes the digest.
const hiddenMark = " " + discreet.Mark

var (
	// hiddenScript matches what Hide leaves of a command.
	hiddenScript = regexp.MustCompile(`^[\w.+-]+` + hiddenMark + `[0-9a-f]{4}$`)
	// programPath matches a word that names a program without the shell's help.
	programPath = regexp.MustCompile(`^[\w./~+-]*\w$`)
	// leadingCd matches a change of the folder before the program.
	leadingCd = regexp.MustCompile(`^cd +[\w./~$-]+ *(&&|;)`)
	// plainAssignment matches a word that sets a variable, and certainly holds all of its value.
	plainAssignment = regexp.MustCompile(`^\w+=[\w./:@,+=-]*$`)
)

// hideScript returns the words after exec as they may be shown and stored.
func hideScript(rest string) string {
	if hiddenScript.MatchString(rest) {
		return rest
	}
	script, err := scriptOf(rest)
	if err != nil {
		script = rest
	}
	return programOf(script) + " " + discreet.Digest([]byte(script))
}

// scriptOf returns the shell command in the words after exec. Its errors quote none of them.
func scriptOf(rest string) (string, error) {
	switch {
	case hiddenScript.MatchString(rest):
		return "", errors.New("the arguments of a program are not stored, since they may hold secrets: put the whole command after exec")
	case strings.HasPrefix(rest, "at="):
		return "", errAtFirst
	case !strings.HasPrefix(rest, "run="):
		return rest, nil
	}
	words, closed := resp.SplitWords([]byte(rest), nil)
	if !closed || len(words) != 1 || len(words[0]) == len("run=") {
		return "", errors.New("want the whole command in one pair of quotes after run=, or leave out run= and the quotes")
	}
	return string(words[0][len("run="):]), nil
}

// programOf returns the name of the first program in a shell command, or "sh" if that takes a shell to tell.
func programOf(script string) string {
	for word := range strings.FieldsSeq(leadingCd.ReplaceAllString(script, "")) {
		if plainAssignment.MatchString(word) {
			continue
		}
		if word, _, _ = strings.Cut(word, ";"); programPath.MatchString(word) {
			return strings.TrimPrefix(path.Base(word), "~")
		}
		break
	}
	return "sh"
}

// Program returns the name of the program that an exec event runs.
func (e *Event) Program() string { return programOf(e.Script) }

// NamesProgram reports whether the event makes loadgen run a program of the user's choice. Only
// the command line may do that.
func (e *Event) NamesProgram() bool { return e.Kind == Exec || e.Binary != "" }
