package library

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
)

// Version is the version of the protocol between loadgen and a driver. Both
// sides state it in their first line.
const Version = 1

// Settings is the first line that a driver reads, as JSON.
type Settings struct {
	Version   int               `json:"version"`
	Addrs     []string          `json:"addrs"`              // host:port of some nodes to connect to first
	Cluster   bool              `json:"cluster"`            // whether the library must route requests by slot
	Username  string            `json:"username,omitempty"` // "" for the default user
	Password  string            `json:"password,omitempty"`
	TLS       *TLS              `json:"tls,omitempty"`       // nil for connections without TLS
	Map       map[string]string `json:"map,omitempty"`       // maps each address that the cluster announces to one at which the node can be reached
	ReadFrom  string            `json:"read_from,omitempty"` // "replica" or "any"; "" for primaries
	RESP      int               `json:"resp"`                // 2 or 3
	Clients   int               `json:"clients"`             // maximum number of concurrent requests
	TimeoutMS int64             `json:"timeout_ms"`          // longest wait for the reply to a request
	Replies   bool              `json:"replies,omitempty"`   // whether answers must contain the server's replies, so that loadgen can check them
	Options   map[string]any    `json:"options"`             // the user's options for the library
	// Given lists the flags that the user gave, such as "--resp". Without its
	// flag, RESP or TimeoutMS holds loadgen's default, and a driver should keep
	// that of its library.
	Given []string `json:"given"`
	// Pipeline is the number of requests that may share a connection. Clients
	// includes this factor.
	Pipeline int `json:"pipeline,omitempty"`
}

// TLS holds the certificate files and options for TLS connections.
type TLS struct {
	CA         string `json:"ca,omitempty"` // "" for the system's certificates
	Cert       string `json:"cert,omitempty"`
	Key        string `json:"key,omitempty"`
	ServerName string `json:"server_name,omitempty"`
	SkipVerify bool   `json:"skip_verify,omitempty"`
	// NamePerNode says that ServerName is only a default. A node that is reached by a
	// hostname is asked for by that name, and its certificate may have either.
	NamePerNode bool `json:"name_per_node,omitempty"`
}

// Greeting is the first line that a driver writes, as JSON. It means that the
// driver is connected.
type Greeting struct {
	Version int    `json:"version"`
	Library string `json:"library"` // name and version, such as "redis-py 7.4.0"
	Runtime string `json:"runtime"` // language runtime, such as "Python 3.13.1"
	Replies bool   `json:"replies"` // whether the driver supports Settings.Replies
	// Follows lists the flags that the driver can follow. It is nil if the driver
	// does not say.
	Follows []string `json:"follows"`
	// Refused, if not "", says why the driver did not connect.
	Refused string `json:"refused,omitempty"`
}

// The outcomes of a request that a driver can report.
const (
	endedOK      = iota // the server answered
	endedNull           // the server replied with null
	endedError          // the server replied with an error, whose text follows
	endedTimeout        // no reply in time
	endedLost           // another failure; the server may have run the command if the library had written it
	endings
)

// The sizes of messages. All numbers are little-endian.
const (
	sizeBytes = 4
	// A request: u32 size of the rest, u32 number, i64 due, u8 flags, u8
	// index of the first key, u16 argument count. Each argument follows as a
	// u32 size and its bytes. A request without arguments is empty: the driver
	// must answer it at once.
	requestBytes = 16
	flagWrite    = 1
	// An answer: u32 size of the rest, u32 number, u8 outcome, u8 number of
	// times that the library wrote the command, u16 zero, u32 size of the
	// reply in bytes, and four i64 timestamps: taken, written, answered, done.
	// The middle two are 0 if the library does not report them.
	//
	// The text of an error follows. With Settings.Replies, the reply in
	// RESP2 follows instead; its strings may be cut after 64 bytes.
	answerBytes   = 44
	maxTextBytes  = 4 << 10
	maxReplyBytes = 8 << 20 // largest accepted reply; text that a driver prints by mistake looks like a larger one
)

