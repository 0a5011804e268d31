package schemes

import (
	"context"
	"fmt"
	"time"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// Options say which clusters and schemes are compared.
type Options struct {
	Nodes, To int           // the number of nodes before and after scaling
	Virtual   []int         // for each ring, the number of points of a node
	Timing    time.Duration // how long the look-ups of each scheme are timed
	MayBePart bool          // the keys may be those of only some nodes of a cluster
}

var slotsLeftOut = notice.Define("hash_slots_left_out", notice.Note)

// schemeRow holds the results of one scheme.
type schemeRow struct {
	Name        string  `json:"scheme"`
	MaxOverMean float64 `json:"node_max_over_mean"`
	CV          float64 `json:"cv"`
	Moved       float64 `json:"moved_share"`
	LookupNanos float64 `json:"lookup_ns"`
	Bytes       int     `json:"memory_bytes"`
}

// Report is the report of analyze schemes.
type Report struct {
	report.Header
	Keys     int         `json:"keys"`
	Nodes    int         `json:"nodes"`
	To       int         `json:"to_nodes"`
	Least    float64     `json:"least_moved_share"` // the share that any scheme must move to be balanced again
	BandLow  float64     `json:"band_low"`          // BandLow to BandHigh is the range of max/mean expected from random hashing
	BandHigh float64     `json:"band_high"`
	Schemes  []schemeRow `json:"schemes"`
}

// Compare spreads keys by each scheme, and reports the results.
func Compare(ctx context.Context, keys [][]byte, o *Options) (*Report, error) {
	r := &Report{Keys: len(keys), Nodes: o.Nodes, To: o.To, Least: leastMoved(o.Nodes, o.To)}
	kinds := []newScheme{hashSlots(o.Nodes), jump, rendezvous}
	bySlot := make([]uint64, slot.DefaultCount)
	for _, key := range keys {
		bySlot[slot.Of(key)]++
	}
	if o.MayBePart && backupfiles.Gaps(bySlot, nil) != nil {
		kinds = kinds[1:]
		r.Notices.Addf(slotsLeftOut, "Hash slots are left out, since these keys are from only a part of the slots: give those of all primaries, and enough --keys.")
	}
	for _, v := range o.Virtual {
		kinds = append(kinds, ring(v))
	}
	for _, kind := range append(kinds, Modulo) {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		row, spread := measureScheme(kind, keys, o)
		r.BandLow = spread.BandLow
		r.BandHigh = spread.BandHigh
		r.Schemes = append(r.Schemes, row)
	}
	return r, nil
}

// leastMoved returns the share of the keys that must move to keep a balanced
// cluster balanced when it grows or shrinks.
func leastMoved(from, to int) float64 {
	return 1 - float64(min(from, to))/float64(max(from, to))
}

func measureScheme(kind newScheme, keys [][]byte, o *Options) (schemeRow, rebalance.NodeSkew) {
	before, after := kind(o.Nodes), kind(o.To)
	loads := make([]float64, o.Nodes)
	moved := 0
	for _, key := range keys {
		at := before.Place(key)
		loads[at]++
		if after.Place(key) != at {
			moved++
		}
	}
	spread := rebalance.SkewOfNodes(loads, int64(len(keys)))
	row := schemeRow{
		Name:        before.name,
		MaxOverMean: spread.MaxOverMean,
		CV:          spread.CV,
		Moved:       float64(moved) / float64(len(keys)),
		Bytes:       before.bytes,
	}
	row.LookupNanos = timeLookups(before, keys, o.Timing)
	return row, spread
}

// timeLookups returns the duration of one look-up in nanoseconds. It takes the
// fastest of several rounds, since noise can only make a round slower.
func timeLookups(s Scheme, keys [][]byte, during time.Duration) float64 {
	const round = 10_000
	some := keys[:min(round, len(keys))]
	fastest := time.Duration(0)
	used := time.Duration(0)
	sum := 0
	for used < during {
		begin := time.Now()
		for _, key := range some {
			sum += s.Place(key)
		}
		took := time.Since(begin)
		if fastest == 0 || took < fastest {
			fastest = took
		}
		used += max(took, time.Microsecond)
	}
	if sum < 0 { // uses sum, so that the compiler does not remove the look-ups
		return 0
	}
	return float64(fastest) / float64(len(some))
}

// Document returns the comparison in a readable form.
func (r *Report) Document() *human.Document {
	t := human.NewTable("scheme", "slot skew", "CV", fmt.Sprintf("move %d→%d", r.Nodes, r.To), "look-up", "memory").Named(human.Summary)
	for _, row := range r.Schemes {
		t.Put(human.Text("scheme", row.Name).With("keys", r.Keys).With("nodes_before", r.Nodes).With("nodes_after", r.To),
			human.Value("skew_ratio", row.MaxOverMean, human.Ratio), human.Value("variation_ratio", row.CV, human.Ratio),
			human.Value("moved_share", row.Moved, human.Percent), human.Shown(human.Micros(row.LookupNanos/1e3)).With("lookup_ns", row.LookupNanos),
			human.Value("memory_bytes", row.Bytes, human.Bytes))
	}
	lead := human.Say(
		fmt.Sprintf("%s over %s. With random hashing, the fullest node has %s to %s times the mean.",
			human.Counted(r.Keys, "key"), human.Counted(r.Nodes, "node"), human.Ratio(r.BandLow), human.Ratio(r.BandHigh)),
		fmt.Sprintf("From %d to %d nodes, at least %s of the keys must move.", r.Nodes, r.To, human.Percent(r.Least)))
	return &human.Document{Title: "Ways of spreading keys", Sections: []human.Section{{Lead: lead, Table: t}}}
}
