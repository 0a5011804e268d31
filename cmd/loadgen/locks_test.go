package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/admin"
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
