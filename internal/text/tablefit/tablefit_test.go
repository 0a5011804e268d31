package tablefit

import (
	"slices"
	"testing"
)

func TestWrap(t *testing.T) {
	text := Phrases{"100 slots,", "key by key"}
	for width, want := range map[int][]string{
		21: {"100 slots, key by key"},
		20: {"100 slots", "key by key"},
		9:  {"100 slots", "key by", "key"},
	} {
		if got := text.Wrap(width); !slices.Equal(got, want) {
			t.Errorf("width %d: got %q, want %q", width, got, want)
		}
	}
}

func TestWrapCutsLongWords(t *testing.T) {
	want := []string{"append", "only"}
	if got := (Phrases{"appendonly"}).Wrap(6); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAlign(t *testing.T) {
	got := Align([]Cell{
		{Text: Phrases{"9,810/s"}, Mark: "*", Change: "+7 %"},
		{Text: Phrases{"2 ms"}},
		{Text: Phrases{"key by", "key"}},
	})
	want := []string{"9,810/s* +7 %", "2 ms      ", "key by key "}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFitMovesChangesOnlyIfItMust(t *testing.T) {
	heads := []Head{{{"Redis"}}, {{"Valkey"}}}
	rows := []Row{{Title: "throughput", Cells: []Cell{
		{Text: Phrases{"9,177/s"}},
		{Text: Phrases{"9,810/s"}, Change: "+7 %"},
	}}}
	for width, want := range map[int][]string{
		34: {"", "throughput"},
		33: {"", "throughput", "  change"},
	} {
		lines := Fit(heads, rows, width)
		var titles []string
		for _, line := range lines {
			titles = append(titles, line[0])
		}
		if !slices.Equal(titles, want) || Width(lines) > width {
			t.Errorf("width %d: got %q, want the rows %q", width, lines, want)
		}
	}
}
