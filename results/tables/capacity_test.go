package tables

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/results"
)

func TestNoPeakIsBelowTheCapacity(t *testing.T) {
	sections := slices.Concat(
		Capacity(&results.Capacity{ProbePerSec: 4321, Idle: results.CapacityFinding{PerSec: 9000}}, "").Sections,
		Capacity(&results.Capacity{ProbePerSec: 4321, Idle: results.CapacityFinding{PerSec: 1000, BriefPerSec: 9000}}, "").Sections)
	for _, s := range sections {
		for _, row := range s.Table.Data {
			for _, f := range row {
				if peak, _ := f.Value.(*float64); f.Name == "peak_ops_per_s" && *peak != 9000 {
					t.Errorf("the peak in CSV is %g, want the highest rate found", *peak)
				}
			}
		}
		if rows := fmt.Sprint(s.Table.Rows); strings.Contains(rows, "4,321") {
			t.Errorf("the closed loop's rate is shown in %s", rows)
		}
	}
}
