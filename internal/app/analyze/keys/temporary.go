package keys

import (
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
)

// temporaryWords lists words that, in a key's name, suggest that the key should
// expire. Words with a second meaning are not among them: an exchange rate, a
// credit limit, and failed jobs are meant to stay.
var temporaryWords = []string{
	"sess", "session", "cache", "cached", "tmp", "temporary", "lock", "mutex", "token", "otp", "nonce", "captcha",
	"ratelimit", "ratelimiter", "throttle", "verify", "verification", "attempt", "heartbeat",
}

// word matches a word in snake_case, camelCase or CAPITALS.
var word = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]+`)

// soundsTemporary reports whether a name has one of temporaryWords as a whole word.
func soundsTemporary(name string) bool {
	words := lists.Map(word.FindAllString(name, -1), strings.ToLower)
	for i, w := range words {
		switch {
		case slices.Contains(temporaryWords, w), slices.Contains(temporaryWords, strings.TrimSuffix(w, "s")):
			return true
		case i > 0 && words[i-1] == "rate" && strings.HasPrefix(w, "limit"):
			return true
		case i == 0 && w == "temp": // later in a name, it is as often a temperature
			return true
		}
	}
	return false
}
