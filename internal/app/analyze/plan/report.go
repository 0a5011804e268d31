package plan

import (
	"fmt"
	"io"
	"maps"
	"math"
	"slices"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/app/openslot"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
)

// Report is the report of analyze plan, and its JSON output.
type Report struct {
	report.Header
	report.Totals
	// Measured counts the keys of running servers. Sampled is set if some of
	// their sizes are estimates.
	Measured   uint64  `json:"measured_keys,omitempty"`
	Sampled    bool    `json:"bytes_sampled,omitempty"`
	BytesError float64 `json:"bytes_error,omitempty"` // half the width of the 95 % confidence interval
	Slots      int     `json:"slots"`

	BalancedBy  []string `json:"balanced_by"`
	CostUnit    string   `json:"cost_unit"` // the unit of Moved and Bound: bytes or keys
	Tolerance   float64  `json:"tolerance"` // the tolerance of the search; lower than the flag if Tightened is set
	Tightened   bool     `json:"tightened"` // the rule of valkey-cli gives a more even result than the flag demands
	Within      bool     `json:"within_tolerance"`
	SkewUnknown bool     `json:"skew_unknown,omitempty"` // the figures leave out keys whose sizes are hidden
	// The heaviest slot of the fullest node is a lower bound on that
	// node's load. Spared is the minimum number of other slots that would
	// have to leave the node to bring its load within the tolerance of
	// that bound. They stay, since moving them is not worth the cost.
	Spared int `json:"slots_not_worth_moving,omitempty"`
	// Whole is a plan that comes closer to the tolerance, but is not worth
	// its higher cost. It is nil if no such plan exists.
	Whole   *planWhole `json:"whole_plan,omitempty"`
	Stopped bool       `json:"stopped"` // the search was interrupted
	// OpsSample is set if the plan balances recorded requests. The ops after the plan
	// are then those of the requests that it has not seen, scaled to all.
	OpsSample *OpsSample `json:"ops_sample,omitempty"`
	// OpsAre names what running servers have counted in place of requests.
	OpsAre string `json:"ops_are,omitempty"`
	// Withheld is the reason why the ops must not move a slot.
	Withheld string `json:"plan_withheld,omitempty"`
	// LongestOpen is nil unless a slot would be open for a notable time.
	LongestOpen *openslot.Estimate `json:"longest_open_slot,omitempty"`

	Bound        float64     `json:"bound"` // a lower bound on the cost of any plan within the tolerance
	Gap          float64     `json:"gap"`   // how far the plan's cost exceeds Bound, as a fraction of Bound
	Before       Outcome     `json:"before"`
	Plan         Outcome     `json:"plan"`
	Counted      Outcome     `json:"by_count"` // the result of valkey-cli --cluster rebalance
	Floors       []planFloor `json:"floors"`
	Nodes        []planNode  `json:"nodes"`
	Moves        []planMove  `json:"moves"`
	MovedKeys    float64     `json:"moved_keys"`
	MovedBytes   float64     `json:"moved_bytes"`
	Rate         *planRate   `json:"rate,omitempty"`
	Schedule     []planSpan  `json:"schedule,omitempty"`
	Overrun      int         `json:"slots_longer_than_a_window,omitempty"`
	Seconds      float64     `json:"seconds,omitempty"`       // how long the moves take, excluding the waits between windows
	SlotsGuessed bool        `json:"slots_guessed,omitempty"` // the nodes' numbers of slots are no facts
	byCount      bool        // the plan follows the rule of valkey-cli
	prescribed   bool        // the plan is not the result of the search
	contained    []Measure   // the measures that the inputs contain, and the number of slots
	windowed     bool        // slots move only in windows
	before       *slot.Topology
	after        *slot.Topology // the owners in the end
	charts       []plot.Slots   // by balanced measure, without the state after the plan
	result       *rebalance.Result
	scored       *rebalance.Problem  // has the loads by every measure, by which the plan is judged
	targets      [][]float64         // the fair shares, by measure and node
	reached      *Outcome            // has the imbalance after a part of the plan; nil unless StopBefore was called
	measured     *rebalance.Interval // the imbalance by ops after the moves; nil unless Remeasured was called
	reweighed    map[string]float64  // the imbalance by the sizes after the moves; nil unless Reweighed was called
	costUnknown  bool                // the inputs name only keys that were requested

	// File holds the moves as a plan file does.
	File *rebalance.Plan `json:"-"`
}

