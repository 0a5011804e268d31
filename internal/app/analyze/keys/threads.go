package keys

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/keys/sketch"
	"slotbench/internal/keys/threadload"
	"slotbench/internal/redis/keythread"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

const threadSkewMetric = "thread_skew"

var (
	threadsUnknown    = notice.Define("threads_unknown", notice.Note, threadSkewMetric)
	mappingUnknown    = notice.Define("thread_mapping_unknown", notice.Warning, threadSkewMetric)
	mappingUnchecked  = notice.Define("thread_mapping_unchecked", notice.Warning, threadSkewMetric)
	threadsIncomplete = notice.Define("threads_incomplete", notice.Warning, threadSkewMetric)
	tagsWouldSkew     = notice.Define("tags_would_skew_threads", notice.Warning, threadSkewMetric)
	skewNotFitted     = notice.Define("thread_skew_not_fitted", notice.Warning, threadSkewMetric)
	threadsNotFitted  = notice.Define("threads_not_fitted", notice.Note, threadSkewMetric)
)

// threadReport describes a thread of a Dragonfly. A load is null if it is unknown.
type threadReport struct {
	Node    string            `json:"node"`
	Thread  int               `json:"thread"` // from 0, as in DEBUG SHARDS
	Keys    *uint64           `json:"keys"`
	Bytes   *uint64           `json:"bytes"`
	Ops     *uint64           `json:"ops"`
	Source  threadload.Source `json:"source"`
	ShardBy keythread.Rule    `json:"shard_by"`
	Checked bool              `json:"checked"`

	name string // with the node, if there are several
	load threadload.Load
}

// threadSkew compares the fullest thread of all nodes with the mean thread, by one measure.
type threadSkew struct {
	By          string        `json:"by"`
	Node        string        `json:"node"`
	Thread      int           `json:"thread"`
	MaxOverMean float64       `json:"max_over_mean"`
	BandLow     float64       `json:"band_low"`
	BandHigh    float64       `json:"band_high"`
	Cause       string        `json:"cause"`             // "" if it is unknown
	Largest     *largestUnit  `json:"largest,omitempty"` // as for nodes
	Keys        []contributor `json:"keys,omitempty"`
	Tags        []contributor `json:"tags,omitempty"`

	measure keyset.Measure
	name    string
	total   uint64
	hot     bool
}

// threadsReport is the part of the report on Dragonfly's threads.
type threadsReport struct {
	Threads    []threadReport `json:"threads,omitempty"`
	ThreadSkew []threadSkew   `json:"thread_skew,omitempty"` // for each measure that is known by thread
}

// threadWeight scales a thread's share of its node's slots to an integer.
const threadWeight = 1 << 10

// newThreads treats the threads of all servers as the nodes of one cluster.
func newThreads(s *keyset.Summary) (r threadsReport) {
	if len(s.Threads) == 0 {
		return r
	}
	s = s.ByKey() // each key of a request is work for its thread
	var weights []int
	for _, n := range s.Threads {
		slots := max(1, lists.SumOf(n.Ranges(), slot.Range.Len))
		for i, load := range n.Loads {
			t := threadReport{Node: n.Name, Thread: i, Source: n.Source, ShardBy: n.Rule, Checked: n.Checked, name: fmt.Sprint(i), load: load}
			if len(s.Threads) > 1 {
				t.name += " of node " + report.Printable(n.Name)
			}
			r.Threads = append(r.Threads, t)
			weights = append(weights, slots*threadWeight/len(n.Loads))
		}
	}
	for m := keyset.Keys; m <= keyset.Ops; m++ {
		loads := lists.Map(r.Threads, func(t threadReport) uint64 { return t.load[m] })
		if lists.Sum(loads) == 0 || (m == keyset.Bytes && !s.HasBytes) {
			continue
		}
		r.ThreadSkew = append(r.ThreadSkew, r.skewOf(s, m, loads, weights))
	}
	if len(r.ThreadSkew) == 0 {
		return threadsReport{}
	}
	for i := range r.Threads {
		t := &r.Threads[i]
		known := func(m keyset.Measure) *uint64 { return report.Known(t.load[m], r.threadSkewBy(m) != nil) }
		t.Keys = known(keyset.Keys)
		t.Bytes = known(keyset.Bytes)
		if t.ShardBy != "" {
			t.Ops = known(keyset.Ops)
		}
	}
	return r
}

func (r *threadsReport) skewOf(s *keyset.Summary, m keyset.Measure, loads []uint64, weights []int) threadSkew {
	skew, a := (&placement{threadHolder(s.Threads), loads, weights}).explain(s, m, nil)
	fullest := r.Threads[skew.Fullest]
	k := threadSkew{
		By: m.String(), Node: fullest.Node, Thread: fullest.Thread,
		MaxOverMean: skew.MaxOverMean, BandLow: skew.BandLow, BandHigh: skew.BandHigh,
		Cause: a.Cause, Largest: a.Largest, Keys: heaviestFirst(a.heavy), Tags: heaviestFirst(a.heavyTags),
		measure: m, name: fullest.name, total: lists.Sum(loads),
		hot: skew.MaxOverMean >= evenOps && (a.beyondChance || a.kind == rebalance.Ownership),
	}
	switch {
	case fullest.ShardBy == "" || s.NamesLeftOut:
		k.Cause = ""
		k.Largest = nil
	case a.kind == rebalance.Ownership:
		k.Cause = "its node has more slots per thread"
	}
	return k
}

