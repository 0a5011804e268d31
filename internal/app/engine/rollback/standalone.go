// Another server may come to answer for a standalone target, behind a proxy, a virtual IP
// address or a host name. So the Tracker identifies the server before the run, before the
// clean-up, and after it.

package rollback

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"

	"slotbench/internal/base/cleanup"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// identify returns the identity of an attached standalone server, or nil.
func (k *Tracker) identify(ctx context.Context) *targets.Identity {
	cluster, ok := k.target.Cluster.(targets.Identifier)
	if !ok || !k.target.Attached() {
		return nil
	}
	ctx, cancel := cleanup.Within(ctx, askLimit)
	defer cancel()
	id, err := cluster.Identify(ctx)
	if errors.Is(err, errors.ErrUnsupported) || err != nil && k.server != nil {
		return nil
	}
	return &id // before the run, the address alone is worth logging
}

// logServer records the server that holds the run's changes.
func (k *Tracker) logServer(id *targets.Identity) {
	k.server = id
	if id != nil {
		k.pending.Undo.Standalone(id)
	}
}

// currentServer returns the server that answers now, and its relation to the logged one.
func (k *Tracker) currentServer(ctx context.Context) (*targets.Identity, targets.Kinship) {
	if k.server == nil {
		return nil, targets.SameServer
	}
	now := k.identify(ctx)
	if now == nil {
		return nil, targets.SameServer
	}
	kinship := now.KinshipTo(*k.server)
	followedName := now.Addr != k.server.Addr // the target follows a name only to a promoted replica
	if kinship == targets.OtherServer && (followedName || k.isFormerReplica(ctx, now)) {
		kinship = targets.ReplicaServer
	}
	return now, kinship
}

// isFormerReplica reports whether a primary also answers at the address of one of the logged server's
// replicas. A promoted Dragonfly forgets its old replication id, so nothing else shows where it came from.
func (k *Tracker) isFormerReplica(ctx context.Context, primary *targets.Identity) bool {
	cluster, can := k.target.Cluster.(nodes.RollCaller)
	replicas := lists.Where(k.server.Replicas, func(replica slot.Node) bool { return replica.Addr() != primary.Addr })
	if !can || len(replicas) == 0 {
		return false
	}
	ctx, cancel := cleanup.Within(ctx, askLimit)
	defer cancel()
	return slices.ContainsFunc(cluster.RollCall(ctx, replicas...), func(m nodes.Member) bool {
		wasReplica := slices.ContainsFunc(replicas, func(replica slot.Node) bool { return m.HasAddr(replica.Addr()) })
		return wasReplica && slices.Contains(primary.ReplicationIDs, m.ReplicationID)
	})
}

// CheckServer reports a change of the server since the run began. It returns false if an
// unrelated server answers, on which nothing may be rolled back. readBack is nil if no key was read back.
func (k *Tracker) CheckServer(ctx context.Context, wrote bool, readBack *results.Integrity) (ours bool) {
	now, kinship := k.currentServer(ctx)
	switch {
	case now == nil:
		return true
	case kinship == targets.SameServer:
	case kinship == targets.OtherServer:
		k.reportOtherServer(now, wrote)
		return false
	case now.Addr != k.server.Addr: // the report describes this failover
		if k.forgetKeys != nil {
			k.report.Notices.Addf(keysOnOldPrimary, "the clean-up ran only on the new primary %s: if %s is still a primary, it keeps the run's keys; to remove them:\n  %s",
				now.Addr, k.server.Addr, k.removalAt(k.server.Addr))
		}
	case kinship == targets.RestartedServer:
		k.reportChange(serverRestarted, fmt.Sprintf("the server at %s was restarted or replaced during the run", now.Addr), readBack)
	default:
		change := fmt.Sprintf("another server took over at %s during the run, as in a failover, and the clean-up does not reach the old one", now.Addr)
		k.reportChange(serverFailedOver, change, readBack)
	}
	k.logServer(now)
	return true
}

