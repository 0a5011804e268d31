// Package scriptsource says which script or library a file of Lua stands for, so that every
// command with --script understands the file in the same way. It reads no file, and runs no Lua.
package scriptsource

import (
	"crypto/sha1"
	"encoding/hex"
	"strings"
)

// SHA1 returns the name by which EVALSHA calls a script.
func SHA1(text []byte) string {
	sum := sha1.Sum(text)
	return hex.EncodeToString(sum[:])
}

// IsLibrary reports whether a file is for FUNCTION LOAD. Any other is for SCRIPT LOAD.
func IsLibrary(file string) bool {
	first, _, _ := strings.Cut(file, "\n")
	return strings.HasPrefix(first, "#!") && strings.Contains(first, "name=")
}

// Scripts returns the scripts that a file may stand for, by their SHA1. Whoever passes a file
// to a client may have dropped the end of its last line, so there can be two.
func Scripts(file string) map[string]string {
	trimmed := strings.TrimRight(file, "\r\n")
	return map[string]string{SHA1([]byte(file)): file, SHA1([]byte(trimmed)): trimmed}
}
