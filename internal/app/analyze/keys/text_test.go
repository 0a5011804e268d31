package keys

import (
	"strings"
	"testing"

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