// appendRequest appends a request for a driver to dst. key is the index of the
// first key among the words, or 0 if there is none.
func appendRequest(dst []byte, number uint32, due int64, write bool, key int, words [][]byte) []byte {
	at := len(dst)
	flags := byte(0)
	if write {
		flags = flagWrite
	}
	if key > 255 {
		key = 0
	}
	dst = binary.LittleEndian.AppendUint32(dst, 0)
	dst = binary.LittleEndian.AppendUint32(dst, number)
	dst = binary.LittleEndian.AppendUint64(dst, uint64(due))
	dst = append(dst, flags, byte(key))
	dst = binary.LittleEndian.AppendUint16(dst, uint16(len(words)))
	for _, word := range words {
		dst = binary.LittleEndian.AppendUint32(dst, uint32(len(word)))
		dst = append(dst, word...)
	}
	binary.LittleEndian.PutUint32(dst[at:], uint32(len(dst)-at-sizeBytes))
	return dst
}

// answer is a driver's report on one request. Its timestamps come from the
// driver's clock.
type answer struct {
	number                         uint32
	ending                         uint8
	sent                           uint8
	bytes                          uint32
	taken, written, answered, done int64
	text                           []byte // aliases the input buffer
}

// errNoAnswer is the error for output that is not an answer.
var errNoAnswer = errors.New("it wrote something that is not an answer (a driver may print only to its standard error)")

// readAnswer reads the answer at the start of data. Its text may be up to
// longest bytes long. size is the length of the whole answer, or 0 if the
// answer is incomplete.
func readAnswer(data []byte, longest int) (a answer, size int, err error) {
	if len(data) < sizeBytes {
		return a, 0, nil
	}
	length := int(binary.LittleEndian.Uint32(data))
	if length < answerBytes || length > answerBytes+longest {
		return a, 0, fmt.Errorf("%w: %.60q", errNoAnswer, data)
	}
	size = sizeBytes + length
	if len(data) < size {
		return a, 0, nil
	}
	at := func(offset int) int64 { return int64(binary.LittleEndian.Uint64(data[offset:])) }
	a = answer{
		number: binary.LittleEndian.Uint32(data[4:]), ending: data[8], sent: data[9], bytes: binary.LittleEndian.Uint32(data[12:]),
		taken: at(16), written: at(24), answered: at(32), done: at(40), text: data[48:size],
	}
	if a.ending >= endings {
		return a, 0, fmt.Errorf("%w: outcome code %d, want less than %d", errNoAnswer, a.ending, endings)
	}
	return a, size, nil
}

// clockSlack is the largest difference, in nanoseconds, between a driver's
// clock and ours that checkTimes accepts.
const clockSlack = 100_000

// errClock says what a driver must do whose times are impossible.
var errClock = errors.New("it must read a monotonic clock such as CLOCK_MONOTONIC, in nanoseconds")

// offset is how far a driver's clock is ahead of ours, give or take a margin.
type offset struct{ nanos, margin int64 }

// convert puts an answer's timestamps on our clock, and returns an error if they are impossible.
// Times that the driver does not know stay 0.
func (o offset) convert(a *answer, sent, now int64) error {
	a.taken -= o.nanos
	a.done -= o.nanos
	for _, at := range [...]*int64{&a.written, &a.answered} {
		if *at != 0 {
			*at -= o.nanos
		}
	}
	return a.checkTimes(sent-o.margin, now+o.margin)
}

// checkTimes returns an error if an answer's timestamps are impossible. The
// arguments are the time at which the driver got the request, and the time at
// which its answer was read.
func (a *answer) checkTimes(sent, now int64) error {
	written, answered := cmp.Or(a.written, a.taken), cmp.Or(a.answered, a.done)
	for _, step := range []struct {
		earlier, later int64
		text           string
	}{
		{sent, a.taken, "took a request %.3f ms before it was sent"},
		{a.taken, written, "wrote a request %.3f ms before it took it"},
		{written, answered, "was answered %.3f ms before it wrote the request"},
		{answered, a.done, "was done with a request %.3f ms before its answer"},
		{a.done, now, "will be done with a request in %.3f ms"},
	} {
		if step.later < step.earlier-clockSlack {
			return fmt.Errorf("by its own times it "+step.text+": %w", float64(step.earlier-step.later)/1e6, errClock)
		}
	}
	return nil
}
