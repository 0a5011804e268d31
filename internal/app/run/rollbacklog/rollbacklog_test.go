package rollbacklog_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/run/rollbacklog"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/server/node/nodetest"
	"slotbench/targets"
	"slotbench/targets/admin"
	"slotbench/targets/nodes/scripted"
)

const prefix = "slotbench:1:"

var (
	allKeys   = []string{"app:a", "mine", "slotbench:1:a", "slotbench:1:b", "slotbench:2:a"}
	otherKeys = []string{"app:a", "mine", "slotbench:2:a"}
)

// filledServer starts a server that holds allKeys.
func filledServer(t *testing.T) (addr string, conn *peer.Conn) {
	addr = nodetest.Start(t)
	conn = peer.Dial(t, addr)
	for _, key := range allKeys {
		conn.Text("SET", key, "1")
	}
	return addr, conn
}

// write leaves the file of a run with changes in a folder.
func write(t *testing.T, dir string, target system.Options, changes admin.RunChanges) (path string) {
	t.Helper()
	file, err := rollbacklog.For(&target)
	if err != nil {
		t.Fatal(err)
	}
	changes.Schema = admin.ChangesSchema
	file.Changes = &changes
	path = filepath.Join(dir, rollbacklog.FileName)
	if err := errors.Join(os.MkdirAll(dir, 0o700), file.Write(path)); err != nil {
		t.Fatal(err)
	}
	return path
}

// repair repairs a target from the file in a folder, as loadgen repair does.
func repair(t *testing.T, dir string) error {
	t.Helper()
	file, path, err := rollbacklog.Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	return rollbacklog.Repair(t.Context(), file, path, func(string) {})
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// TestRepair checks what is on the server after a repair. If a command is forbidden,
// the file must keep exactly the changes that remain, and a second repair undoes them.
func TestRepair(t *testing.T) {
	for name, c := range map[string]struct {
		prefix  string
		undo    []string // the inverses of commands, in the order in which those ran
		forbids string

		remaining string // what the file lists after the first repair
		keys      []string
		mine      string // the value of that key
	}{
		"no changes":                   {keys: allKeys, mine: "1"},
		"the run's keys":               {prefix: prefix, keys: otherKeys, mine: "1"},
		"the user's prefix":            {prefix: "app:", keys: allKeys, mine: "1"},
		"commands, the last one first": {undo: []string{"APPEND mine a", "APPEND mine b"}, keys: allKeys, mine: "1ba"},
		"keys that cannot be listed":   {prefix: prefix, undo: []string{"APPEND mine a"}, forbids: "SCAN", remaining: prefix, keys: otherKeys, mine: "1a"},
		"a command that fails": {
			prefix: prefix, undo: []string{"INCR mine", "APPEND mine 0"}, forbids: "INCR", remaining: "INCR mine", keys: otherKeys, mine: "11",
		},
	} {
		t.Run(name, func(t *testing.T) {
			addr, conn := filledServer(t)
			var allowed atomic.Bool
			front := scripted.StartFront(t, addr, func(words []string) []byte {
				if words[0] == c.forbids && !allowed.Load() {
					return scripted.Forbidden(words)
				}
				return nil
			})
			changes := admin.RunChanges{Prefix: c.prefix}
			for _, line := range c.undo {
				changes.Commands = append(changes.Commands, admin.UndoCommand{Server: front, Words: strings.Fields(line)})
			}
			dir := t.TempDir()
			path := write(t, dir, system.Options{Target: "redis://" + front}, changes)

			err := repair(t, dir)
			if c.remaining != "" {
				if err == nil || !strings.Contains(err.Error(), rollbacklog.RepairCommand(path)) {
					t.Fatalf("got %v, want an error that says how to go on", err)
				}
				if got := remaining(t, path); got != c.remaining {
					t.Errorf("the file lists %q, want %q", got, c.remaining)
				}
				allowed.Store(true)
				err = repair(t, dir)
			}
			if err != nil || exists(path) {
				t.Errorf("got %v, and the file exists: %t", err, exists(path))
			}
			if keys, mine := conn.Keys(), conn.Text("GET", "mine"); !slices.Equal(keys, c.keys) || mine != c.mine {
				t.Errorf("the server holds %q and mine=%s, want %q and mine=%s", keys, mine, c.keys, c.mine)
			}
		})
	}
}

// remaining returns the prefix and the commands that a file lists.
func remaining(t *testing.T, path string) string {
	t.Helper()
	file, _, err := rollbacklog.Read(path)
	if err != nil {
		t.Fatal(err)
	}
	text := file.Changes.Prefix
	for _, command := range file.Changes.Commands {
		text += strings.Join(command.Words, " ")
	}
	return text
}

// TestRepairLeavesARunAlone holds the locks of a run that is still in progress.
func TestRepairLeavesARunAlone(t *testing.T) {
	testkit.Long(t) // a repair waits to see whether the holder of a lock is alive
	for name, lock := range map[string]admin.Options{"on the cluster": {}, "on the keys": admin.PrefixLock(prefix)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			addr, conn := filledServer(t)
			target := system.Options{Target: "redis://" + addr}
			dir := t.TempDir()
			path := write(t, dir, target, admin.RunChanges{Prefix: prefix})
			cluster, err := target.Attach(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			defer cluster.Close(context.Background())
			unlock, err := rollbacklog.Lock(t.Context(), "loadgen run", cluster, func(string) {}, lock)
			if err != nil {
				t.Fatal(err)
			}
			if err := repair(t, dir); err == nil || !exists(path) {
				t.Errorf("got %v, and the file exists: %t", err, exists(path))
			}
			if err := unlock(); err != nil || !slices.Equal(conn.Keys(), allKeys) {
				t.Errorf("got %v, and the server holds %q", err, conn.Keys())
			}
		})
	}
}

