package keys

import (
	"time"

	"slotbench/internal/app/analyze/groups"
	"slotbench/internal/app/analyze/patterns"
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/commandtime"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/plot"
)

// Report is the report of analyze keys, and its JSON output.
type Report struct {
	report.Header
	report.Totals
	keyset.Counters
	Lines int64            `json:"lines"`
	Bad   []keyset.BadLine `json:"bad"` // the first bad lines

	Read   []inputReport `json:"read"` // the recognised formats of the inputs
	Values *valuesReport `json:"values,omitempty"`
	Since  []string      `json:"since,omitempty"` // the earlier slot statistics that were subtracted
	// NamesLeftOut reports whether parts were made with --no-names.
	NamesLeftOut bool `json:"names_left_out,omitempty"`
	// BytesError is half the width of the 95 % confidence interval of Bytes, if
	// Bytes was estimated from a sample.
	BytesError float64 `json:"bytes_error,omitempty"`
	// ByLength is set if a server has refused to tell sizes.
	ByLength bool `json:"bytes_from_lengths,omitempty"`
	FromRDB  bool `json:"bytes_estimated,omitempty"`
	// Saved holds the memory of the servers that wrote the RDB files. All that is neither keys nor tables is unexplained.
	Saved []footprint.Server `json:"servers_at_save,omitempty"`

	RankedBy string       `json:"ranked_by"` // the measure by which slots and tags are ranked
	Skew     nodesSkew    `json:"skew"`
	Nodes    []nodeReport `json:"nodes"`
	// Assumed is set if Nodes are not those of a real cluster. Actual then has those, if the inputs tell them.
	Assumed bool    `json:"topology_assumed"`
	Actual  *Actual `json:"actual,omitempty"`
	// SlotsGuessed is set if no topology tells the slots of the nodes. The loads of Nodes are facts, but their
	// Range and Slots are not.
	SlotsGuessed bool `json:"slots_guessed,omitempty"`
	// CoveredSlots is set if the inputs are only a part of a cluster. Nodes and all skews then lack the UnknownNodes.
	CoveredSlots string `json:"covered_slots,omitempty"`
	UnknownNodes int    `json:"unknown_nodes,omitempty"`
	// ByNodes compares several numbers of assumed nodes. The first is that of Nodes.
	ByNodes []sizeReport `json:"by_nodes,omitempty"`
	// OrphanSlots and OrphanKeys count the slots that no node of the topology
	// owns, and their keys.
	OrphanSlots int    `json:"slots_without_owner,omitempty"`
	OrphanKeys  uint64 `json:"keys_without_owner,omitempty"`

	threadsReport

	BySlots  []slotsReport  `json:"by_slots"`
	Hottest  []hotSlot      `json:"hottest_slots"` // counted for the 16384 slots that clients use
	Tags     []tagReport    `json:"tags"`
	TagTotal tagTotalReport `json:"tag_total"`

	Attribution []attributionReport `json:"attribution,omitempty"`      // by measure
	Efforts     []commandtime.Node  `json:"commands_by_node,omitempty"` // during --monitor, the busiest node first
	Clients     []clientsReport     `json:"clients_by_node,omitempty"`  // during --monitor, each primary followed by its replicas

	Prefixes *patterns.Report `json:"prefixes,omitempty"` // the kinds of keys
	Patterns []report.Pattern `json:"patterns"`           // the leaves of Prefixes
	Streams  []keyset.Stream  `json:"streams,omitempty"`  // the largest streams
	Advice   []advice         `json:"advice,omitempty"`   // recommended changes

	Databases []databaseReport `json:"databases,omitempty"` // if several hold keys; the largest first

	GroupBy groups.Kind   `json:"group_by,omitempty"`
	Groups  []groupReport `json:"groups,omitempty"`
	Gates   []gate.Result `json:"gates,omitempty"`

	groupsAssumed bool // they are nodes that do not exist
	groupPatterns int  // how many patterns of each group people see

	focus      keyset.Measure // what the user asks about
	focusOnly  bool           // the user has named the focus, and gets no advice on other measures
	supposed   bool           // the inputs are dumps, and the user has not said that there are nodes
	nodesGiven bool           // as in Options
	narrowed   bool           // only some keys were read
	monitor    time.Duration  // as asked for
	monitored  time.Duration  // less, if MONITOR ended early
	arguments  []string
	selection  []string
	layout     []string
	access     []string
	whatIf     []string
	details    bool // show everything
	onlyDB     *int // set if one database holds all keys
	brief      bool // as in Options
	kindRows   int  // the largest number of kinds in the table

	picksSlots bool           // by --slot or --node
	covered    keyset.Covered // by the focus
	owners     *slot.Topology // of Nodes
	nodeCount  int            // with the unknown ones

	largeTags  []contributor // by the focus, the heaviest first
	charts     []plot.Slots  // by measure, the focus first
	otherSlots []hotSlot     // the rows of csv-slots that follow Hottest
	shown      ranking
}

