package preflight

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/workloads"
)

// receipt is a file on this machine which says that a database was empty, and that only lines
// have written to it since. It is valid as long as the same server processes show that no
// further write has happened. A mark in the database would change the number of its keys.
type receipt struct {
	Version int                `json:"version"`
	Names   []string           `json:"names"` // regular expressions for the keys of the lines
	Nodes   map[string]witness `json:"nodes"` // by a primary's processID
}

// receiptVersion is the version of the file. A receipt of another version proves nothing.
const receiptVersion = 1

// witness holds two things that any write to a server changes. One that is unchanged is
// enough, since CONFIG RESETSTAT changes only the first, and a snapshot only the second.
// Each is empty if it is unknown.
type witness struct {
	Calls   string `json:"calls"`   // the statistics of the commands that may write
	Unsaved string `json:"unsaved"` // the time of the last snapshot, and the number of changes since
}

// witnessOf reads a witness from INFO.
func witnessOf(info serverinfo.Info) (w witness) {
	for _, field := range slices.Sorted(maps.Keys(info)) {
		if command, is := strings.CutPrefix(field, "cmdstat_"); is && mayWrite(command) {
			w.Calls += command + ":" + info[field] + " "
		}
	}
	changes, saved := info.Int("rdb_changes_since_last_save"), info.Int("rdb_last_save_time")
	if changes > 0 && saved > 0 && saved < info.Int("server_time_usec")/1e6 { // a later snapshot must have another time
		w.Unsaved = fmt.Sprint(saved, changes)
	}
	return w
}

// unchanged reports whether a server has had no write between two witnesses.
func (w witness) unchanged(now witness) bool {
	return (w.Calls != "" && w.Calls == now.Calls) || (w.Unsaved != "" && w.Unsaved == now.Unsaved)
}

// writeCounts holds the calls of each command that may write, by its name in lower case.
type writeCounts map[string]int64

// addServer adds the calls that a server's INFO shows.
func (c writeCounts) addServer(info serverinfo.Info) {
	for field, statistics := range info {
		name, is := strings.CutPrefix(field, "cmdstat_")
		var calls int64
		if _, err := fmt.Sscanf(statistics, "calls=%d", &calls); is && err == nil && calls > 0 && mayWrite(name) {
			command, _, _ := strings.Cut(name, "|")
			c[command] += calls
		}
	}
}

// addRun adds the calls of a run's operations. It reports whether their number is certain,
// which it is not for a request that failed.
func (c writeCounts) addRun(w *workloads.Workload, operations []results.Operation) bool {
	for _, op := range operations {
		if op.Requests == 0 {
			continue
		}
		commands := w.CommandsOf(op.Name)
		if commands == nil {
			return false
		}
		for _, command := range commands {
			if command = strings.ToLower(command); !mayWrite(command) {
				continue
			}
			if op.Errors > 0 {
				return false
			}
			c[command] += op.Requests
		}
	}
	return true
}

// receiptLife is the age at which a receipt is removed.
const receiptLife = 7 * 24 * time.Hour

// pattern returns an expression that matches the keys of the lines.
func (r *receipt) pattern() (*regexp.Regexp, error) {
	return regexp.Compile(`(?s)^(?:` + strings.Join(r.Names, "|") + `)$`)
}

// readReceipt returns the valid receipt for a target, or nil.
func readReceipt(ctx context.Context, folder string, target targetstate.Target) *receipt {
	now, err := askWrites(ctx, folder, target)
	if err != nil {
		return nil
	}
	var kept receipt
	text, err := os.ReadFile(now.path)
	if err != nil || json.Unmarshal(text, &kept) != nil {
		return nil
	}
	if kept.Version != receiptVersion || !maps.EqualFunc(kept.Nodes, now.nodes, witness.unchanged) {
		return nil
	}
	return &kept
}

// writeReceipt writes the receipt for a target, and removes old ones. It refuses unless the servers
// have counted exactly the expected writes.
func writeReceipt(ctx context.Context, folder string, target targetstate.Target, names []string, expected writeCounts) error {
	now, err := askWrites(ctx, folder, target)
	if err != nil {
		return err
	}
	if len(now.writes) == 0 || !maps.Equal(now.writes, expected) {
		return errors.New("another client may have written")
	}
	text, _ := json.Marshal(receipt{Version: receiptVersion, Names: names, Nodes: now.nodes}) // cannot fail: it holds only strings and a number
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return err
	}
	entries, _ := os.ReadDir(folder) // an old receipt that stays does no harm
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && time.Since(info.ModTime()) > receiptLife {
			_ = os.Remove(filepath.Join(folder, entry.Name()))
		}
	}
	return os.WriteFile(now.path, text, 0o600) // a part of it is no valid JSON
}

// writeEvidence is what the primaries of a target say about their writes.
type writeEvidence struct {
	nodes  map[string]witness // of the primaries that hold keys, by processID
	writes writeCounts        // the sum over all primaries
	path   string             // of the receipt for these server processes and the run's database
}

// askWrites asks the primaries of a target about their writes.
func askWrites(ctx context.Context, folder string, target targetstate.Target) (*writeEvidence, error) {
	if folder == "" || target.About.Unseen != "" || target.About.Service != "" { // a service may make up its INFO
		return nil, errors.New("there is no folder, or the servers cannot be seen")
	}
	t := &writeEvidence{nodes: map[string]witness{}, writes: writeCounts{}}
	var ids []string
	var mu sync.Mutex
	err := fanout.Each(ctx, target.Topology.Nodes, fanout.NoTimeout, func(ctx context.Context, i int, node slot.Node) error {
		text, err := target.Cluster.Command(ctx, i, "INFO", "all")
		if err != nil {
			return err
		}
		info := serverinfo.Parse(text)
		id := processID(info)
		if id == "" {
			return fmt.Errorf("node %s hides its run_id", node.Addr())
		}
		keys, uncounted := target.Cluster.Command(ctx, i, "DBSIZE")
		mu.Lock()
		defer mu.Unlock()
		ids = append(ids, id)
		t.writes.addServer(info)
		if uncounted != nil || keys != "0" {
			t.nodes[id] = witnessOf(info)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	slices.Sort(ids)
	sum := sha256.Sum256(fmt.Append(nil, ids, target.Others.DB))
	t.path = filepath.Join(folder, fmt.Sprintf("%x.json", sum[:12]))
	return t, nil
}

// processID returns what identifies a server's process in its INFO, or "". Dragonfly has no
// run_id, but draws a new replication id at each start.
func processID(info serverinfo.Info) string {
	return cmp.Or(info["run_id"], info["master_replid"])
}

// keylessReads holds commands without keys that change no key.
var keylessReads = strings.Fields(`acl auth bgrewriteaof bgsave client cluster command commandlog config dbsize discard echo exec
	function hello info keys lastsave latency memory module monitor multi object ping psync quit randomkey readonly readwrite
	replconf role save scan script select slowlog time wait`)

// mayWrite reports whether a command of INFO commandstats may add or change a key. An unknown
// one may.
func mayWrite(name string) bool {
	command, _, _ := strings.Cut(name, "|")
	if slices.Contains(keylessReads, command) {
		return false
	}
	found := keyspec.Named(strings.ToUpper(name))
	return found == nil || !found.HasKeys() || found.Writes()
}
