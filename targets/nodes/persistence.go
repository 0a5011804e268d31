package nodes

import (
	"context"
	"errors"
	"fmt"
	"time"

	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
)

// A server whose last RDB save or AOF write has failed answers writes with MISCONF.
// It cannot refuse the writes of its primary or of an atomic migration, so it
// aborts when it gets one, and loses what it has not saved.

// ErrCannotSave means that a server accepts no writes, because it cannot write its
// RDB file or its AOF.
var ErrCannotSave = errors.New("cannot write to its disk")

// The limits for reading the persistence status of replicas, each of which takes
// a new connection.
const (
	replicaCheckEvery   = time.Second
	replicaCheckTimeout = time.Second
)

// CheckPersistence returns an error that wraps ErrCannotSave if a write would fail
// on a primary, or abort one of its replicas.
func (n *Nodes) CheckPersistence(ctx context.Context, i int) error {
	info, err := n.node(i).statusInfo(ctx)
	if err != nil {
		return err
	}
	if err := n.CheckSaves(ctx, i, info); err != nil {
		return err
	}
	return n.checkReplicasSave(ctx, i, info)
}

// CheckSaves is like CheckPersistence for a primary alone, whose INFO the caller has
// just read. It sends nothing if that INFO reports no failure.
func (n *Nodes) CheckSaves(ctx context.Context, i int, info serverinfo.Info) error {
	asked := n.node(i)
	status, err := asked.diskFault(ctx, info)
	if status == "" {
		return err
	}
	return fmt.Errorf("node %s %w (%s) and accepts no writes: %s", asked.Addr(), ErrCannotSave, status, diskAdvice)
}

const diskAdvice = "see its log, and try again when INFO persistence reports ok"

// statusInfo returns a node's INFO, which is empty if the node refuses the command.
func (n node) statusInfo(ctx context.Context) (serverinfo.Info, error) {
	info, err := n.info(ctx)
	if IsErrorReply(err) {
		return serverinfo.Info{}, nil
	}
	return info, err
}

// The fields of INFO that hold the persistence status.
const (
	rdbStatus = "rdb_last_bgsave_status"
	aofStatus = "aof_last_write_status"
)

// diskFault returns the status for which a server refuses writes, or "".
//
// A failed save stops writes only under some settings. PING gets MISCONF exactly
// when a write would, so it decides, also where INFO hides the status.
func (n node) diskFault(ctx context.Context, info serverinfo.Info) (status string, err error) {
	if info[rdbStatus] == "ok" && info[aofStatus] == "ok" {
		return "", nil
	}
	switch {
	case info[aofStatus] == "err" && info["aof_enabled"] != "0":
		status = aofStatus + ":err"
	case info[rdbStatus] == "err":
		status = rdbStatus + ":err"
	}
	_, err = n.do(ctx, "PING")
	switch {
	case err == nil:
		return "", nil
	case !IsErrorReply(err):
		return "", err
	case status == "" && isRefusal(err, "MISCONF"):
		return "MISCONF", nil
	case status == rdbStatus+":err" && !isRefusal(err, "MISCONF") && n.ignoresFailedSaves(ctx):
		return "", nil
	}
	return status, nil
}

// ignoresFailedSaves reports whether a server is known to accept writes after a
// failed RDB save.
func (n node) ignoresFailedSaves(ctx context.Context) bool {
	if stops, _ := n.setting(ctx, "stop-writes-on-bgsave-error"); stops == "no" {
		return true
	}
	reply, _ := n.do(ctx, "CONFIG", "GET", "save")
	return Value(reply, "save") == ""
}

// checkReplicasSave returns an error if a write to a primary would abort one of its
// replicas. It ignores replicas that do not answer: other checks report them.
func (n *Nodes) checkReplicasSave(ctx context.Context, i int, info serverinfo.Info) error {
	if last, checked := n.replicasChecked.Load(i); checked && time.Since(last.(time.Time)) < replicaCheckEvery {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, replicaCheckTimeout)
	defer cancel()
	err := fanout.Each(ctx, n.replicasOf(ctx, i, info), fanout.NoTimeout, func(ctx context.Context, _ int, replica slot.Node) error {
		one := n.Beside(replica)
		defer one.Close()
		if status := one.node(0).replicaDiskFault(ctx); status != "" {
			return fmt.Errorf("replica %s of node %s %w (%s), and would abort at the next write: %s",
				replica.Addr(), n.node(i).Addr(), ErrCannotSave, status, diskAdvice)
		}
		return nil
	})
	if err == nil {
		n.replicasChecked.Store(i, time.Now())
	}
	return err
}

// replicasOf returns the replicas of the primary that has returned an INFO.
func (n *Nodes) replicasOf(ctx context.Context, i int, info serverinfo.Info) (replicas []slot.Node) {
	if !n.options.Cluster || info["connected_slaves"] == "0" {
		return info.Replicas()
	}
	view, _ := n.View(ctx, i) // a cluster announces the addresses that clients can reach
	for _, replica := range view.Replicas {
		if replica.Of == view.Myself {
			replicas = append(replicas, replica.Node)
		}
	}
	return replicas
}

// replicaDiskFault returns the status for which a replica would abort, or "".
func (n node) replicaDiskFault(ctx context.Context) string {
	info, err := n.statusInfo(ctx)
	if err != nil {
		return ""
	}
	status, _ := n.diskFault(ctx, info)
	if status == "" {
		return ""
	}
	if ignores, _ := n.setting(ctx, "replica-ignore-disk-write-errors"); ignores == "yes" {
		return ""
	}
	return status
}
