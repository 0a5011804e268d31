// Package cache makes the report of analyze cache: the hit ratio for each
// maxmemory. It chooses the simulations that answer the user's question, and leaves
// them to package hitcurve.
package cache

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/accesses"
	"slotbench/internal/keys/hitcurve"
	"slotbench/internal/keys/keyset"
)

// Options holds the question, and what the report says about its inputs.
type Options struct {
	Policies []hitcurve.Policy // the answer is for the first
	Sizes    []int64           // values of maxmemory that the user asks about
	Hits     float64           // a hit ratio whose maxmemory the user asks for; 0: none

	Model      hitcurve.Options
	Inputs     []accesses.Input
	Dumps      []string
	DumpLag    float64        // seconds from the beginning of the log to the dump, if both tell their times
	Scanned    bool           // the dump is a scan of the running servers, after their traffic
	LacksNodes bool           // the logs of some nodes are missing, so the nodes only seem to be uneven
	Covered    keyset.Covered // by the Dumps
	NodeNames  []string
	Partial    bool
	Filter     string // the flags that select keys

	Observed       *Observed // nil: nothing is known of the recorded servers
	Refusals       *Refusals // nil: there is no sign of any
	OwnBytes       int64     // the maxmemory of each recorded server; 0: none, or unknown
	ReplicaReads   bool      // the traffic has reads that replicas served
	Survivors      bool      // the dump has only those keys of the traffic that eviction had left at its end
	Unmodelled     string    // the product of the recorded servers, if the model is not of it
	UsualBaseBytes int64     // what a node uses without keys, unless more is known
}

// Report is the report of analyze cache.
type Report struct {
	report.Header
	Inputs  []accesses.Input `json:"inputs"`
	Dumps   []string         `json:"dumps,omitempty"`
	Partial bool             `json:"partial"` // the inputs were not read to their end
	Traffic hitcurve.Facts   `json:"traffic"`
	Assumed Assumed          `json:"assumed"`
	Present *Present         `json:"present,omitempty"`
	// Refusals is set if the recorded servers refused writes, or may have.
	Refusals *Refusals `json:"recorded_refusals,omitempty"`

	// Answers holds the sizes that were asked about, or the one that gives the hit ratio
	// that was asked for, or else the servers' own, or the one beyond which little is gained.
	// It is empty if there is no such size, or the traffic does not show it.
	Answers  []Point  `json:"answers"`
	Doubled  *Point   `json:"doubled,omitempty"`            // twice the first answer
	Pooled   *float64 `json:"pooled_hit_ratio,omitempty"`   // of the first answer, if the nodes shared their memory
	Tighter  *float64 `json:"tighter_hit_ratio,omitempty"`  // of the first answer, with 5 % less room for keys
	Refilled *float64 `json:"refilled_hit_ratio,omitempty"` // of the first answer, if the updates after reads were fills
	Ceiling  Point    `json:"unlimited"`
	// RefilledCeiling is to Ceiling what Refilled is to the first answer.
	RefilledCeiling *float64 `json:"refilled_unlimited_hit_ratio,omitempty"`
	// FitsBytes is the maxmemory with which no key of the inputs is evicted.
	FitsBytes int64   `json:"all_keys_fit"`
	Curves    []Curve `json:"curves"`
	Nodes     []Node  `json:"nodes,omitempty"`
	// Patterns holds the most requested key patterns, if the first answer has a figure.
	Patterns []Pattern `json:"patterns,omitempty"`

	options       Options
	smallestBytes int64 // that the sample can simulate
}

// Assumed holds the assumptions that have flags.
type Assumed struct {
	Server     string  `json:"server"`
	Nodes      int     `json:"nodes"`
	BaseBytes  int64   `json:"empty_server_bytes"`
	ValueBytes int64   `json:"value_bytes,omitempty"`
	WarmUp     float64 `json:"warm_up"`
	Samples    int     `json:"maxmemory_samples"`
	Filter     string  `json:"filter,omitempty"`
}

// Curve holds the points of one policy that the traffic supports.
type Curve struct {
	Policy hitcurve.Policy `json:"policy"`
	Points []Point         `json:"points"`
}