// threadHolder numbers the threads of all nodes in order.
func threadHolder(nodes []threadload.Node) holder {
	owners := threadload.Owners(lists.Map(nodes, func(n threadload.Node) []slot.Range { return n.Ranges() }))
	first := make([]int, len(nodes)+1)
	for i, n := range nodes {
		first[i+1] = first[i] + len(n.Loads)
	}
	return func(id sketch.ID, text string, isTag bool) int {
		i := owners[slot.DefaultCount.FromCRC(id.CRC())]
		if i == slot.NoOwner || text == "" || nodes[i].Rule == "" || (isTag && nodes[i].Rule == keythread.ByKey) {
			return slot.NoOwner
		}
		return first[i] + nodes[i].Mapping().Of([]byte(text)) // a tag has no "}", so it is hashed whole
	}
}

func (r *threadsReport) threadSkewBy(m keyset.Measure) *threadSkew {
	return lists.Find(r.ThreadSkew, func(k *threadSkew) bool { return k.measure == m })
}

// hotThread returns the largest skew that stands out, or nil.
func (r *threadsReport) hotThread() *threadSkew {
	hot := slices.DeleteFunc(slices.Clone(r.ThreadSkew), func(k threadSkew) bool { return !k.hot })
	if len(hot) == 0 {
		return nil
	}
	return new(slices.MaxFunc(hot, func(a, b threadSkew) int { return cmp.Compare(a.MaxOverMean, b.MaxOverMean) }))
}

// threadNotices returns what limits the figures by thread.
func (r *threadsReport) threadNotices(s *keyset.Summary) (found notice.List) {
	if s.Keys == 0 && s.Ops == 0 {
		return nil
	}
	if len(s.Threads) == 0 {
		if slices.ContainsFunc(s.Inputs, hidesThreads) {
			found.Addf(threadsUnknown, "An input does not tell how Dragonfly's threads share its keys; --dragonfly-threads N computes that.")
		}
		return found
	}
	var unknown, unchecked []string
	for _, n := range s.Threads {
		idle := !slices.ContainsFunc(n.Loads, func(l threadload.Load) bool { return l != threadload.Load{} })
		if n.Rule == "" {
			unknown = append(unknown, n.Name)
		} else if !n.Checked && !idle && n.Source != threadload.Supposed {
			unchecked = append(unchecked, n.Name)
		}
	}
	if len(unknown) > 0 {
		found.Addf(mappingUnknown, "No known mapping gives the threads of the keys on %s, as with --locktag_delimiter or --shard_round_robin_prefix. "+
			"Only DEBUG SHARDS and a snapshot (.dfs) then show keys and bytes by thread, and neither names a cause.", someOf(unknown))
	}
	if len(unchecked) > 0 {
		found.Addf(mappingUnchecked, "The mapping of keys to threads could not be checked on %s. The figures by thread are wrong "+
			"if it runs with an option such as --lock_on_hashtags or --num_shards.", someOf(unchecked))
	}
	if missing := r.missingFromThreads(s); missing != "" && len(unknown) == 0 {
		found.Addf(threadsIncomplete, "The figures by thread leave out %s whose thread the inputs do not tell. "+
			"Summary files must be made with the same --dragonfly-threads.", missing)
	}
	for _, k := range r.ThreadSkew {
		byTag := lists.Map(s.Threads[0].ByTag, func(l threadload.Load) uint64 { return l[k.measure] })
		if ratio := report.Share(slices.Max(append(byTag, 0)), k.total) * float64(len(byTag)); ratio >= evenOps*k.MaxOverMean {
			found.Addf(tagsWouldSkew, "In cluster mode or with --lock_on_hashtags, the fullest thread would have %s times the mean %s: "+
				"see --dragonfly-shard-by tag.", human.Ratio(ratio), k.By)
			break
		}
	}
	return found
}

// hidesThreads reports whether an input is from Dragonfly, but lacks the number of threads.
func hidesThreads(in keyset.Note) bool {
	return in.HidesThreads || (in.Dump.Dragonfly.Version != "" && in.Dump.Dragonfly.Shards == 0)
}

// missingFromThreads describes the load that no thread has got, or returns "".
func (r *threadsReport) missingFromThreads(s *keyset.Summary) string {
	var missing []string
	add := func(m keyset.Measure, all uint64, unit string) {
		if placed := lists.SumOf(r.Threads, func(t threadReport) uint64 { return t.load[m] }); placed < all {
			missing = append(missing, human.Counted(all-placed, unit))
		}
	}
	add(keyset.Keys, s.Keys-min(s.Keys, s.Distinct), "key") // of a log, only the requests count
	add(keyset.Ops, s.KeyOps(), "operation")
	return strings.Join(missing, " and ")
}

func someOf(nodes []string) string {
	if len(nodes) == 1 {
		return nodes[0]
	}
	return nodes[0] + " and " + human.Counted(len(nodes)-1, "more node")
}

// ThreadsNotFitted returns the notice for a workload that is fitted to a Dragonfly with
// several threads. A workload gets shared, so it names no node, key or tag.
func ThreadsNotFitted(s *keyset.Summary) (found notice.List) {
	const why = "the workload's keys and hash tags have other names, and fall on other threads"
	r := newThreads(s)
	if k := r.hotThread(); k != nil {
		found.Addf(skewNotFitted, "the skew between Dragonfly's threads is not kept: the fullest had %s times the mean %s, but %s",
			human.Ratio(k.MaxOverMean), k.By, why)
	} else if len(s.Threads) > 0 || slices.ContainsFunc(s.Inputs, hidesThreads) {
		found.Addf(threadsNotFitted, "the load by thread of Dragonfly is not kept: %s", why)
	}
	return found
}
