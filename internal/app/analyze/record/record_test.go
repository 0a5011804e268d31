package record

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/load/recording"
	"slotbench/internal/load/tap"
	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
)

// Known commands are recorded until an interrupt. The cost must be theirs alone.
func TestRecord(t *testing.T) { peer.Each(t, peer.Servers, testRecord) }

func testRecord(t *testing.T, server *peer.Server) {
	for user, rights := range map[string]string{"snapshot": "+psync", "touched": "-psync"} {
		t.Run(user, func(t *testing.T) {
			addr := server.Start(t, "--repl-diskless-sync-delay", "0", "--hz", "17", "--masterauth", "sesame")
			client, err := resp.Dial(addr)
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			client.Ask("ACL", "SETUSER", user, "on", ">sesame", "~*", "+@all", rights)
			client.Ask("MSET", "a", "1", "b", "2", "c", "3")
			dir := filepath.Join(t.TempDir(), "shop")
			ctx, interrupt := context.WithCancel(await.Patiently(t.Context(), testkit.Timeout))
			done := make(chan error, 1)
			go func() {
				defer interrupt()
				_, err := Record(ctx, Options{Cluster: inspect.Cluster{URL: "redis://" + user + ":sesame@" + addr}, Dir: dir, Duration: time.Minute, Keys: Auto, Say: func(string) {}})
				done <- err
			}()
			for ready := false; !ready && await.Pause(ctx, 10*time.Millisecond) == nil; {
				dump, _ := os.ReadFile(filepath.Join(dir, "node1.rdb"))
				ready = strings.Contains(client.Ask("INFO", "commandstats").Text, "monitor:calls=2,") && (user == "touched" || len(dump) > 0)
			}
			client.Send([]string{"MULTI"}, []string{"GET", "a"}, []string{"GET", "none"}, []string{"SETEX", "new", "900", "v"}, []string{"EXEC"})
			interrupt()
			if err := <-done; err != nil {
				t.Fatal(err)
			}
			r, err := recording.Open(dir)
			if err != nil {
				t.Fatal(err)
			}
			if s := r.Server(); s.Settings["hz"] != "17" || r.Nodes[0].Replicas != 0 {
				t.Errorf("recorded the settings %v, and %d replicas", s.Settings, r.Nodes[0].Replicas)
			}
			log, _ := os.ReadFile(r.Logs()[0])
			polls := int64(strings.Count(string(log), "commandstats"))
			if c := r.Cost(); c.Requests != polls+1 || c.Commands != polls+5 || c.Hits != 1 || c.Misses != 1 || c.Errors != 0 {
				t.Errorf("cost %+v of\n%s", c, log)
			}
			keys, err := keyset.Read(t.Context(), r.Dumps(), keyset.Options{})
			if want := map[string]int{"snapshot": 3, "touched": 2}[user]; err != nil || int(keys.Keys) != want || r.Notices.Has(readLate) != (user == "touched") {
				t.Errorf("%d keys, want %d: %v, %v", keys.Keys, want, err, r.Notices)
			}
			if err := os.Truncate(r.Logs()[0], 0); err != nil {
				t.Fatal(err)
			}
			if cut, err := recording.Open(dir); err != nil || !cut.Notices.Has(recording.CutOff) || r.Notices.Has(recording.CutOff) {
				t.Errorf("a cut log is not told from a whole one: %v", err)
			}
			files, _ := filepath.Glob(r.Path("*"))
			for _, path := range append(files, dir) {
				text, _ := os.ReadFile(path)
				if info, _ := os.Stat(path); info.Mode()&0o077 != 0 || strings.Contains(string(text), "sesame") {
					t.Errorf("%s is open to others, or has the password", path)
				}
			}
		})
	}
}

// Dragonfly refuses INFO after MONITOR.
func TestFirstInfoIsKeptAlone(t *testing.T) {
	dir := t.TempDir()
	n := node{name: "node1", files: &folder{dir: dir}}
	err := n.saveCounters(&tap.Log{Before: "dragonfly_version:df-v1.40.1", After: "on another connection"}, nil)
	r := recording.Recording{Dir: dir}
	r.Nodes = []recording.Node{n.Node}
	if err != nil || !strings.Contains(r.Info(), "dragonfly") || n.After != "" {
		t.Errorf("INFO %q of %+v: %v", r.Info(), n.Node, err)
	}
}

