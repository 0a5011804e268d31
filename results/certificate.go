package results

// Certificate compares the requests sent in the measurement with the workload's
// specification. The shares of operations and slots come from all requests. All
// other figures come from a sample of them, read from the bytes that were sent.
type Certificate struct {
	OneIn      int                  `json:"one_in"`  // one request in OneIn is in the sample
	Samples    int64                `json:"samples"` // requests in the sample
	Strange    int64                `json:"strange"` // sampled requests whose key belongs to no family
	Families   []CertifiedFamily    `json:"families"`
	Operations []CertifiedOperation `json:"operations"`
	Mix        Distance             `json:"mix"`
	Slots      *Distance            `json:"slots"`                // null: nothing to compare with, see SlotsNote
	SlotsNote  string               `json:"slots_note,omitempty"` // why Slots is null
}

// Distance measures how far the counts of sent requests are from the specified
// shares.
type Distance struct {
	Distance float64 `json:"distance"`  // total variation distance: the share of requests that would have to change to match the specification
	ByChance float64 `json:"by_chance"` // distance expected by chance alone, for a random sample of the same size
}

// CertifiedFamily compares the requests for one family's keys with the
// specification. A figure is null if the sample has no value for it, or if it
// does not apply.
type CertifiedFamily struct {
	Name       string             `json:"name"`
	Samples    int64              `json:"samples"`
	Popularity string             `json:"popularity"` // as specified, in words
	Exponent   *CertifiedExponent `json:"exponent"`   // of Zipf's law; 0 for uniform popularity
	KeyBytes   *CertifiedSizes    `json:"key_bytes"`
	ValueBytes *CertifiedSizes    `json:"value_bytes"`
	TagKeys    *AskedSent         `json:"tag_keys"` // mean number of keys with the same hash tag as a request's key
	// Ranks and the other spreads show how requests spread over the values
	// of a property. They are null for all but the first MaxSpreadFamilies
	// families.
	Ranks      *CertifiedSpread `json:"by_rank"` // by the key's popularity rank, starting at 1
	KeySizes   *CertifiedSpread `json:"by_key_bytes"`
	ValueSizes *CertifiedSpread `json:"by_value_bytes"`
	TagSizes   *CertifiedSpread `json:"by_tag_keys"`
}

// CertifiedExponent compares the specified exponent with the one that fits the
// sent requests best.
type CertifiedExponent struct {
	Asked  float64 `json:"asked"`
	Sent   float64 `json:"sent"`
	Margin float64 `json:"margin"` // 95 % of such estimates are at most this far from the true exponent
}

// CertifiedSizes describes a distribution of sizes in bytes. Its quantiles are
// too high by at most an eighth.
type CertifiedSizes struct {
	Mean    AskedSent `json:"mean"`
	P50     int       `json:"p50"`
	P99     int       `json:"p99"`
	Min     int       `json:"min"`
	Max     int       `json:"max"`
	Samples int64     `json:"samples"`
}

// AskedSent compares a figure that the workload specifies with the same figure
// of the sent requests.
type AskedSent struct {
	Asked float64 `json:"asked"`
	Sent  float64 `json:"sent"`
}

// CertifiedOperation is an operation's share of the requests, and its TTLs if
// it sets any.
type CertifiedOperation struct {
	Name       string     `json:"name"`
	Share      AskedSent  `json:"share"`
	TTLSeconds *AskedSent `json:"ttl_seconds_mean"`
	TTLMin     *float64   `json:"ttl_seconds_min"`
	TTLMax     *float64   `json:"ttl_seconds_max"`
}

// MaxSpreadFamilies limits how many key families have their spreads stored in a
// record. Each takes up to 25 kB.
const MaxSpreadFamilies = 32

// CertifiedSpread shows how requests spread over ranges of values, called bins.
// UpTo holds the last value of each bin. Bins without specified or sent
// requests are left out.
type CertifiedSpread struct {
	UpTo    []int64   `json:"up_to"`
	Asked   []float64 `json:"asked_share"` // specified share of the requests; empty: not known
	Sent    []float64 `json:"sent_share"`
	Samples int64     `json:"samples"`
}

// Imitated compares one metric of a load with the recorded traffic that it imitates. A value
// is null if it is unknown.
type Imitated struct {
	Metric    string   `json:"metric"`
	Share     bool     `json:"share"` // the values are shares, not amounts per request
	Original  *float64 `json:"original"`
	Imitation *float64 `json:"imitation"`
	Ratio     *float64 `json:"ratio"`   // Imitation ÷ Original
	Differs   bool     `json:"differs"` // by more than is tolerated
}
