package main

import (
	"bytes"
	"cmp"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/results"
	"slotbench/targets/library"
)

// peersFolder is the folder in which scripts/peers installs, unless the variable
// SLOTBENCH_PEERS names another.
const peersFolder = "/opt/slotbench-peers"

// findClients makes drivers use the client libraries that scripts/peers has
// installed, unless environment variables name others.
func findClients() {
	for name, path := range map[string]string{"PYTHON": "bin/python3", "NODE": "bin/node", "NODE_PATH": "lib/node_modules"} {
		path = filepath.Join(cmp.Or(os.Getenv("SLOTBENCH_PEERS"), peersFolder), "clients", path)
		if _, err := os.Stat(path); err == nil && os.Getenv(name) == "" {
			_ = os.Setenv(name, path)
		}
	}
}

// TestLibrariesSendTheSameRequests sends the same load with every installed client
// library. The values that reads return are checked.
func TestLibrariesSendTheSameRequests(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	findClients()
	run := func(t *testing.T, driver string, more ...string) (*results.Record, error) {
		p := start(t, append([]string{"run", "--driver", driver, "-w", "session", "--rate", "400", "--requests", "400", "--warmup", "0s", "--keys", "2000", "--migrate", "0", "--timeout", "30s", "--files=false", "--format", "json"}, more...)...)
		if code := p.wait(); code != exitOK {
			return nil, errors.New(p.stderr.String())
		}
		return p.record(), nil
	}
	wire, err := run(t, "wire")
	if err != nil {
		t.Fatal(err)
	}
	names, _ := library.Names()
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, err := run(t, name, "--nodes", "3")
			if err != nil && (strings.Contains(err.Error(), "To install it") || strings.Contains(err.Error(), "Cannot find module") || strings.Contains(err.Error(), "not in PATH")) {
				t.Skipf("the library is not installed (run scripts/peers): %v", err)
			}
			if err != nil {
				t.Fatal(err)
			}
			if r.Totals.Requests != 400 || r.Totals.Errors != 0 || *r.Sent != *wire.Sent {
				t.Errorf("%d requests, errors %v, sent %+v; wire sent %+v", r.Totals.Requests, r.Totals.ErrorKinds, r.Sent, wire.Sent)
			}
			l := r.Library
			if l == nil || !strings.Contains(l.Version, " ") || l.Taken.Count != 400 || l.Own == nil || l.Own.CeilingPerSec <= 0 {
				t.Errorf("the record's library section is missing or incomplete: %+v; checks: %v", l, r.Notices)
			}
		})
	}
}

// TestLostDriverLeavesTheTargetAsItWas kills the driver during a run on an
// attached server.
func TestLostDriverLeavesTheTargetAsItWas(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip(err)
	}
	_, up := bringUp(t, "--nodes", "1")
	source, _ := library.Source("redis-py")
	// This client makes up its replies without contacting a server, and aborts at
	// its 500th request.
	_, protocol, _ := strings.Cut(source, "# The protocol")
	file := filepath.Join(t.TempDir(), "mine.py")
	text := `left = 500
async def connect(settings):
    return None, "none 1"
async def call(client, words, key, write, marks):
    global left
    left -= 1
    if left == 0:
        os.abort()
    return b"reply"
# The protocol` + protocol
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	p := start(t, "run", "--target", "redis://"+up.Addrs[0], "--driver", "exec:"+python+" "+file, "--rate", "1000", "--duration", "60s", "--warmup", "0s", "--keys", "2000", "--format", "json")
	if code := p.wait(); code != exitFailed {
		t.Errorf("exit %d, want %d", code, exitFailed)
	}
	if r := p.record(); !strings.Contains(r.Partial, "it ended") || len(r.Harm)+len(r.LeftChanged) > 0 {
		t.Errorf("partial %q, harm %v, left %v", r.Partial, r.Harm, r.LeftChanged)
	}
	if left := clientOf(t, up.Addrs[0]).DBSize(t.Context()).Val(); left != 0 {
		t.Errorf("%d keys are left", left)
	}
}

func TestDriverFlags(t *testing.T) {
	for text, want := range map[string]string{
		"--driver jedis":                                "want wire",
		"--driver exec:":                                "want a command",
		"--driver redis-py --driver-option x":           "NAME=VALUE",
		"--driver-option x=1":                           "client libraries",
		"--driver redis-py --driver-option db=3":        "only database 0",
		"--driver ioredis --driver-option keyPrefix=x:": "--key-prefix",
		"--driver ioredis --spin on":                    "default driver spins",
		"--driver ioredis --join nats://x:1":            "agents",
		"--driver ioredis -w cart --requests 10":        "transactions",
	} {
		var stdout, stderr bytes.Buffer
		if code := execute(append([]string{"run", "--nodes", "1"}, strings.Fields(text)...), &stdout, &stderr); code != exitUsage || !strings.Contains(stderr.String(), want) {
			t.Errorf("%s: exit %d, %s, want %q", text, code, stderr.String(), want)
		}
	}
}
