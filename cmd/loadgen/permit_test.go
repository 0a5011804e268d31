package main

import (
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

// TestPermissionsAreNamed runs loadgen as users who each lack a necessary
// permission. The run must be refused before it writes anything. The error must
// list the missing ACL rules.
func TestPermissionsAreNamed(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addr := peer.Start(t)
	admin := clientOf(t, addr)
	for _, c := range []struct{ workload, rules, want string }{
		{"uniform", "~* +ping", "ACL SETUSER u +info"},
		{"uniform", "~* +@all -set -del -unlink", "ACL SETUSER u +set +del\n"},
		{"uniform", "~slotbench:* +info +dbsize +get +set +del +multi +discard", ""},
		{"uniform", "~slotbench:* +info +dbsize +get +set +unlink", ""},
	} {
		rules := append([]any{"ACL", "SETUSER", "u", "reset", "on", ">pw"}, anys(strings.Fields(c.rules))...)
		if err := admin.Do(t.Context(), rules...).Err(); err != nil {
			t.Fatal(err)
		}
		p := start(t, "run", "-w", c.workload, "--target", "redis://u:pw@"+addr, "--keys", "100",
			"--rate", "100", "--duration", "200ms", "--warmup", "0s", "--migrate", "0", "--files=false", "--format", "json", "--out", "run")
		code := p.wait()
		refused := code == exitUsage
		if c.want != "" && !refused || c.want == "" && code != exitOK || !strings.Contains(p.stderr.String(), c.want) {
			t.Errorf("%s as %q: exit %d, want %q:\n%s", c.workload, c.rules, code, c.want, p.stderr.String())
		}
		if n := admin.DBSize(t.Context()).Val(); n != 0 {
			t.Fatalf("%s as %q left %d keys", c.workload, c.rules, n)
		}
	}
}

func anys(words []string) []any {
	all := make([]any, len(words))
	for i, word := range words {
		all[i] = word
	}
	return all
}
