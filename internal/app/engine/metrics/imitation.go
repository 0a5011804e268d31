package metrics

import (
	"fmt"
	"math"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// Tolerance says how far an imitation may be from its original without a notice.
type Tolerance struct {
	amounts float64 // of commands and bytes, relative to the original
	hits    float64 // of the hit ratio, as a difference
	remedy  string
	prefix  string // of the run's keys
}

// OfReplay returns the tolerance of a replay, which sends the recorded bytes.
func OfReplay() Tolerance { return Tolerance{amounts: 0.05, hits: 0.02} }

// OfFit returns the tolerance of a fitted workload. It draws its keys, and derives the sizes
// of values from the allocator's size classes, which are up to a quarter apart.
func OfFit() Tolerance {
	return Tolerance{amounts: 0.25, hits: 0.05, remedy: "; loadgen replay sends the recorded commands themselves"}
}

// OfTrial returns the tolerance of a trial, which has another rate than the traffic, and samples it.
func OfTrial() Tolerance { return Tolerance{amounts: 0.25, hits: 0.05} }

// WithPrefix returns the tolerance for a run that puts a prefix before its keys, which may be "".
func (t Tolerance) WithPrefix(prefix string) Tolerance {
	t.prefix = prefix
	return t
}

// The tolerances of every imitation.
const (
	socketReadFactor = 1.5 // how many requests arrive together also depends on timing
	errorShare       = 0.01
	busiestShare     = 0.05
)

// Overhead is what a run adds to the servers' counters by watching them, and by renewing its locks.
type Overhead struct{ Commands, SocketReads, Hits int64 }

// Counts holds the parts of a record that tell what its load cost.
type Counts struct {
	Driver    string
	Totals    results.Totals
	Nodes     []results.Node
	Counters  *results.Counters
	Turns     *results.Turns
	HadEvents bool // such as a migration
	HadOthers bool // the servers' counters may include other clients
}

// CostOf returns what the load of a record caused on the servers, without the run's overhead.
// The replies to that are large, so the bytes are those that the load counted.
func CostOf(rec Counts, m *Measurement) traffic.Cost {
	t := &rec.Totals
	c := traffic.Cost{
		Requests: t.Requests + m.Tally.Waits, Errors: t.Errors, Nodes: len(rec.Nodes),
		Commands: -1, BytesIn: -1, BytesOut: -1, SocketReads: -1, Hits: -1, Misses: -1,
	}
	if rec.Driver == results.DriverWire { // client libraries tell only the size of the content
		c.BytesIn = t.BytesOut + m.Tally.WaitBytesOut
		c.BytesOut = t.BytesIn + m.Tally.WaitBytesIn
	}
	if (rec.HadEvents || rec.HadOthers) && t.HitRatio != nil {
		c.Hits = t.Hits
		c.Misses = t.Misses
	}
	if rec.HadEvents { // the servers have also counted their commands and probes, and slots may have other owners
		return c
	}
	for _, node := range rec.Nodes {
		c.BusiestShare = max(c.BusiestShare, node.OpsShare)
	}
	counted := rec.Counters
	if rec.HadOthers || counted == nil || counted.Commands == nil {
		return c
	}
	before, after := m.Before.Overhead, m.After.Overhead
	firstReading := int64(len(m.Before.Nodes)) // a server counts a command after it has replied
	if m.Before.Slots != nil {
		firstReading *= 2
	}
	ofLoad := func(count, own int64) int64 {
		count = max(0, count-own-firstReading)
		if rec.Turns != nil {
			return int64(float64(count) * rec.Turns.CountedShare)
		}
		return count
	}
	c.Commands = ofLoad(*counted.Commands, after.Commands-before.Commands)
	reads := func(n serverinfo.Stats) int64 { return n.SocketReads }
	if grown := lists.SumOf(m.After.Nodes, reads) - lists.SumOf(m.Before.Nodes, reads); grown > 0 {
		c.SocketReads = ofLoad(grown, after.SocketReads-before.SocketReads)
	}
	if counted.HitRatio() != nil {
		c.Hits = max(0, *counted.Hits-(after.Hits-before.Hits))
		c.Misses = *counted.Misses
	}
	return c
}

// likeness is a metric in which an imitation should resemble its original.
type likeness struct {
	name   string
	share  bool
	of     func(*traffic.Cost) (part, whole float64)
	within func(original, imitation float64) bool
}

func (t Tolerance) likenesses() []likeness {
	perRequest := func(count func(*traffic.Cost) int64) func(*traffic.Cost) (float64, float64) {
		return func(c *traffic.Cost) (float64, float64) { return float64(count(c)), float64(c.Requests) }
	}
	hits := func(c *traffic.Cost) (float64, float64) { return float64(c.Hits), float64(c.Hits + c.Misses) }
	busiest := func(c *traffic.Cost) (float64, float64) { return c.BusiestShare, math.Ceil(c.BusiestShare) } // 0 is unknown
	amount := func(a, b float64) bool { return math.Abs(b-a) <= t.amounts*a }
	factor := func(a, b float64) bool { return max(a, b) <= socketReadFactor*min(a, b) }
	apart := func(most float64) func(a, b float64) bool {
		return func(a, b float64) bool { return math.Abs(b-a) <= most }
	}
	return []likeness{
		{"commands", false, perRequest(func(c *traffic.Cost) int64 { return c.Commands }), amount},
		{"bytes_in", false, perRequest(func(c *traffic.Cost) int64 { return c.BytesIn }), amount},
		{"bytes_out", false, perRequest(func(c *traffic.Cost) int64 { return c.BytesOut }), amount},
		{"socket_reads", false, perRequest(func(c *traffic.Cost) int64 { return c.SocketReads }), factor},
		{"hit_ratio", true, hits, apart(t.hits)},
		{"errors", true, perRequest(func(c *traffic.Cost) int64 { return c.Errors }), apart(errorShare)},
		{"busiest_node", true, busiest, apart(busiestShare)},
	}
}

// Imitation compares a load with the recorded traffic that it imitates.
func Imitation(original, imitation traffic.Cost, t Tolerance) (rows []results.Imitated, notices notice.List) {
	if original.Nodes != imitation.Nodes {
		imitation.BusiestShare = 0 // a share of another number of nodes says nothing about the load
	}
	var differences []string
	for _, l := range t.likenesses() {
		row := results.Imitated{Metric: l.name, Share: l.share, Original: quotient(l.of(&original)), Imitation: quotient(l.of(&imitation))}
		if row.Original != nil && row.Imitation != nil {
			row.Ratio = quotient(*row.Imitation, *row.Original)
			row.Differs = !l.within(*row.Original, *row.Imitation)
		}
		if row.Differs {
			text := difference(row)
			if l.name == "bytes_in" && t.prefix != "" && *row.Imitation > *row.Original {
				text += fmt.Sprintf(" (each key has the run's prefix of %d bytes)", len(t.prefix))
			}
			differences = append(differences, text)
		}
		rows = append(rows, row)
	}
	if len(differences) > 0 {
		notices.Addf(imitationDiffers, "the load differs from the recorded traffic, so throughput, latency and CPU may not be the application's: %s%s",
			strings.Join(differences, ", "), t.remedy)
	}
	return rows, notices
}

// quotient returns nil if the part is unknown, or there is no whole.
func quotient(part, whole float64) *float64 {
	if !(part >= 0 && whole > 0) {
		return nil
	}
	return new(part / whole)
}

func difference(row results.Imitated) string {
	name := strings.ReplaceAll(row.Metric, "_", " ")
	if row.Share {
		return fmt.Sprintf("%s %s instead of %s", name, human.Percent(*row.Imitation), human.Percent(*row.Original))
	}
	return fmt.Sprintf("%s %s per request instead of %s", human.Significant(*row.Imitation, 3), name, human.Significant(*row.Original, 3))
}