// New searches for a plan, and returns the report on it.
func New(o *Options, s *keyset.Summary) (*Report, error) {
	withheld := o.whyNoPlan(s)
	if withheld != "" && o.Add+len(o.Remove) > 0 {
		return nil, noPlanError(withheld)
	}
	t := o.traffic(s)
	p := o.problem(s, t, o.Add, o.Remove)
	found, err := o.search(p, t)
	if err != nil {
		return nil, err
	}
	if withheld != "" {
		found.Plan = found.Before
		found.Whole = found.Before
	}
	var sample *OpsSample
	if t != nil {
		sample = o.score(t, found, withheld != "")
	}
	r := &Report{
		Totals:      report.TotalsOf(s),
		Measured:    s.Measured,
		Sampled:     s.Sampled,
		BytesError:  report.BytesError(s),
		Slots:       o.Slots,
		CostUnit:    costMeasure(s).String(),
		Tolerance:   found.Problem.Tolerance,
		Tightened:   found.Tightened && !o.isPrescribed(),
		Within:      found.Within() || o.isPrescribed(),
		Stopped:     found.Stopped,
		OpsSample:   sample,
		OpsAre:      s.OpsAre(),
		Withheld:    withheld,
		costUnknown: t != nil && t.keysAreLogged,
		Bound:       found.Bound,
		Gap:         found.Gap(),
		byCount:     o.ByCount,
		prescribed:  o.isPrescribed(),
		contained:   []Measure{Keys},
		windowed:    len(o.Windows) > 0,
		before:      p.Before,
		File:        rebalance.NewPlan(p.Before, found.Plan.After),
		result:      found,
	}
	if s.HasBytes {
		r.contained = append(r.contained, Bytes)
	}
	if s.HasOps {
		r.contained = append(r.contained, Ops)
	}
	r.contained = append(r.contained, Slots)
	r.SlotsGuessed = o.Guessed
	r.BalancedBy = lists.Map(o.balanced(), Measure.String)
	loads := Loads(s, slot.Count(o.Slots))
	all := *p
	all.Loads = loads
	scored := all
	r.scored = &scored
	if t != nil && found.Plan.Slots > 0 {
		scored.Loads = slices.Clone(loads)
		scored.Loads[Ops] = t.HeldOut()
	}
	r.Before = r.outcome(&all, found.Before)
	r.Plan = r.outcome(r.scored, found.Plan)
	r.Counted = r.outcome(&all, found.Counted)
	r.addLimits(o, &all, s)
	r.addNodes(&all, found)
	r.setAfter(found.Plan.After)
	r.charts = lists.Map(o.balanced(), func(m Measure) plot.Slots { return r.slotChart(s, m, loads[m]) })
	r.addMoves(loads)
	r.addLongestOpen(s, loads, o.RoundTrip)
	err = r.addSchedule(o, loads)
	r.Notices = append(report.NoticesOf(s), r.OwnNotices()...)
	return r, err
}

// addLimits adds what keeps the plan from a perfect balance.
func (r *Report) addLimits(o *Options, all *rebalance.Problem, s *keyset.Summary) {
	found, p := r.result, r.result.Problem
	if whole := found.Whole; len(rebalance.Moves(found.Plan.After, whole.After)) > 0 {
		r.Whole = &planWhole{
			Moved:     whole.Moved,
			Slots:     whole.Slots,
			Ranges:    len(rebalance.Moves(p.Before, whole.After)),
			Imbalance: finite(whole.Worst()),
			tolerance: o.ToleranceText,
		}
	}
	for i, floor := range found.Floors {
		if p.GiantTolerance > 0 && floor.Imbalance > 1+o.Tolerance && !r.isCancelled() {
			r.Spared = max(r.Spared, found.Problem.SlotsToFloor(found.Plan, floor))
		}
		m := o.balanced()[i]
		r.Floors = append(r.Floors, newPlanFloor(m, all.Floor(int(m)), all.Loads, s))
	}
	if r.isCancelled() {
		r.Tolerance = o.Tolerance
		r.Tightened = false
	}
	if r.withinNoise() {
		r.Within = r.OpsSample.Before.Low <= found.Floors[slices.Index(o.balanced(), Ops)].Imbalance*(1+o.Tolerance)
	}
}

