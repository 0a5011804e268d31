package command

import (
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/redis/slot"
)

// Migration holds the arguments of MIGRATE.
type Migration struct {
	Addr     string // host:port of the target
	Keys     [][]byte
	DB       int64
	Timeout  time.Duration // how long to wait for each reply from the target
	Copy     bool          // keep the keys on this node
	Replace  bool          // replace existing keys on the target
	User     string        // user name for AUTH2
	Password string
	AUTH     bool // the client has given AUTH or AUTH2
	Asking   bool // send ASKING to the target, since it is importing the slot
}

// migrateCommands returns MIGRATE.
func migrateCommands() []Command {
	return []Command{
		{Name: "migrate", Arity: -6, Flags: Write | MovableKeys | Dangerous | OffLoop | AnyPlace | Alone, First: 3, Keys: migrateKeys,
			KeySpec: "RW ACCESS DELETE|RW ACCESS DELETE INCOMPLETE", Run: migrate},
	}
}

// defaultMigrateTimeout is the timeout if the client has given 0 or less.
const defaultMigrateTimeout = time.Second

const errMigrateKeys = "ERR When using MIGRATE KEYS option, the key argument must be set to the empty string"

// parseMigrate parses the arguments of MIGRATE, except the numeric ones. It
// returns the positions of the keys. If the arguments are wrong, message is the
// error text; otherwise it is empty.
func parseMigrate(m *Migration, args [][]byte) (positions []int, message string) {
	positions = []int{3}
	for at := 6; at < len(args); at++ {
		left := len(args) - at - 1
		switch arg := args[at]; {
		case isWord(arg, "copy"):
			m.Copy = true
		case isWord(arg, "replace"):
			m.Replace = true
		case isWord(arg, "auth") && left >= 1:
			m.AUTH, m.User, m.Password = true, "", string(args[at+1])
			at++
		case isWord(arg, "auth2") && left >= 2:
			m.AUTH, m.User, m.Password = true, string(args[at+1]), string(args[at+2])
			at += 2
		case isWord(arg, "keys"):
			if len(args[3]) != 0 {
				return nil, errMigrateKeys
			}
			positions = positions[:0]
			for at++; at < len(args); at++ {
				positions = append(positions, at)
			}
		default:
			return nil, errSyntax
		}
	}
	return positions, ""
}

func migrateKeys(positions []int, args [][]byte) ([]int, bool) {
	var m Migration
	found, message := parseMigrate(&m, args)
	return append(positions, found...), message == ""
}

func migrate(c *Context) {
	m := Migration{Addr: net.JoinHostPort(string(c.Args[1]), string(c.Args[2])), Asking: c.Cluster != nil}
	positions, message := parseMigrate(&m, c.Args)
	if message != "" {
		c.Error(message)
		return
	}
	timeoutMillis, ok := c.IntArg(5)
	if !ok {
		return
	}
	if m.DB, ok = c.IntArg(4); !ok {
		return
	}
	m.Timeout = time.Duration(min(timeoutMillis, maxMigrateMillis)) * time.Millisecond
	if m.Timeout <= 0 {
		m.Timeout = defaultMigrateTimeout
	}
	for _, at := range positions {
		m.Keys = append(m.Keys, c.Args[at])
	}
	found, err := c.Migrate(m)
	switch {
	case err != nil:
		c.Error(err.Error())
	case !found:
		c.Simple("NOKEY")
	default:
		c.OK()
	}
}

// maxMigrateMillis is the longest permitted timeout: a day. A longer one might
// overflow when it is converted to nanoseconds.
const maxMigrateMillis = 24 * 60 * 60 * 1000

