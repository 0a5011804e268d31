package redis

import (
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/targets"
)

func TestOneShardKnowsHowItWouldMigrate(t *testing.T) {
	c, err := Launch(t.Context(), LaunchOptions{Nodes: 1, Cluster: true, Product: "redis", Binary: peer.Redis7.Binary(t)})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(t.Context())
	about, err := c.Describe(t.Context())
	if how, refusal := about.Can.Choose(""); err != nil || about.Can.Migrate || refusal != nil || how != targets.KeyByKey {
		t.Errorf("it can migrate now: %t; with a second node it would move %q (%v, %v)", about.Can.Migrate, how, refusal, err)
	}
}
