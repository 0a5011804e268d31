package cache

import (
	"context"
	"fmt"
	"math"
	"slices"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/keys/hitcurve"
	"slotbench/internal/text/human"
)

// Observed is what the recorded servers say about themselves. Sizes are sums over the
// nodes.
type Observed struct {
	Nodes     int
	UsedBytes int64 // when the keys were read
	KeysBytes int64 // what the model makes of these keys
	// OverheadBytes is the part of UsedBytes that INFO does not ascribe to keys. It is 0 for
	// RDB files.
	OverheadBytes int64
	Counters      *Counters // nil unless the servers were watched
}

// Counters is what INFO says about the time of the traffic. Sizes are sums over the nodes.
type Counters struct {
	Hits, Misses int64
	UsedBytes    int64 // at its end
	LimitBytes   int64 // 0: none
	Policy       string
}

// evictsInUnknownWay reports whether the servers have a limit, and a policy that the model lacks.
func (c *Counters) evictsInUnknownWay() bool {
	_, err := hitcurve.ParsePolicy(c.Policy)
	return err != nil && c.LimitBytes > 0 && c.Policy != "" && c.Policy != "noeviction"
}

// Present holds the tests of the model against the recorded servers.
type Present struct {
	Agrees bool    `json:"agrees"`
	Checks []Check `json:"checks"`
}

// Check compares one figure. Each side is a range, whose ends may be equal.
type Check struct {
	What     string     `json:"what"`
	Observed [2]float64 `json:"observed"`
	Model    [2]float64 `json:"model"`
	Agrees   bool       `json:"agrees"`
}

// The figures of checks.
const (
	checkMemory   = "used_memory"       // when the keys were read
	checkGrowth   = "used_memory_after" // at the end of the traffic
	checkCounters = "keyspace_hit_ratio"
	checkFills    = "hit_ratio" // by the fills in the log
)

const (
	// MinBaseBytes is the least memory of a node without keys.
	MinBaseBytes = 500_000
	// hitsTolerance is how far a hit ratio may be from the recorded one, beyond chance.
	hitsTolerance = 0.03
)

// base returns the range of the memory that all nodes may use beside their keys. usual is
// the most that is plausible for a node about which nothing is known.
func (o *Observed) base(usual int64) (least, most int64) {
	if o.OverheadBytes > 0 {
		return o.OverheadBytes, o.OverheadBytes
	}
	return int64(o.Nodes) * MinBaseBytes, int64(o.Nodes) * usual
}

// BaseBytes returns the memory that a recorded node uses beside its keys. A rest that is
// too large to be buffers is not taken, since it may as well be an error of the model.
func (o *Observed) BaseBytes(usual int64) int64 {
	least, most := o.base(usual)
	rest, nodes := o.UsedBytes-o.KeysBytes, int64(o.Nodes)
	switch {
	case rest >= max(least/2, nodes*MinBaseBytes) && rest <= most+nodes*footprint.NotableBytes:
		return rest / nodes
	case o.OverheadBytes > 0:
		return o.OverheadBytes / nodes
	}
	return usual
}

func exactly[T int64 | float64](x T) [2]float64 { return [2]float64{float64(x), float64(x)} }

// gap returns the distance between the ranges of a check.
func (c *Check) gap() float64 { return max(0, c.Observed[0]-c.Model[1], c.Model[0]-c.Observed[1]) }

func (o *Observed) memoryCheck(what string, used int64, model [2]float64) Check {
	c := Check{What: what, Observed: exactly(used), Model: model}
	c.Agrees = !footprint.IsNotable(c.gap()/float64(o.Nodes), float64(used)/float64(o.Nodes))
	return c
}

// hitsCheck allows for three standard errors of a ratio of so many reads, and for the
// error of a sample.
func (r *Report) hitsCheck(what string, observed, model [2]float64, reads int64) Check {
	c := Check{What: what, Observed: observed, Model: model}
	c.Agrees = c.gap() <= hitsTolerance+1.5/math.Sqrt(float64(reads))+r.largestError()
	return c
}

func (r *Report) largestError() (largest float64) {
	for _, p := range r.Curves[0].Points {
		largest = max(largest, p.simulated.Error)
	}
	return largest
}

