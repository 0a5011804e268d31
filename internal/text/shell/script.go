package shell

import "strings"

// A message may end in commands for the user to copy. Each stands on a line of its
// own, and begins with two spaces. The line before them introduces them:
//
//	slot 7 could not be closed: no answer.
//	When both nodes answer, run these commands:
//	  redis-cli …

// scriptMark precedes each command in a message.
const scriptMark = "\n  "

// CutScript splits a message into its prose and the lines from its first command on.
func CutScript(message string) (prose, script string) {
	if i := strings.Index(message, scriptMark); i >= 0 {
		return message[:i], message[i+1:]
	}
	return message, ""
}

// DropScript returns a message without its commands and their introduction.
func DropScript(message string) string {
	prose, script := CutScript(message)
	if earlierLines, _, found := strings.CutLast(prose, "\n"); found && script != "" {
		return strings.TrimSuffix(earlierLines, ".")
	}
	return prose
}
