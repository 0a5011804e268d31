// A managed service fails over by pointing the name of its endpoint at the promoted replica.
// But a name may also come to lead to an unrelated server, where a run must neither write
// nor delete. So no connection resolves the name itself. All go to the address that it had
// at first, until the server at a new address has proved to be the promoted replica.

package redis

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// historyEvery is the interval at which the primary's replication id is read. It changes when
// the first replica connects.
const historyEvery = 2 * time.Second

// lookup returns the addresses of a node's host name.
func (o AttachOptions) lookup(ctx context.Context, named slot.Node) ([]slot.Node, error) {
	resolve := o.Resolve
	if resolve == nil {
		resolve = net.DefaultResolver.LookupNetIP
	}
	ctx, cancel := context.WithTimeout(ctx, nodes.CallTimeout)
	defer cancel()
	ips, err := resolve(ctx, "ip", named.Host)
	return lists.Map(ips, func(ip netip.Addr) slot.Node { return slot.Node{Host: ip.Unmap().String(), Port: named.Port} }), err
}

// pin returns a value for nodes.Options.Reach that leads a host name to one of its present
// addresses. It returns nil if the node has no name that could change, or cannot be reached.
func (o AttachOptions) pin(ctx context.Context, named slot.Node) func(string) string {
	if _, err := netip.ParseAddr(named.Host); err == nil || slot.IsSocket(named.Host) || named.Host == "localhost" {
		return nil
	}
	found, _ := o.lookup(ctx, named) // the first command reports the error
	pinned := firstAccepting(ctx, found)
	if pinned == "" {
		return nil
	}
	return func(addr string) string {
		if addr == named.Addr() {
			return pinned
		}
		return addr
	}
}

// firstAccepting returns the address of the server that accepts a connection first, or "".
// A single server is not tried.
func firstAccepting(ctx context.Context, servers []slot.Node) (first string) {
	if len(servers) == 1 {
		return servers[0].Addr()
	}
	ctx, cancel := context.WithTimeout(ctx, nodes.CallTimeout)
	defer cancel()
	accepted := make(chan string)
	for _, server := range servers {
		go func() {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", server.Addr())
			if err != nil {
				accepted <- ""
				return
			}
			_ = conn.Close()
			accepted <- server.Addr()
		}()
	}
	for range servers {
		if addr := <-accepted; first == "" && addr != "" {
			first = addr
			cancel()
		}
	}
	return first
}

// history holds the replication ids that the target has had as a primary, each with the
// offset at which it was first seen.
type history map[string]int64

// learn adds the replication id in a primary's INFO.
func (h history) learn(info serverinfo.Info) {
	id := info["master_replid"]
	offset, err := info.Number("master_repl_offset").Get()
	if _, seen := h[id]; !seen && err == nil && info["role"] == "master" && strings.Trim(id, "0") != "" {
		h[id] = offset
	}
}

// checkPromoted returns an error unless INFO is that of a replica of the target which has
// been promoted since the history began. Such a server has a new replication id, and reports
// the old one with the offset at which it left it. Equal ids prove nothing, since a service
// may report the same id for all its servers.
func (h history) checkPromoted(info serverinfo.Info) error {
	since, descends := h[info["master_replid2"]]
	leftAt, unknown := info.Number("second_repl_offset").Get()
	switch {
	case info["role"] == "slave":
		return errors.New("it is a replica")
	case info["role"] != "master" || unknown != nil:
		return errors.New("its INFO does not say whose replica it was")
	case !descends || info["master_replid"] == info["master_replid2"]:
		return errors.New("its replication id does not descend from the old primary's")
	case leftAt <= since: // leftAt is the offset of the first byte that it did not copy
		return errors.New("it stopped copying the old primary before the run began")
	}
	return nil
}

// nameWatch follows the host name of a standalone target. Only refresh uses its fields.
type nameWatch struct {
	*tracker
	options   AttachOptions
	named     slot.Node
	history   history
	runID     string // of the primary; "" if unknown
	learnedAt time.Time
	changedAt time.Time // since when the name has not led to the primary; zero: it does
}