// addPresent predicts the recorded servers, if they are known.
func (r *Report) addPresent(ctx context.Context, st *study) (err error) {
	o := r.options.Observed
	if o == nil || r.missesFields() || r.lacksWrites() {
		return nil
	}
	least, most := o.base(max(r.options.UsualBaseBytes, r.Assumed.BaseBytes))
	checks := []Check{o.memoryCheck(checkMemory, o.UsedBytes, [2]float64{float64(o.KeysBytes + least), float64(o.KeysBytes + most)})}
	var more []Check
	switch {
	case o.Nodes != r.Assumed.Nodes || r.Partial || r.options.LacksNodes: // the simulation is not of these servers
	case o.Counters != nil:
		more, err = r.checkCounters(ctx, st)
	case st.sample.Recorded.Full:
		more, err = r.checkFills(ctx, st)
	}
	checks = append(checks, more...)
	r.Present = &Present{Checks: checks, Agrees: !slices.ContainsFunc(checks, func(c Check) bool { return !c.Agrees })}
	return err
}

// recordedBase returns by how much the nodes that are asked about use more beside their
// keys than the recorded ones. Whether the latter is plausible has its own check.
func (r *Report) recordedBase() int64 {
	o := r.options.Observed
	return r.Assumed.BaseBytes - (o.UsedBytes-o.KeysBytes)/int64(o.Nodes)
}

// checkCounters plays the traffic through servers with the recorded configuration.
func (r *Report) checkCounters(ctx context.Context, st *study) ([]Check, error) {
	o := r.options.Observed
	counters, nodes := o.Counters, int64(o.Nodes)
	trial := hitcurve.Trial{Policy: hitcurve.AllKeysLRU}
	if policy, err := hitcurve.ParsePolicy(counters.Policy); err == nil && counters.LimitBytes > 0 {
		trial = hitcurve.Trial{Policy: policy, Bytes: counters.LimitBytes/nodes + r.recordedBase()}
	}
	if trial.Bytes != 0 && trial.Bytes < st.sample.SmallestBytes() {
		return nil, nil
	}
	points, err := st.simulator.Run(ctx, trial)
	replay := points[0].Replay
	checks := []Check{o.memoryCheck(checkGrowth, counters.UsedBytes, exactly(replay.UsedBytes-nodes*r.recordedBase()))}
	if r.Traffic.Rate < 1 { // the error of a sample's memory is unknown
		checks = nil
	}
	hits := max(0, counters.Hits-r.Traffic.ScannerReads) // a scanner asks only for keys that exist
	if reads := hits + counters.Misses; reads > 0 {
		observed := exactly(float64(hits) / float64(reads))
		checks = append(checks, r.hitsCheck(checkCounters, observed, [2]float64{replay.AtLeast, replay.AtMost}, reads))
	}
	return checks, err
}

// checkFills compares the misses that the log of a full server shows with those of a cache
// of its size. An RDB file does not name the policy, so the closest one counts.
func (r *Report) checkFills(ctx context.Context, st *study) ([]Check, error) {
	o := r.options.Observed
	bytes := o.UsedBytes/int64(o.Nodes) + r.recordedBase()
	if bytes < st.sample.SmallestBytes() {
		return nil, nil
	}
	recorded := [2]float64{st.sample.Recorded.AtLeast, st.sample.Recorded.AtMost}
	var best Check
	for i, policy := range slices.Concat(st.policies[:1], lists.Map(hitcurve.Policies(), toPolicy)) {
		points, err := st.simulator.Run(ctx, hitcurve.Trial{Policy: policy, Bytes: bytes})
		if err != nil {
			return nil, err
		}
		c := r.hitsCheck(checkFills, recorded, [2]float64{points[0].Hits, points[0].Hits + points[0].Unknown}, r.Traffic.CountedReads)
		if i == 0 || c.gap() < best.gap() {
			best = c
		}
		if best.Agrees {
			break
		}
	}
	return []Check{best}, nil
}

func toPolicy(name string) hitcurve.Policy { return hitcurve.Policy(name) }

// confirmed reports whether the model fits the product and the application, the log has its
// writes, the dump has its keys, and no test has failed.
func (r *Report) confirmed() bool {
	return r.options.Unmodelled == "" && !r.options.Survivors && !r.missesFields() && !r.lacksWrites() && !r.disagrees()
}

func (r *Report) disagrees() bool { return r.Present != nil && !r.Present.Agrees }

