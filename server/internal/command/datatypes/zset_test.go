package datatypes

import (
	"math"
	"testing"

	"slotbench/server/internal/value"
)

func FuzzScoreBounds(f *testing.F) {
	for _, text := range []string{"", "(", "1", "(1.5", "-inf", "+INFINITY", "nan", "nan(x)", "0x1p3", "0x", " 1", "1 ",
		"1e400", "1\x00x", "(-", "1_0", "0x_1", "1e5_0"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		score, okScore := parseScore(text)
		bound, open, ok := parseScoreBound(text)
		if okScore && (math.IsNaN(score) || !ok || open || bound != score) {
			t.Errorf("%q parses as score %v, but as bound %v (open %v, ok %v)", text, score, bound, open, ok)
		}
		if ok && (math.IsNaN(bound) || open != (len(text) > 0 && text[0] == '(')) {
			t.Errorf("%q: bound %v, open %v", text, bound, open)
		}
		if okScore {
			if again, ok := parseScore(value.AppendScore(nil, score)); !ok || again != score {
				t.Errorf("%q: score does not round-trip: formatted as %s, parsed as %v", text, value.AppendScore(nil, score), again)
			}
		}
	})
}

func FuzzLexBounds(f *testing.F) {
	for _, text := range []string{"-", "+", "[a", "(a", "[", "", "-x", "a"} {
		f.Add([]byte(text), []byte("+"), []byte("a"))
	}
	f.Fuzz(func(t *testing.T, lower, upper, member []byte) {
		r, ok := parseLexRange(lower, upper)
		if ok && r.empty() && !r.below(member) && !r.above(member) {
			t.Errorf("the range %q … %q is reported as empty, but contains %q", lower, upper, member)
		}
	})
}