// followName starts to follow the name of a server that Connect has pinned.
func followName(servers *nodes.Nodes, options AttachOptions) *tracker {
	w := newNameWatch(servers, options)
	w.poll(targets.ResolveEvery, w.refresh)
	return w.tracker
}

func newNameWatch(servers *nodes.Nodes, options AttachOptions) *nameWatch {
	w := &nameWatch{tracker: newTracker(servers), options: options, named: servers.List()[0], history: history{}}
	w.learn(context.Background())
	w.runID = w.runIDOf(context.Background(), w.named)
	return w
}

// learn adds the primary's replication id to the history. It reports whether the server
// still answers in the role that it had.
func (w *nameWatch) learn(ctx context.Context) (serves bool) {
	ctx, cancel := context.WithTimeout(ctx, watchLimit)
	defer cancel()
	w.learnedAt = time.Now()
	info, err := w.servers.Info(ctx, w.servers.Alone(), "replication")
	if err != nil {
		return nodes.IsErrorReply(err)
	}
	w.history.learn(info)
	if w.servers.Front() != nil { // nothing was sent, and a proxy need not know PING
		_, err := w.servers.Do(ctx, w.servers.Alone(), "EXISTS", "slotbench:0")
		return err == nil || nodes.IsErrorReply(err)
	}
	return len(w.history) == 0 || info["role"] == "master"
}

// refresh resolves the name once, and follows it if it leads to the promoted replica.
func (w *nameWatch) refresh(ctx context.Context) error {
	found, err := w.options.lookup(ctx, w.named)
	if err != nil || len(found) == 0 {
		return err
	}
	reach := w.servers.Access().Dial
	if slices.ContainsFunc(found, func(n slot.Node) bool { return n.Addr() == reach(w.primary()) }) {
		w.changedAt = time.Time{}
		w.setRefused(nil)
		if w.servers.Front() == nil && time.Since(w.learnedAt) >= historyEvery {
			w.learn(ctx)
		}
		return nil
	}
	if w.changedAt.IsZero() {
		w.changedAt = time.Now()
	}
	change := targets.Switch{Name: w.named.Host, NameChanged: w.changedAt}
	for i, server := range found {
		if server.Addr() == reach(w.named.Addr()) {
			server = w.named // the first primary keeps its name
			found[i] = server
		}
		if err = w.checkPromoted(ctx, server); err == nil {
			w.follow(ctx, server, change)
			return nil
		}
		change.To = server.Addr()
	}
	// The name of a load balancer changes all the time, and its old addresses keep working.
	if time.Since(w.learnedAt) >= targets.ResolveEvery && !w.learn(ctx) && ctx.Err() == nil {
		for _, server := range found {
			if w.runID != "" && w.runIDOf(ctx, server) == w.runID { // the same process at a new address
				w.follow(ctx, server, change)
				return nil
			}
		}
		change.At = w.changedAt
		change.From = w.primary()
		change.Refused = err.Error()
		w.setRefused(&change)
	}
	return err
}

// follow makes the server at a new address of the name the primary.
func (w *nameWatch) follow(ctx context.Context, server slot.Node, change targets.Switch) {
	w.appoint(server, change)
	w.changedAt = time.Time{}
	w.learn(ctx)
	w.runID = w.runIDOf(ctx, server)
}

// runIDOf returns the run_id of a server, or "".
func (w *nameWatch) runIDOf(ctx context.Context, server slot.Node) string {
	if w.servers.Front() != nil { // any server may answer
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, watchLimit)
	defer cancel()
	one := w.servers.Beside(server)
	defer one.Close()
	info, _ := one.Info(ctx, 0, "server") // without a reply, the id is unknown
	return info["run_id"]
}

// checkPromoted returns an error unless a server is the target's promoted replica.
func (w *nameWatch) checkPromoted(ctx context.Context, server slot.Node) error {
	if len(w.history) == 0 {
		return errors.New("the old primary did not report its replication id (INFO replication)")
	}
	ctx, cancel := context.WithTimeout(ctx, watchLimit)
	defer cancel()
	one := w.servers.Beside(server)
	defer one.Close()
	info, err := one.Info(ctx, 0, "replication")
	if err != nil {
		return fmt.Errorf("it cannot be asked: %w", err)
	}
	return w.history.checkPromoted(info)
}
