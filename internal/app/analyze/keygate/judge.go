package keygate

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"slotbench/internal/app/analyze/groups"
	"slotbench/internal/app/analyze/keys"
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/app/analyze/size"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
)

// Options says what the gates know beside the keys.
type Options struct {
	Nodes  *groups.Nodes  // not nil if a gate limits the skew
	SkewBy keyset.Measure // the measure of the skew
	Filter *keyset.Filter // nil: all keys were read
}

// Judge returns the outcome of each gate, once the inputs are read.
func (m *Meter) Judge(s *keyset.Summary, o Options) []gate.Result {
	j := &judge{Options: o, meter: m, summary: s, counts: m.joined(), notices: doubtingNotices(s)}
	var results []gate.Result
	for i, g := range m.gates {
		result := g.Judge(j.reading(i))
		if g.pattern != nil {
			result.Metric = report.Printable(string(g.pattern)) + ": " + g.Metric
		}
		results = append(results, result)
	}
	return results
}

// subject holds the keys that a gate is about.
type subject struct {
	groups.Sums
	margins groups.Margins
	// gap says why the sums may lack keys that the summary has, or is "".
	gap string
}

// The reasons why a metric is not known in full.
const (
	noSizes        = "the inputs have no sizes; want an RDB file, a running server, or CSV with a column bytes"
	noTTLs         = "the inputs have no TTLs; want an RDB file, a running server, or CSV with a column ttl"
	noMatch        = "no key matches the pattern; if there may be none, select the keys with --match instead"
	notListed      = "summary files, logs and slot statistics do not list all keys"
	miscounted     = "the server has refused what the correction of its collections needs"
	beyondUsed     = "the sizes exceed what the server's used_memory leaves for its keys"
	roughSizes     = "the server tells the sizes of large collections only roughly"
	streamsUnasked = "some streams were not asked for their pending entries"
	someUnsized    = "some keys have no size"
	unchecked      = "a long collection was measured in part, and a filter or a lack of INFO leaves no total to check it"
)

// ofScan adds the remedy to a reason that only a scan has.
func (j *judge) ofScan(reason string) string { return reason + j.summary.ReplicationAdvice() }

// leastCorrectedShare is the least that a hash table takes, as a share of what MEMORY USAGE reports.
const leastCorrectedShare = 0.6

// reading returns what is known about the metric of a gate.
func (j *judge) reading(at int) gate.Reading {
	g := j.meter.gates[at]
	if g.Metric == Skew {
		return j.skew()
	}
	of := j.whole()
	if g.pattern != nil {
		of = j.matching(&j.counts.matched[at])
	}
	switch {
	case of.Keys == 0 && of.gap != "":
		return gate.Missing(of.gap)
	case of.Keys == 0 && g.pattern != nil:
		return gate.Missing(noMatch)
	case g.Metric == NoTTL:
		return j.noTTL(of)
	case of.Keys > 0 && of.Sized == 0:
		return gate.Missing(noSizes)
	case g.Metric == Largest:
		return j.largest(of, g.pattern == nil)
	}
	reading := j.bytes(of)
	if excess := size.ExcessOfKeys(j.summary); excess > 0 && g.pattern == nil { // it is unknown which keys have it
		reading.Add(gate.MayBe(beyondUsed, *reading.Value-excess))
	}
	return reading
}

// unvisited returns the number of keys that the summary has only in its sums.
func (j *judge) unvisited() uint64 { return j.summary.Keys - min(j.summary.Keys, j.counts.all.Keys) }

// matching returns the subject of a gate with a pattern.
func (j *judge) matching(sums *groups.Sums) subject {
	of := subject{Sums: *sums, margins: sums.Margins(&j.counts.all, j.summary)}
	if j.unvisited() > 0 {
		of.gap = notListed
	}
	return of
}

