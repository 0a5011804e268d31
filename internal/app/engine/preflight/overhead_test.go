package preflight

import (
	"strings"
	"testing"

	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
)

func TestTheOptionForACacheSuitsTheProduct(t *testing.T) {
	for product, want := range map[string]string{"valkey": "'maxmemory-policy allkeys-lru'", "dragonfly": "cache_mode=true"} {
		s := &Statement{run: &Run{DividesMemory: true}, Memory: &Memory{}}
		s.run.Target.About.Product = product
		s.run.Target.Topology = &slot.Topology{}
		s.run.Target.Before = []serverinfo.Stats{{UsedBytes: 2, LimitBytes: 1, Policy: "noeviction"}}
		s.checkTotalMemory()
		if got := s.Warnings[0].Text; !strings.HasSuffix(got, "--server-arg "+want) {
			t.Errorf("%s: got %q, want %s", product, got, want)
		}
	}
}