// ranking holds the slots and hash tags that people see. It follows the headline's measure,
// whereas CSV and JSON follow RankedBy.
type ranking struct {
	by, tagsBy keyset.Measure
	slots      []hotSlot
	tags       []tagReport
}

// nodesSkew holds the skew of the nodes by each measure that the inputs contain.
type nodesSkew struct {
	Keys  rebalance.NodeSkew  `json:"keys"`
	Bytes *rebalance.NodeSkew `json:"bytes,omitempty"`
	Ops   *rebalance.NodeSkew `json:"ops,omitempty"`
}

// measureSkew is the skew by one measure, with the name of the measure.
type measureSkew struct {
	*rebalance.NodeSkew
	by      string
	measure keyset.Measure
}

// known returns the skew by each measure that the inputs contain.
func (n *nodesSkew) known() []measureSkew {
	var known []measureSkew
	for m, s := range []*rebalance.NodeSkew{&n.Keys, n.Bytes, n.Ops} {
		if s != nil {
			known = append(known, measureSkew{s, keyset.Measure(m).String(), keyset.Measure(m)})
		}
	}
	return known
}

// nodeReport describes a node and its share of the 16384 slots.
type nodeReport struct {
	Node      int     `json:"node"`           // nodes are numbered from 0
	Addr      string  `json:"addr,omitempty"` // "" if the topology gives no address
	File      string  `json:"file,omitempty"` // names a node without an address
	Range     string  `json:"range"`
	Slots     int     `json:"slots"`
	Keys      uint64  `json:"keys"`
	Bytes     uint64  `json:"bytes"`
	Ops       uint64  `json:"ops"`
	KeysShare float64 `json:"keys_share"`
	OverMean  float64 `json:"keys_over_mean"` // the number of keys, divided by the mean per node
}

// slotsReport is the distribution of the keyset over a certain number of slots.
type slotsReport struct {
	Slots          int                 `json:"slots"`
	Histogram      []uint64            `json:"histogram"` // number of keys by slot
	Skew           rebalance.SlotSkew  `json:"skew"`
	BytesHistogram []uint64            `json:"bytes_histogram,omitempty"`
	BytesSkew      *rebalance.SlotSkew `json:"bytes_skew,omitempty"`
	OpsHistogram   []uint64            `json:"ops_histogram,omitempty"`
	OpsSkew        *rebalance.SlotSkew `json:"ops_skew,omitempty"`
}

// hotSlot is one of the slots with the largest load.
type hotSlot struct {
	Slot     int     `json:"slot"`
	Node     int     `json:"node"` // -1 if no node owns it
	Keys     uint64  `json:"keys"`
	Bytes    uint64  `json:"bytes"`
	Ops      uint64  `json:"ops"`
	Share    float64 `json:"share"`            // the share of all load, by the measure of the ranking
	OverMean float64 `json:"over_mean"`        // the same load, divided by the mean per slot
	Cause    string  `json:"mostly,omitempty"` // the key that has more than half of the load
}

// tagReport describes one of the heaviest hash tags. Its loads are lower
// bounds. For the measure that ranks the tags, the undercount is at most Error.
// For the other measures, it is unbounded.
type tagReport struct {
	Tag   string  `json:"tag"` // quoted as by redis-cli if it is not printable
	Keys  uint64  `json:"keys"`
	Bytes uint64  `json:"bytes"`
	Ops   uint64  `json:"ops"`
	Share float64 `json:"share"` // the share of all load, by the measure of the ranking
	Slot  int     `json:"slot"`
	Error uint64  `json:"error"`
	// Unnamed is set if the tag comes from a part file that omits its name.
	Unnamed bool `json:"unnamed,omitempty"`
}

// tagTotalReport sums up all hash tags.
type tagTotalReport struct {
	TaggedKeys uint64 `json:"tagged_keys"`
	LongTags   uint64 `json:"keys_with_long_tags"` // keys with tags too long for the ranking
	Known      int    `json:"known_tags"`          // the number of tags tracked; if Error is 0, every tag is tracked
	Error      uint64 `json:"error"`
}
