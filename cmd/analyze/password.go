package main

import (
	"regexp"
	"strings"

	"slotbench/internal/redis/endpoint"
)

// serverCommand matches a suggested command that names a server.
var serverCommand = regexp.MustCompile(`(analyze|loadgen) [a-z]+\s[^:]*://|redis-cli -`)

// passwordAdvice returns what suggested commands lack if a URL in the command line has a
// password, or else "".
func passwordAdvice(args []string) string {
	for _, word := range args {
		if strings.HasPrefix(word, "--") {
			_, word, _ = strings.Cut(word, "=")
		}
		u, err := endpoint.Parse(word)
		if err != nil || u.Password == "" {
			continue
		}
		advice := "suggested commands omit the URL's password: export " + endpoint.PasswordVariable
		if u.Username != "" {
			advice += ", and add --user"
		}
		return advice
	}
	return ""
}

// noteHints notes whether a text for the user suggests a command that needs the password.
func (p *program) noteHints(text string) {
	if serverCommand.MatchString(text) {
		p.hinted.Store(true)
	}
}
