package request

// RecordedSource is a Source whose requests belong to the clients of recorded traffic.
type RecordedSource interface {
	Source
	// Sender describes the request that Next has made last.
	Sender() Sender
}

// Sender says who sent a recorded request, and how.
type Sender struct {
	Link
	Joins bool // the request is in one pipeline with the client's previous one
}

// Link identifies one of a recorded client's connections to a node.
type Link struct {
	Client int32
	DB     int32 // 0: the database of the target
	Use    Use
}

// Use is the kind of commands that a connection carries.
type Use uint8

// The uses of a connection. Only the requests of Prompt have a latency, so a driver
// records the others only if they fail.
const (
	Prompt     Use = iota // commands that are answered at once
	Blocking              // commands that may wait for other clients
	Subscribed            // subscriptions, and the messages that they bring
)
