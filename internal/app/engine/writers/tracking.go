package writers

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// replyLimit is the longest wait for a server's reply.
const replyLimit = 5 * time.Second

// maxTyped limits the latest changes whose keys are asked for their type.
const maxTyped = 1000

// errInterrupted means that a tracking may have missed changes.
var errInterrupted = errors.New("the watch on their keys was interrupted")

// tracking is a connection on which a server names each key that changes.
type tracking struct {
	access    targets.Access
	conn      *nodes.Conn
	primary   string          // the server that counts commands, and expired and evicted keys
	before    serverinfo.Info // its counts before the first name
	underLoad bool
	partial   error // why the server may withhold names; nil: it does not

	replies chan serverinfo.Info
	ended   chan struct{} // closed when nothing more is read

	mu      sync.Mutex
	changes int64  // to keys of others
	key     string // the first of them

	typeCommands [][]string // for the latest of them; guarded by mu
}

// startTracking connects to the primary, or if onReplica to a replica that allows it. It ignores
// the keys for which isOwn is true. The caller must call close.
func startTracking(ctx context.Context, access targets.Access, isOwn func(key []byte) bool, underLoad, onReplica bool) (*tracking, error) {
	t := &tracking{
		access: access, primary: access.Addrs[0], underLoad: underLoad,
		replies: make(chan serverinfo.Info, 1), ended: make(chan struct{}),
	}
	info, err := t.primaryInfo(ctx)
	if err != nil {
		return nil, err
	}
	t.before = info
	var servers []string
	if onReplica {
		for _, replica := range info.Replicas() {
			servers = append(servers, replica.Addr())
		}
	}
	for _, addr := range append(servers, t.primary) {
		if err = t.subscribe(ctx, addr); err == nil {
			go t.read(isOwn)
			return t, nil
		}
	}
	return nil, err
}

// subscribe opens the connection to one server.
func (t *tracking) subscribe(ctx context.Context, addr string) (err error) {
	conn, err := nodes.Connect(ctx, t.access, addr)
	if err != nil {
		return err
	}
	conn.ReadTimeout = replyLimit
	defer func() {
		if err != nil {
			conn.Close()
			err = fmt.Errorf("%s: %w", addr, err)
		}
	}()
	text, err := ask(conn, "INFO", "replication")
	if err != nil {
		return err
	}
	if !getsWrites(serverinfo.Parse(text)) {
		return errors.New("it is not connected to its primary")
	}
	// Nothing promises that a server names keys which the user may not read.
	t.partial = nil
	if reply, _ := conn.Ask("GET", rand.Text()); reply.IsError() && bytes.HasPrefix(reply.Text, []byte("NOPERM")) {
		t.partial = errors.New("the user may not read their keys, as the ACL rules +get ~* would allow")
	}
	if _, err := ask(conn, "HELLO", "3"); err != nil {
		return fmt.Errorf("HELLO 3: %w", err)
	}
	if _, err := ask(conn, "CLIENT", "TRACKING", "ON", "BCAST"); err != nil {
		return fmt.Errorf("it needs CLIENT TRACKING, which the ACL rule +client|tracking allows: %w", err)
	}
	conn.ReadTimeout = 0
	t.conn = conn
	return nil
}

// getsWrites reports whether a server is a primary, or a replica that is connected to one.
func getsWrites(info serverinfo.Info) bool {
	return info["role"] != "slave" || info["master_link_status"] == "up"
}

// ask returns the text of a reply. An error reply and a nil reply are errors.
func ask(conn *nodes.Conn, words ...string) (string, error) {
	switch reply, err := conn.Ask(words...); {
	case err != nil:
		return "", err
	case reply.IsError():
		return "", errors.New(string(reply.Text))
	case reply.Kind == resp.Null:
		return "", errors.New("the reply is nil")
	default:
		return string(reply.Text), nil
	}
}

