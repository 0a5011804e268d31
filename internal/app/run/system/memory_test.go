package system

import (
	"strings"
	"testing"

	"slotbench/targets/products"
)

func TestTotalMemoryIsDividedOrRefused(t *testing.T) {
	for _, c := range []struct {
		Options
		want string // a server's options, or a part of the error
	}{
		{Options{TotalMemoryBytes: 12e6}, "--maxmemory 4000000"},
		{Options{TotalMemoryBytes: 12e6, Target: products.Redis, Cores: 4}, "--maxmemory 3000000"},
		{Options{TotalMemoryBytes: 12e6, Target: products.Valkey, Cores: 4, Nodes: 1}, "--maxmemory 12000000"},
		{Options{TotalMemoryBytes: 12e6, Replicas: 1}, "--maxmemory 2000000"},
		{Options{TotalMemoryBytes: 12e6, ServerArgs: []string{"maxmemory-policy allkeys-lru"}}, "--maxmemory 4000000"},
		{Options{TotalMemoryBytes: 1 << 30, Target: products.Dragonfly, Cores: 4}, "--maxmemory=1073741824"},
		{Options{TotalMemoryBytes: 1e9, Target: products.Dragonfly, Cores: 4}, "for 4 threads, give at least 1024MiB"},
		{Options{TotalMemoryBytes: 5e8, Target: products.Dragonfly}, "for 3 threads, give at least 768MiB"},
		{Options{TotalMemoryBytes: 2}, "less than an empty one uses"}, // a share of 0 would lift the limit
		{Options{TotalMemoryBytes: 1e9, ServerArgs: []string{"--MaxMemory=1gb"}}, "leave one of them out"},
		{Options{TotalMemoryBytes: 1e9, Target: "redis://127.0.0.1:1"}, "is an existing server"},
	} {
		err := c.Check()
		args, _ := c.commandLine(c.memoryArgs())
		got := strings.Join(args, " ")
		if err != nil {
			got = err.Error()
		}
		if !strings.HasSuffix(got, c.want) && (err == nil || !strings.Contains(got, c.want)) {
			t.Errorf("%+v: got %q, want %q", c.Options, got, c.want)
		}
	}
}
