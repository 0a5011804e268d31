package capacity

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/results"
)

func TestNoPeakIsBelowTheCapacity(t *testing.T) {
	for _, found := range []results.CapacityFinding{{PerSec: 9000}, {PerSec: 1000, BriefPerSec: 9000}} {
		c := &results.Capacity{ProbePerSec: 4321, Idle: found}
		if peak := peakOf(c); peak != 9000 {
			t.Errorf("the peak is %g, want the highest rate found", peak)
		}
		if rows := fmt.Sprint(methodSection(c).Table.Rows); strings.Contains(rows, "4,321") {
			t.Errorf("the closed loop's rate is shown in %s", rows)
		}
	}
}
