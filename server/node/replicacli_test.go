package node

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
)

// TestRedisCLIAsReplica copies a node's data with redis-cli --rdb, and reads
// its changes with redis-cli --replica. It runs with and without
// repl-diskless-sync, which changes the format of the transfer.
func TestRedisCLIAsReplica(t *testing.T) {
	t.Parallel()
	for _, diskless := range []string{"yes", "no"} {
		cli, addr := peer.Redis7.CLI(t), startNode(t, nil)
		ours := peer.Dial(t, addr)
		ours.Do("CONFIG", "SET", "repl-diskless-sync", diskless)
		ours.Do("SET", "before", "1")
		file := filepath.Join(t.TempDir(), "copy.rdb")
		output := runTool(t, "", cli, "-p", portOf(t, addr), "--rdb", file)
		data, err := os.ReadFile(file)
		if err != nil || !strings.Contains(output, "Transfer finished with success") ||
			!strings.HasPrefix(string(data), "REDIS0010") || !strings.Contains(string(data), "before") {
			t.Errorf("redis-cli --rdb printed %q and wrote %q (%v); want a snapshot that contains the key", output, data, err)
		}

		watching := exec.CommandContext(t.Context(), cli, "-p", portOf(t, addr), "--replica")
		shown, err := watching.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := watching.Start(); err != nil {
			t.Fatal(err)
		}
		ours.Await("state=online", "INFO", "replication")
		ours.Do("SET", "after", "2")
		lines := bufio.NewScanner(shown)
		for lines.Scan() && lines.Text() != `"SET","after","2"` {
			if strings.Contains(lines.Text(), "before") {
				t.Errorf("redis-cli --replica printed %q, although it did not request existing keys", lines.Text())
			}
		}
		if lines.Text() == "" {
			t.Error("redis-cli --replica exited before printing the change")
		}
		_ = watching.Process.Kill()
		_ = watching.Wait()
	}
}
