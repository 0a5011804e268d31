package record

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/load/recording"
	"slotbench/internal/load/tap"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

// Each request must be in the log once, whichever server it went to.
func TestRecordWithReplica(t *testing.T) {
	testkit.Long(t)
	for name, test := range map[string]struct {
		onReplica []string
		missing   bool
	}{
		"reads":    {onReplica: []string{"STRLEN second"}},
		"promoted": {onReplica: []string{"REPLICAOF NO ONE", "INCR second"}},
		"cut":      {onReplica: []string{"STRLEN second", "PING", "CLIENT KILL TYPE normal"}, missing: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			addr := peer.Any.Start(t, "--repl-diskless-sync-delay", "0")
			host, port, _ := net.SplitHostPort(addr)
			primary, replica := peer.Dial(t, addr), peer.Dial(t, peer.Any.Start(t, "--replicaof", host, port))
			replica.Await("master_link_status:up", "INFO", "replication")
			replica.Do("GET", "earlier")

			ctx, interrupt := context.WithCancel(await.Patiently(t.Context(), testkit.Timeout))
			defer interrupt()
			o := Options{Cluster: inspect.Cluster{URL: "redis://" + addr}, Dir: filepath.Join(t.TempDir(), "r"), Duration: time.Hour, Keys: Touched, Say: func(string) {}}
			var r *recording.Recording
			done := make(chan error, 1)
			go func() {
				var err error
				r, err = Record(ctx, o)
				done <- err
			}()
			primary.Await("monitor:calls=2,", "INFO", "commandstats")
			replica.Await("monitor:calls=1,", "INFO", "commandstats")
			primary.Do("INCR", "first")
			replica.Await("cmdstat_incr", "INFO", "commandstats")
			for _, command := range test.onReplica {
				replica.Do(strings.Fields(command)...)
			}
			interrupt()
			if err := <-done; err != nil {
				t.Fatal(err)
			}
			log, _ := os.ReadFile(r.Logs()[0])
			files, _ := filepath.Glob(r.Path("*.log"))
			if strings.Count(string(log), "first") != 1 || strings.Count(string(log), "second") != 1 || len(files) != 1 {
				t.Errorf("%q:\n%s", files, log)
			}
			if r.Notices.Has(tap.ReadsMissing) != test.missing {
				t.Errorf("notices: %v", r.Notices)
			}
		})
	}
}