// read counts the changes until the connection ends, or a database is emptied. That names no
// key, and on a replica it begins a full synchronisation.
func (t *tracking) read(isOwn func(key []byte) bool) {
	defer close(t.ended)
	for {
		reply, err := t.conn.Next()
		if err != nil || reply.IsError() || reply.Kind == resp.Null {
			return
		}
		if reply.Kind != resp.Push {
			select {
			case t.replies <- serverinfo.Parse(string(reply.Text)):
			default: // catchUp has given up on an earlier reply
			}
			continue
		}
		parts := resp.ElementsOf(reply.Raw)
		parts.Next() // the head of the message
		if word, _ := parts.Next(); string(word.Text) != "invalidate" {
			continue
		}
		if keys, _ := parts.Next(); keys.Kind == resp.Null {
			return
		}
		for key, ok := parts.Next(); ok; key, ok = parts.Next() {
			if !isOwn(key.Text) {
				t.count(key.Text)
			}
		}
	}
}

func (t *tracking) count(key []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.changes++; t.changes == 1 {
		t.key = string(key)
	}
	t.typeCommands = append(t.typeCommands[max(0, len(t.typeCommands)+1-maxTyped):], []string{"TYPE", string(key)})
}

// changedNonHash returns a changed key that exists and is no hash, or "" if none is known. No expiry explains it.
func (t *tracking) changedNonHash(ctx context.Context) string {
	t.mu.Lock()
	commands := t.typeCommands
	t.mu.Unlock()
	conn, err := nodes.Connect(ctx, t.access, t.primary)
	if err != nil {
		return ""
	}
	defer conn.Close()
	conn.ReadTimeout = replyLimit
	types, _ := conn.Exchange(commands...)
	for n, reply := range types {
		if reply.Kind == resp.Simple && reply.Text != "hash" && reply.Text != "none" {
			return commands[n][1]
		}
	}
	return ""
}

// changed returns the number of changes to keys of others, and the first key.
func (t *tracking) changed() (changes int64, key string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.changes, t.key
}

// catchUp waits until all names that the server has sent are counted. It returns errInterrupted
// unless the server still gets every write.
func (t *tracking) catchUp(ctx context.Context) error {
	if t.conn.Send(resp.AppendCommand(nil, "INFO", "replication")) != nil {
		return errInterrupted
	}
	select {
	case info := <-t.replies:
		if getsWrites(info) {
			return nil
		}
	case <-t.ended:
	case <-ctx.Done():
	case <-time.After(replyLimit):
	}
	return errInterrupted
}

// counts is what the primary has counted since a tracking began.
type counts struct {
	vanishedKeys  int64 // expired or evicted; each explains one change
	expiredFields int64 // any number of them may share one change of their hash
	groupCalls    int64 // commands of consumer groups
}

// counted reads the primary's counters. One that a server lacks explains no change.
func (t *tracking) counted(ctx context.Context) (counts, error) {
	info, err := t.primaryInfo(ctx)
	rise := func(counter string) int64 { return max(0, info.Int(counter)-max(0, t.before.Int(counter))) }
	return counts{
		vanishedKeys:  rise("expired_keys") + rise("evicted_keys"),
		expiredFields: rise("expired_subkeys") + rise("expired_fields"),
		groupCalls:    max(0, calls(info, groupCommand.MatchString)-calls(t.before, groupCommand.MatchString)),
	}, err
}

func (t *tracking) primaryInfo(ctx context.Context) (serverinfo.Info, error) {
	conn, err := nodes.Connect(ctx, t.access, t.primary)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	conn.ReadTimeout = replyLimit
	text, err := ask(conn, "INFO", "all")
	if err != nil {
		return nil, fmt.Errorf("%s: INFO: %w", t.primary, err)
	}
	return serverinfo.Parse(text), nil
}

func (t *tracking) close() {
	t.conn.Close()
	<-t.ended
}
