package nodes

import (
	"errors"
	"strings"
	"testing"

	"slotbench/internal/redis/serverinfo"
	"slotbench/targets"
)

func TestKvrocksMovesItsOwnSlots(t *testing.T) {
	n := New(Options{Cluster: true}, nil)
	n.Recognize(t.Context(), serverinfo.Info{"kvrocks_version": "2.14.0", "redis_version": "4.0.0"}, true)
	if err := n.CheckSetSlot(t.Context()); !errors.Is(err, targets.ErrUnsupported) || !strings.Contains(err.Error(), "Kvrocks moves slots with CLUSTERX MIGRATE") {
		t.Errorf("got %v, want a refusal that names Kvrocks's command", err)
	}
}
