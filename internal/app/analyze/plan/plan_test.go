package plan_test

import (
	"bytes"
	"context"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
)

const slack = 1e-9

func near(a, b float64) bool { return math.Abs(a-b) <= slack*max(1, math.Abs(b)) }

// TestPlans checks the cases of testdata/plans.txt. They are so small that the search
// must find the cheapest plan.
func TestPlans(t *testing.T) {
	for _, c := range readCases() {
		t.Run(c.name, func(t *testing.T) {
			r := checkedPlan(t, c)
			lowest, cheapest := c.bruteForce(1 + c.options.Tolerance + slack)
			holds := map[string]bool{
				"unmoved": r.Within && len(r.Moves) == 0,
				"within":  r.Within && len(r.Moves) > 0 && (c.options.ByCount || r.Plan.Moved == cheapest),
				"outside": !r.Within && math.IsInf(cheapest, 1),
				"floor":   lowest > 1+c.options.Tolerance && near(r.Floors[0].Imbalance, lowest) && near(r.Plan.Worst(), lowest),
			}
			if !holds[c.want] {
				t.Errorf("want %s; got %+v, within: %v, floors: %+v; brute force reaches %g, and the tolerance with %g bytes",
					c.want, r.Plan, r.Within, r.Floors, lowest, cheapest)
			}
			inAllFormats(t, r)
		})
	}
}

func TestRandomPlans(t *testing.T) {
	for seed := range uint64(40) {
		c := randomCluster(seed)
		t.Run(c.name, func(t *testing.T) { checkedPlan(t, c) })
	}
}

// checkedPlan makes a plan, carries out its plan file, and compares the report with the
// result and its bounds with brute force.
func checkedPlan(t *testing.T, c *cluster) *plan.Report {
	r, err := plan.New(&c.options, c.summary(t))
	if err != nil {
		t.Fatal(err)
	}
	owners, moves := carryOut(t, c, r)
	expect := func(what string, got, want float64) {
		t.Helper()
		if !near(got, want) {
			t.Errorf("%s: reported %g, but it is %g", what, got, want)
		}
	}
	start := c.assignment(c.before().Owner)
	after := c.assignment(func(s slot.Slot) int { return owners[s] })
	moved := 0.0
	for i, s := range c.loaded {
		if start[i] != after[i] {
			moved += s.load[plan.Bytes]
		}
	}
	expect("bytes moved", r.Plan.Moved, moved)
	expect("their share", r.Plan.MovedShare, moved/lists.Sum(c.loads(start, plan.Bytes)))
	expect("slots moved", float64(r.Plan.SlotsMoved), float64(len(moves)))
	expect("bytes in the CSV's moves", sumOf(r, "moves", "moved_bytes"), moved)
	for _, m := range []plan.Measure{plan.Keys, plan.Bytes, plan.Ops} {
		expect("imbalance by "+m.String(), r.Plan.Imbalance[m.String()], c.imbalance(after, m))
	}
	for i, n := range r.Nodes {
		expect("a node's bytes before", n.BytesBefore, c.loads(start, plan.Bytes)[i])
		expect("a node's bytes after", n.BytesAfter, c.loads(after, plan.Bytes)[i])
		expect("a node's operations after", n.OpsAfter, c.loads(after, plan.Ops)[i])
	}
	if speed := c.options.Speed.PerSecond; speed > 0 {
		expect("seconds", r.Seconds, moved/speed)
		expect("bytes in the schedule", sumOf(r, "schedule", "moved_bytes"), moved)
	}
	if (r.ToleranceError(&c.options) == nil) != r.Within {
		t.Errorf("within: %v, but the error is %v", r.Within, r.ToleranceError(&c.options))
	}
	for _, m := range c.options.Measures {
		if before := c.imbalance(start, m); !math.IsInf(before, 1) {
			expect("imbalance without the moves", r.ImbalanceWithout(moves)[m.String()], before)
		}
	}
	if !c.options.ByCount {
		checkBounds(t, c, r)
	}
	return r
}

