package experiment

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app"
)

// TestBlocks checks that every side runs once in every block, that the order
// changes between blocks, and that the same seed gives the same order.
func TestBlocks(t *testing.T) {
	const sides, runs = 3, 40
	first := map[int]int{}
	blocks := func(sides, runs int, seed uint64) [][]int {
		all := make([][]int, runs)
		for _, at := range InBlocks(seed)(sides, runs) {
			all[at.Setting] = append(all[at.Setting], at.System)
		}
		return all
	}
	all := blocks(sides, runs, 1)
	for i, block := range all {
		seen := map[int]bool{}
		for _, side := range block {
			seen[side] = true
		}
		if len(seen) != sides || fmt.Sprint(block) != fmt.Sprint(blocks(sides, runs, 1)[i]) {
			t.Fatalf("block %d = %v; want every side once, in an order fixed by the seed", i, block)
		}
		first[block[0]]++
	}
	for side := range sides {
		if first[side] < runs/sides/2 {
			t.Errorf("side %d is first in %d of %d blocks", side, first[side], runs)
		}
	}
	if fmt.Sprint(all) == fmt.Sprint(blocks(sides, runs, 2)) {
		t.Error("two seeds give the same order")
	}
}

func TestGridOrders(t *testing.T) {
	point := func(system string, setting int) string { return fmt.Sprint(system, setting) }
	if got, want := strings.Join(Grid([]string{"a", "b"}, []int{1, 2, 3}, BySystem, point), " "), "a1 a2 a3 b1 b2 b3"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// TestTableGoesOnAfterAFailure also checks that an interruption keeps the rows so
// far, and is the error that counts.
func TestTableGoesOnAfterAFailure(t *testing.T) {
	type row struct{ name, failed string }
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	points := []Point[row]{
		{Name: "first", Row: row{name: "a"}, Run: func(*row) (RunSpec, error) { return RunSpec{}, errors.New("planned") }},
		{Name: "second", Observe: func(_ context.Context, r *row) error {
			r.name = "b"
			interrupt()
			return nil
		}},
		{Name: "never begun"},
	}
	rows, failures := Table[row]{Error: func(r *row) *string { return &r.failed }}.Measure(ctx, &Runner{}, points)
	if want := []row{{"a", "planned"}, {"b", ""}}; !slices.Equal(rows, want) || fmt.Sprint(failures) != "first: planned" {
		t.Errorf("rows %v, want %v; failures: %v", rows, want, failures)
	}
	if err := Failure(ctx, failures); !errors.Is(err, context.Canceled) {
		t.Errorf("the experiment ends with %v, want the interruption", err)
	}
}

func TestTableEndsWhenItsTargetRefuses(t *testing.T) {
	tries := 0
	refused := Point[string]{Run: func(*string) (RunSpec, error) {
		tries++
		return RunSpec{}, app.Usage(errors.New("it holds keys"))
	}}
	table := Table[string]{Error: func(row *string) *string { return row }, OneTarget: true}
	rows, err := table.Measure(t.Context(), &Runner{}, []Point[string]{refused, refused})
	if rows != nil || tries != 1 || fmt.Sprint(err) != "it holds keys" {
		t.Errorf("got rows %q and %v after %d tries, want only the refusal of the first", rows, err, tries)
	}
}