// isCancelled reports whether no slot moves, whatever the search has found.
func (r *Report) isCancelled() bool { return r.withinNoise() || r.Withheld != "" }

// withinNoise reports whether no slot moves because a recording is too short to show a gain.
func (r *Report) withinNoise() bool { return r.OpsSample != nil && r.OpsSample.WithinNoise }

func (r *Report) addMoves(loads [][]float64) {
	for _, m := range r.File.Moves {
		move := planMove{Start: m.Start, End: m.End, From: m.From, To: m.To}
		for at := m.Start; at <= m.End; at++ {
			move.Keys = move.Keys + loads[Keys][at]
			move.Bytes = move.Bytes + loads[Bytes][at]
			move.Ops = move.Ops + loads[Ops][at]
		}
		r.Moves = append(r.Moves, move)
		r.MovedKeys += move.Keys
		r.MovedBytes += move.Bytes
	}
}

func (r *Report) outcome(all *rebalance.Problem, o *rebalance.Outcome) Outcome {
	full := all.Assess(o.After)
	out := Outcome{
		Moved:      o.Moved,
		SlotsMoved: o.Slots,
		Ranges:     o.Fragments,
		Imbalance:  map[string]float64{},
		balanced:   r.BalancedBy,
	}
	if total := lists.Sum(all.Cost); total > 0 {
		out.MovedShare = o.Moved / total
	}
	for _, m := range r.contained {
		out.Imbalance[m.String()] = finite(full.Imbalance[m])
	}
	return out
}

// finite returns x, or -1 if x is infinite, since JSON has no infinite numbers.
// The imbalance is infinite if a node that should be empty has load.
func finite(x float64) float64 {
	if x > 1e300 {
		return -1
	}
	return x
}

func (r *Report) addNodes(all *rebalance.Problem, found *rebalance.Result) {
	before := all.Assess(found.Before.After)
	r.targets = all.Targets()
	for i, node := range found.Plan.After.Nodes {
		n := planNode{
			Node:        i,
			ID:          node.ID,
			Weight:      1,
			SlotsBefore: int(before.Loads[Slots][i]),
			KeysBefore:  before.Loads[Keys][i],
			BytesBefore: before.Loads[Bytes][i],
			OpsBefore:   before.Loads[Ops][i],
		}
		if node.Host != "" {
			n.Addr = node.Addr()
		} else {
			n.File = node.Hostname
		}
		if all.Weights != nil {
			n.Weight = all.Weights[i]
		}
		for _, name := range r.BalancedBy {
			m := slices.Index(MeasureNames, name)
			if target := r.targets[m][i]; target > 0 {
				n.OverBefore = max(n.OverBefore, before.Loads[m][i]/target)
			}
		}
		r.Nodes = append(r.Nodes, n)
	}
}

// setAfter sets what the nodes have in the end.
func (r *Report) setAfter(owners *slot.Topology) {
	r.after = owners
	loads := r.scored.Assess(owners).Loads
	for i := range r.Nodes {
		n := &r.Nodes[i]
		n.SlotsAfter = int(loads[Slots][i])
		n.KeysAfter = loads[Keys][i]
		n.BytesAfter = loads[Bytes][i]
		n.OpsAfter = loads[Ops][i]
		n.RangeAfter = report.Ranges(owners.Owned(i))
		n.OverAfter = 0
		for _, name := range r.BalancedBy {
			m := slices.Index(MeasureNames, name)
			if target := r.targets[m][i]; target > 0 {
				n.OverAfter = max(n.OverAfter, loads[m][i]/target)
			}
		}
	}
}

// StopBefore notes that the plan was executed except for some moves. What the report
// calls "after" is then the state that was reached.
func (r *Report) StopBefore(left []rebalance.SlotMove) {
	r.setAfter(r.ownersWithout(left))
	r.reached = &Outcome{Imbalance: r.ImbalanceWithout(left), balanced: r.BalancedBy}
}

