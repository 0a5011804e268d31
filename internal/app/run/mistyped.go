package run

import (
	"regexp"
	"strconv"
	"strings"
)

// HideEvents finds an exec event only where one belongs. One in another place, such as behind a
// misspelled flag or without its quotes, ends in an error that may quote it. It cannot be hidden
// beforehand, since --name 'exec test' looks the same.

var (
	// execWord matches the word exec, and with its group what timeline.Hide leaves of a command.
	execWord = regexp.MustCompile(`(?i)\bexec[\s:=]+([\w.+-]+ …#[0-9a-f]{4})?`)
	// otherExec matches a flag whose value may begin with exec for other reasons: a driver's program, or the command EXEC.
	otherExec = regexp.MustCompile(`--(driver|command|preload)[\s='"]+$`)
	// nextWord matches the next word of a command, in whatever way it is quoted or divided.
	nextWord = regexp.MustCompile(`^[\s,'"\\]*([^\s,'"\\]+)`)
)

// WithoutCommands returns an error message without the commands that follow exec in some arguments.
func WithoutCommands(message string, args []string) string {
	words := wordsAfterExec(args)
	if len(words) == 0 {
		return message
	}
	var shown strings.Builder
	for {
		at := execWord.FindStringIndex(message)
		if at == nil {
			break
		}
		shown.WriteString(message[:at[1]])
		message = message[at[1]:]
		if rest := skipWords(message, words); rest != message {
			shown.WriteString("…")
			message = rest
		}
	}
	message = shown.String() + message
	for word := range words { // an error may also single out a word
		message = strings.ReplaceAll(message, strconv.Quote(word), `"…"`)
	}
	return message
}

// wordsAfterExec returns the words that follow an exec whose command is not hidden.
func wordsAfterExec(args []string) map[string]bool {
	words := map[string]bool{}
	for i, arg := range args {
		for _, at := range execWord.FindAllStringSubmatchIndex(arg, -1) {
			before := strings.Join(args[:i], " ") + " " + arg[:at[0]]
			if isHidden := at[2] >= 0; isHidden || otherExec.MatchString(before) {
				continue
			}
			for rest := arg[at[1]:]; nextWord.MatchString(rest); {
				found := nextWord.FindStringSubmatch(rest)
				words[found[1]] = true
				rest = rest[len(found[0]):]
			}
			break
		}
	}
	return words
}

// skipWords returns a text without those of some words with which it begins.
func skipWords(text string, words map[string]bool) string {
	for {
		found := nextWord.FindStringSubmatch(text)
		switch {
		case found == nil:
			return text
		case words[found[1]], strings.Contains(found[1], "://"): // a URL may have lost its password already
			text = text[len(found[0]):]
		case words[strings.TrimSuffix(found[1], ":")]: // the colon is the message's
			return text[len(found[0])-len(":"):]
		default:
			return text
		}
	}
}
