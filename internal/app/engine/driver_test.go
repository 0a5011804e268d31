package engine

import (
	"testing"

	"slotbench/internal/app/engine/fake"
)

func TestErrorTexts(t *testing.T) {
	e := &engine{driver: &fake.Driver{}}
	for want, kinds := range map[string]map[string]int64{
		`: "ERR value is not an integer"`: {"ERR": 3, "unsent": 1},
		"":                                {"unsent": 1},
	} {
		if got := e.errorTexts(kinds); got != want {
			t.Errorf("%v: %q, want %q", kinds, got, want)
		}
	}
}
