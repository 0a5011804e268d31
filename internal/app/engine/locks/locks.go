// Package locks holds the locks of one run, so that other programs do not change
// an attached target meanwhile.
package locks

import (
	"context"
	"errors"
	"fmt"

	"slotbench/internal/app"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/cleanup"
	"slotbench/internal/base/notice"
	"slotbench/targets/admin"
)

var lockNotStored = notice.DefineProminent("lock_not_stored")

// Locks holds the locks that a run takes on an attached target.
type Locks struct {
	take Taker        // nil: the run takes no locks
	tell func(string) // says that the run waits for a lock

	reshapes  bool        // the run has asked for the lock on the cluster
	cluster   *admin.Lock // nil if the run neither moves slots nor changes a primary
	prefix    *admin.Lock // nil if no other run could mistake this run's keys for its own
	prefixKey string
	borrowed  bool // prefix is held and released by somebody else
}

// Taker takes one lock on a target.
type Taker func(ctx context.Context, o admin.Options) (*admin.Lock, error)

// New returns the locks of a run, none of them taken. If take is nil, the target
// needs no locks, and all methods do nothing.
func New(take Taker, tell func(string)) *Locks { return &Locks{take: take, tell: tell} }

// TakeCluster takes the lock that keeps other programs from moving slots or
// changing primaries. The run takes this lock before it reads the owners of the
// slots, and holds it until all changes are undone.
func (l *Locks) TakeCluster(ctx context.Context) (err error) {
	l.reshapes = true
	l.cluster, err = l.lock(ctx, admin.Options{})
	return err
}

// TakePrefix takes the lock that keeps other runs from writing and removing keys
// under this run's prefix.
func (l *Locks) TakePrefix(ctx context.Context, prefix string) (err error) {
	options := admin.PrefixLock(prefix)
	l.prefixKey = options.Key
	l.prefix, err = l.lock(ctx, options)
	return err
}

// BorrowPrefix counts the owner's lock on a prefix among the run's, but Release leaves it.
func (l *Locks) BorrowPrefix(owner *Locks) {
	l.prefix = owner.prefix
	l.prefixKey = owner.prefixKey
	l.borrowed = true
}

func (l *Locks) lock(ctx context.Context, o admin.Options) (*admin.Lock, error) {
	if l.take == nil {
		return nil, nil
	}
	o.Own = admin.NewHolder("loadgen run")
	o.Say = l.tell
	lock, err := l.take(ctx, o)
	if errors.As(err, new(admin.Busy)) || errors.Is(err, admin.ErrNotReadBack) {
		return nil, app.Usage(err)
	}
	return lock, err
}

// Keys returns the keys on the target that hold the locks.
func (l *Locks) Keys() (keys []string) {
	if l.cluster != nil && l.cluster.Stored() {
		keys = append(keys, admin.LockKey)
	}
	if l.prefix != nil && l.prefix.Stored() {
		keys = append(keys, l.prefixKey)
	}
	return keys
}

// Notices returns a warning for each lock that a server has refused. Call it before Release.
func (l *Locks) Notices() (notices notice.List) {
	for _, lock := range []*admin.Lock{l.cluster, l.prefix} {
		if text := lock.Warning(); text != "" {
			notices.Add(lockNotStored.New(text))
		}
	}
	return notices
}

// Writes returns how often the locks have been stored or renewed.
func (l *Locks) Writes() int64 { return l.cluster.Writes() + l.prefix.Writes() }

// Under returns a context that ends when the run loses its lock on the cluster,
// because other programs may then move slots. If the run has no lock, the
// context ends only when ctx does.
func (l *Locks) Under(ctx context.Context) (_ context.Context, stop func()) {
	if l.cluster == nil {
		return context.WithCancel(ctx)
	}
	return l.cluster.Under(ctx)
}

// Explain returns err. If ctx ended because the run lost its lock, the
// returned error says so as well.
func Explain(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); err != nil && errors.Is(cause, admin.ErrLockLost) {
		return fmt.Errorf("%w: %w", cause, err)
	}
	return err
}

// Lost returns the reason why the run has lost its lock on the cluster, or nil.
func (l *Locks) Lost() error {
	if l.cluster == nil {
		return nil
	}
	return l.cluster.Lost()
}

// Renew takes the lock on the cluster again, if the run has lost it.
func (l *Locks) Renew(ctx context.Context) error {
	if !l.reshapes || l.cluster != nil && l.cluster.Lost() == nil {
		return nil
	}
	if l.cluster != nil {
		_ = l.cluster.Release(ctx, false) // another program holds the lock now
	}
	return l.TakeCluster(ctx)
}

// Release releases the locks, even after an interruption.
func (l *Locks) Release(ctx context.Context) {
	ctx, cancel := cleanup.Within(ctx, targetstate.StatsTimeout)
	defer cancel()
	if l.borrowed {
		l.prefix = nil
	}
	for _, lock := range []*admin.Lock{l.cluster, l.prefix} {
		if lock != nil {
			_ = lock.Release(ctx, true) // if the release fails, the lock expires by itself
		}
	}
	l.cluster = nil
	l.prefix = nil
}
