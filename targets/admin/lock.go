package admin

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha1"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// LockKey is the key of the lock for moving slots of a cluster and changing its
// primaries. Its value describes the program that holds the lock. The program
// deletes the key at the end; if the program dies, the key expires soon.
const LockKey = "{slotbench}:balance"

// LockSlot returns the slot of LockKey.
func LockSlot() slot.Slot { return slot.Of([]byte(LockKey)) }

// Durations that govern the renewal and expiry of a lock.
const (
	lockTTL      = 20 * time.Second
	lockRenew    = lockTTL / 5
	lockPoll     = 250 * time.Millisecond
	lockMargin   = lockTTL / 4 // if the lock is not renewed, work must stop this long before the lock expires
	silenceLimit = lockTTL / 2 // if the server does not answer for this long, work begins without a lock
)

// Holder is the value of a lock. It describes the program that holds the lock,
// and the slots that this program is moving.
type Holder struct {
	Run   string `json:"run"`
	By    string `json:"by"`
	Since string `json:"since"`
	// The current step. If the program dies, another one reads it from the
	// lock.
	Slots SlotRanges `json:"slots,omitempty"`
	From  string     `json:"from,omitempty"`
	To    string     `json:"to,omitempty"`
	// More holds the slots of further sources, by their ids.
	More map[string]SlotRanges `json:"more,omitempty"`
}

// NewHolder returns the Holder for this process. command is a description of
// its work.
func NewHolder(command string) Holder {
	host, err := os.Hostname()
	if err != nil {
		host = "unknown host"
	}
	return Holder{
		Run: strings.ToLower(rand.Text()), By: fmt.Sprintf("%s, process %d (%s)", host, os.Getpid(), command),
		Since: stamp(time.Now()),
	}
}

// valuePrefix returns the prefix of the JSON encoding of a run's Holder. The
// prefix does not depend on which slots the run is moving.
func valuePrefix(run string) string { return fmt.Sprintf(`{"run":%q,`, run) }

// setLock sets a lock unless another program holds it, and returns the value that
// the key has afterwards. It calls DEL first: a server whose memory is full
// refuses a SET unless the script has written something before. removeLock
// deletes a lock of this run.
const (
	setLock = `local held = redis.call('GET', KEYS[1])
if held and string.sub(held, 1, #ARGV[1]) ~= ARGV[1] and string.sub(held, 1, #ARGV[2]) ~= ARGV[2] then return held end
redis.call('DEL', KEYS[1])
redis.call('SET', KEYS[1], ARGV[3], 'PX', ARGV[4])
return redis.call('GET', KEYS[1])`
	removeLock = `local held = redis.call('GET', KEYS[1])
if held and string.sub(held, 1, #ARGV[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end
return 0`
)

// LockScript returns the SHA-1 by which a server knows the script that renews a lock.
func LockScript() string { return fmt.Sprintf("%x", sha1.Sum([]byte(setLock))) }

// ErrLockLost is the cause of a context that ended because the lock was lost.
var ErrLockLost = errors.New("the lock was lost")

// Options configures a lock.
type Options struct {
	Key string // key of the lock; "": LockKey
	// What describes the holder's work in messages. The default is
	// "moves slots of this cluster".
	What string
	Own  Holder
	// Before is the id of an earlier run. If that run still holds the lock,
	// Take replaces it at once. The earlier run must have ended, as this
	// one continues its log.
	Before string
	// Say prints a message for the user.
	Say func(string)
}

// Lock is a lock that this process holds. If the server cannot store the lock,
// the process works without it.
type Lock struct {
	o      Options
	begun  time.Time
	access targets.Access
	client redisclient.Client
	ended  chan struct{}
	alive  context.Context // ends when the lock is lost or released
	lose   context.CancelCauseFunc
	group  sync.WaitGroup
	writes atomic.Int64

	mu      sync.Mutex
	own     Holder
	renewed time.Time // time of the last renewal; zero: the server has not stored the lock
	primary string    // the server to which client is connected, if the primary may change
	warned  bool      // the user has been warned that the lock is not stored
	warning string    // the last such warning
}

