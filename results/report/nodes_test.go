package report

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/results"
)

func TestUsedSlotsWithAndWithoutTheirList(t *testing.T) {
	for want, slots := range map[string][]int64{"7 of 1,024 used": make([]int64, 1024), "7 used": nil} {
		section := skewSection(&results.Record{Skew: results.Skew{SlotsUsed: 7, Slots: slots}})
		if got := fmt.Sprint(section.Table.Rows); !strings.Contains(got, want) {
			t.Errorf("got %s, want %q", got, want)
		}
	}
}
