package record

import (
	"bufio"
	"context"
	"crypto/sha1"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"

	"slotbench/internal/load/tap"
	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/resp"
)

// named is what a log refers to.
type named struct {
	requests int64
	scripts  map[string]bool         // SHA1
	keys     map[int]map[string]bool // by database; only if the node has no snapshot
}

// readLog reads the finished log. Splitting its lines as they arrive would make a busy
// server buffer them.
func (n *node) readLog(ctx context.Context) (named, error) {
	found := named{scripts: map[string]bool{}, keys: map[int]map[string]bool{}}
	file, err := os.Open(filepath.Join(n.files.dir, n.Log))
	if err != nil {
		return found, err
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	lines.Buffer(make([]byte, 256<<10), math.MaxInt)
	var transactions traffic.Transactions
	learner := tap.Learner{Server: n.options}
	defer learner.Close()
	var c traffic.Command
	for lines.Scan() {
		if c.Parse(lines.Bytes()) != nil || c.Split() != nil {
			continue
		}
		learner.See(ctx, &c.MonitorLine)
		spec := keyspec.Find(c.Args)
		if spec != nil && spec.Is(keyspec.ByHash) && len(c.Args) > 1 {
			found.scripts[strings.ToLower(string(c.Args[1]))] = true
		}
		if transactions.Follow(c.Client, spec) {
			found.requests++
		}
		if n.Touched && spec != nil {
			keys, _ := spec.Keys(nil, c.Args) // a malformed command has touched none
			for _, key := range keys {
				if found.keys[c.DB] == nil {
					found.keys[c.DB] = map[string]bool{}
				}
				found.keys[c.DB][string(c.Args[key.Arg])] = true
			}
		}
	}
	n.commands = learner.Found
	return found, lines.Err()
}

// readScripts reads the functions, and the scripts of a server that shows them, as Valkey
// does. A replay tells which ones it lacks.
func (n *node) readScripts(conn *resp.Conn, hashes map[string]bool) {
	replies, _ := conn.Exchange([]string{"FUNCTION", "LIST", "WITHCODE"})
	for _, library := range replies[0].Elems {
		if code, ok := library.Field("library_code"); ok {
			n.libraries = append(n.libraries, code.Text)
		}
	}
	n.scripts = map[string]string{}
	for hash := range hashes {
		replies, err := conn.Exchange([]string{"SCRIPT", "SHOW", hash})
		if err != nil {
			return
		}
		if text := replies[0].Text; fmt.Sprintf("%x", sha1.Sum([]byte(text))) == hash {
			n.scripts[hash] = text
		}
	}
}
