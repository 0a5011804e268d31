package diff

import (
	"slices"
	"testing"
	"time"

	"slotbench/internal/app/analyze/size"
)

func TestEveryVersionKeepsItsDoubts(t *testing.T) {
	const (
		growth  = `"seconds":60,"unit":"bytes","growth":5,"new":{"bytes":9}}`
		fields  = `"input_doubts":[{"kind":"duplicate","text":"A copy."},{"kind":"overlap","text":"Twice."}],"doubts":["Reversed."],`
		notices = `"notices":[{"code":"wrong_order","severity":"warning","text":"Reversed."},` +
			`{"code":"overlap","severity":"warning","text":"Twice."},{"code":"duplicate","severity":"note","text":"A copy."},` +
			`{"code":"short_interval","severity":"warning","text":"Short."}],`
	)
	want := []string{"The growth is in doubt: Twice.", "The growth is in doubt: Reversed."}
	for _, head := range []string{
		`{"slotbench_diff":1,` + fields,
		`{"slotbench_diff":1,` + notices + fields,
		`{"slotbench_diff":2,` + notices,
	} {
		g, err := Extend([]byte(head+growth), time.Hour)
		if got := g.Notices.Of(size.GrowthInDoubt).Texts(); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %q (%v), want %q", head, got, err, want)
		}
	}
}
