package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

// TestAgentsLinkHidesSecrets replays a log through an agent, and searches all that passes between
// the two. The run without a token shows that the search finds what is sent in clear text.
func TestAgentsLinkHidesSecrets(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const password, token, value = "marker-of-the-password", "marker-of-the-token", "marker-of-a-value"

	plain := replayThroughAgent(t, password, "", value)
	for _, secret := range []string{password, value} {
		if !bytes.Contains(plain, []byte(secret)) {
			t.Errorf("%s does not pass a link without a token, so this test proves nothing about it", secret)
		}
	}
	encrypted := replayThroughAgent(t, password, token, value)
	for _, secret := range []string{password, token, value} {
		if bytes.Contains(encrypted, []byte(secret)) {
			t.Errorf("%s passes the link in clear text", secret)
		}
	}
}

// replayThroughAgent has an agent write a recorded value to a server with a password. It returns
// the traffic between the agent and the run.
func replayThroughAgent(t *testing.T, password, token, value string) []byte {
	t.Helper()
	target := "redis://:" + password + "@" + peer.Start(t, "--requirepass", password)
	listen := fmt.Sprintf("127.0.0.1:%d", testkit.Port(t))
	relay, captured := testkit.Capture(t, listen)
	start(t, "agent", "--join", "nats://"+relay, "--token", token)
	log := fmt.Sprintf("1700000000.000000 [0 127.0.0.1:5000] \"set\" \"key\" %q\n", value)
	run := start(t, "replay", fileThatAgentsLack(t, "monitor.log", log), "--target", target, "--listen", listen, "--token", token,
		"--timeout", testkit.Timeout.String(), "--format", "json", "--out", "run")
	run.expectExit(exitOK)
	if r := run.record(); len(r.Agents) != 1 || r.Totals.Requests != 1 || r.Totals.Errors != 0 {
		t.Errorf("agents %+v, totals %+v; want one request from one agent", r.Agents, r.Totals)
	}
	return captured()
}

// fileThatAgentsLack writes a file, and returns a path to it. An agent on this machine would find
// an ordinary file by itself. It looks at the cleaned path, which for "link/../name" is another one.
func fileThatAgentsLack(t *testing.T, name, content string) string {
	t.Helper()
	target := t.TempDir()
	mustWrite(t, filepath.Join(filepath.Dir(target), name), []byte(content))
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(target, link); err != nil {
		t.Fatal(err)
	}
	return link + "/../" + name
}
