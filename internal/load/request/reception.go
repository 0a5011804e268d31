package request

import "time"

// The commands that receive messages. SentBy returns the command that sends
// them.
const (
	Subscribe      = "SUBSCRIBE"
	ShardSubscribe = "SSUBSCRIBE"
	ReadGroup      = "XREADGROUP"
)

// SentBy returns the sending counterpart of a receiving command, such as
// PUBLISH for SUBSCRIBE. It returns "" for any other command.
func SentBy(receive string) string { return senders[receive] }

var senders = map[string]string{Subscribe: "PUBLISH", ShardSubscribe: "SPUBLISH", ReadGroup: "XADD"}

// Reception describes one group of a workload's receivers, which get messages
// while the requests run.
type Reception struct {
	Name    string // name in reports
	Command string // Subscribe, ShardSubscribe or ReadGroup
	// AnyNode spreads the receivers over all nodes, whichever slots their
	// channels belong to. Otherwise, each channel is received from the owner of
	// its slot.
	AnyNode bool
	// Receivers holds the keys (channels or streams) of each receiver.
	Receivers [][]string

	Group string        // the consumer group of a ReadGroup
	Batch int           // maximum number of entries per read
	Block time.Duration // how long, at most, a read waits for entries
}

// Receipts records received messages. Its methods may be called from several
// goroutines at once.
type Receipts interface {
	// Received records a message. The first argument is the index of the
	// receiver's Reception, and the last is a timestamp taken after the message
	// was read. The caller may reuse key and value when Received returns.
	Received(reception int, key, value []byte, at time.Time)
}
