package discreet

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"

	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/resp"
)

// Mark stands for the arguments that were left out, and precedes their digest.
const Mark = "…#"

// Digest returns the word that stands for a text. It tells the commands of two runs apart.
// With 16 bits, it cannot confirm a guessed password.
func Digest(text []byte) string {
	sum := sha256.Sum256(text)
	return fmt.Sprintf("%s%x", Mark, sum[:2])
}

var (
	digestWord = regexp.MustCompile(`^` + Mark + `[0-9a-f]{4}$`)
	// nameWord matches a word that has the form of a command's name, such as JSON.SET or NO-EVICT.
	nameWord = regexp.MustCompile(`^[A-Za-z][\w.-]{0,31}$`)
)

// IsDigest reports whether a word is a result of Digest.
func IsDigest(word string) bool { return digestWord.MatchString(word) }

// Command returns a command's name and subcommand, and a digest in place of any further words.
// It returns its own results unchanged.
func Command(words []string) []string {
	public := 0
	if len(words) > 0 && nameWord.MatchString(words[0]) {
		public = 1
		if len(words) > 1 && keyspec.HasSubcommands(strings.ToUpper(words[0])) && nameWord.MatchString(words[1]) {
			public = 2
		}
	}
	if rest := words[public:]; len(rest) == 0 || (len(rest) == 1 && IsDigest(rest[0])) {
		return words
	}
	return append(words[:public:public], Digest(resp.AppendCommand(nil, words...)))
}

// Name returns the name of a command in capitals, given its first word.
func Name(word string) string { return strings.ToUpper(Command([]string{word})[0]) }