// Point is the hit ratio at one maxmemory. If the traffic is too short for the size, it
// has only bounds. The ratio is the application's: the share of its requests that find their key.
type Point struct {
	Bytes int64    `json:"maxmemory,omitempty"` // of each node
	Hits  *float64 `json:"hit_ratio"`
	// KeyspaceHits is the ratio that keyspace_hits and keyspace_misses would give.
	KeyspaceHits *float64         `json:"keyspace_hit_ratio"`
	AtLeast      float64          `json:"at_least"`
	AtMost       float64          `json:"at_most"`
	Misses       *hitcurve.Misses `json:"misses,omitempty"`
	Refused      float64          `json:"refused_writes"` // a share of the writes

	// Unconfirmed takes the place of Hits in the JSON if the model disagrees with the recorded
	// server or is not of its product, that server refused writes, or the application caches single fields.
	Unconfirmed *float64 `json:"unconfirmed_hit_ratio,omitempty"`

	simulated hitcurve.Point
}

// published returns the point for a script, which must not take an unconfirmed ratio for a
// confirmed one.
func (p Point) published() Point {
	if p.Unconfirmed != nil {
		p.Hits = nil
		p.KeyspaceHits = nil
	}
	return p
}

// MarshalJSON implements json.Marshaler.
func (p Point) MarshalJSON() ([]byte, error) {
	type plain Point
	return json.Marshal(plain(p.published()))
}

// Pattern holds the requests for the keys of one pattern, at the first answer.
type Pattern struct {
	Pattern string  `json:"pattern"`
	Reads   float64 `json:"share_of_reads"`
	Hits    float64 `json:"hit_ratio"`
}

// Node is a node of a cluster.
type Node struct {
	Name      string   `json:"name"`
	Reads     float64  `json:"share_of_reads"`
	FitsBytes int64    `json:"all_keys_fit"`
	Evicted   *float64 `json:"evicted_misses,omitempty"` // a share of all reads, at the first answer
}

// maxError is the largest sampling error of a hit ratio that is given as one figure.
const maxError = 0.05

func pointOf(p hitcurve.Point) Point {
	point := Point{
		Bytes: p.Bytes, AtLeast: max(0, p.Hits-p.Error), AtMost: min(1, p.Hits+p.Unknown+p.Error), Refused: p.Refused, simulated: p,
	}
	if p.Supported() && p.Error <= maxError {
		point.Hits = &p.Hits
		point.KeyspaceHits = &p.KeyspaceHits
		point.Misses = &p.Misses
	}
	return point
}

