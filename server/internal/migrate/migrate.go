// Package migrate moves single keys to another node. It implements the command
// MIGRATE, which redis-cli --cluster reshard uses.
//
// A migration of a key has three steps. First, the key is marked as in flight
// and its value is copied, while its slot is locked. Writes to a key in flight
// wait. Second, the key is restored at the target. Third, the key is deleted
// here, but only if the target has answered +OK.
//
// The caller provides the connections. The package does not change the owners
// of slots.
package migrate

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"

	"slotbench/server/internal/command"
	"slotbench/server/internal/store"
)

// These constants limit the work that a migration does at a time.
const (
	// maxInFlightBytes is the largest amount of data that one request sends
	// before it reads answers. A single value may exceed it.
	maxInFlightBytes = 256 << 10
	// batchBytes is the approximate size of the commands that are sent in one
	// write.
	batchBytes = 64 << 10
	// sliceBytes and sliceKeys limit the work under a slot's lock to some
	// microseconds. The slot's clients have to wait meanwhile.
	sliceBytes = 16 << 10
	sliceKeys  = 32
)

// Flights marks keys as in flight, which means that they are being migrated.
// Writes to such keys wait.
type Flights interface {
	// Begin marks keys as in flight. The caller must hold the lock of the keys'
	// slot. If any key is in flight already, Begin marks none and returns
	// false.
	Begin(keys [][]byte) bool
	// End removes the marks and wakes the commands that wait for the keys. The
	// caller must hold the lock of the keys' slot.
	End(keys [][]byte)
	// Await makes Flights call landed once, when the key is no longer in
	// flight. If the key is not in flight now, Await returns false, and landed
	// is not called.
	Await(key []byte, landed func()) bool
}

// Config holds the parts that a Mover needs.
type Config struct {
	Store     store.Store
	Flights   Flights
	NowMillis func() int64 // Unix time
	// AppendDump appends an entry in the format that RESTORE reads.
	AppendDump func(dst []byte, e store.Entry) []byte
	// Dial connects to a target, as net.Dialer.DialContext does.
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)
}

// Mover carries out MIGRATE for all clients of a node. Migrate may be called by
// several goroutines at once.
type Mover struct {
	Config
	open context.Context // cancelled by Close, which closes every link
	end  context.CancelFunc

	mu     sync.Mutex // guards idle; Close holds it while calling m.end
	idle   []*link    // the most recently used one is first
	moving sync.WaitGroup

	spare sync.Pool // of *keyBatch
}

// New returns a Mover. The caller must close it when done.
func New(config Config) *Mover {
	m := &Mover{Config: config, spare: sync.Pool{New: func() any { return new(keyBatch) }}}
	m.open, m.end = context.WithCancel(context.Background())
	return m
}

// Idle returns the number of idle connections, which are kept for the next
// MIGRATE.
func (m *Mover) Idle() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.idle)
}

// MIGRATE returns these errors when the connection to the target fails. Keys
// without an answer stay on this node. The target may have them, too.
var (
	errWriting = errors.New("IOERR error or timeout writing to target instance")
	errReading = errors.New("IOERR error or timeout reading to target instance")
)

// errRefused returns an error that quotes the target's first error.
func errRefused(text []byte) error {
	return fmt.Errorf("ERR Target instance replied with error: %s", text)
}

// Migrate moves or copies keys to another node. It returns false if this node
// has none of the keys. The text of any error is MIGRATE's reply. Even if there
// is an error, the keys for which the target has answered +OK have moved.
func (m *Mover) Migrate(r command.Migration) (found bool, err error) {
	m.mu.Lock()
	if m.open.Err() != nil {
		m.mu.Unlock()
		return true, errWriting
	}
	m.moving.Add(1)
	m.mu.Unlock()
	defer m.moving.Done()
	t := transfer{mover: m, request: r}
	if !t.anyKey() {
		return false, nil
	}
	return true, t.run()
}

// Close interrupts all transfers, as if their connections were lost. It waits
// for them, and closes all connections.
func (m *Mover) Close() error {
	m.mu.Lock()
	m.end()
	for _, l := range m.idle {
		l.expiry.Stop()
	}
	m.idle = nil
	m.mu.Unlock()
	m.moving.Wait()
	return nil
}
