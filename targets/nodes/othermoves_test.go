package nodes

import (
	"testing"

	"slotbench/internal/redis/slot"
)

func TestHasMoved(t *testing.T) {
	nodes := []node{{Node: slot.Node{ID: "a"}}, {Node: slot.Node{ID: "b"}}, {Node: slot.Node{ID: "c"}}}
	for owner, want := range map[string]bool{"a": false, "b": true, "c": true, "the replica of a": false, "": false} {
		if got := hasMoved(nodes, owner, 0); got != want {
			t.Errorf("owner %q: hasMoved = %v, want the opposite", owner, got)
		}
	}
}

func TestOtherToolsShowInTheOwners(t *testing.T) {
	look := func(from, to string) shares {
		s := shares{from: 0, to: 1}
		for side, text := range []string{from, to} {
			var err error
			if s.owned[side], err = slot.ParseRanges(text, slot.DefaultCount); err != nil {
				t.Fatal(err)
			}
		}
		return s
	}
	before := look("0-99,300-399", "100-199")
	for name, c := range map[string]struct {
		now  shares
		want bool
	}{
		"nothing has moved":             {before, false},
		"our own slots have moved":      {look("0-49,60-89,300-399", "50-59,90-199"), false},
		"the source has gained a slot":  {look("0-89,250,300-399", "90-199"), true},
		"a slot has come back":          {look("0-100,300-399", "101-199"), true},
		"the destination has lost one":  {look("0-89,300-399", "90-149,151-199"), true},
		"the destination lost its last": {look("0-89,300-399", "90-198"), true},
		"these are other nodes":         {shares{from: 1, to: 0}, false},
	} {
		if got := c.now.againstOurMoves(before); got != c.want {
			t.Errorf("%s: another tool is suspected: %v, want %v", name, got, c.want)
		}
	}
	if before.againstOurMoves(shares{}) {
		t.Error("the first look suspects another tool")
	}
}
