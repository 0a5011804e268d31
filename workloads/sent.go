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
	sent := Sent{OneIn: c.oneIn, Samples: all.Samples, Strange: all.Strange, Families: []FamilySent{}, Operations: []OperationSent{}}
	for i := range c.w.families {
		if all.Families[i].Samples > 0 {
			sent.Families = append(sent.Families, c.w.familySent(i, &all.Families[i]))
		}
	}
	for i := range all.TTLs {
		if o := &all.TTLs[i]; o.Count > 0 {
			sent.Operations = append(sent.Operations, OperationSent{
				Name: c.w.ops[i].Name, Operation: i, TTLs: o.Count,
				Mean: MeanSent{c.w.programs[i].calls[0].ttl.mean(), float64(o.Sum) / 1e3 / float64(o.Count)},
				Min:  float64(o.Low) / 1e3, Max: float64(o.High) / 1e3,
			})
		}
	}
	return sent
}

// merge adds the counts of another worker and clears them, so that a second call
// of Sent does not count them twice.
func (s *censusShard) merge(from *censusShard) {
	s.Samples, s.Strange = s.Samples+from.Samples, s.Strange+from.Strange
	for i := range s.Families {
		a, b := &s.Families[i], &from.Families[i]
		a.Samples, a.Ranked, a.Logs = a.Samples+b.Samples, a.Ranked+b.Ranked, a.Logs+b.Logs
		a.Ranks.merge(&b.Ranks)
		a.Tags.merge(&b.Tags)
		a.Keys.merge(&b.Keys)
		a.Values.merge(&b.Values)
		*b = familyCount{}
	}
	for i := range s.TTLs {
		s.TTLs[i].merge(&from.TTLs[i])
		from.TTLs[i] = sizeCount{}
	}
	from.Samples, from.Strange = 0, 0
}

func (w *Workload) familySent(i int, seen *familyCount) FamilySent {
	f := &w.families[i]
	out := FamilySent{Name: f.name, Samples: seen.Samples, Popularity: w.spec.popularity(&w.spec.Families[i]).String()}
	kind := f.popularity.kind
	if seen.Ranked > 0 && f.keys > 1 && (kind == byZipf || kind == uniformly) {
		fitted, margin := fitZipf(f.keys, seen.Logs/float64(seen.Ranked), seen.Ranked)
		out.Exponent = &ExponentSent{Asked: f.popularity.zipf.exponent, Sent: fitted, Margin: margin, Samples: seen.Ranked}
	}
	probabilities := f.probabilities()
	keyMean, keySizes := f.askedKeyBytes(probabilities)
	out.KeyBytes = seen.Keys.sent(keyMean)
	out.ValueBytes = seen.Values.sent(f.sizes.mean())
	out.KeySizes = seen.Keys.spread(keySizes)
	out.ValueSizes = seen.Values.spread(f.sizes.byBin())
	out.Ranks = f.popularity.spread(&seen.Ranks)
	if f.tagged() && probabilities != nil {
		asked, tagSizes := 0.0, make([]float64, sizeBins)
		for n, probability := range probabilities {
			tag, _ := f.tags.tagOf(int64(n))
			_, size := f.tags.size(tag)
			asked += probability * float64(size)
			tagSizes[sizeBin(int(size))] += probability
		}
		out.TagKeys = &MeanSent{asked, float64(seen.Tags.Sum) / float64(seen.Samples)}
		out.TagSizes = seen.Tags.spread(tagSizes)
	}
	return out
}

func (c *sizeCount) sent(asked float64) *SizesSent {
	if c.Count == 0 {
		return nil
	}
	return &SizesSent{
		Mean: MeanSent{asked, float64(c.Sum) / float64(c.Count)}, Samples: c.Count,
		P50: c.quantile(0.5), P99: c.quantile(0.99), Min: c.Low, Max: c.High,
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