// Take acquires a lock and renews it until Release. If another program holds
// the lock, Take waits until the lock expires or is renewed. If it expires, the
// result dead describes the other program and the slots it was moving. If it is
// renewed, the other program is still running, and Take returns a Busy error.
//
// If the server cannot store the lock, Take warns the user and returns without
// an error. The process continues to try to store the lock. If no command fails
// and yet the lock is not there, the error wraps ErrNotReadBack.
func Take(ctx context.Context, access targets.Access, o Options) (l *Lock, dead Holder, err error) {
	o.Key, o.What = cmp.Or(o.Key, LockKey), cmp.Or(o.What, "moves slots of this cluster")
	l = &Lock{o: o, begun: time.Now(), own: o.Own, access: access, client: connect(access), ended: make(chan struct{})}
	if dead, err = l.take(ctx); err != nil {
		return nil, dead, errors.Join(err, l.client.Close())
	}
	l.alive, l.lose = context.WithCancelCause(context.WithoutCancel(ctx))
	l.group.Go(l.keep)
	return l, dead, nil
}

// Under returns a context that ends with ctx, or when the lock is lost. The
// caller must then stop its work. If the lock was lost, the context's cause
// wraps ErrLockLost.
func (l *Lock) Under(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	forget := context.AfterFunc(l.alive, func() { cancel(context.Cause(l.alive)) })
	return ctx, func() {
		forget()
		cancel(nil)
	}
}

// Lost returns the reason why the lock was lost, or nil.
func (l *Lock) Lost() error { return context.Cause(l.alive) }

// Stored reports whether the lock's own value was read back from the server.
func (l *Lock) Stored() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.renewed.IsZero()
}

