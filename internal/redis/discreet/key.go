package discreet

import (
	"cmp"
	"fmt"
	"strings"

	"slotbench/internal/redis/slot"
)

// The limits of what is shown of a key.
const (
	maxPrefixBytes = 24
	maxKeyBytes    = 80
)

// KeyPattern returns a key without anything that may identify a user: its first
// part if that is a word, as in "cart:*". It returns "" if that leaves nothing.
func KeyPattern(key string) string {
	end := strings.IndexAny(key, ":/|")
	if end < 0 || end > maxPrefixBytes {
		return ""
	}
	word := strings.TrimPrefix(key[:end], "{")
	if word == "" || strings.ContainsFunc(word, isNoLetter) {
		return ""
	}
	return key[:end+1] + "*"
}

func isNoLetter(r rune) bool {
	return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && r != '_' && r != '-'
}

// Key returns how a sentence refers to a key: by its pattern and slot, or with whole by its name.
func Key(key string, whole bool) string {
	switch {
	case !whole:
		return fmt.Sprintf("%q in slot %d", cmp.Or(KeyPattern(key), "*"), slot.Of([]byte(key)))
	case len(key) > maxKeyBytes:
		return fmt.Sprintf("%q…", key[:maxKeyBytes])
	}
	return fmt.Sprintf("%q", key)
}
