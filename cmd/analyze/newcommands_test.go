package main

import (
	"crypto/rand"
	"encoding/json"
	"os"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/app/analyze/top"
	"slotbench/internal/redis/peer"
)

// newCommand starts a server on which INCR has a name that this process has never seen. traffic
// sends it three times to the key hot, and one GET to another, and ends MONITOR.
func newCommand(t *testing.T, server *peer.Server) (s liveServer, name string, traffic func()) {
	name = "NEW" + rand.Text()[:8]
	s = dialServer(t, server.Start(t, "--rename-command", "INCR", name))
	return s, name, func() {
		s.Text("GET", "cold")
		for range 3 {
			s.Text(name, "hot")
		}
		closeMonitor(s)
	}
}

// hottest runs analyze top --by ops, and returns the first key, whether the ranking is exact, and the whole report.
func hottest(t *testing.T, args ...string) (key string, exact bool, text string) {
	_, text, said := analyze(t, "", append([]string{"top", "--by", "ops", "--format", "json"}, args...)...)
	var r top.Report
	if err := json.Unmarshal([]byte(text), &r); err != nil || len(r.Top) == 0 {
		t.Errorf("%v: %s%s", err, text, said)
		return "", false, text
	}
	return r.Top[0].Key, r.Exact, text
}

func TestMonitorAsksForTheKeysOfNewCommands(t *testing.T) {
	t.Parallel()
	peer.Each(t, peer.Servers, func(t *testing.T, server *peer.Server) {
		for _, right := range []string{"+command", "-command"} {
			t.Run(right, func(t *testing.T) {
				t.Parallel()
				s, name, traffic := newCommand(t, server)
				s.Text("ACL", "SETUSER", "default", right)
				var running sync.WaitGroup
				running.Go(func() {
					key, exact, text := hottest(t, s.url, "--monitor", "1m")
					named := strings.Contains(text, name+" (3 times)")
					if asked := right == "+command"; (key == "hot") != asked || named == asked || (exact && !asked) {
						t.Errorf("got %s", text)
					}
				})
				s.Await("flags=O", "CLIENT", "LIST")
				traffic()
				running.Wait()
			})
		}
	})
}

func TestRecordingsKeepTheKeysOfNewCommands(t *testing.T) {
	t.Parallel()
	peer.Each(t, peer.Servers, func(t *testing.T, server *peer.Server) {
		s, name, traffic := newCommand(t, server)
		_, said, r := recordDuring(t, s, traffic, "--keys", "touched")
		if len(r.Commands) != 1 || overviewOf(t, r.Dumps()...).Keys != 1 {
			t.Fatalf("want the command and its key in %+v: %s", r.Manifest, said)
		}

		// Under yet another name, only the folder can tell about the command.
		other := "LATER" + name
		r.Commands[0].Name = other
		log, _ := os.ReadFile(r.Logs()[0])
		if err := os.WriteFile(r.Logs()[0], []byte(strings.ReplaceAll(string(log), name, other)), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := r.Save(); err != nil {
			t.Fatal(err)
		}
		if _, exact, text := hottest(t, r.Logs()[0]); exact || !strings.Contains(text, "% of the logged commands: "+other+" (3 times)") {
			t.Errorf("the log alone: %s", text)
		}
		if key, exact, text := hottest(t, r.Dir); key != "hot" || !exact {
			t.Errorf("the folder: %s", text)
		}
	})
}

func TestUnknownCommandsHaveTheirShare(t *testing.T) {
	t.Parallel()
	log := strings.Repeat(`1.0 [0 a:1] "nosuch" "hot"`+"\n", 3) + `1.0 [0 a:1] "GET" "cold"` + "\n"
	if _, exact, text := hottest(t, writeFile(t, "monitor.log", log)); exact || !strings.Contains(text, "75.0 % of the logged commands: NOSUCH (3 times)") {
		t.Errorf("got %s", text)
	}
}
