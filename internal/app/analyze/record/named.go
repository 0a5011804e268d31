package record

import (
	"context"
	"path/filepath"
	"strings"

	"slotbench/internal/load/tap"
	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/scriptsource"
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
	var transactions traffic.Transactions
	learner := tap.Learner{Server: n.options}
	defer learner.Close()
	err := eachLine(filepath.Join(n.files.dir, n.Log), func(c *traffic.Command) {
		if c.Split() != nil {
			return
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
	})
	n.commands = learner.Found
	return found, err
}

// readScripts reads the functions, and the scripts of a server that shows them, as Valkey
// does. AddSources tells which ones are lacking.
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
		if text := replies[0].Text; scriptsource.SHA1([]byte(text)) == hash {
			n.scripts[hash] = text
		}
	}
}
