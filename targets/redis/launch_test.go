//go:build unix

package redis_test

import (
	"slices"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

func TestFirstServerKnowsTheStrategies(t *testing.T) {
	peer.Each(t, peer.Servers, func(t *testing.T, s *peer.Server) {
		want := []targets.Strategy{targets.KeyByKey}
		if slices.Contains(peer.Newer, s) {
			want = append(want, targets.Atomic)
		}
		c := redistest.LaunchOn(t, s, redis.LaunchOptions{Nodes: 3, Replicas: 1, Partitions: true, FirstOnly: true})
		d, err := c.Describe(testkit.Context(t))
		if err != nil || !d.Can.Migrate || !slices.Equal(d.Can.Strategies, want) {
			t.Errorf("got %+v, %v; want the strategies %v", d.Can, err, want)
		}
		if addrs := c.Access().Addrs; len(addrs) != 1 {
			t.Errorf("servers %v; want one", addrs)
		}
	})
}