// TestPasswordIsNotStored checks that the file only says that a password is needed.
func TestPasswordIsNotStored(t *testing.T) {
	addr, conn := filledServer(t)
	conn.Text("CONFIG", "SET", "requirepass", "secret")
	dir := t.TempDir()
	path := write(t, dir, system.Options{Target: "redis://default:secret@" + addr}, admin.RunChanges{Prefix: prefix})
	if text, err := os.ReadFile(path); err != nil || strings.Contains(string(text), "secret") {
		t.Fatalf("got %v, and the file is %s", err, text)
	}
	t.Setenv(rollbacklog.PasswordVariable, "")
	if err := repair(t, dir); !errors.As(err, new(app.UsageError)) {
		t.Errorf("without a password: got %v, want a usage error", err)
	}
	t.Setenv(rollbacklog.PasswordVariable, "wrong")
	if err := repair(t, dir); err == nil || !exists(path) {
		t.Errorf("with a wrong password: got %v, and the file exists: %t", err, exists(path))
	}
	t.Setenv(rollbacklog.PasswordVariable, "secret")
	if err := repair(t, dir); err != nil || !slices.Equal(conn.Keys(), otherKeys) {
		t.Errorf("with the password: got %v, and the server holds %q", err, conn.Keys())
	}
}

// TestAnotherServerAnswers attaches although the server in the target's address is gone.
func TestAnotherServerAnswers(t *testing.T) {
	addr, _ := filledServer(t)
	gone := scripted.Start(t, 1, func(_ int, words []string) []byte { return []byte("-LOADING the server is not ready\r\n") })
	file := rollbacklog.File{Target: "redis://" + gone.Nodes[0].Addr(), Changes: &admin.RunChanges{Servers: []admin.ServerBefore{{Addr: addr}}}}
	gone.Leave(0)
	cluster, err := file.Attach(t.Context(), endpoint.Credentials{}, endpoint.TLS{})
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close(context.Background())
	if got := cluster.Access().Addrs; !slices.Equal(got, []string{addr}) {
		t.Errorf("attached to %q, want %s", got, addr)
	}
}

