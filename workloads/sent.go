package workloads

// Sent compares the sent requests with the workload. The figures come from the
// sample that a Census has counted.
type Sent struct {
	OneIn      int   // one request in this many was examined
	Samples    int64 // number of examined requests
	Strange    int64 // number of examined requests whose key no family contains
	Families   []FamilySent
	Operations []OperationSent // operations that set a time to live
}

// FamilySent compares the requests for one family's keys.
type FamilySent struct {
	Name       string
	Samples    int64
	Popularity string // the specified popularity as a text
	Exponent   *ExponentSent
	KeyBytes   *SizesSent
	ValueBytes *SizesSent
	// TagKeys is the mean number of keys that share the hash tag of a request's
	// key. Large tags count more, because they get more requests.
	TagKeys *MeanSent
	// These fields show how the requests spread: over ranks of popularity (the
	// most popular key has rank 1), over sizes of keys and values in bytes, and
	// over the number of keys in a tag.
	Ranks, KeySizes, ValueSizes, TagSizes *SpreadSent
}

// ExponentSent compares two exponents of Zipf's law. One is specified by the
// workload; it is 0 for uniform popularity. The other fits the ranks of the
// requested keys best.
type ExponentSent struct {
	Asked, Sent float64
	Margin      float64 // half the width of the 95 % confidence interval of Sent
	Samples     int64
}

// MeanSent compares a specified mean with the mean of the sent requests.
type MeanSent struct{ Asked, Sent float64 }

// SizesSent describes the sent sizes in bytes. A quantile may be too high by up
// to an eighth.
type SizesSent struct {
	Mean    MeanSent
	P50     int
	P99     int
	Min     int
	Max     int
	Samples int64
}

// OperationSent describes the times to live that an operation set, in seconds.
type OperationSent struct {
	Name      string
	Mean      MeanSent
	Min, Max  float64
	TTLs      int64 // number of observed times to live
	Operation int   // index of the operation in Ops
}

// Sent summarises the counts of all workers, which must have ended.
func (c *Census) Sent() Sent {
	all := c.merged()
	sent := Sent{OneIn: c.oneIn, Samples: all.samples, Strange: all.strange, Families: []FamilySent{}, Operations: []OperationSent{}}
	for i := range c.w.families {
		if all.families[i].samples > 0 {
			sent.Families = append(sent.Families, c.w.familySent(i, &all.families[i]))
		}
	}
	for i, o := range all.ops {
		if o.ttls > 0 {
			sent.Operations = append(sent.Operations, OperationSent{
				Name: c.w.ops[i].Name, Operation: i, TTLs: o.ttls,
				Mean: MeanSent{c.w.programs[i].calls[0].ttl.mean(), o.sum.Seconds() / float64(o.ttls)}, Min: o.low.Seconds(), Max: o.high.Seconds(),
			})
		}
	}
	return sent
}

// merge adds the counts of another worker and clears them, so that a second call
// of Sent does not count them twice.
func (s *censusShard) merge(from *censusShard) {
	s.samples, s.strange = s.samples+from.samples, s.strange+from.strange
	for i := range s.families {
		a, b := &s.families[i], &from.families[i]
		a.samples, a.ranked, a.logs = a.samples+b.samples, a.ranked+b.ranked, a.logs+b.logs
		a.ranks.merge(&b.ranks)
		a.tags.merge(&b.tags)
		a.keys.merge(&b.keys)
		a.values.merge(&b.values)
		*b = familyCount{}
	}
	for i := range s.ops {
		a, b := &s.ops[i], &from.ops[i]
		if a.ttls == 0 {
			a.low = b.low
		} else if b.ttls > 0 {
			a.low = min(a.low, b.low)
		}
		a.ttls, a.sum, a.high = a.ttls+b.ttls, a.sum+b.sum, max(a.high, b.high)
		*b = opCount{}
	}
	from.samples, from.strange = 0, 0
}

func (w *Workload) familySent(i int, seen *familyCount) FamilySent {
	f := &w.families[i]
	out := FamilySent{Name: f.name, Samples: seen.samples, Popularity: w.spec.popularity(&w.spec.Families[i]).String()}
	kind := f.popularity.kind
	if seen.ranked > 0 && f.keys > 1 && (kind == byZipf || kind == uniformly) {
		fitted, margin := fitZipf(f.keys, seen.logs/float64(seen.ranked), seen.ranked)
		out.Exponent = &ExponentSent{Asked: f.popularity.zipf.exponent, Sent: fitted, Margin: margin, Samples: seen.ranked}
	}
	probabilities := f.probabilities()
	keyMean, keySizes := f.askedKeyBytes(probabilities)
	out.KeyBytes = seen.keys.sent(keyMean)
	out.ValueBytes = seen.values.sent(f.sizes.mean())
	out.KeySizes = seen.keys.spread(keySizes)
	out.ValueSizes = seen.values.spread(f.sizes.byBin())
	out.Ranks = f.popularity.spread(&seen.ranks)
	if f.tagged() && probabilities != nil {
		asked, tagSizes := 0.0, make([]float64, sizeBins)
		for n, probability := range probabilities {
			tag, _ := f.tags.tagOf(int64(n))
			_, size := f.tags.size(tag)
			asked += probability * float64(size)
			tagSizes[sizeBin(int(size))] += probability
		}
		out.TagKeys = &MeanSent{asked, float64(seen.tags.sum) / float64(seen.samples)}
		out.TagSizes = seen.tags.spread(tagSizes)
	}
	return out
}

func (c *sizeCount) sent(asked float64) *SizesSent {
	if c.count == 0 {
		return nil
	}
	return &SizesSent{
		Mean: MeanSent{asked, float64(c.sum) / float64(c.count)}, Samples: c.count,
		P50: c.quantile(0.5), P99: c.quantile(0.99), Min: c.low, Max: c.high,
	}
}

// askedKeyBytes returns the expected mean length of the requested keys, and the
// distribution of the lengths over bins. If the probabilities of the keys are
// unknown or slow to compute, it returns only the mean over all keys.
func (f *family) askedKeyBytes(probabilities []float64) (mean float64, byBin []float64) {
	if probabilities == nil {
		return f.meanKeyBytes(), nil
	}
	var key []byte
	byBin = make([]float64, sizeBins)
	for n, probability := range probabilities {
		key, _ = f.appendKey(key[:0], int64(n))
		mean += probability * float64(len(key))
		byBin[sizeBin(len(key))] += probability
	}
	return mean, byBin
}

// mean returns the expected time to live, in seconds.
func (l *lifetime) mean() float64 {
	if len(l.list) == 0 {
		return (l.low + l.high).Seconds() / 2
	}
	mean := 0.0
	for i, share := range l.choice.shares() {
		mean += share * l.list[i].mean()
	}
	return mean
}

// merged adds all shards to the first one and returns it.
func (c *Census) merged() *censusShard {
	for i := 1; i < len(c.shards); i++ {
		c.shards[0].merge(&c.shards[i])
	}
	return &c.shards[0]
}
