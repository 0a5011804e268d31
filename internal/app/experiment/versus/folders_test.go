package versus

import (
	"testing"

	"slotbench/results/compare"
)

func TestALeftOutSubfolderIsATestWithoutRuns(t *testing.T) {
	read := compare.Test{Sides: []compare.Side{describedSide("5 GET"), describedSide("5 GET")}}
	found := contents{unread: []string{"runs/new/large"}}
	tests := found.withGaps([]compare.Test{read})
	if len(tests) != 2 || tests[1].Name != "new/large" {
		t.Fatalf("want the test new/large after the one that was read, got %+v", tests)
	}
	for _, side := range tests[1].Sides {
		if hasRuns(side) {
			t.Errorf("the left-out folder has the runs %+v", side.Runs)
		}
	}
}
