package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/cleanup"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/shell"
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
	sentinels []*inspect.Sentinel
}

// follow starts polling the Sentinels that the URL names. Call stop and close at
// the end.
func (a address) follow(servers *nodes.Nodes, options AttachOptions) *watch {
	logins := options.Credentials.SentinelLogins(a.sentinels, a.url.Connection(options.TLS))
	w := &watch{master: a.sentinels.Master, tracker: newTracker(servers)}
	for _, host := range a.url.Hosts {
		w.sentinels = append(w.sentinels, inspect.NewSentinel(host.Addr(), logins))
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
		answer, err := sentinel.Do(ctx, args...)
		cancel()
		if err == nil {
			return answer, nil
		}
		errs = append(errs, err)
	}
	return nil, errors.Join(errs...)
}

// SentinelFailover makes the Sentinels choose a new primary, and returns when that
// server reports itself as the primary. The old one still accepts writes then, which it
// loses when the Sentinels make it a replica; see CheckOnePrimary.
//
// The Sentinels refuse while no replica is suitable, for example just after a failover, so
// the order is repeated. permit is called before each one, and its error ends the attempts.
// An order cannot be taken back, so only a second interruption ends the wait for its outcome.
func (c *cluster) SentinelFailover(ctx context.Context, permit func(context.Context) error) error {
	w := c.watch
	if w == nil {
		return errNoSentinels
	}
	from := w.primary()
	what := fmt.Sprintf("failover of %s from %s by its Sentinels", w.master, from)
	following, endFollowing := cleanup.Within(ctx, failoverLimit)
	defer endFollowing()
	ordering, endOrdering := context.WithTimeout(ctx, failoverLimit)
	defer endOrdering()
	var forbidden error
	err := until(ordering, what, func(ctx context.Context) error {
		// An earlier SENTINEL FAILOVER may have succeeded even if its reply was lost.
		if err := w.refresh(ctx); err != nil || w.primary() != from {
			return err
		}
		if err := w.checkReplicas(ctx, from); err != nil {
			return err
		}
		if forbidden = cmp.Or(permit(ctx), context.Cause(ctx)); forbidden != nil {
			return nil
		}
		_, err := w.ask(following, "SENTINEL", "FAILOVER", w.master)
		if err != nil && !strings.Contains(err.Error(), "INPROG") {
			return err
		}
		return nil
	})
	if err := cmp.Or(forbidden, err); err != nil {
		return err
	}
	return until(following, what, func(ctx context.Context) error {
		if err := w.refresh(ctx); err != nil {
			return err
		}
		if to := w.primary(); to != from {
			return w.checkRole(ctx, to, true)
		}
		return errors.New("the Sentinels have not promoted a new primary yet")
	})
}

// SentinelFailoverLine returns a command line that orders a failover, or "" if there are no
// Sentinels. It has no password, which redis-cli reads from its environment.
func (c *cluster) SentinelFailoverLine() string {
	if c.watch == nil {
		return ""
	}
	first := c.watch.sentinels[0].Options()
	return failoverLine(slot.NodeAt(first.Addr), nodes.Options{Username: first.Username, TLS: first.TLS}, c.watch.master)
}

func failoverLine(sentinel slot.Node, access nodes.Options, master string) string {
	words := []string{"redis-cli", "-h", sentinel.Host, "-p", strconv.Itoa(sentinel.Port)}
	if access.TLS != nil {
		words = append(words, "--tls")
	}
	if access.Username != "" {
		words = append(words, "--user", access.Username)
	}
	return shell.Join(append(words, "SENTINEL", "FAILOVER", master))
}

var errNoSentinels = fmt.Errorf("the system has no Sentinels: %w", targets.ErrUnsupported)

// CheckOnePrimary returns an error unless the server that the Sentinels name says that it
// is a primary, and each earlier primary says that it is none.
func (c *cluster) CheckOnePrimary(ctx context.Context) error {
	w := c.watch
	if w == nil {
		return errNoSentinels
	}
	if err := w.refresh(ctx); err != nil {
		return err
	}
	primary := w.primary()
	for _, server := range w.servers.List() {
		if err := w.checkRole(ctx, server.Addr(), server.Addr() == primary); err != nil {
			return err
		}
	}
	return nil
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

// checkRole returns an error if a server does not yet report the role that the Sentinels give it.
func (w *watch) checkRole(ctx context.Context, addr string, wantPrimary bool) error {
	at, err := w.index(addr)
	if err != nil {
		return err
	}
	info, err := w.servers.Info(ctx, at)
	if err != nil {
		return err
	}
	primary, err := w.servers.IsPrimary(ctx, at, info).Get()
	switch {
	case err != nil || primary == wantPrimary:
		return err
	case primary:
		return fmt.Errorf("%s is still a primary", addr)
	}
	return fmt.Errorf("%s is not a primary yet", addr)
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
	return errors.Join(lists.Map(w.sentinels, (*inspect.Sentinel).Close)...)
}
