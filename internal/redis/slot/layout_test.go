package slot

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

func TestParseLayout(t *testing.T) {
	for text, want := range map[string]string{
		"100-16383|0-99":            "0-99|100-16383",
		"0-9,20 21||10-19 22-16383": "0-9 20-21|10-19 22-16383",
		"0-99":                      "it leaves 16284 of 16384 slots without an owner",
		"0-16383|5":                 "node 1: slot 5 belongs to node 0 already",
		"0-99|100-16384":            `node 1: slot range "100-16384"`,
	} {
		layout, err := ParseLayout(strings.Split(text, "|"))
		if err != nil {
			if !strings.HasPrefix(err.Error(), want) {
				t.Errorf("%s: %v, want %s", text, err, want)
			}
		} else if got := strings.Join(layout.Texts(), "|"); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestALayoutMustNotSplitTheSlotsOfAServer(t *testing.T) {
	layout, err := ParseLayout([]string{"0-23", "24-16383"})
	if err != nil {
		t.Fatal(err)
	}
	for n, splits := range map[Count]bool{1024: true, 2048: false, DefaultCount: false, MaxCount: false} {
		laid, err := n.Lay(layout, []Node{{ID: "a"}, {ID: "b"}})
		if errors.As(err, new(*SplitError)) != splits {
			t.Errorf("%d slots: %v", n, err)
		}
		if err == nil && (laid.Nodes[laid.Owner(23)].ID != "a" || laid.Nodes[laid.Owner(24)].ID != "b") {
			t.Errorf("%d slots: got %q", n, laid.Texts())
		}
	}
}

func FuzzParseLayout(f *testing.F) {
	for _, seed := range []string{"0-16383", "100-16383|0-99", "0-9,20 21||10-19 22-16383", "0-16383|5", "9-1"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		layout, err := ParseLayout(strings.Split(text, "|"))
		if err != nil {
			return
		}
		seen := 0
		for s := range Slot(DefaultCount) {
			owner := layout.Owner(s)
			if owner < 0 || owner > seen {
				t.Fatalf("slot %d has the owner %d after %d nodes", s, owner, seen)
			}
			seen = max(seen, owner+1)
		}
		if seen != len(layout.Nodes) {
			t.Fatalf("%d of %d nodes have slots", seen, len(layout.Nodes))
		}
		if again, err := ParseLayout(layout.Texts()); err != nil || !slices.Equal(again.owners, layout.owners) {
			t.Fatalf("%q does not read back: %v", layout.Texts(), err)
		}
	})
}
