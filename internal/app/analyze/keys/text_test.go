package keys

import (
	"slices"
	"strings"
	"testing"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/human"
)

func TestAShortScreenKeepsTheFirstFindings(t *testing.T) {
	r := Report{Advice: []advice{{Text: "a"}, {Text: "b"}, {Text: "c"}}}
	doc := human.Document{Sections: r.adviceSections()}
	for height, want := range map[int]string{0: "- a\n- b\n- c\n", 4: "- a\n- b\n", 1: "- a\n"} {
		var out strings.Builder
		if err := doc.Terminal(&out, human.Style{Height: height}); err != nil || out.String() != "Findings\n"+want {
			t.Errorf("%d rows: %q, %v", height, out.String(), err)
		}
	}
}

func TestTheTableOfSkewsHasCausesOnlyIfTheyDiffer(t *testing.T) {
	k := evenKeys().addGroups("{t%d}", 1, 1, 900)
	hasCauses := func() bool {
		return slices.Contains(k.report(t, keyset.Options{}).balanceSection().Table.Heads(), "because of")
	}
	if hasCauses() {
		t.Error("the table repeats the one cause")
	}
	k.add(k.name("big%d", 0), 1e7, 1)
	if !hasCauses() {
		t.Error("the table hides that keys and bytes have different causes")
	}
}
