package workloads

import (
	"math"

	"slotbench/internal/base/dist"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/popularity"
)

// Sent compares the sent requests with the workload. The numbers come from a
// RequestSample.
type Sent struct {
	OneIn      int   // one request in this many was examined
	Samples    int64 // number of examined requests
	Strange    int64 // number of examined requests whose key belongs to no family
	Families   []FamilySent
	Operations []OperationSent // operations that set a time to live
}

// FamilySent compares the requests for one family's keys.
type FamilySent struct {
	Name       string
	Samples    int64
	Popularity string // the specified popularity, as a string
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
func (c *RequestSample) Sent() Sent {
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
				Mean: MeanSent{c.w.load.requests[i].calls[0].ttl.mean(), float64(o.Sum) / 1e3 / float64(o.Count)},
				Min:  float64(o.Low) / 1e3, Max: float64(o.High) / 1e3,
			})
		}
	}
	return sent
}

// merge adds another worker's counts to s and clears the originals, so that a
// second call of Sent does not count them twice.
func (s *sampleShard) merge(from *sampleShard) {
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
	if f.hot != nil {
		out.Popularity += popularity.WithHotKeys
	}
	if exponent, isZipf := f.popularity.zipfExponent(); isZipf && seen.Ranked > 0 && f.keys > 1 {
		fitted, margin := fitZipf(f.keys, seen.Logs/float64(seen.Ranked), seen.Ranked)
		out.Exponent = &ExponentSent{Asked: exponent, Sent: fitted, Margin: margin, Samples: seen.Ranked}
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
		var keyBytes int
		if f.stencils != nil {
			keyBytes = f.stencils.forNumber(uint64(n)).keyLen
		} else {
			key, _ = f.appendKey(key[:0], int64(n))
			keyBytes = len(key)
		}
		mean += probability * float64(keyBytes)
		byBin[sizeBin(keyBytes)] += probability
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
func (c *RequestSample) merged() *sampleShard {
	for i := 1; i < len(c.shards); i++ {
		c.shards[0].merge(&c.shards[i])
	}
	return &c.shards[0]
}

// fitZipf estimates the exponent of Zipf's law from draws among n ranks, and
// returns 1.96 standard errors as the margin. The mean logarithm of the ranks
// is all that the estimate needs. If the estimate is below 0, fitZipf returns
// 0.
func fitZipf(n int64, meanLog float64, draws int64) (exponent, margin float64) {
	tooSmall := func(exponent float64) bool {
		expected, _ := logRank(n, exponent)
		return expected > meanLog
	}
	if tooSmall(0) {
		exponent = bisect(0, popularity.MaxExponent, 60, tooSmall)
	}
	_, variance := logRank(n, exponent)
	if variance <= 0 || draws == 0 {
		return exponent, 0
	}
	return exponent, dist.Normal95 / math.Sqrt(variance*float64(draws))
}

// bisect returns the number between low and high at which tooSmall changes from
// true to false. It halves the interval the given number of times.
func bisect(low, high float64, times int, tooSmall func(float64) bool) float64 {
	for range times {
		if middle := (low + high) / 2; tooSmall(middle) {
			low = middle
		} else {
			high = middle
		}
	}
	return (low + high) / 2
}

// exactRanks is the number of ranks that a sum adds one by one. An integral
// replaces the sum over all further ranks, with an error below 1e-9.
const exactRanks = 4096

// logRank returns the mean and variance of the logarithm of a rank.
func logRank(n int64, exponent float64) (mean, variance float64) {
	var sum, first, second float64
	for rank := int64(1); rank <= min(n, exactRanks); rank++ {
		log := math.Log(float64(rank))
		weight := math.Exp(-exponent * log)
		sum, first, second = sum+weight, first+weight*log, second+weight*log*log
	}
	if n > exactRanks { // integrate over the logarithm of the rank by Simpson's rule
		const pieces = 512
		from, to := math.Log(exactRanks+0.5), math.Log(float64(n)+0.5)
		step := (to - from) / pieces
		for i := range pieces + 1 {
			factor := 2.0
			switch {
			case i == 0 || i == pieces:
				factor = 1
			case i%2 == 1:
				factor = 4
			}
			log := from + float64(i)*step
			weight := factor * step / 3 * math.Exp((1-exponent)*log)
			sum, first, second = sum+weight, first+weight*log, second+weight*log*log
		}
	}
	mean = first / sum
	return mean, second/sum - mean*mean
}

// Distance returns the total variation distance between counts and shares: the
// share of the counts that would have to move to match the shares. byChance is
// the mean distance if the counts are drawn at random according to the shares.
// Each draw adds atOnce counts (1 if every count is drawn independently). There
// must be at least as many shares as counts.
func Distance(counts []int64, shares []float64, atOnce float64) (apart, byChance float64) {
	total := lists.SumOf(counts, func(c int64) float64 { return float64(c) })
	if total == 0 {
		return 0, 0
	}
	for i, c := range counts {
		apart += math.Abs(float64(c)/total - shares[i])
		byChance += poissonDeviation(shares[i]*total/atOnce) * atOnce / total
	}
	return apart / 2, byChance / 2
}

// poissonDeviation returns the mean absolute deviation from the mean for a
// number with a Poisson distribution (Crow, Annals of Mathematical Statistics
// 29, 1958).
func poissonDeviation(mean float64) float64 {
	if mean <= 0 {
		return 0
	}
	whole := math.Floor(mean)
	logGamma, _ := math.Lgamma(whole + 1)
	return 2 * math.Exp((whole+1)*math.Log(mean)-mean-logGamma)
}
