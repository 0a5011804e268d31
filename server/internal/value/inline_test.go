package value

import (
	"strconv"
	"testing"

	"slotbench/internal/testkit"
)

func TestReservedHashAllocatesOnce(t *testing.T) {
	testkit.NoRace(t, "its instrumentation allocates")
	text := make([]byte, 100)
	allocations := testing.AllocsPerRun(10, func() {
		h := NewHash()
		h.Reserve(10, 10*(1+len(text)))
		for i := range byte(10) {
			h.Set([]byte{i}, text)
		}
	})
	if allocations > 3 {
		t.Errorf("got %v allocations, want one each for the struct, the index and the slab", allocations)
	}
}

func TestCloneSharesNoInlineArray(t *testing.T) {
	for _, fields := range []int{0, 1, 20, 1000} {
		h := NewHash()
		for i := range fields {
			h.Set([]byte(strconv.Itoa(i)), make([]byte, 1000))
		}
		c := h.Clone()
		*h = Hash{}
		c.Set([]byte(strconv.Itoa(fields)), make([]byte, 1000))
		for i := range fields + 1 {
			if text, _ := c.Get([]byte(strconv.Itoa(i))); len(text) != 1000 {
				t.Fatalf("the copy of %d fields has lost field %d", fields, i)
			}
		}
	}
}
