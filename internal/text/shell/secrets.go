package shell

import (
	"regexp"
	"slices"
	"strings"
)

// secretOption matches an option of a server or a library with a secret as its value.
var secretOption = regexp.MustCompile(`(?i)\b([\w-]*(?:pass|password|auth|secret|token)[ =])\S.*`)

// WithoutSecret returns the value of a flag such as --server-arg without a secret in it.
func WithoutSecret(value string) string { return secretOption.ReplaceAllString(value, "${1}SECRET") }

// quotedValue matches the parts of a system's own flags between which a secret may end.
var quotedValue = regexp.MustCompile(`"[^"]*"|'[^']*'|[^\s"']+`)

// takesOption matches the flags whose value is an option of a server or a library.
var takesOption = regexp.MustCompile(`--(server-arg|driver-option)\b`)

// WithoutSecrets returns the words of a command line without the secrets in such options.
func WithoutSecrets(words []string) []string {
	hidden := slices.Clone(words)
	for i, word := range words {
		if takesOption.MatchString(word) || i > 0 && words[i-1] != "" && takesOption.FindString(words[i-1]) == words[i-1] {
			hidden[i] = withoutSecrets(word)
		}
	}
	return hidden
}

// withoutSecrets is WithoutSecret for an argument, which may be a system with its flags.
func withoutSecrets(word string) string {
	if !strings.Contains(word, " -") {
		return WithoutSecret(word)
	}
	return quotedValue.ReplaceAllStringFunc(word, func(part string) string {
		if quote := part[:1]; len(part) > 1 && strings.Contains(`"'`, quote) && strings.HasSuffix(part, quote) {
			return quote + WithoutSecret(part[1:len(part)-1]) + quote
		}
		return WithoutSecret(part)
	})
}