func checkBounds(t *testing.T, c *cluster, r *plan.Report) {
	lowest, cheapest := c.bruteForce(1 + r.Tolerance + slack)
	if r.Bound > cheapest+slack {
		t.Errorf("the lower bound is %g bytes, but a plan with %g exists", r.Bound, cheapest)
	}
	floor := 1.0
	for _, f := range r.Floors {
		floor = max(floor, f.Imbalance)
	}
	if floor > lowest+slack {
		t.Errorf("the floor is %g, but a distribution with %g exists", floor, lowest)
	}
	limit := floor * (1 + max(r.Tolerance, c.options.GiantTolerance))
	if len(c.options.Pinned) > 0 { // the floors do not count pinned slots
		limit = max(limit, lowest)
	}
	if r.Within && r.Plan.Worst() > limit+slack {
		t.Errorf("the plan is called within the tolerance, but ends at %g, above %g", r.Plan.Worst(), limit)
	}
}

// carryOut returns the owner of each slot after the moves of the plan file, and the moves.
func carryOut(t *testing.T, c *cluster, r *plan.Report) (owners []int, moves []rebalance.SlotMove) {
	var file bytes.Buffer
	if err := r.Emit(&file, "plan"); err != nil {
		t.Fatal(err)
	}
	before := c.before()
	for s := range int(slots) {
		owners = append(owners, before.Owner(slot.Slot(s)))
	}
	for m := range must(rebalance.ReadPlan(&file)).Slots() {
		if owners[m.Slot] != m.From || slot.Holds(c.options.Pinned, m.Slot) {
			t.Errorf("%+v: the slot is pinned, or not on that node", m)
		}
		owners[m.Slot] = m.To
		moves = append(moves, m)
	}
	for _, node := range c.options.Remove {
		if slices.Contains(owners, node) {
			t.Errorf("node %d leaves, but keeps slots", node)
		}
	}
	return owners, moves
}

// sumOf adds up a column of a table. An empty cell counts as 0.
func sumOf(r report.Report, table, column string) (sum float64) {
	for _, row := range output.Rows(report.Output(r), table) {
		if value := reflect.Indirect(reflect.ValueOf(human.FieldNamed(row, column).Value)); value.IsValid() {
			sum += value.Float()
		}
	}
	return sum
}

// inAllFormats checks that a report can be written, without a damaged number or verb.
func inAllFormats(t *testing.T, r report.Report) {
	for _, format := range output.Standard {
		var text strings.Builder
		if err := report.Output(r).Write(&text, format, human.Style{}); err != nil {
			t.Errorf("%s: %v", format, err)
		}
		if s := text.String(); strings.Contains(s, "%!") || strings.Contains(s, "NaN") || strings.Contains(s, "+Inf") {
			t.Errorf("%s is damaged:\n%s", format, s)
		}
	}
}

func TestWhatIf(t *testing.T) {
	c := newCluster("")
	c.options.Nodes = 3
	for i, size := range []float64{400, 100, 100, 100, 100, 100, 100} {
		c.loaded = append(c.loaded, loadedSlot{slot.Slot(150 * i), [3]float64{1, size, 1}})
	}
	s := c.summary(t)
	r := must(plan.WhatIf(t.Context(), &c.options, s, 2, 4))
	if len(r.Rows) != 3 || len(output.Rows(report.Output(r), human.Summary)) != 3 {
		t.Fatalf("got %+v, want a row for each of 2 to 4 nodes", r.Rows)
	}
	for i, row := range r.Rows {
		scaled := *c
		scaled.options.Add = max(0, row.Nodes-3)
		if row.Nodes == 2 {
			scaled.options.Remove = []int{2}
		}
		if lowest, _ := scaled.bruteForce(0); row.Nodes != 2+i || !near(row.Over, lowest) || !near(row.Fullest, lowest*1000/float64(row.Nodes)) {
			t.Errorf("got %+v; brute force reaches %g", row, lowest)
		}
	}
	if l := r.Limits; len(l) != 1 || l[0].Nodes != 3 || l[0].Slot != 0 || l[0].Share != 0.4 || l[0].Tag != tagOf(0) {
		t.Errorf("got the limits %+v, want slot 0 with 40 %% of the bytes, from 3 nodes on", l)
	}
	inAllFormats(t, r)

	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if r := must(plan.WhatIf(ended, &c.options, s, 2, 4)); len(r.Rows) > 0 {
		t.Errorf("got %d rows after the context ended", len(r.Rows))
	}
}