// Warning returns the last warning that the work went on without the lock, or "". l may be nil.
func (l *Lock) Warning() string {
	if l == nil {
		return ""
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.warning
}

// What a server counts when it renews a lock: EVAL, and its GET, DEL, SET and GET.
const (
	CommandsPerLockWrite = 5
	HitsPerLockWrite     = 2
)

// Writes returns how often the server has stored the lock, which may be nil.
func (l *Lock) Writes() int64 {
	if l == nil {
		return 0
	}
	return l.writes.Load()
}

// Busy is the error returned when another program holds the lock.
type Busy struct {
	Holder
	What string // description of the other program's work
}

func (b Busy) Error() string {
	return fmt.Sprintf("%s %s since %s: wait until that is over", b.By, b.What, b.Since)
}

// take waits until this process has the lock. It returns a Busy error if
// another program renews the lock in the meantime.
func (l *Lock) take(ctx context.Context) (dead Holder, err error) {
	for left := time.Duration(-1); ; {
		other, err := l.set(ctx, func(*Holder) {})
		switch {
		case ctx.Err() != nil:
			return dead, context.Cause(ctx)
		case errors.Is(err, errNoReply):
			if err := await.Pause(ctx, lockPoll); err != nil {
				return dead, err
			}
			continue
		case other == nil:
			return dead, err
		}
		dead = *other
		millis, err := l.client.Do(ctx, "PTTL", l.o.Key).Int64()
		life := time.Duration(millis) * time.Millisecond
		switch {
		case err != nil:
			return dead, fmt.Errorf("the lock %s: %w", l.o.Key, err)
		case millis == -1: // PTTL returns -1 for a key that never expires
			return dead, l.foreign("a lock that never expires, set by " + dead.By)
		case left >= 0 && life > left:
			return dead, Busy{dead, l.o.What}
		case left < 0:
			l.o.Say(fmt.Sprintf("%s %s: waiting up to %.0f s to see whether it still runs", dead.By, l.o.What, life.Seconds()))
		}
		left = max(0, life)
		if err := await.Pause(ctx, lockPoll); err != nil {
			return dead, err
		}
	}
}

// foreign returns the error for a key that is not a lock. The argument
// describes the key's value.
func (l *Lock) foreign(what string) error {
	return fmt.Errorf("the key %s, which serves as the lock, holds %s: if nobody needs it, remove it: redis-cli -c DEL '%s'", l.o.Key, what, l.o.Key)
}

// keep renews the lock regularly until Release, or until the lock is lost.
func (l *Lock) keep() {
	tick := time.NewTicker(lockRenew)
	defer tick.Stop()
	for {
		select {
		case <-l.ended:
			return
		case <-tick.C:
		}
		if err := l.Note(l.alive, func(*Holder) {}); err != nil {
			l.lose(err)
			return
		}
	}
}

// Note changes the lock's value and renews the lock. If it returns an error,
// the lock is lost, and the error wraps ErrLockLost.
func (l *Lock) Note(ctx context.Context, change func(*Holder)) error {
	other, err := l.set(ctx, change)
	if other != nil {
		err = Busy{*other, l.o.What}
	}
	if err != nil && !errors.Is(err, errNoReply) {
		return fmt.Errorf("%w: %w", ErrLockLost, err)
	}
	return nil
}

// errNoReply means that the server does not answer now, but may store the lock
// later.
var errNoReply = errors.New("the server that stores the lock does not answer")

// set writes the lock. If another program holds it, set returns that program.
// If the server cannot store the lock, set warns the user and returns no error.
// The next call tries again.
func (l *Lock) set(ctx context.Context, change func(*Holder)) (other *Holder, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	asked := time.Now()
	if !l.renewed.IsZero() && asked.Sub(l.renewed) > lockTTL {
		return nil, fmt.Errorf("it has expired, because it was not renewed for %s", lockTTL)
	}
	change(&l.own)
	l.followPrimary()
	asking, cancel := context.WithTimeout(ctx, lockRenew)
	defer cancel()
	value := string(Marshal(l.own))
	text, err := l.write(asking, value)
	silent := err != nil && !nodes.IsErrorReply(err)
	if silent && l.access.Cluster && len(l.access.Addrs) > 1 { // a replica may have taken over, which the other primaries know
		l.reconnect()
	}
	switch {
	case errors.Is(err, ErrNotReadBack):
		return nil, fmt.Errorf("the lock %s got no error, but %w, so it cannot show that nobody else %s: check any proxy before the servers", l.o.Key, err, l.o.What)
	case err != nil && strings.Contains(err.Error(), "WRONGTYPE"):
		return nil, l.foreign("something else")
	case silent && !l.renewed.IsZero() && asked.Sub(l.renewed) > lockTTL-lockMargin:
		return nil, fmt.Errorf("it could not be renewed: %w", err)
	case silent && (!l.renewed.IsZero() || time.Since(l.begun) < silenceLimit):
		return nil, errNoReply
	case err != nil:
		l.renewed = time.Time{}
		if !l.warned && ctx.Err() == nil {
			l.warning = fmt.Sprintf("the lock %s cannot be stored (%v): going on without it, so make sure that nobody else %s", l.o.Key, err, l.o.What)
			l.o.Say(l.warning)
			l.warned = true
		}
		return nil, nil
	case text == value:
		l.renewed, l.warned = asked, false
		l.writes.Add(1)
		return nil, nil
	}
	other = &Holder{}
	if err := json.Unmarshal([]byte(text), other); err != nil || other.Run == "" {
		return nil, l.foreign("something else")
	}
	return other, nil
}

// followPrimary replaces connections that lead to a former primary. The caller holds l.mu.
func (l *Lock) followPrimary() {
	if l.access.Primary == nil || l.access.Primary() == l.primary {
		return
	}
	l.primary = l.access.Primary()
	l.reconnect()
}

// reconnect replaces the client, and with it the slot map. The caller holds l.mu.
func (l *Lock) reconnect() {
	_ = l.client.Close()
	l.client = connect(l.access)
}

// ErrNotReadBack means that no command has failed, and yet the key does not have the lock's value.
var ErrNotReadBack = errors.New("its value could not be read back")

// maxLockTries limits the attempts without a script. The key may expire between two commands.
const maxLockTries = 3

// write stores a value as the lock, unless another program holds it. It returns what it has
// then read from the key. A nil reply proves nothing: a proxy or a client library may give it
// for a command that no server has run.
func (l *Lock) write(ctx context.Context, value string) (held string, err error) {
	own, before := valuePrefix(l.own.Run), valuePrefix(l.o.Before)
	held, err = l.client.Do(ctx, "EVAL", setLock, 1, l.o.Key, own, before, value, lockTTL.Milliseconds()).Text()
	if !nodes.IsErrorReply(err) {
		return held, err
	}
	// The ACL user may be allowed to set keys but not to run scripts.
	condition := "NX"
	for range maxLockTries {
		err := l.client.Do(ctx, "SET", l.o.Key, value, "PX", lockTTL.Milliseconds(), condition).Err()
		if err != nil && !errors.Is(err, redisclient.ErrNil) {
			return "", err
		}
		renewed := err == nil
		switch held, err = l.client.Do(ctx, "GET", l.o.Key).Text(); {
		case errors.Is(err, redisclient.ErrNil):
			condition = "NX"
		case nodes.IsErrorReply(err) && renewed && condition == "NX": // without GET, it could not be removed later
			_ = l.deleteKey(ctx) // otherwise it expires
			return "", err
		case err != nil, renewed && held == value:
			return held, err
		case strings.HasPrefix(held, own) || strings.HasPrefix(held, before):
			condition = "XX"
		default:
			return held, nil
		}
	}
	return "", ErrNotReadBack
}

// remove deletes the lock if it belongs to this run.
func (l *Lock) remove(ctx context.Context) error {
	own := valuePrefix(l.own.Run)
	if l.client.Do(ctx, "EVAL", removeLock, 1, l.o.Key, own).Err() == nil {
		return nil
	}
	text, err := l.client.Do(ctx, "GET", l.o.Key).Text()
	if err == nil && strings.HasPrefix(text, own) {
		err = l.deleteKey(ctx)
	}
	if err != nil && !errors.Is(err, redisclient.ErrNil) {
		return fmt.Errorf("remove the lock %s, which expires by itself: %w", l.o.Key, err)
	}
	return nil
}

// deleteKey deletes the key of the lock, whoever holds it. The ACL may allow only UNLINK.
func (l *Lock) deleteKey(ctx context.Context) error {
	if l.client.Do(ctx, "DEL", l.o.Key).Err() == nil {
		return nil
	}
	return l.client.Do(ctx, "UNLINK", l.o.Key).Err()
}

// Release stops renewing the lock. If closed is true, meaning that no slot is
// half moved, it also deletes the key. Otherwise the key describes the
// half-moved slots until it expires.
func (l *Lock) Release(ctx context.Context, closed bool) error {
	close(l.ended)
	l.group.Wait()
	l.lose(nil)
	l.mu.Lock()
	defer l.mu.Unlock()
	var err error
	if closed && !l.renewed.IsZero() {
		l.followPrimary()
		err = l.remove(ctx)
	}
	return errors.Join(err, l.client.Close())
}

// Limits for requests to the server that stores the lock.
const (
	dialTimeout = 2 * time.Second
	callTimeout = 3 * time.Second
	poolSize    = 2
)

// connect returns a client that finds the server of a key even after its slot
// has moved.
func connect(access targets.Access) redisclient.Client {
	options := redisclient.Options{
		Connection:  access.Connection(),
		Connections: poolSize,
		DialTimeout: dialTimeout,
		Timeout:     callTimeout,
		Retries:     true,
		Reach: func(addr string) string {
			if access.Primary != nil {
				addr = access.Primary()
			}
			return access.Dial(addr)
		},
	}
	if access.Cluster {
		return redisclient.NewRouted(options, access.Addrs)
	}
	if len(access.Addrs) > 0 {
		options.Addr = access.Addrs[0]
	}
	return redisclient.New(options)
}
