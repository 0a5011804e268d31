package cache

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"slotbench/internal/keys/hitcurve"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/human"
)

// assumptions returns everything that the figures take for granted.
func (r *Report) assumptions() *human.Table {
	t := human.Facts()
	t.Add("Traffic", r.sayTraffic())
	t.Add("Counted", r.sayCounted())
	t.Add("A hit", r.sayHit())
	t.Add("Tested", r.sayPresent())
	if text := r.sayEarlierKeys(); text != "" {
		t.Add("Earlier keys", text)
	}
	t.Add("Sizes", r.saySizes())
	t.Add("Memory", fmt.Sprintf("Keys and their tables as in %s (--server), "+
		"and %s for the rest of a node, such as its buffers (--empty-server).", r.Assumed.Server, human.Bytes(r.Assumed.BaseBytes)))
	t.Add("Eviction", fmt.Sprintf("maxmemory-samples %d (--maxmemory-samples), lfu-log-factor %d, lfu-decay-time %d. %s",
		r.Assumed.Samples, hitcurve.LogFactor, hitcurve.DecayMinutes, r.sayNodes()))
	t.Add("Sample", r.saySample())
	return t
}

func (r *Report) sayHit() string {
	text := "A read that finds its key, both for the application and for keyspace_hits."
	if n := r.Traffic.FollowUps; n > 0 {
		text = fmt.Sprintf("A request of the application that finds its key. Unlike keyspace_hits, this leaves out %s that a library adds: "+
			"a further command of one lookup, a second look after a miss, a read after a fill, or the check of a lock.", human.Counted(n, "read"))
	}
	if r.missesFields() {
		text = "A read that finds its key, even if the key lacks the field that the application asks for."
	}
	return text + " After a miss, the application writes the key again, unless the traffic shows that it does not."
}

// dumpName says where the keys and their sizes come from.
func (r *Report) dumpName() string {
	if slices.ContainsFunc(r.Dumps, keyset.IsLive) {
		return "the running servers"
	}
	return "the RDB file"
}

func (r *Report) sayNodes() string {
	if r.Assumed.Nodes == 1 {
		return "One server has all keys (--nodes, --topology)."
	}
	return "Each node evicts by itself."
}

// notableStagger is the share of the traffic's time by which its files may begin or end
// apart.
const notableStagger = 0.1

func (r *Report) sayTraffic() string {
	f := &r.Traffic
	text := fmt.Sprintf("%s reads and %s writes", human.Count(f.Reads), human.Count(f.Writes))
	if r.options.Model.Untimed {
		text += " without times, so no key expires, and no LFU counter decays."
	} else {
		text += fmt.Sprintf(" in %s. Other times are taken to be like these.", human.Seconds(f.Seconds))
	}
	staggered := false
	for _, in := range r.Inputs {
		staggered = staggered || float64(in.LastNanos-in.FirstNanos)/1e9 < (1-notableStagger)*f.Seconds-1
	}
	if staggered && len(r.Inputs) > 1 {
		text += " The files cover different times: that is right for the parts of one log, and wrong for the logs of several nodes."
	}
	if names, total := r.leftOut(); total > 0 {
		text += fmt.Sprintf(" Left out: %s with an unknown effect on keys, such as %s.", human.Counted(total, "command"), nameSome(names))
	}
	if f.ScannerReads > 0 {
		text += fmt.Sprintf(" No hit ratio includes the %s of a key scanner, such as redis-cli --bigkeys.", human.Counted(f.ScannerReads, "further read"))
	}
	if filter := r.Assumed.Filter; filter != "" {
		text += fmt.Sprintf(" Only the keys of %s count, as if they had the memory to themselves.", filter)
	}
	return text
}

func (r *Report) sayCounted() string {
	if r.Assumed.WarmUp == 0 {
		start := "empty"
		if len(r.Dumps) > 0 {
			start = "with the keys of " + r.dumpName()
		}
		return fmt.Sprintf("All reads, in a cache that starts %s (--warmup).", start)
	}
	return fmt.Sprintf("The last %s reads. The first %.4g %% of the traffic only fills the cache (--warmup).",
		human.Count(r.Traffic.CountedReads), 100*r.Assumed.WarmUp)
}

// notableLagSeconds is how far from the beginning of the log a dump may have been made.
const notableLagSeconds = 60

func (r *Report) sayEarlierKeys() string {
	f := &r.Traffic
	if len(r.Dumps) == 0 {
		var parts []string
		if f.Assumed > 0 {
			parts = append(parts, fmt.Sprintf("%s that the log only reads are taken to exist: MONITOR shows no answers. An RDB file would tell.",
				human.Counted(f.Assumed, "key")))
		}
		if r.Curves[0].Policy.Volatile() {
			parts = append(parts, "Without an RDB file, keys that the traffic does not use take no memory, although they may never be evicted.")
		}
		return strings.Join(parts, " ")
	}
	text := fmt.Sprintf("The cache is taken to begin with the keys of %s, and the traffic never uses %s of them.",
		r.dumpName(), human.Counted(f.Idle, "key"))
	if lag := r.options.DumpLag; math.Abs(lag) > notableLagSeconds {
		when := "later"
		if lag < 0 {
			when = "earlier"
		}
		text += fmt.Sprintf(" In fact the file was made %s %s.", human.Seconds(math.Abs(lag)), when)
	}
	if f.Undumped > 0 {
		text += fmt.Sprintf(" Not among them are %s that the log only reads, and these always miss.", human.Counted(f.Undumped, "key"))
	}
	return text
}

func (r *Report) saySizes() string {
	s := r.Traffic.Sizes
	var parts []string
	for _, source := range []struct {
		keys int64
		from string
	}{
		{s.Log, "from the traffic"},
		{s.Dump, "from " + r.dumpName()},
		{s.Similar, "from similarly named keys"},
		{s.Given, "as values of " + human.Bytes(r.Assumed.ValueBytes) + " (--value-size)"},
		{s.Any, "from any other keys, for want of --value-size"},
	} {
		if source.keys > 0 {
			parts = append(parts, human.Percent(float64(source.keys)/float64(s.Total()))+" "+source.from)
		}
	}
	if len(parts) == 0 {
		return "No key of the traffic exists."
	}
	text := fmt.Sprintf("Of %s in use, %s.", human.Counted(s.Total(), "key"), human.Enumerate(parts, "and"))
	if r.Traffic.Borrowed > 0 {
		text += fmt.Sprintf(" %s have the time to live of similarly named keys.", human.Counted(r.Traffic.Borrowed, "key"))
	}
	return text
}

// notableUnsampled is the share of the reads that hot keys outside the sample may have
// without a remark.
const notableUnsampled = 0.05

func (r *Report) saySample() string {
	f := &r.Traffic
	if f.Rate == 1 {
		return "None: every key is simulated."
	}
	text := fmt.Sprintf("%s %% of the keys (%s) are simulated; ± is the error of this with 95 %% confidence, "+
		"and numbers of keys are estimates.", human.Significant(100*f.Rate, 2), human.Count(f.SampledKeys))
	if f.HotKeys > 0 {
		text += fmt.Sprintf(" The hottest %s are counted one by one, and are never evicted.", human.Counted(f.HotKeys, "key"))
	}
	if f.Unsampled > notableUnsampled {
		text += fmt.Sprintf(" %s of the reads go to other hot keys outside the sample, and count as hits.", human.Percent(f.Unsampled))
	}
	return text
}