func TestFilesThatAreRefused(t *testing.T) {
	for name, text := range map[string]string{
		"no file":          "",
		"a truncated file": `{"target": "redis://127.0.0.1", "changes": {"schema": 1, "pre`,
		"another document": `[1, 2]`,
		"no changes":       `{"target": "redis://127.0.0.1"}`,
		"null changes":     `{"target": "redis://127.0.0.1", "changes": null}`,
		"a later schema":   `{"target": "redis://127.0.0.1", "changes": {"schema": 99}}`,
		"an empty command": `{"target": "redis://127.0.0.1", "changes": {"schema": 1, "commands": [{"words": []}]}}`,
	} {
		path := filepath.Join(t.TempDir(), rollbacklog.FileName)
		if text != "" {
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if _, _, err := rollbacklog.Read(path); !errors.As(err, new(app.UsageError)) || !strings.Contains(err.Error(), path) {
			t.Errorf("%s: got %v, want a usage error that names the file", name, err)
		}
	}
}

func TestFolderOfAnExperimentLeadsToItsRun(t *testing.T) {
	t.Chdir(t.TempDir())
	dir := filepath.Join(rundir.Runs, "versus [1]")
	leave := func(run string) string {
		path := filepath.Join(dir, run, rollbacklog.FileName)
		text := `{"target":"redis://127.0.0.1:1","changes":{"schema":1,"prefix":"a:"}}`
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
		return path
	}
	pilot := leave("pilots/A")
	if _, path, err := rollbacklog.Read(dir); err != nil || path != pilot {
		t.Errorf("got %s (%v), want %s", path, err, pilot)
	}
	if left := rollbacklog.Unrepaired(); len(left) != 1 || left[0].Path != pilot {
		t.Errorf("the list has %v, want %s", left, pilot)
	}
	run := leave("001-B")
	if _, _, err := rollbacklog.Read(dir); err == nil || !strings.Contains(err.Error(), pilot) || !strings.Contains(err.Error(), run) {
		t.Errorf("got %v, want a refusal that names both files", err)
	}
	preload := leave(rollbacklog.PreloadFolder + "/A")
	if paths := rollbacklog.Paths(dir); len(paths) != 3 || paths[2] != preload {
		t.Errorf("a comparison with a preload: got %q, want all three files", paths)
	}
}

func TestUnrepaired(t *testing.T) {
	t.Chdir(t.TempDir())
	leave := func(dir string) string {
		return write(t, filepath.Join(rundir.Runs, dir), system.Options{Target: "redis://127.0.0.1"}, admin.RunChanges{Prefix: prefix})
	}
	want := []string{leave("1-comparison/a"), leave("2-run")}
	if err := errors.Join(os.Truncate(leave("3-damaged"), 10), rollbacklog.Remove(leave("4-repaired"))); err != nil {
		t.Fatal(err)
	}
	if got := lists.Map(rollbacklog.Unrepaired(), func(r rollbacklog.Run) string { return r.Path }); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestRepairRecognisesTheServer repairs only the server that the run used, or its successor.
func TestRepairRecognisesTheServer(t *testing.T) {
	for name, c := range map[string]struct {
		change func(used *targets.Identity)
		keys   []string
	}{
		"the same": {func(*targets.Identity) {}, otherKeys},
		"restarted": {func(used *targets.Identity) {
			*used = targets.Identity{Addr: used.Addr, RunID: "1", Seen: time.Unix(1, 0)}
		}, otherKeys},
		"unrelated": {func(used *targets.Identity) { *used = targets.Identity{Addr: "old.test:1", RunID: "1"} }, allKeys},
	} {
		addr, conn := filledServer(t)
		target := system.Options{Target: "redis://" + addr}
		cluster, err := target.Attach(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		used, err := cluster.(targets.Identifier).Identify(t.Context())
		if err := errors.Join(err, cluster.Close(t.Context())); err != nil {
			t.Fatal(err)
		}
		c.change(&used)
		path := write(t, t.TempDir(), target, admin.RunChanges{Prefix: prefix, Standalone: &used})
		err = repair(t, path)
		if refused := slices.Equal(c.keys, allKeys); (err != nil) != refused || exists(path) != refused || !slices.Equal(conn.Keys(), c.keys) {
			t.Errorf("%s: got %v, and the server holds %q", name, err, conn.Keys())
		}
	}
}
