package resp

import (
	"bufio"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// idBytes is the length of a replication ID: 20 random bytes in hexadecimal.
const idBytes = 40

// valkeyVersion is the version that a replica announces to Valkey. While Valkey
// 9 imports slots atomically, it sends no data to replicas with an older
// version. Redis does not support the announcement, and its error is ignored.
const valkeyVersion = "9.0.0"

// SyncIntroduction holds the details that a replica announces to its primary.
type SyncIntroduction struct {
	User, Password string // for AUTH, which is only sent with a password
	Port           int    // port at which clients reach the replica, or 0
	AnnounceIP     string // "" for the address that the primary sees
	NodeID         string // ID of the replica in its cluster, or ""
	// ChangesOnly requests a full synchronisation without keys. Primaries older
	// than Redis 7.0 do not support this and send everything.
	ChangesOnly bool
	// KeysOnly tells the primary that it need not keep the writes after the snapshot.
	KeysOnly bool
}

// SyncHandshake is the replica's side of Redis's replication handshake, as a
// state machine. It determines the commands that a replica sends until its
// primary sends data. Each command is sent only after the reply to the previous
// one:
//
//	PING ─► AUTH ─► REPLCONF … ─► PSYNC
//
// It opens no socket: Start and Answered return the commands.
type SyncHandshake struct {
	SyncIntroduction
	ID     string // replication ID of the replica's data, or "" if it has none
	Offset int64  // offset up to which the replica has the data
	// Reader goes on after a refused PING: a primary that cannot save (MISCONF) still sends its keys.
	Reader bool

	sent    string     // name of the command whose reply comes next
	pending [][]string // the commands that are not sent yet
}

// SyncGrant is the primary's answer to PSYNC.
type SyncGrant struct {
	Full   bool   // a full snapshot follows, then the replication stream from Offset on
	ID     string // replication ID; "" after a partial synchronisation if it has not changed
	Offset int64  // offset of a full synchronisation
}

// Run passes each command to send, and reads the replies until the primary grants the
// synchronisation. [OpenSyncPayload] reads on.
func (h *SyncHandshake) Run(in *bufio.Reader, send func(command []string) error) (SyncGrant, error) {
	for command := h.Start(); ; {
		if err := send(command); err != nil {
			return SyncGrant{}, err
		}
		line, err := ReadSyncLine(in)
		if err != nil {
			return SyncGrant{}, fmt.Errorf("no answer to %s: %w", command[0], err)
		}
		next, grant, err := h.Answered(line)
		if err != nil || next == nil {
			return grant, err
		}
		command = next
	}
}

// Start returns the first command.
func (h *SyncHandshake) Start() []string {
	h.sent, h.pending = "PING", nil
	add := func(args ...string) { h.pending = append(h.pending, args) }
	switch {
	case h.Password != "" && h.User != "":
		add("AUTH", h.User, h.Password)
	case h.Password != "":
		add("AUTH", h.Password)
	}
	if h.Port != 0 {
		add("REPLCONF", "listening-port", strconv.Itoa(h.Port))
	}
	if h.AnnounceIP != "" {
		add("REPLCONF", "ip-address", h.AnnounceIP)
	}
	add("REPLCONF", "capa", "eof", "capa", "psync2")
	add("REPLCONF", "version", valkeyVersion)
	if h.NodeID != "" {
		add("REPLCONF", "set-cluster-node-id", h.NodeID)
	}
	if h.ChangesOnly {
		add("REPLCONF", "rdb-filter-only", "")
	}
	if h.KeysOnly {
		add("REPLCONF", "rdb-only", "1")
	}
	if h.ID == "" {
		add("PSYNC", "?", "-1")
	} else {
		add("PSYNC", h.ID, strconv.FormatInt(h.Offset+1, 10)) // the first missing byte; offsets count from 1
	}
	return []string{h.sent}
}

// Answered returns the next command. line is the primary's reply to the last
// command, without the line ending. If the primary grants the
// synchronisation, next is nil and g describes the grant.
func (h *SyncHandshake) Answered(line string) (next []string, g SyncGrant, err error) {
	refused := strings.HasPrefix(line, "-")
	switch {
	case h.sent == "PING" && refused && !wantsAuth(line) && !h.Reader:
		return nil, g, fmt.Errorf("the primary answers PING with %q", line)
	case h.sent == "AUTH" && refused:
		return nil, g, fmt.Errorf("the primary refuses masteruser and masterauth: %q", line)
	case h.sent == "PSYNC":
		g, err = h.parseGrant(line)
		return nil, g, err
	}
	// A primary that does not support REPLCONF may still support PSYNC, so
	// errors are ignored.
	next, h.pending = h.pending[0], h.pending[1:]
	h.sent = next[0]
	return next, g, nil
}

// wantsAuth reports whether the primary rejected PING only because AUTH must
// come first.
func wantsAuth(line string) bool {
	return strings.HasPrefix(line, "-NOAUTH") || strings.HasPrefix(line, "-NOPERM") ||
		strings.HasPrefix(line, "-ERR operation not permitted")
}

// parseGrant parses the reply to PSYNC. Some errors, such as -LOADING and
// -NOMASTERLINK, are temporary, so the replica should try again after any error.
func (h *SyncHandshake) parseGrant(line string) (SyncGrant, error) {
	words := strings.Fields(line)
	if len(words) == 0 {
		return SyncGrant{}, errors.New("the primary answers PSYNC with an empty line")
	}
	switch words[0] {
	case "+FULLRESYNC":
		if len(words) != 3 || !isID(words[1]) {
			break
		}
		offset, err := strconv.ParseInt(words[2], 10, 64)
		if err != nil || offset < 0 {
			break
		}
		return SyncGrant{Full: true, ID: words[1], Offset: offset}, nil
	case "+CONTINUE":
		switch {
		case h.ID == "" || len(words) > 2:
		case len(words) == 1:
			return SyncGrant{}, nil
		case isID(words[1]):
			return SyncGrant{ID: words[1]}, nil
		}
	}
	return SyncGrant{}, fmt.Errorf("the primary answers PSYNC with %q", line)
}

// isID reports whether text is a valid replication ID.
func isID(text string) bool {
	return len(text) == idBytes && !strings.ContainsFunc(text, func(r rune) bool {
		return (r < '0' || r > '9') && (r < 'a' || r > 'z')
	})
}
