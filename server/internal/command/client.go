package command

// ReplyMode says which replies a client gets. CLIENT REPLY changes it.
type ReplyMode uint8

// The reply modes.
const (
	ReplyOn ReplyMode = iota
	ReplyOff
	ReplySkipNext // set by CLIENT REPLY SKIP: skip the reply of the next command
	ReplySkip     // skip the reply of the running command
)

// clientState is a set of bits for properties that few clients have. A command
// needs no further checks if no bit is set.
type clientState uint8

const (
	inTransaction clientState = 1 << iota
	subscribed
	monitoring
	replicating
)

// Client is the state of a client's connection. Only the goroutine that runs
// the connection's commands may use it. Other goroutines use Node.EachClient.
type Client struct {
	ID            int64
	Addr          string // host:port of the peer
	LocalAddr     string
	FD            int
	Name          string
	LibName       string
	LibVersion    string
	Proto         int // version of the protocol, 2 or 3
	Authenticated bool
	Asking        bool // set by ASKING: the next command may use a slot that is being imported
	Postponed     bool // the parked command waits for a pause or a migration, and not only for a busy slot
	Paused        bool // it is Postponed by a pause, and does not run if the client disconnects
	ReadOnly      bool
	NoEvict       bool
	NoTouch       bool // reads by this client do not update a key's last access time
	Reply         ReplyMode
	Last          *Command // the last command that ran
	CreatedMillis int64
	ActiveMillis  int64 // time when the last input arrived

	// CloseAfterReply means that the server closes the connection after it has
	// written the reply.
	CloseAfterReply bool
	// Imported means that a pending reply confirms a key of another node. It may be
	// sent only after Dispatcher.StoreImported. The event loop clears it.
	Imported bool
	// Resume continues a connection whose command had to wait, by running that
	// command again. Any goroutine may call it.
	Resume func()

	// Deliver sends the reply of a command that has blocked. Any goroutine may
	// call it.
	Deliver func(reply []byte)
	// Push sends a message that is not a reply to a command. The frame is a
	// line or an array in RESP2. For a RESP3 client, Push converts an array to
	// a push. The caller must not change frame afterwards. Any goroutine may
	// call Push.
	Push func(frame []byte)
	// MessagesFirst is set by a command whose reply must follow all that was
	// passed to Push so far. After UNSUBSCRIBE, for instance, a client would take
	// a late message for the reply to its next command. The event loop clears it.
	MessagesFirst bool
	// SendValue tries to send a value as a bulk string at once, without a copy. out holds the
	// client's earlier replies. If sentBytes is 0, nothing has changed. Otherwise, the unsent
	// rest of the reply was appended to out. SendValue neither blocks, nor takes a lock, nor
	// keeps value, so the value's slot may be locked. It may be nil.
	SendValue func(value, out []byte) (_ []byte, sentBytes int)
	// Wake makes the connection's event loop send the new bytes of
	// Replica.Feed. Any goroutine may call it.
	Wake func()
	// Replica holds what a replica has announced with REPLCONF. Once the client
	// replicates, it also holds the Feed, from which the replica gets the
	// changes. It is nil before the first REPLCONF.
	Replica *Replica
	// Intake, if not nil, receives all further input of the connection. The
	// connection then runs no commands.
	Intake Intake
	// Waiter is not nil while the client is blocked.
	Waiter *Waiter

	state   clientState  // not 0: the next command needs further checks
	changed int64        // length of the journal after the client's last change
	tx      *transaction // set between MULTI and EXEC
	watch   *watching    // set by WATCH
	sub     *subscriber  // set by the first subscription
	// script is a script that has left the event loop, because it is slow.
	// It is nil if there is none.
	script *scriptRun

	QueryBytes     int   // bytes in the input buffer, parsed or not
	QueryFreeBytes int   // free room in the input buffer
	ArgumentBytes  int   // size of the arguments of an unfinished command
	OutputBytes    int   // size of the unwritten replies
	ReplyRoomBytes int   // size of the output buffer
	ReplyPeakBytes int   // largest recent size of the output buffer
	QueuedBytes    int64 // size of the commands between MULTI and EXEC
}

// heldOverhead is the approximate memory used by a watched key or a
// subscription, excluding its name.
const heldOverhead = 200

// HeldBytes returns the memory used by the client's watched keys, its
// subscriptions, and the commands queued since MULTI.
func (c *Client) HeldBytes() int64 {
	held := c.QueuedBytes
	if c.watch != nil {
		held += c.watch.bytes
	}
	if c.sub != nil {
		held += c.sub.bytes.Load()
	}
	return held
}

// SkipReply reports whether CLIENT REPLY suppresses the reply of the running
// command. Call it exactly once for each reply, since it also ends the effect
// of CLIENT REPLY SKIP.
func (c *Client) SkipReply() bool {
	switch c.Reply {
	case ReplyOn:
		return false
	case ReplySkipNext:
		c.Reply = ReplySkip
	case ReplySkip:
		c.Reply = ReplyOn
	case ReplyOff:
	}
	return true
}
