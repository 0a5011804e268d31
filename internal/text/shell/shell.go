// Package shell writes text into command lines that people copy into a shell.
// It quotes arguments, sets scripts apart at the end of messages, and knows the
// programs' names in a system package.
package shell

import "strings"

// Quote quotes a string so that a shell reads it as one word.
func Quote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// Word is like Quote, but leaves a text as it is if no shell would change it.
func Word(text string) string {
	if text != "" && !strings.ContainsAny(text, " \t\r\n*?[]<>'\"$&;|\\(){}!#~`^") {
		return text
	}
	return Quote(text)
}

// Path is Word for a path, which no program may take for a flag.
func Path(path string) string {
	if strings.HasPrefix(path, "-") && path != "-" {
		path = "./" + path
	}
	return Word(path)
}