// Flights holds the keys that MIGRATE is sending to another node. Such a key is
// "in flight". Clients can still read it. A command that writes to it must wait
// until MIGRATE has ended. Then the command runs again, and is redirected if
// the key has moved.
//
// MIGRATE reads the keys and calls Begin while it holds the slot lock. It sends
// the keys without the lock. Then it locks the slot again, deletes the keys if
// all went well, and calls End.
//
// Flights can also hold a whole slot. Writes to its keys wait while another
// node takes over the slot.
type Flights struct {
	// active is the number of keys in flight and of held slots. Writes check it
	// first, since it is usually 0.
	active  atomic.Int64
	mu      sync.Mutex
	waiting map[string][]func() // functions that resume waiting clients, by key in flight
	count   slot.Count
	held    map[slot.Slot]struct{}
	stalled []func() // functions that resume the clients that wait for held slots
}

// HoldSlots delays writes to the given slots until FreeSlots is called. Some
// writes may still be running. They hold the lock of their slot, so they have
// ended once the caller has locked and unlocked each slot.
func (f *Flights) HoldSlots(n slot.Count, slots []slot.Slot) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.held == nil {
		f.held = make(map[slot.Slot]struct{}, len(slots))
	}
	f.count = n
	for _, s := range slots {
		f.held[s] = struct{}{}
	}
	f.noteActive()
}

// FreeSlots ends the effect of HoldSlots, and resumes the clients that have
// waited.
func (f *Flights) FreeSlots(slots []slot.Slot) {
	f.mu.Lock()
	for _, s := range slots {
		delete(f.held, s)
	}
	f.noteActive()
	wake := f.stalled // a client that also needs another held slot will wait again
	f.stalled = nil
	f.mu.Unlock()
	resumeAll(wake)
}

// noteActive updates f.active. The caller must hold f.mu.
func (f *Flights) noteActive() { f.active.Store(int64(len(f.waiting) + len(f.held))) }

// Holds reports whether the slot is held or the key is in flight. If key is
// nil, Holds checks only the slot.
func (f *Flights) Holds(s slot.Slot, key []byte) bool {
	if f.active.Load() == 0 {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	_, inFlight := f.waiting[string(key)]
	_, held := f.held[s]
	return held || key != nil && inFlight
}

// Begin marks keys as in flight. If one of them already is, Begin marks none
// and returns false. It copies the names of the keys.
func (f *Flights) Begin(keys [][]byte) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, key := range keys {
		if _, inFlight := f.waiting[string(key)]; inFlight {
			return false
		}
	}
	if f.waiting == nil {
		f.waiting = make(map[string][]func())
	}
	for _, key := range keys {
		f.waiting[string(key)] = nil
	}
	f.noteActive()
	return true
}

// End marks the keys as no longer in flight, and resumes the clients that have
// waited for them.
func (f *Flights) End(keys [][]byte) {
	var wake []func()
	f.mu.Lock()
	for _, key := range keys {
		wake = append(wake, f.waiting[string(key)]...)
		delete(f.waiting, string(key))
	}
	f.noteActive()
	f.mu.Unlock()
	resumeAll(wake)
}

// Await reports whether a write to the key must wait. If so, resume is called
// once, when the key is no longer in flight or its slot is free.
func (f *Flights) Await(key []byte, resume func()) bool {
	if f.active.Load() == 0 {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	waiting, inFlight := f.waiting[string(key)]
	if inFlight {
		f.waiting[string(key)] = append(waiting, resume)
		return true
	}
	if len(f.held) == 0 {
		return false
	}
	_, held := f.held[f.count.Of(key)]
	if held {
		f.stalled = append(f.stalled, resume)
	}
	return held
}

// awaitFlight reports whether the command must wait because one of its keys is
// in flight or its slot is held. If so, the client will be resumed afterwards.
func (c *Context) awaitFlight() bool {
	return c.Flights.active.Load() != 0 && c.awaitKeys(c.Client.Resume)
}

// awaitKeys reports whether one of the command's keys is in flight, or its slot
// is held. If so, resume is called afterwards.
func (c *Context) awaitKeys(resume func()) bool {
	return slices.ContainsFunc(c.positions, func(at int) bool { return c.Flights.Await(c.Args[at], resume) })
}
