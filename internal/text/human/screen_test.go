package human

import (
	"strings"
	"testing"
)

func TestDetailsYieldToTheScreen(t *testing.T) {
	doc := Document{More: "more", Sections: []Section{
		{Lead: Say("answer")},
		{Lead: Say("body1", "body2")},
		{Role: Detail, Lead: Say("chart1", "chart2")},
		{Role: Detail, Lead: Say("method1", "method2")},
		{Lead: Say("paths")},
	}}
	const whole = "answer body1 body2 chart1 chart2 method1 method2 paths "
	for height, want := range map[int]string{
		0: whole,
		9: whole, // eight lines and the prompt
		8: "answer body1 body2 chart1 chart2 paths more ",
		7: "answer body1 body2 paths more ",
		6: "answer body1 body2 paths more ",
		5: "answer body1 body2 paths more ",
	} {
		if fits := doc.Fits(Style{Height: height}); fits != (height != 5) {
			t.Errorf("%d rows: Fits = %t", height, fits)
		}
		var text strings.Builder
		if err := doc.Terminal(&text, Style{Height: height}); err != nil {
			t.Fatal(err)
		}
		if got := strings.ReplaceAll(text.String(), "\n", " "); got != want {
			t.Errorf("%d rows: got %q, want %q", height, got, want)
		}
	}
}