// whole returns the subject of a gate without a pattern. The summary has the totals of summary files too.
func (j *judge) whole() subject {
	s := j.summary
	of := j.matching(&j.counts.all)
	if !j.listsKeys() {
		of.gap = notListed
		return of
	}
	of.gap = ""
	of.Keys = s.Keys
	of.RoughBytes = s.RoughBytes
	of.UnaskedBytes = s.UnaskedBytes
	if s.HasBytes {
		of.Sized += j.unvisited()
		of.Bytes = s.Bytes
	}
	of.Forever = s.Values.TTLs[keyset.NoTTL].Keys
	of.Dated = 0
	for _, class := range s.Values.TTLs {
		of.Dated += class.Keys
	}
	of.margins.Bytes = report.BytesError(s)
	of.margins.Forever = s.Values.ForeverError.Keys
	return of
}

// listsKeys reports whether the summary's keys are those of a keyspace, and not just those that a log has named.
func (j *judge) listsKeys() bool {
	s := j.summary
	hasChanges := slices.ContainsFunc(s.Inputs, func(in keyset.Note) bool { return in.Format == keyset.AOF })
	onlyLogs := !slices.ContainsFunc(s.Inputs, func(in keyset.Note) bool { return in.Format != keyset.Monitor })
	return !onlyLogs && (s.Distinct == 0 || hasChanges)
}

func (j *judge) bytes(of subject) gate.Reading {
	reading := within(float64(of.Bytes), float64(of.Bytes)-of.margins.Bytes, float64(of.Bytes)+of.margins.Bytes)
	reading.Detail = human.Counted(of.Keys, "key")
	j.doubtSizes(&reading, of)
	reading.Add(gate.NoFail(j.noticeOf(keyset.Overlap)))
	if off := rdb.RoughShare * float64(of.RoughBytes); off > 0 {
		reading.Add(gate.MayBe(j.ofScan(roughSizes), float64(of.Bytes)-off, float64(of.Bytes)+off))
	}
	if of.UnaskedBytes > 0 {
		reading.Add(gate.MayBe(j.ofScan(streamsUnasked), leastOfUnasked(of.Bytes, of.UnaskedBytes)))
	}
	return reading
}

// largest returns the size of the largest key. Summary files name theirs among all keys, but not for a pattern.
func (j *judge) largest(of subject, ofAll bool) gate.Reading {
	s := j.summary
	margin := of.margins.Largest
	if ofAll && j.unvisited() > 0 {
		of.Sums = j.counts.all
		of.Join(&j.meter.partsLargest)
		of.UnaskedBytes = s.UnaskedBytes
		of.LargestAskedBytes = j.counts.all.LargestAskedBytes // summary files do not tell which keys were asked
		of.LargestRoughBytes = min(of.LargestBytes, s.LargestRoughBytes)
		margin = max(margin, report.BytesError(s)) // no single key has a wider one
	}
	unranked := ofAll && (j.meter.unranked || s.SlotsOnly)
	if unranked && len(s.Heavy.ByBytes) > 0 && s.Heavy.ByBytes[0].Bytes > of.LargestBytes {
		k := s.Heavy.ByBytes[0]
		of.Add(&keyset.Key{Text: []byte(report.Unnamed(k.ID)), Count: 1, Bytes: k.Bytes, HasBytes: true})
	}
	bytes := float64(of.LargestBytes)
	reading := within(bytes, bytes-margin, bytes+margin)
	if of.Sized > 0 {
		reading.Detail = "the key " + report.Shorten(of.LargestName())
	}
	j.doubtSizes(&reading, of)
	if of.UnaskedBytes > 0 {
		reading.Add(gate.MayBe(j.ofScan(streamsUnasked), max(float64(of.LargestAskedBytes), leastOfUnasked(of.LargestBytes, of.UnaskedBytes))))
	}
	if rough := float64(of.LargestRoughBytes); rough > 0 {
		reading.Add(gate.MayBe(j.ofScan(roughSizes), max(bytes, (1+rdb.RoughShare)*rough)))
		if of.LargestRoughBytes == of.LargestBytes {
			reading.Add(gate.MayBe(j.ofScan(roughSizes), (1-rdb.RoughShare)*rough))
		}
	}
	if unranked { // the summary's heaviest keys lack those with long names
		fullestSlot := slices.Max(s.Bins.BySlot(keyset.Bytes, slot.DefaultCount))
		reading.Add(gate.UpTo("the inputs do not name their largest key, which may fill its slot", float64(fullestSlot)+margin))
	}
	return reading
}

