package notice

import (
	"encoding/json"
	"slices"
	"testing"
)

var (
	sampled = Define("sampled", Note)
	late    = Define("late", Warning, "p99")
	failed  = Define("failed", Error)
)

func TestMergeKeepsEveryFactOnce(t *testing.T) {
	merged := Merge(
		List{sampled.New("s"), late.New("l").About("a")},
		List{late.New("l").About("a"), late.New("l").About("b"), failed.New("f"), sampled.New("t")},
	)
	if got, want := merged.Texts(), []string{"f", "l", "l", "s", "t"}; !slices.Equal(got, want) {
		t.Errorf("texts %q, want %q", got, want)
	}
	if got, want := merged.Serious().Codes(), []string{"failed", "late"}; !slices.Equal(got, want) {
		t.Errorf("serious codes %q, want %q", got, want)
	}
}

func TestAffects(t *testing.T) {
	if n := late.New(""); !n.Affects("p99") || n.Affects("memory") {
		t.Error("a notice with metrics must affect exactly those")
	}
	if !failed.New("").Affects("memory") {
		t.Error("a notice without metrics must affect all")
	}
}

func TestJSON(t *testing.T) {
	for want, list := range map[string]List{
		`[]`: nil,
		`[{"code":"late","severity":"warning","metrics":["p99"],"text":"by 2 ms"}]`: {late.Newf("by %d ms", 2)},
	} {
		if got, err := json.Marshal(list); err != nil || string(got) != want {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
}