// Reweighed notes the keys and bytes of a reading after the moves, and returns the imbalance by
// each balanced measure. What the report calls "after" then has these in place of the forecast.
func (r *Report) Reweighed(s *keyset.Summary) map[string]float64 {
	r.scored = r.withSizes(s)
	r.targets = r.scored.Targets()
	r.setAfter(r.after)
	r.reweighed = r.ImbalanceWithout(nil)
	return maps.Clone(r.reweighed)
}

// Drift returns how far a reading after the moves is from the forecast. That is the largest
// difference in any node's keys or bytes, as a fraction of the node's fair share.
func (r *Report) Drift(s *keyset.Summary) (drift float64) {
	present := r.withSizes(s)
	expected, found := r.scored.Assess(r.after).Loads, present.Assess(r.after).Loads
	presentTargets := present.Targets()
	for _, m := range []Measure{Keys, Bytes} {
		for i, target := range presentTargets[m] {
			if target > 0 && r.targets[m][i] > 0 {
				drift = max(drift, math.Abs(found[m][i]/target-expected[m][i]/r.targets[m][i]))
			}
		}
	}
	return drift
}

// withSizes returns the scored problem with the keys and bytes of another reading.
func (r *Report) withSizes(s *keyset.Summary) *rebalance.Problem {
	loads := Loads(s, r.after.Count())
	problem := *r.scored
	problem.Loads = slices.Clone(problem.Loads)
	problem.Loads[Keys] = loads[Keys]
	problem.Loads[Bytes] = loads[Bytes]
	return &problem
}

// addSchedule adds a schedule of the moves, if their speed is known.
func (r *Report) addSchedule(o *Options, loads [][]float64) error {
	if o.Speed.PerSecond == 0 {
		return nil
	}
	r.Rate = &planRate{o.Speed.PerSecond, o.Speed.Unit.String(), o.Speed.From}
	var costs []float64
	var slots []int
	for m := range r.File.Slots() {
		costs = append(costs, loads[o.Speed.Unit][m.Slot])
		slots = append(slots, int(m.Slot))
		r.Seconds += loads[o.Speed.Unit][m.Slot] / o.Speed.PerSecond
	}
	schedule, err := rebalance.NewSchedule(costs, o.Speed.PerSecond, o.Windows, o.Begin)
	if err != nil {
		return fmt.Errorf("schedule: %w", err)
	}
	r.Overrun = schedule.Overrun
	for _, span := range schedule.Spans {
		r.Schedule = append(r.Schedule, planSpan{span.Begin, span.End, span.Slots, span.Cost, slots[span.First]})
	}
	return nil
}

// ToleranceError returns an error if the plan exceeds the tolerance.
func (r *Report) ToleranceError(o *Options) error {
	if r.Within || r.isCancelled() {
		return nil
	}
	return fmt.Errorf("no plan within %s was found: the slot skew ends at %s",
		o.ToleranceText, human.Ratio(r.Plan.Worst()))
}

// Emit writes a file or script that executes the plan. The name is one of
// rebalance.EmitNames.
func (r *Report) Emit(w io.Writer, name string, doubts ...string) error {
	file := *r.File
	file.Doubts = doubts
	return rebalance.Emitters[name](w, &file, r.before)
}

// CountedPlan returns the moves of valkey-cli --cluster rebalance.
func (r *Report) CountedPlan() *rebalance.Plan {
	return rebalance.NewPlan(r.before, r.result.Counted.After)
}

// ImbalanceWithout returns the load of the fullest node divided by its target,
// for each measure. It assumes that all slots of the plan have moved except
// those in left.
func (r *Report) ImbalanceWithout(left []rebalance.SlotMove) map[string]float64 {
	outcome := r.scored.Assess(r.ownersWithout(left))
	imbalance := map[string]float64{}
	for _, name := range r.BalancedBy {
		imbalance[name] = finite(outcome.Imbalance[slices.Index(MeasureNames, name)])
	}
	return imbalance
}

func (r *Report) ownersWithout(left []rebalance.SlotMove) *slot.Topology {
	owners := r.result.Plan.After.Clone()
	for _, m := range left {
		owners.SetOwner(m.Slot, m.From)
	}
	return owners
}