func TestHitsNeedNoExactReading(t *testing.T) {
	l := &tap.Log{
		Before: "keyspace_hits:10\r\nkeyspace_misses:5\r\ntotal_commands_processed:20\r\n",
		After:  "keyspace_hits:40\r\nkeyspace_misses:25\r\ntotal_commands_processed:99\r\n",
	}
	if c := clientsCost(l, nil); c.Hits != 30 || c.Misses != 20 || c.Commands != -1 {
		t.Errorf("got %+v, want only 30 hits and 20 misses", c)
	}
	l.Cut = context.Canceled
	if c := clientsCost(l, nil); c.Hits != -1 || c.Misses != -1 {
		t.Errorf("got %+v, although the counters cover more than the log", c)
	}
}

// A client writes without a pause. Each of its keys must be in either the snapshot or the log.
func TestNoWriteIsMissedOrDoubled(t *testing.T) {
	for _, diskless := range []string{"yes", "no"} {
		addr := peer.Start(t, "--repl-diskless-sync-delay", "0", "--repl-diskless-sync", diskless, "--dir", t.TempDir())
		client, err := resp.Dial(addr)
		if err != nil {
			t.Fatal(err)
		}
		client.Ask("SET", "0", "v")
		var writer sync.WaitGroup
		writer.Go(func() {
			for i := 1; ; i++ {
				if _, err := client.Exchange([]string{"SET", strconv.Itoa(i), "v"}); err != nil {
					return
				}
			}
		})
		r, err := Record(await.Patiently(t.Context(), testkit.Timeout), Options{Cluster: inspect.Cluster{URL: "redis://" + addr}, Dir: t.TempDir(), Duration: 100 * time.Millisecond, Keys: All, Say: func(string) {}})
		_ = client.Close()
		writer.Wait()
		if err != nil {
			t.Fatal(err)
		}
		saved, err := keyset.Read(t.Context(), r.Dumps(), keyset.Options{})
		if err != nil || r.Notices.Has(writesMissed) {
			t.Fatal(err, r.Notices)
		}
		log, _ := os.ReadFile(r.Logs()[0])
		t.Logf("%d writes in the gap", strings.Count(string(log), gapClient))
		next := int(saved.Keys)
		for line := range strings.Lines(string(log)) {
			if !strings.Contains(line, `"SET" "`+strconv.Itoa(next)+`"`) {
				t.Fatalf("want key %d: %s", next, line)
			}
			next++
		}
	}
}

func FuzzGapLines(f *testing.F) {
	f.Add("a \"b\"\r\n\xff")
	f.Fuzz(func(t *testing.T, value string) {
		gapLines([]byte(value), 0)
		stream := resp.AppendCommand(resp.AppendCommand(resp.AppendCommand(nil, "SELECT", "3"), "ping"), "SET", "k", value)
		lines, _ := gapLines(stream, 1)
		var c traffic.Command
		if c.Parse(lines[:len(lines)-1]) != nil || c.Split() != nil || c.DB != 3 || string(c.Args[2]) != value {
			t.Errorf("%q gives %s", value, lines)
		}
		if _, whole := gapLines(stream[:len(stream)-1], 1); whole {
			t.Error("a cut stream counts as whole")
		}
	})
}

func TestBytesOutAreTheClients(t *testing.T) {
	l := &tap.Log{Before: "total_net_output_bytes:100\r\n", After: "total_net_output_bytes:1000\r\n", Exact: true}
	l.Own.BytesOut = 300
	if got := clientsCost(l, &snapshot{}).BytesOut; got != -1 {
		t.Errorf("%d bytes, although the snapshot's are unknown", got)
	}
	l.Before += "total_net_repl_output_bytes:0\r\n"
	l.After += "total_net_repl_output_bytes:200\r\n"
	if got := clientsCost(l, &snapshot{}).BytesOut; got != 400 {
		t.Errorf("%d bytes, want 400", got)
	}
}
