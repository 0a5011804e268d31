package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// Intervals and limits for following Sentinels.
const (
	watchEvery = 100 * time.Millisecond // how often the Sentinels are polled for the primary's address
	watchLimit = time.Second            // longest wait for one reply

	maxBehindBytes = 64 << 10 // a replica counts as up to date if it is at most this far behind its primary, which is normal under load
)

// watch asks Sentinels which server they have chosen as the primary.
type watch struct {
	*tracker
	master    string
	sentinels []*nodes.Nodes
}

// sentinelAccess returns the options for the Sentinels, given those for the servers.
func (a address) sentinelAccess(servers nodes.Options) nodes.Options {
	return nodes.Options{Username: a.sentinels.Username, Password: a.sentinels.Password, TLS: servers.TLS}
}

// follow starts polling the Sentinels that the URL names. Call stop and close at
// the end.
func (a address) follow(servers *nodes.Nodes, access nodes.Options) *watch {
	access = a.sentinelAccess(access)
	w := &watch{master: a.sentinels.Master, tracker: newTracker(servers)}
	for _, host := range a.url.Hosts {
		w.sentinels = append(w.sentinels, nodes.New(access, []slot.Node{host}))
	}
	w.poll(watchEvery, w.refresh)
	return w
}

// refresh asks the Sentinels once for the primary, and records the switch if
// the primary has changed.
func (w *watch) refresh(ctx context.Context) error {
	answer, err := w.ask(ctx, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", w.master)
	if err != nil {
		return err
	}
	node, err := inspect.ParseSentinelAddr(answer)
	if err != nil {
		return err
	}
	w.appoint(node, targets.Switch{})
	return nil
}

// ask sends a command to the Sentinels, one after the other, until one answers.
func (w *watch) ask(ctx context.Context, args ...any) (any, error) {
	var errs []error
	for _, sentinel := range w.sentinels {
		ctx, cancel := context.WithTimeout(ctx, watchLimit)
		answer, err := sentinel.Do(ctx, 0, args...)
		cancel()
		if err == nil {
			return answer, nil
		}
		errs = append(errs, err)
	}
	return nil, errors.Join(errs...)
}

// failover makes the Sentinels choose a new primary, and returns when that
// server reports itself as the primary. The Sentinels refuse while no replica
// is suitable, for example just after a failover; in that case it retries.
func (w *watch) failover(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, failoverLimit)
	defer cancel()
	from, ordered := w.primary(), false
	return until(ctx, fmt.Sprintf("failover of %s from %s by its Sentinels", w.master, from), func(ctx context.Context) error {
		if err := w.refresh(ctx); err != nil {
			return err
		}
		if to := w.primary(); to != from { // an earlier SENTINEL FAILOVER may have succeeded even if its reply was lost
			return w.checkPrimary(ctx, to)
		}
		if !ordered {
			if err := w.checkReplicas(ctx, from); err != nil {
				return err
			}
			_, err := w.ask(ctx, "SENTINEL", "FAILOVER", w.master)
			if err != nil && !strings.Contains(err.Error(), "INPROG") {
				return err
			}
			ordered = true
		}
		return errors.New("the Sentinels have not promoted a new primary yet")
	})
}

// checkReplicas returns an error if the primary has no up-to-date replica. The
// Sentinels could then promote a lagging replica, and recent writes would be
// lost.
func (w *watch) checkReplicas(ctx context.Context, addr string) error {
	at, err := w.index(addr)
	if err != nil {
		return err
	}
	lags, err := w.servers.ReplicaLags(ctx, at).Get()
	if err == nil && (len(lags) == 0 || slices.Min(lags) > maxBehindBytes) {
		err = fmt.Errorf("%s has no replica that is up to date", addr)
	}
	return err
}

// checkPrimary returns an error if the new primary does not yet report itself
// as a primary.
func (w *watch) checkPrimary(ctx context.Context, addr string) error {
	at, err := w.index(addr)
	if err != nil {
		return err
	}
	info, err := w.servers.Info(ctx, at)
	if err != nil {
		return err
	}
	primary, err := w.servers.IsPrimary(ctx, at, info).Get()
	if err == nil && !primary {
		err = fmt.Errorf("%s is not a primary yet", addr)
	}
	return err
}

// index returns the index of the server at an address.
func (w *watch) index(addr string) (int, error) {
	at := slices.IndexFunc(w.servers.List(), func(node slot.Node) bool { return node.Addr() == addr })
	if at < 0 {
		return 0, fmt.Errorf("%s is not known", addr)
	}
	return at, nil
}

// close closes the connections to the Sentinels.
func (w *watch) close() error {
	return errors.Join(lists.Map(w.sentinels, (*nodes.Nodes).Close)...)
}
