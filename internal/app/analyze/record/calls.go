package record

import (
	"bufio"
	"bytes"
	"fmt"
	"math"
	"os"
	"strings"

	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/scriptsource"
)

// eachLine calls visit for each command of a log, before its arguments are split.
func eachLine(path string, visit func(*traffic.Command)) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	lines.Buffer(make([]byte, bufferBytes), math.MaxInt)
	var c traffic.Command
	for lines.Scan() {
		if c.Parse(lines.Bytes()) == nil {
			visit(&c)
		}
	}
	return lines.Err()
}

// anyFunction stands for all functions. Only running a library would tell which ones it has.
const anyFunction = "functions"

// calls is what logs show of scripts and functions.
type calls struct {
	requests int64
	callers  map[string]int64 // the requests that call a script, by its SHA1 or anyFunction
	logged   map[string]bool  // likewise, those whose source is in a log
}

// countCalls reads the logs of a recording. A replay gives every node all scripts, so a
// source in one log serves the others too.
func countCalls(logs []string) (*calls, error) {
	found := &calls{callers: map[string]int64{}, logged: map[string]bool{}}
	for _, path := range logs {
		var transactions traffic.Transactions
		called := map[string]map[string]bool{} // in the present request, by client
		err := eachLine(path, func(c *traffic.Command) {
			if id := found.see(c); id != "" {
				if called[string(c.Client)] == nil {
					called[string(c.Client)] = map[string]bool{}
				}
				called[string(c.Client)][id] = true
			}
			if transactions.Follow(c.Client, keyspec.Find([][]byte{c.Name()})) {
				found.requests++
				for id := range called[string(c.Client)] {
					found.callers[id]++
				}
				delete(called, string(c.Client))
			}
		})
		if err != nil {
			return nil, fmt.Errorf("look for the calls of scripts: %w", err)
		}
	}
	return found, nil
}

// see notes the source that a command shows. It returns what the command calls without
// showing its source, or "".
func (found *calls) see(c *traffic.Command) (id string) {
	has := func(words int) bool { return c.Split() == nil && len(c.Args) >= words }
	loads := func() bool { return has(3) && bytes.EqualFold(c.Args[1], []byte("LOAD")) }
	switch strings.ToUpper(string(c.Name())) {
	case "EVALSHA", "EVALSHA_RO":
		if has(2) && isSHA1(c.Args[1]) {
			return strings.ToLower(string(c.Args[1]))
		}
	case "FCALL", "FCALL_RO":
		return anyFunction
	case "EVAL", "EVAL_RO":
		if has(2) {
			found.logged[scriptsource.SHA1(c.Args[1])] = true
		}
	case "SCRIPT":
		if loads() {
			found.logged[scriptsource.SHA1(c.Args[2])] = true
		}
	case "FUNCTION":
		if loads() {
			found.logged[anyFunction] = true
		}
	}
	return ""
}

// isSHA1 reports whether a word can name a script. MONITOR also shows the calls that a server refuses.
func isSHA1(word []byte) bool {
	const digits = 40
	return len(word) == digits && len(bytes.Trim(word, "0123456789abcdefABCDEF")) == 0
}
