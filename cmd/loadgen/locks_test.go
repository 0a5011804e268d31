package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/admin"
	"slotbench/targets/nodes/scripted"
)

// TestRunsRespectLocks checks two refusals. A run must not move slots while
// another program does. It must not write keys that another run could mistake
// for its own. In both cases, the error must name the other run.
func TestRunsRespectLocks(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := startForeignCluster(t, clusterShape{})
	addr := fmt.Sprintf("127.0.0.1:%d", c.servers[0].port)
	for _, one := range []struct {
		lock admin.Options
		args []string
	}{
		{admin.Options{}, []string{"--migrate", "5"}},
		{admin.PrefixLock("ours:"), []string{"--key-prefix", "ours:", "--keep"}},
	} {
		one.lock.Own, one.lock.Say = admin.NewHolder("a colleague"), func(text string) { t.Log(text) }
		lock, _, err := admin.Take(t.Context(), targets.Access{Addrs: []string{addr}, Cluster: true}, one.lock)
		if err != nil {
			t.Fatal(err)
		}
		p := start(t, append(append(slices.Clone(common), "--target", "redis://"+addr), one.args...)...)
		if code := p.wait(); code != exitUsage || !strings.Contains(p.stderr.String(), "(a colleague)") {
			t.Errorf("%v: exit %d:\n%s", one.args, code, p.stderr.String())
		}
		if err := lock.Release(t.Context(), true); err != nil {
			t.Error(err)
		}
	}
}

// TestLockThatIsNotStored has a proxy that answers each command on a lock by itself.
func TestLockThatIsNotStored(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for _, c := range []struct {
		reply, says string
		exit        int
	}{
		{"$-1\r\n", "could not be read back", exitUsage},
		{"-NOPERM no\r\n", "cannot be stored", exitOK},
	} {
		proxy := scripted.StartFront(t, peer.Start(t), func(words []string) []byte {
			if slices.Contains(words, admin.PrefixLock("ours:").Key) {
				return []byte(c.reply)
			}
			return nil
		})
		p := start(t, briefly("redis://"+proxy, "--key-prefix", "ours:", "--keep", "--keys", "20", "-c", "2", "--requests", "100", "--quiet")...)
		p.expectExit(c.exit)
		said := p.stderr.String()
		if c.exit == exitOK {
			said = fmt.Sprint(p.record().Notices)
		}
		if !strings.Contains(said, c.says) {
			t.Errorf("%q: want %q in:\n%s", c.reply, c.says, said)
		}
	}
}
