package keyset

import (
	"slices"
	"time"

	"slotbench/internal/base/notice"
	"slotbench/internal/keys/commandtime"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/keys/threadload"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/slot"
)

// BadLine is a line that is not a key, with its position.
type BadLine struct {
	Input  string `json:"input"`
	Line   int64  `json:"line"`   // counted from 1; with --input nul, the number of the key
	Offset int64  `json:"offset"` // the number of bytes before the line, after decompression
	Reason string `json:"reason"`
	Text   string `json:"text"` // the beginning of the line, quoted
}

// Summary holds the sums over all inputs.
type Summary struct {
	Bins  Bins
	Keys  uint64
	Bytes uint64 // the bytes of the values, or of the keys if the inputs do not contain sizes; does not overflow
	Ops   uint64 // in logs, the requests as requests.go defines them; does not overflow

	AllNodes bool // the caller knows that the inputs cover every primary, even idle or empty ones

	// ByteSquares and OpSquares are the sums of the squares of the keys'
	// bytes and operations. They show how much the keys vary.
	ByteSquares, OpSquares float64
	HasBytes, HasOps       bool // whether an input contains bytes or operations
	byteSquares, opSquares squares

	Counters
	Lines int64     // all lines, including headers, blank and bad ones
	Bad   []BadLine // the first bad lines

	Names  []string // the names of the inputs without passwords; for a part, the names of the inputs that it was made of
	Since  []string // the names of the earlier slot statistics
	Inputs []Note   // notes on the inputs, in their order
	Values Values   // the sums by type and time to live

	// LeftOut is the number of keys that the filter has excluded. In logs,
	// it is the number of operations. Unjudged is the number of keys that
	// lack a property which the filter needs.
	LeftOut, Unjudged uint64

	// Unsized counts the keys without a size in tables that have sizes for
	// other keys, and those that a server does not let the user measure.
	// They count as 0 bytes. Undated counts the keys whose time
	// of expiry could not be parsed. UndatedText describes the error for
	// one of them.
	Unsized, Undated uint64
	UndatedText      string
	NoSizes          string // the reason why a running server does not report sizes; they are then estimated from the values
	// BytesVariance is the variance of Bytes, estimated from the measured
	// keys. The 95 % confidence interval is Bytes ± 1.96·√BytesVariance.
	BytesVariance float64

	TaggedKeys uint64 // keys with a valid hash tag
	LongTags   uint64 // keys with a hash tag longer than MaxTagBytes
	Tags       *Tags
	Heavy      Heavy    // the heaviest keys by bytes and by operations
	Logged     Logged   // the keys of logs
	Streams    []Stream // the largest streams among the heaviest keys
	Partial    bool     // the inputs were not read to their end
	// NamesLeftOut is set if an input is a part that was made without the
	// names of keys and hash tags.
	NamesLeftOut bool
	parts        parts
	overlaps     notice.List
	prints       *fingerprints // nil if the inventory has left nothing to compare

	// Strays holds the keys that lie on another node than Options.Owners says.
	Strays      []Stray
	strayNotice notice.List
	nodes       nodeFiles
	picked      []uint64     // 1 for each slot that the filter accepts; nil: all
	unread      []slot.Range // the slots of running nodes that were not read to their end
	missing     notice.List  // what it says about those without data

	// Efforts holds what running servers did during Options.Monitor, the busiest first.
	Efforts []commandtime.Node
	// Clients holds their connections and reads, each primary followed by its replicas.
	Clients []ServerClients
	// Threads holds the result of Options.ByThread.
	Threads []threadload.Node
	// Losses says what running servers evicted and refused while they were read.
	Losses notice.List
	// Monitored is how long MONITOR ran: Options.Monitor, unless it ended early.
	Monitored time.Duration
	// Counted is Options.CountFor if the servers have counted the operations, and otherwise 0.
	Counted time.Duration

	thirds *[3][slot.MaxCount]float64 // the operations that could be divided by time; may be nil
	totals []uint64                   // the bytes and operations in rows of CSV that may be the sum of all other rows
}

// Servers returns the memory of the running servers among the inputs.
func (s *Summary) Servers() (all []footprint.Server) {
	for i := range s.Inputs {
		all = append(all, s.Inputs[i].Servers...)
	}
	return all
}

// MayReplicate reports whether it can help to read the inputs as a replica does. A
// server that refuses MEMORY USAGE will hardly allow PSYNC, and the file of an unmodelled product does not tell its sizes.
func (s *Summary) MayReplicate() bool {
	return s.NoSizes == "" && !slices.ContainsFunc(s.Inputs, func(in Note) bool {
		name, _ := in.Server()
		return product.Named(in.Service).Refuses("PSYNC") || product.Named(name).Unmodelled
	})
}

// ReplicationAdvice returns the end of a sentence about the sizes of a scan. It is empty unless MayReplicate.
func (s *Summary) ReplicationAdvice() string {
	if !s.MayReplicate() {
		return ""
	}
	return "; add --replication"
}
