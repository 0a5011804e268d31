package plan

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// whatIfRow holds the outcome for one number of nodes.
type whatIfRow struct {
	Nodes      int     `json:"nodes"`
	Over       float64 `json:"max_over_target"`
	CountOver  float64 `json:"max_over_target_by_count"`
	Floor      float64 `json:"floor"`
	Moved      float64 `json:"moved"`
	MovedShare float64 `json:"moved_share"`
	CountMoved float64 `json:"moved_by_count"`
	Bound      float64 `json:"bound"`
	Gap        float64 `json:"gap"`
	Slots      int     `json:"slots_moved"`
	Fullest    float64 `json:"fullest_node"` // the fullest node's load, in the first measure being balanced
	Within     bool    `json:"within_tolerance"`
	// MovedKeys is null if the inputs name only keys that were requested.
	MovedKeys *float64 `json:"moved_keys"`
	// OpsSample is set if the plan balances recorded requests.
	OpsSample *OpsSample `json:"ops_sample,omitempty"`
}

// whatIfLimit is a slot that is so heavy that further nodes gain nothing.
type whatIfLimit struct {
	By    string `json:"by"`
	Nodes int    `json:"useful_nodes"` // from this number on, the slot alone is a node's share
	Giant
}

// limits returns the slots that make some of the sizes up to most nodes useless.
func (o *Options) limits(s *keyset.Summary, most int) (limits []whatIfLimit) {
	loads := Loads(s, slot.Count(o.Slots))
	for _, m := range o.Measures {
		heaviest := slices.Max(loads[m])
		if m == Slots || heaviest == 0 {
			continue
		}
		if useful := int(math.Ceil(lists.Sum(loads[m]) / heaviest)); useful <= most {
			limits = append(limits, whatIfLimit{m.String(), useful, GiantIn(s, m, loads[m], slot.Slot(slices.Index(loads[m], heaviest)))})
		}
	}
	return limits
}

func (l whatIfLimit) describe() human.Line {
	text := fmt.Sprintf("More than %s will not help by %s: slot %d cannot be divided, and has %s (%s of all). %s",
		human.Counted(l.Nodes, "node"), l.By, l.Slot, amountOf(l.Load, l.By), human.Percent(l.Share), l.Cause())
	return human.Line{Text: strings.TrimSpace(text), Tone: human.Fair}
}

// WhatIfReport is the report of analyze plan --what-if.
type WhatIfReport struct {
	report.Header
	From       int           `json:"from_nodes"`
	BalancedBy []string      `json:"balanced_by"`
	CostUnit   string        `json:"cost_unit"`
	Rows       []whatIfRow   `json:"what_if"`
	Limits     []whatIfLimit `json:"limits,omitempty"`
}