// reportChange reports that another process answers. That alone loses nothing, so it is a warning of
// lost data only if the read-back has found some, or if there was none.
func (k *Tracker) reportChange(ofLoss notice.Kind, change string, readBack *results.Integrity) {
	const counters = "the server's counters are those of two processes"
	switch {
	case readBack == nil || readBack.Keys == 0:
		k.report.Notices.Addf(ofLoss, "%s: no key was read back, so writes may have been lost without an error; %s", change, counters)
	case readBack.Lost > 0:
		k.report.Notices.Addf(ofLoss, "%s: %s lost an acknowledged write; %s", change, human.Counted(readBack.Lost, "key"), counters)
	default:
		k.report.Notices.Addf(serverChanged, "%s: the read-back found no lost write; %s", change, counters)
	}
}

// reportOtherServer reports that an unrelated server has taken the address of the run's.
func (k *Tracker) reportOtherServer(now *targets.Identity, wrote bool) {
	text := fmt.Sprintf("another server took over at %s during the run, and its replication ids do not show it to be a replica of the first", now.Addr)
	if !wrote {
		k.report.Notices.Addf(serversMixed, "%s: the results mix two servers", text)
		return
	}
	first := "the first server"
	if k.server.RunID != "" {
		first += " (run_id " + k.server.RunID + ")"
	}
	k.harmf("%s: the run may have written or overwritten keys under %q there, and its keys remain on %s; "+
		"nothing was removed from either", text, k.prefix, first)
	if k.forgetKeys != nil {
		k.forgetKeys()
		k.forgetKeys = k.pending.add(fmt.Sprintf("keys under the prefix %q remain on two servers that answered at %s; "+
			"to remove all keys with that prefix from one, put its own address in place of HOST:PORT:\n  %s", k.prefix, now.Addr, k.removalAt("HOST:PORT")))
	}
}

// checkServerAfterRemoval warns if the server changed while keys were removed. A replica
// may have missed deletions that its primary acknowledged.
func (k *Tracker) checkServerAfterRemoval(ctx context.Context) {
	if now, kinship := k.currentServer(ctx); kinship != targets.SameServer {
		k.report.Notices.Addf(failoverInCleanup, "another server took over during the clean-up, so keys under %q may remain on both; to remove them from the new one:\n  %s",
			k.prefix, k.removalAt(now.Addr))
	}
}

// removalAt returns a command line that removes the run's keys from one server.
func (k *Tracker) removalAt(addr string) string {
	return removalLine(k.target.Cluster.Access(), []string{addr}, k.prefix)
}

// nameMoved reports whether the target's host name has come to lead to another address.
func (k *Tracker) nameMoved() bool {
	cluster, ok := k.target.Cluster.(targets.SwitchReporter)
	return ok && slices.ContainsFunc(cluster.Switches(), func(s targets.Switch) bool { return s.Name != "" })
}

// ExpectSuccessor names the server that holds the run's keys if a standalone primary is gone; "": none is known.
func (k *Tracker) ExpectSuccessor(addr string) { k.successorAddr = addr }

// standaloneSuccessor returns the address of the server that has taken a standalone primary's role, or "".
// A demoted server refuses deletions, and names its primary.
func (k *Tracker) standaloneSuccessor(ctx context.Context) string {
	if k.server == nil || k.target.Cluster.Access().Primary != nil { // the target follows the primary by itself
		return ""
	}
	ctx, cancel := cleanup.Within(ctx, askLimit)
	defer cancel()
	text, err := k.target.Cluster.Command(ctx, 0, "INFO", "replication")
	if err != nil {
		return k.successorAddr
	}
	info := serverinfo.Parse(text)
	wasPrimary := len(k.target.Before) > 0 && !k.target.Before[0].Replica
	if host := info["master_host"]; host != "" && wasPrimary {
		return net.JoinHostPort(host, info["master_port"])
	}
	return ""
}
