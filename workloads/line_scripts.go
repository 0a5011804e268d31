package workloads

import (
	"crypto/sha1"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// A line calls a script of the workload with EVALSHA {script:NAME}. It is compiled as the EVAL of
// that script, so all guards and estimates see the source. Only its frame has the SHA-1.

// scriptDigest returns the name under which a server knows a script.
func scriptDigest(source string) string {
	sum := sha1.Sum([]byte(source))
	return hex.EncodeToString(sum[:])
}

// checkScriptCall returns an error if a command has a {script:NAME} that it can't call.
func (s *Spec) checkScriptCall(words []lineWord, inTransaction bool) error {
	for i, word := range words {
		at := slices.IndexFunc(word, func(p step) bool { return p.kind == argScript })
		if at < 0 {
			continue
		}
		_, known := s.Scripts[word[at].word]
		script := "{script:" + clip(word[at].word) + "}"
		args := exampleOf(words, "?")
		takesScript := string(args[0]) == "EVALSHA" || string(args[0]) == "EVALSHA_RO"
		switch {
		case !takesScript || i != 1 || len(word) > 1:
			return fmt.Errorf("%s is not where the command takes a script; write EVALSHA %[1]s 1 {key}", script)
		case !known:
			return fmt.Errorf("%s does not name a known script; define it under scripts in a workload file", script)
		case inTransaction: // NOSCRIPT would come after the other commands have run
			return fmt.Errorf("calls %s in a transaction; move the other commands into the script instead", script)
		case scriptKeyCount(args) < 1:
			return fmt.Errorf("calls %s without a key; write EVALSHA %[1]s 1 {key}, or send the source with EVAL", script)
		}
	}
	return nil
}

// scriptKeyCount returns the number of keys that an EVALSHA declares, or 0.
func scriptKeyCount(args [][]byte) int {
	if len(args) < 3 {
		return 0
	}
	count, _ := strconv.Atoi(string(args[2]))
	return count
}

// asEval returns the valid call of a named script as an EVAL or EVAL_RO, and the script's
// source. For any other command, it returns the same words and "".
func (s *Spec) asEval(words []lineWord) (_ []lineWord, source string) {
	if len(words) < 2 || !hasStep(words[1], argScript) {
		return words, ""
	}
	source = s.Scripts[words[1][0].word]
	verb, _ := words[0].literal()
	verb = strings.Replace(strings.ToUpper(verb), "EVALSHA", "EVAL", 1)
	return append([]lineWord{{{word: verb}}, {{word: source}}}, words[2:]...), source
}

// byDigest returns the EVALSHA or EVALSHA_RO that does the same as a compiled EVAL or EVAL_RO.
func (c *callProgram) byDigest(source string) *callProgram {
	steps := slices.Clone(c.steps)
	steps[0] = textStep(scriptDigest(source))
	call := newCall(strings.Replace(c.verb, "EVAL", "EVALSHA", 1), steps...)
	call.words = c.words
	call.keys = c.keys
	return call
}