// WhatIf makes a plan for each size from least to most nodes. Every plan starts from the
// current nodes. For a larger cluster it adds nodes, and for a smaller one it
// removes the last ones. If ctx ends, the report has the sizes until then.
func WhatIf(ctx context.Context, o *Options, s *keyset.Summary, least, most int) (*WhatIfReport, error) {
	if why := o.whyNoPlan(s); why != "" {
		return nil, noPlanError(why)
	}
	r := &WhatIfReport{From: o.Nodes, BalancedBy: lists.Map(o.balanced(), Measure.String), CostUnit: costMeasure(s).String()}
	r.Limits = o.limits(s, most)
	r.Notices = report.NoticesOf(s)
	total := float64(keyset.Measure(costMeasure(s)).Of(s.Keys, s.Bytes, s.Ops))
	t := o.traffic(s)
	keys := Loads(s, slot.Count(o.Slots))[Keys]
	for n := least; n <= most && ctx.Err() == nil; n++ {
		var leaving []int
		for i := n; i < o.Nodes; i++ {
			leaving = append(leaving, i)
		}
		found, err := o.search(o.problem(s, t, max(0, n-o.Nodes), leaving), t)
		if err != nil {
			return nil, fmt.Errorf("%d nodes: %w", n, err)
		}
		var sample *OpsSample
		if t != nil {
			sample = o.score(t, found, false)
			found.Plan.Imbalance[slices.Index(o.balanced(), Ops)] = sample.After.Estimate
		}
		row := whatIfRow{
			OpsSample:  sample,
			Nodes:      n,
			Over:       finite(found.Plan.Worst()),
			CountOver:  finite(found.Counted.Worst()),
			Floor:      1,
			Moved:      found.Plan.Moved,
			MovedShare: found.Plan.Moved / max(1, total),
			MovedKeys:  report.Known(movedLoad(keys, found.Problem.Before, found.Plan.After), t == nil || !t.keysAreLogged),
			CountMoved: found.Counted.Moved,
			Bound:      found.Bound,
			Gap:        found.Gap(),
			Slots:      found.Plan.Slots,
			Fullest:    slices.Max(found.Plan.Loads[0]),
			Within:     found.Within() || sample != nil && sample.WithinNoise,
		}
		for _, floor := range found.Floors {
			row.Floor = max(row.Floor, floor.Imbalance)
		}
		r.Rows = append(r.Rows, row)
		if !row.Within {
			r.Notices.Addf(beyondTolerance, "For the sizes with (!), no plan within the tolerance was found.")
		}
	}
	return r, nil
}

// movedLoad returns the load of the slots that change their owner.
func movedLoad(load []float64, before, after *slot.Topology) (sum float64) {
	for at, amount := range load {
		if before.Owner(slot.Slot(at)) != after.Owner(slot.Slot(at)) {
			sum += amount
		}
	}
	return sum
}

// Document returns the comparison in a readable form.
func (r *WhatIfReport) Document() *human.Document {
	t := human.NewTable("nodes", "fullest node", "slot skew", "floor", "moves", "share", "bound", "gap", "slots",
		"over by count", "moves by count").Numbers(0).Named(human.Summary)
	for _, row := range r.Rows {
		note := ""
		if !row.Within {
			note = " (!)"
		}
		over := FormatRatio(row.Over)
		if row.OpsSample != nil && row.Over == row.OpsSample.After.Estimate {
			over = FormatInterval(row.OpsSample.After)
		}
		gap := human.Percent(row.Gap)
		if row.Bound == 0 {
			gap = human.None
		}
		t.Add(strconv.Itoa(row.Nodes), amountOf(row.Fullest,
			r.BalancedBy[0]), over+note, human.Ratio(row.Floor), amountOf(row.Moved, r.CostUnit),
			human.Percent(row.MovedShare),
			amountOf(row.Bound, r.CostUnit), gap, human.Count(row.Slots), FormatRatio(row.CountOver),
			amountOf(row.CountMoved, r.CostUnit))
		t.PutHidden(report.Data("metric", strings.Join(r.BalancedBy, " ")).With("nodes_before", r.From).With("nodes_after", row.Nodes).
			With("skew_after_ratio", ratioData(row.Over)).With("skew_floor_ratio", row.Floor).With("within_tolerance", row.Within).With("moved_slots", row.Slots),
			report.Data("moved_keys", row.MovedKeys).With("moved_bytes", report.Known(row.Moved, r.CostUnit == Bytes.String())).With("moved_share", row.MovedShare))
	}
	notes := []human.Line{
		human.Item("slot skew: the load of the fullest node, divided by its fair share"),
		human.Item("floor: no distribution of whole slots gets below this"),
		human.Item("by count: the rule of --cluster rebalance, with equal numbers of slots"),
	}
	if len(r.Rows) > 0 && r.Rows[0].OpsSample != nil {
		notes = append(notes, human.Item(r.Rows[0].OpsSample.method()))
	}
	lead := human.Say(fmt.Sprintf("What if the %s were scaled up or down?", human.Counted(r.From, "node")))
	lead = append(lead, lists.Map(r.Limits, whatIfLimit.describe)...)
	return &human.Document{Title: "What if", Sections: []human.Section{{Lead: lead, Table: t, Notes: notes}}}
}