// String words both sides of the comparison.
func (c Check) String() string {
	format, observed := human.Bytes[float64], "%s of memory"
	switch c.What {
	case checkGrowth:
		observed = "%s of memory after the traffic"
	case checkCounters:
		format = ratio
		observed = "%s keyspace_hits"
	case checkFills:
		format = ratio
		observed = "%s hits by the fills in its log"
	}
	span := func(ends [2]float64) string {
		if format(ends[0]) == format(ends[1]) {
			return format(ends[0])
		}
		return format(ends[0]) + " to " + format(ends[1])
	}
	return fmt.Sprintf(observed+" (model: %s)", span(c.Observed), span(c.Model))
}

// sayChecks lists the checks with this outcome.
func (r *Report) sayChecks(agreeing bool) string {
	checks := slices.DeleteFunc(slices.Clone(r.Present.Checks), func(c Check) bool { return c.Agrees != agreeing })
	return human.Enumerate(lists.Map(checks, Check.String), "and")
}

// noticesOfPresent returns a doubt if a test has failed, or none can apply.
func (r *Report) noticesOfPresent() notice.List {
	if product := r.options.Unmodelled; product != "" {
		return notice.List{report.OtherModel.Newf("This model is not %[1]s's: it counts memory and evicts as %[2]s does, with policies that %[1]s lacks. "+
			"So the hit ratios are unconfirmed. To measure one, replay the traffic on %[1]s with loadgen replay.", product, human.Clean(r.Assumed.Server))}
	}
	if !r.disagrees() {
		return r.noticesOfNearMiss()
	}
	advice := "Its application may not write a key again after a miss, or may use commands that the model leaves out."
	if c := r.options.Observed.Counters; c != nil && c.evictsInUnknownWay() {
		advice = fmt.Sprintf("The model lacks its policy %s, and simulated it without a limit.", human.Clean(c.Policy))
	}
	if first := r.Present.Checks[0]; !first.Agrees {
		advice = "If the difference is buffers, a backlog or scripts, give all memory beside the keys with --empty-server."
		if first.Observed[0] < first.Model[0] {
			advice = "The server stores its keys more compactly than the model."
		}
	}
	return notice.List{ModelDisagrees.Newf(
		"The model disagrees with the recorded server, which had %s, so the hit ratios are unconfirmed. %s", r.sayChecks(false), advice)}
}

// nearMiss is the difference from the recorded hit ratio from which a test that has passed
// still needs a warning.
const nearMiss = 0.02

// hitsCheck returns the test of the hit ratio, or nil if there was none.
func (p *Present) hitsCheck() *Check {
	if p == nil {
		return nil
	}
	if last := &p.Checks[len(p.Checks)-1]; last.What == checkCounters || last.What == checkFills {
		return last
	}
	return nil
}

func (r *Report) noticesOfNearMiss() notice.List {
	c := r.Present.hitsCheck()
	if c == nil || c.gap() < nearMiss {
		return nil
	}
	return notice.List{ModelInexact.Newf(
		"The model is %.1f points off for the recorded server, which had %s. Expect errors of that size or more.", 100*c.gap(), c)}
}

// sayMemoryGap admits a difference in memory that has passed its test.
func (r *Report) sayMemoryGap() string {
	c := &r.Present.Checks[0]
	if c.gap() == 0 {
		return ""
	}
	return fmt.Sprintf(" Its memory is off by %s a node, which the test tolerates.", human.Bytes(c.gap()/float64(r.options.Observed.Nodes)))
}

// sayPresent says what the model was tested on.
func (r *Report) sayPresent() string {
	switch {
	case r.disagrees():
		return "The model disagrees with the recorded server on " + r.sayChecks(false) + "."
	case r.Present != nil:
		return "The model agrees with the recorded server on " + r.sayChecks(true) + "." + r.sayMemoryGap()
	case r.options.Unmodelled != "":
		return "No, since the recorded server is " + r.options.Unmodelled + ", which the model does not describe."
	case r.lacksWrites():
		return "No, since the log lacks the writes that a full server refuses."
	case r.missesFields():
		return "No, since the counters of a server count keys too, and cannot confirm a hit ratio of fields."
	case r.options.Filter != "":
		return "No, since the memory and the counters of a server include the keys that the filter leaves out."
	}
	return "No, since nothing is known of the recorded server. An RDB file has its memory, and --monitor reads its counters too."
}