// New runs the simulations, and returns the report. It fails only if ctx ends.
func New(ctx context.Context, s *hitcurve.Sample, m *hitcurve.Simulator, o Options) (*Report, error) {
	st := &study{sample: s, simulator: m, policies: o.Policies, points: make([][]hitcurve.Point, len(o.Policies))}
	unlimited, err := m.Run(ctx, hitcurve.Trial{Policy: o.Policies[0]})
	if err != nil {
		return nil, err
	}
	fits := unlimited[0].PeakBytes()
	grid := s.Sizes(fits)
	asked := slices.DeleteFunc(slices.Clone(o.Sizes), func(bytes int64) bool { return bytes < s.SmallestBytes() })
	st.add(ctx, append(grid, asked...)...)
	switch {
	case o.Hits > 0:
		asked = st.sizeFor(ctx, o.Hits)
	case len(o.Sizes) == 0 && o.OwnBytes > 0 && o.OwnBytes >= s.SmallestBytes():
		asked = []int64{o.OwnBytes}
		st.add(ctx, asked...)
	case len(o.Sizes) == 0:
		asked = st.knee()
	}
	if len(asked) > 0 {
		st.add(ctx, 2*asked[0])
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	unlimited[0].Error = st.at(grid[len(grid)-1]).simulated.Error
	r := &Report{
		Inputs: o.Inputs, Dumps: o.Dumps, Partial: o.Partial, Traffic: s.Facts, Assumed: assumed(s, o.Model),
		Answers: []Point{}, Ceiling: pointOf(unlimited[0]), FitsBytes: s.RoundUp(fits), Curves: st.curves(), options: o,
	}
	r.smallestBytes = s.RoundUp(s.SmallestBytes())
	for _, bytes := range asked {
		r.Answers = append(r.Answers, st.at(bytes))
	}
	if len(asked) > 0 {
		r.Doubled = new(st.at(2 * asked[0]))
	}
	r.Assumed.Filter = o.Filter
	r.Refusals = o.Refusals
	if err := r.addPresent(ctx, st); err != nil {
		return nil, err
	}
	if !r.confirmed() {
		r.markUnconfirmed()
	} else {
		r.addPatterns(s)
		if err := cmp.Or(r.addTighter(ctx, st), r.addRefilled(ctx, st), r.addNodes(ctx, st)); err != nil {
			return nil, err
		}
	}
	r.addNotices()
	return r, nil
}

// markUnconfirmed marks every figure, and withdraws its bounds.
func (r *Report) markUnconfirmed() {
	mark := func(p *Point) {
		if p.Unconfirmed = p.Hits; p.Hits != nil || r.lacksWrites() || r.options.Survivors {
			p.AtLeast = 0
			p.AtMost = 1
		} else if r.missesFields() {
			p.AtLeast = 0
		}
	}
	mark(&r.Ceiling)
	if r.Doubled != nil {
		mark(r.Doubled)
	}
	for i := range r.Answers {
		mark(&r.Answers[i])
	}
	for _, curve := range r.Curves {
		for i := range curve.Points {
			mark(&curve.Points[i])
		}
	}
}

// maxPatterns is the number of key patterns that a report has.
const maxPatterns = 10

func (r *Report) addPatterns(s *hitcurve.Sample) {
	if len(r.Answers) == 0 || r.Answers[0].Hits == nil {
		return
	}
	all := s.Patterns(&r.Answers[0].simulated)
	for _, p := range all[:min(len(all), maxPatterns)] {
		r.Patterns = append(r.Patterns, Pattern{report.Printable(p.Name), p.Reads, p.Hits})
	}
}

// addRefilled adds how much the figures depend on what the writes after reads were.
func (r *Report) addRefilled(ctx context.Context, st *study) error {
	if r.Traffic.Updates == 0 {
		return nil
	}
	trials := []hitcurve.Trial{{Policy: st.policies[0], Refills: true}}
	if len(r.Answers) > 0 && r.Answers[0].Hits != nil {
		trials = append(trials, hitcurve.Trial{Policy: st.policies[0], Bytes: r.Answers[0].Bytes, Refills: true})
	}
	points, err := st.simulator.Run(ctx, trials...)
	if r.Ceiling.Hits != nil {
		r.RefilledCeiling = &points[0].Hits
	}
	if len(points) > 1 {
		r.Refilled = &points[1].Hits
	}
	return err
}

// memoryError is about how far the model of a server's memory may be off.
const memoryError = 0.05

// addTighter adds how much the first answer depends on the model of the memory.
func (r *Report) addTighter(ctx context.Context, st *study) error {
	if len(r.Answers) == 0 || r.Answers[0].Hits == nil {
		return nil
	}
	room := float64(r.Answers[0].Bytes - r.Assumed.BaseBytes)
	tighter, err := st.simulator.Run(ctx, hitcurve.Trial{Policy: st.policies[0], Bytes: r.Answers[0].Bytes - int64(memoryError*room)})
	r.Tighter = &tighter[0].Hits
	return err
}

func assumed(s *hitcurve.Sample, o hitcurve.Options) Assumed {
	return Assumed{
		Server: o.Server.Info.Writer().String() + " " + cmp.Or(o.Server.Info.Server, "7.0"), Nodes: s.Nodes(),
		BaseBytes: o.Server.BaseBytes, ValueBytes: o.Server.ValueBytes, WarmUp: o.WarmUp, Samples: o.Samples,
	}
}

// addNodes adds what the nodes of a cluster get, and what their skew costs.
func (r *Report) addNodes(ctx context.Context, st *study) error {
	if st.sample.Nodes() == 1 || r.options.LacksNodes {
		return nil
	}
	answered := len(r.Answers) > 0 && r.Answers[0].Hits != nil
	for i, name := range r.options.NodeNames {
		n := Node{Name: name, Reads: st.sample.NodeReads(i), FitsBytes: r.Ceiling.simulated.NodePeak(i)}
		if answered {
			n.Evicted = new(r.Answers[0].simulated.NodeEvicted(i))
		}
		r.Nodes = append(r.Nodes, n)
	}
	if !answered {
		return nil
	}
	pooled, err := st.simulator.Run(ctx, hitcurve.Trial{Policy: st.policies[0], Bytes: r.Answers[0].Bytes, Pooled: true})
	if err == nil && pooled[0].Supported() {
		r.Pooled = &pooled[0].Hits
	}
	return err
}