// leastOfUnasked returns the least that some bytes really are, if as many as possible of them are in unasked streams.
func leastOfUnasked(bytes, unaskedBytes uint64) float64 {
	return float64(bytes) - rdb.MostPendingShare*float64(min(unaskedBytes, bytes))
}

// doubtSizes adds the doubts about a size that more keys could only raise.
func (j *judge) doubtSizes(reading *gate.Reading, of subject) {
	reading.Add(gate.Void(j.noticeOf(keyset.Unfollowed)), gate.AtLeast(of.gap), gate.AtLeast(j.omission(keyset.MetricMemory)))
	if of.Sized < of.Keys {
		reading.Add(gate.AtLeast(someUnsized))
	}
	// Only the server's total shows what a sample of elements has missed.
	if servers := footprint.Sum(j.summary.Servers()); of.Extrapolates() && !servers.Compared {
		reading.Add(gate.MayBe(j.ofScan(unchecked), cmp.Or(float64(servers.Used), math.Inf(1))))
	}
	if j.summary.IsMiscounted() {
		reading.Add(gate.MayBe(miscounted, *reading.Value*leastCorrectedShare))
	}
	reading.Add(gate.NoPass(j.doubt(keyset.MetricMemory)))
}

func (j *judge) noTTL(of subject) gate.Reading {
	if of.Keys > 0 && of.Dated == 0 {
		return gate.Missing(noTTLs)
	}
	all := float64(max(of.Keys, 1))
	undated := of.Keys - min(of.Keys, of.Dated)
	least := of.Forever - min(of.Forever, of.margins.Forever)
	most := min(of.Keys, of.Forever+of.margins.Forever+undated)
	reading := within(report.Share(of.Forever, of.Dated), float64(least)/all, float64(most)/all)
	reading.Detail = fmt.Sprintf("%s of %s", human.Count(of.Forever), human.Counted(of.Dated, "key"))
	// Further keys can move a share either way, though not down to none.
	diluted := float64(least) / keyset.MaxAmount
	if lacking := j.lackingKeys(); lacking > 0 {
		diluted = float64(least) / (all + float64(lacking))
	}
	omission := j.omission(keyset.MetricTTL)
	reading.Add(gate.MayBe(of.gap, 0, 1), gate.MayBe(omission, diluted), gate.NoPass(omission), gate.NoPass(j.doubt(keyset.MetricTTL)))
	return reading
}

func (j *judge) skew() gate.Reading {
	s := j.summary
	skew, err := keys.SkewOf(s, j.Nodes, j.SkewBy)
	if err != nil {
		return gate.Missing(err.Error())
	}
	margin := 0.0
	if j.SkewBy == keyset.Bytes { // the whole error may lie on one node
		margin = float64(skew.Nodes) * report.BytesError(s) / float64(s.Bytes)
	}
	reading := within(skew.Ratio, max(1, skew.Ratio-margin), min(float64(skew.Nodes), skew.Ratio+margin))
	reading.Detail = fmt.Sprintf("by %s, on %s", j.SkewBy, skew.Fullest)
	if j.Nodes.Assumed {
		reading.Detail += fmt.Sprintf(" of %d (assumed)", skew.Nodes)
	}
	// What is missing or wrong may lie on any node.
	metric := map[keyset.Measure]string{keyset.Keys: keyset.MetricKeys, keyset.Bytes: keyset.MetricMemory, keyset.Ops: keyset.MetricOps}[j.SkewBy]
	reading.Add(gate.Void(j.omission(metric)), gate.Void(j.doubt(metric)))
	if all := &j.counts.all; j.SkewBy == keyset.Bytes && all.Sized < all.Keys {
		reading.Add(gate.Void(someUnsized))
	}
	if j.SkewBy == keyset.Bytes && s.IsMiscounted() {
		reading.Add(gate.Void(miscounted))
	}
	return reading
}

// within returns the reading of a value whose truth lies between low and high.
func within(value, low, high float64) gate.Reading {
	reading := gate.Reading{Value: &value}
	if low < high {
		reading.Interval = &gate.Interval{Low: max(0, low), High: high}
	}
	return reading
}
