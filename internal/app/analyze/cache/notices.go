package cache

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/accesses"
	"slotbench/internal/text/human"
)

const (
	// A dump is late if it was made after lateShare of the traffic, and after lateSeconds:
	// it records only whole seconds.
	lateShare   = 0.1
	lateSeconds = 2
	// notableUndumped is the share of the keys in use that a dump may lack without a warning.
	notableUndumped = 0.2
)

// metricHits is the metric of the report.
const metricHits = "hits"

// The notices on the model.
var (
	ModelDisagrees = notice.Define("model_disagrees", notice.Warning, metricHits)     // with the recorded server
	ModelInexact   = notice.Define("model_inexact", notice.Warning, metricHits)       // it agrees, but only just
	LeftOut        = notice.Define("commands_left_out", notice.Warning, metricHits)   // commands that the model lacks could change the answer
	CountsKeys     = notice.Define("fields_not_modelled", notice.Warning, metricHits) // the application caches single fields of hashes
	RefusedWrites  = notice.Define("writes_refused", notice.Warning, metricHits)      // by the recorded server, so the log lacks them
	UnknownSizes   = notice.Define("unknown_sizes", notice.Warning, metricHits)       // the inputs do not show the sizes of many keys
)

// The notices on the inputs, and on the first answer.
var (
	lateKeys       = notice.Define("keys_read_after_traffic", notice.Warning, metricHits)
	undumped       = notice.Define("keys_not_in_keyspace", notice.Warning, metricHits)
	growing        = notice.Define("collections_grow", notice.Warning, metricHits)
	updatesOrFills = notice.Define("updates_or_fills", notice.Warning, metricHits)
	wouldRefuse    = notice.Define("would_refuse_writes", notice.Warning)
	steepCurve     = notice.Define("steep_curve", notice.Warning, metricHits)
	unevenNodes    = notice.Define("nodes_evict_unevenly", notice.Warning, metricHits)
	replicaReads   = notice.Define("reads_on_replicas", notice.Warning, metricHits)
	drifting       = notice.Define("hit_ratio_drifts", notice.Warning, metricHits)
)

// addNotices adds all notices to a report that is otherwise complete.
func (r *Report) addNotices() {
	r.Notices = slices.Concat(report.PartialNotice(r.Partial),
		r.noticesOfRefusals(), r.noticesOfFields(), r.noticesOfPresent(), r.noticesOfCommands(), r.noticesOfSizes(), r.noticesOfDump(), r.noticesOfUpdates())
	if g := r.Traffic.Growth; g != nil && r.isNotable(g.Bytes) {
		r.Notices.Addf(growing, "Collections without an expiry, mostly %s, grow by %s in the %s of the traffic. "+
			"If they go on growing, the same memory gives fewer hits later.", report.Printable(g.Pattern), human.Bytes(g.Bytes), human.Seconds(r.Traffic.Seconds))
	}
	if r.options.ReplicaReads {
		r.Notices.Addf(replicaReads, "Replicas serve some of the reads. The model counts these as uses of a key, but a primary evicts "+
			"without knowing of them, so a full cache may have fewer hits.")
	}
	if r.confirmed() && len(r.Answers) > 0 {
		r.Notices.Add(r.noticesOfAnswer(&r.Answers[0])...)
	}
}

func (r *Report) noticesOfAnswer(p *Point) (found notice.List) {
	if p.Refused > 0 {
		found.Addf(wouldRefuse, "At %s, %s of the writes are refused (OOM): keys without an expiry fill the memory, and %s does not evict them.",
			human.Bytes(p.Bytes), human.Percent(p.Refused), r.Curves[0].Policy)
	}
	if p.Hits == nil {
		return found
	}
	if *r.Tighter <= *p.Hits-notableStep {
		found.Addf(steepCurve, "The curve is steep at %s, so leave a margin: if keys take %.0f %% more than computed, it gives %s.",
			human.Bytes(p.Bytes), 100*memoryError, ratio(*r.Tighter))
	}
	if r.Pooled != nil && *r.Pooled >= *p.Hits+notableGap {
		found.Addf(unevenNodes, "Each node evicts by itself, and they are unevenly filled: one server of %s would give %s.",
			human.Bytes(p.Bytes*int64(r.Assumed.Nodes)), ratio(*r.Pooled))
	}
	// The last term is three standard errors of the difference between two halves.
	if drift := p.simulated.Drift; math.Abs(drift) >= max(notableDrift, 3/math.Sqrt(float64(r.Traffic.CountedReads)*r.Traffic.Rate)) {
		found.Addf(drifting, "The hit ratio is not steady: it changes by %+.0f points from the first half of the counted reads to the second.", 100*drift)
	}
	return found
}

// missesFields reports whether so many reads may miss a field of an existing key that the
// model's hit ratio is not the application's.
func (r *Report) missesFields() bool {
	return r.Traffic.FieldCache != nil && r.Traffic.FieldCache.Reads >= hitsTolerance
}

func (r *Report) noticesOfFields() notice.List {
	if !r.missesFields() {
		return nil
	}
	c := r.Traffic.FieldCache
	return notice.List{CountsKeys.Newf(
		"The hit ratios count keys, not fields, so the application's may be far lower. It seems to fill hashes such as %s field by field: "+
			"%s of their reads are followed by a write of the same field. The model counts a missing field of an existing key as a hit.",
		report.Printable(c.Pattern), human.Percent(c.Filled))}
}

