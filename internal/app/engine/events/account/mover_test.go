package account

import (
	"fmt"
	"testing"

	"slotbench/results"
	"slotbench/targets/nodes"
)

func TestTheMoverIsNamedAfterItsMethod(t *testing.T) {
	if want := fmt.Sprint("groups-", results.CurrentMethods()[results.MethodMover]); nodes.MoverName != want {
		t.Errorf("the mover is %s, but results.CurrentMethods has the number of %s: raise both", nodes.MoverName, want)
	}
}
