package results

// Skew shows how evenly keys and operations are spread over nodes and slots.
type Skew struct {
	Keys        NodeSkew   `json:"keys"`
	Ops         NodeSkew   `json:"ops"`        // Slots, laid on the nodes as they were at the start
	Slots       []int64    `json:"slots"`      // operations in the measurement, by slot
	SlotsUsed   int        `json:"slots_used"` // slots with at least one operation
	HottestSlot []HotSlot  `json:"hottest_slots"`
	HottestTags []HotTag   `json:"hottest_tags"`
	TagsOneIn   int        `json:"tags_one_in"` // the tag of one request in TagsOneIn was examined; 0: none
	TagSamples  int64      `json:"tag_samples"` // number of examined requests
	Statistics  *SlotSkew  `json:"statistics"`
	Reading     string     `json:"reading"` // the skew in a sentence
	Accounts    *Agreement `json:"accounts"`
	// Threads stands in for Ops in a single server that divides its keys among threads; otherwise nil.
	Threads *NodeSkew `json:"threads,omitempty" csv:"-"`
	// OpsAfter is Ops on the nodes as they were at the end, before any roll-back; nil: unknown.
	OpsAfter *NodeSkew `json:"ops_after,omitempty" csv:"-"`
}

// MaxEvenRatio is the largest ratio of the busiest node's load to the mean that is called even.
const MaxEvenRatio = 1.25

// DominantSlot returns the hottest slot if its requests alone make its node uneven, or nil. No
// placement of the keys could then even out the nodes, so chance has no part in that.
func (s *Skew) DominantSlot() *HotSlot {
	if len(s.HottestSlot) == 0 || s.HottestSlot[0].Share*float64(s.Ops.Nodes) <= MaxEvenRatio {
		return nil
	}
	return &s.HottestSlot[0]
}

// NodeSkew compares the node that has the most keys or operations with the mean
// of all nodes.
type NodeSkew struct {
	MaxOverMean float64 `json:"node_max_over_mean"`
	// BandLow and BandHigh bound the range in which MaxOverMean would fall
	// 95 % of the time if keys were assigned to slots at random, and all nodes had equally
	// many slots. For operations, it includes the chance in which
	// keys the requests chose.
	BandLow  float64 `json:"band_low"`
	BandHigh float64 `json:"band_high"`
	Nodes    int     `json:"nodes"`
	Total    int64   `json:"total"`
}

// HotSlot is a slot with many operations.
type HotSlot struct {
	Slot  int     `json:"slot"`
	Ops   int64   `json:"ops"`
	Share float64 `json:"share"`
	Node  string  `json:"node"` // address of its owner at the end
	// Key is the only key that a generated load has in this slot, without the run's prefix. Only a DominantSlot may have it.
	Key string `json:"key,omitempty" csv:"-"`
}

// HotTag is a hash tag with many operations. If Skew.TagsOneIn is above 1, its
// figures are estimates: the counts in the sample, times TagsOneIn.
type HotTag struct {
	Tag   string  `json:"tag"` // the tag itself, or a quoted Go string if it is not printable; "": not stored
	Slot  int     `json:"slot"`
	Ops   int64   `json:"ops"` // an upper bound; the sample's count is at least Ops-Error
	Error int64   `json:"error"`
	Share float64 `json:"share"` // of the examined requests
}

// SlotSkew shows how evenly operations are spread over slots.
type SlotSkew struct {
	CV       float64 `json:"cv"` // standard deviation / mean
	Gini     float64 `json:"gini"`
	Top1Pct  float64 `json:"top_1pct_share"` // share of operations in the busiest 1 % of slots
	Top10Pct float64 `json:"top_10pct_share"`
	MaxShare float64 `json:"max_share"` // of the slot with the most operations
}

// Agreement compares the servers' per-slot operation counts with the load
// generator's.
type Agreement struct {
	ServerOps  int64 `json:"server_ops"`
	ClientOps  int64 `json:"client_ops"`
	SlotsApart int   `json:"slots_apart"` // slots for which the two counts differ
	Explained  bool  `json:"explained"`   // the whole difference can be due to redirected requests and requests with an unknown outcome
}

// Accounts compares the servers' counts of keys and operations in each slot
// with the load generator's.
type Accounts struct {
	// Keys compares the servers' key counts by slot after the preload with the
	// keys that the preload wrote. It is null if the target held other keys, or
	// does not count keys by slot.
	Keys *KeyAgreement `json:"keys"`
	// OpsApart holds the slots for which server and load generator counted
	// different numbers of operations in the measurement, the largest
	// differences first. Skew.Accounts holds the totals of both counts.
	OpsApart []SlotDifference `json:"ops_apart"`
}

// KeyAgreement compares two counts of the same keys.
type KeyAgreement struct {
	Server     int64            `json:"server"`
	Client     int64            `json:"client"`
	SlotsApart int              `json:"slots_apart"` // slots for which the two counts differ
	Apart      []SlotDifference `json:"apart"`       // the largest differences
	Bytes      int64            `json:"bytes"`       // of the keys, as the servers report them; -1: unknown
	Keeping    string           `json:"keeping"`     // the source of the servers' count
}

// SlotDifference is a slot for which two counts differ.
type SlotDifference struct {
	Slot   int   `json:"slot"`
	Server int64 `json:"server"`
	Client int64 `json:"client"`
}

// MaxApart is the largest number of differing slots that a record lists.
const MaxApart = 20