// isNotable reports whether some memory is more than the model's usual error, in the cache
// of the first answer or else in one that holds all keys.
func (r *Report) isNotable(bytes int64) bool {
	size := r.FitsBytes
	if len(r.Answers) > 0 {
		size = min(size, r.Answers[0].Bytes)
	}
	return float64(bytes) >= memoryError*float64(int64(r.Assumed.Nodes)*(size-r.Assumed.BaseBytes))
}

// maxNamed is the number of commands that a doubt names.
const maxNamed = 3

// leftOut returns the names of the commands that the model leaves out, the most frequent
// first, and their number.
func (r *Report) leftOut() (names []string, total int64) {
	counts := map[string]int64{}
	for _, in := range r.Inputs {
		total += in.Unknown
		for name, n := range in.LeftOut {
			counts[human.Clean(name)] += n
		}
	}
	byCount := func(a, b string) int { return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b)) }
	return slices.SortedFunc(maps.Keys(counts), byCount), total
}

func nameSome(names []string) string {
	return human.Enumerate(names[:min(len(names), maxNamed)], "and")
}

// noticesOfCommands names the commands that are left out, if they are many, or if one of them
// is enough to change the answer.
func (r *Report) noticesOfCommands() (found notice.List) {
	names, total := r.leftOut()
	if emptying := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !accesses.Empties(name) }); len(emptying) > 0 {
		found.Addf(LeftOut,
			"The model leaves out the traffic's %s, and keeps the keys: the hit ratios may be far too high.", nameSome(emptying))
	}
	if share := float64(total) / float64(total+r.Traffic.Reads+r.Traffic.Writes); share >= notableGap {
		found.Addf(LeftOut,
			"The model leaves out %s of the commands, such as %s, since their effect on keys is unknown. They could change the answer.",
			human.Percent(share), nameSome(names))
	}
	return found
}

// notablePartial is the share of the keys in use whose earlier elements may be unknown without
// a warning.
const notablePartial = 0.1

// noticesOfSizes warns if much of the memory is a guess.
func (r *Report) noticesOfSizes() (found notice.List) {
	f := &r.Traffic
	var names []string
	var bytes int64
	for _, o := range f.Opaque {
		names = append(names, o.Command)
		bytes += o.Bytes
	}
	if bytes > 0 && r.isNotable(bytes) {
		found.Addf(LeftOut,
			"The model leaves out what %s did to the sizes of keys, which a log does not show. That may be %s, and could change the answer.",
			nameSome(names), human.Bytes(bytes))
	}
	if f.Partial > 0 && float64(f.Partial) >= notablePartial*float64(f.Sizes.Total()) {
		found.Addf(UnknownSizes,
			"%s are changed in parts, and count with only what the traffic adds. If they are older, the hit ratios are too high: add an RDB file.",
			human.Counted(f.Partial, "key"))
	}
	return found
}

// noticesOfDump returns warnings if the dump may not be the cache at the beginning of
// the traffic.
func (r *Report) noticesOfDump() (found notice.List) {
	f := &r.Traffic
	if r.options.Survivors {
		found.Addf(lateKeys, "The server evicted keys before the recording read them, so the hit ratios are unconfirmed. "+
			"With the server's URL and --monitor 10m, the keys are read first, and the model is tested.")
		return found
	}
	if r.options.Scanned {
		found.Addf(lateKeys, "The keys were read after the traffic, so those that it created count as present from the start. "+
			"The hit ratios of large sizes may be too high: to avoid that, use --monitor, or give an RDB file and a later MONITOR log.")
	} else if lag := r.options.DumpLag; lag > max(lateSeconds, lateShare*f.Seconds) {
		found.Addf(lateKeys, "The RDB file was made %s after the traffic began, so it has keys that the traffic still had to write. "+
			"The hit ratios of large sizes may be too high: make the RDB file first, or leave it out.", human.Seconds(lag))
	}
	if share := float64(f.Undumped) / float64(max(1, f.Undumped+f.Sizes.Total())); share > notableUndumped && !r.lacksWrites() {
		found.Addf(undumped, "%s of the keys in use are only read and not in %s, so they always miss. If they do exist, "+
			"all hit ratios are too low: give the RDB files of all nodes that served the traffic. "+
			"They are also too low if the server was full and refused to write these keys (OOM), which MONITOR does not show.",
			human.Percent(share), r.dumpName())
	}
	return found
}

// noticesOfUpdates returns a warning if the figures depend on whether the writes after
// reads were updates or fills, which a log does not show.
func (r *Report) noticesOfUpdates() notice.List {
	var lower []string
	if r.Refilled != nil && *r.Refilled <= *r.Answers[0].Hits-notableGap {
		lower = append(lower, fmt.Sprintf("%s give %s", human.Bytes(r.Answers[0].Bytes), ratio(*r.Refilled)))
	}
	if r.RefilledCeiling != nil && *r.RefilledCeiling <= *r.Ceiling.Hits-notableGap {
		lower = append(lower, "a cache without a limit gives "+ratio(*r.RefilledCeiling))
	}
	if len(lower) == 0 {
		return nil
	}
	return notice.List{updatesOrFills.Newf("%s after reads change a value, and count as updates that renew its expiry. "+
		"If the server had evicted these keys instead, %s.", human.Counted(r.Traffic.Updates, "write"), human.Enumerate(lower, "and"))}
}
