// The functions in this file find facts that INFO usually reports, on servers
// whose INFO leaves them out.

package nodes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"slotbench/internal/base/known"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
)

// addMemory adds the fields about the memory limit that a node's INFO lacks, if
// CONFIG GET or MEMORY STATS has them. The others stay unknown.
func (n node) addMemory(ctx context.Context, info serverinfo.Info) {
	if n.unseen {
		return
	}
	if info.Traits().OnDisk {
		info["maxmemory"] = "0"
		return
	}
	addSetting := func(field, name string) {
		if info[field] != "" {
			return
		}
		if value, err := n.setting(ctx, name); err == nil && value != "" {
			info[field] = value
		}
	}
	if addSetting("maxmemory", "maxmemory"); info["maxmemory"] == "0" {
		return
	}
	if !info.Traits().CacheMode {
		addSetting("maxmemory_policy", "maxmemory-policy")
	}
	if info["used_memory"] == "" && info["maxmemory"] != "" {
		stats, _ := n.do(ctx, "MEMORY", "STATS")
		if used, reported := Value(stats, "total.allocated").(int64); reported {
			info["used_memory"] = strconv.FormatInt(used, 10)
		}
	}
}

// InCluster reports whether the node that sent info is part of a cluster.
func (n *Nodes) InCluster(ctx context.Context, i int, info serverinfo.Info) known.Value[bool] {
	if enabled, err := info.Number("cluster_enabled").Get(); err == nil {
		return known.Is(enabled == 1)
	}
	if mode := cmp.Or(info["redis_mode"], info["server_mode"]); mode != "" { // Redis's field, and Valkey's
		return known.Is(mode == "cluster")
	}
	_, err := n.Do(ctx, i, "CLUSTER", "INFO")
	if err != nil && strings.Contains(err.Error(), "NOPERM") {
		if hello, _ := n.Reader(i).Hello(ctx); hello["redis_mode"] != "" {
			return known.Is(hello["redis_mode"] == "cluster")
		}
	}
	if err != nil && (!IsErrorReply(err) || strings.Contains(err.Error(), "NOPERM")) {
		return known.Not[bool](fmt.Errorf("its INFO does not say whether it is part of a cluster; %w", err))
	}
	return known.Is(err == nil)
}

// IsPrimary reports whether the node that sent info is a primary.
func (n *Nodes) IsPrimary(ctx context.Context, i int, info serverinfo.Info) known.Value[bool] {
	if is, err := info.IsPrimary().Get(); err == nil {
		return known.Is(is)
	}
	role, err := n.role(ctx, i)
	if redisclient.HasCode(err, "NOPERM") {
		if hello, _ := n.Reader(i).Hello(ctx); hello["role"] != "" {
			return hello.IsPrimary()
		}
	}
	if err != nil {
		return known.Not[bool](fmt.Errorf("its INFO has no role; %w", err))
	}
	return known.Is(serverinfo.IsPrimaryRole(role[0]))
}

// role returns the reply to ROLE, which has at least one element.
func (n *Nodes) role(ctx context.Context, i int) ([]any, error) {
	answer, err := n.Do(ctx, i, "ROLE")
	role, _ := answer.([]any)
	if err == nil && len(role) == 0 {
		err = errNoRole
	}
	return role, err
}

var errNoRole = errors.New("the reply to ROLE is not understood")

// ReplicaLags returns the number of bytes by which each online replica of a
// primary is behind. The list is empty only if the primary says that it has no
// such replica.
func (n *Nodes) ReplicaLags(ctx context.Context, i int) known.Value[[]int64] {
	info, err := n.Info(ctx, i)
	if err == nil && info.HasAllLags() {
		return known.Is(info.ReplicaLags())
	}
	if err != nil && !IsErrorReply(err) {
		return known.Not[[]int64](err)
	}
	role, err := n.role(ctx, i)
	if err != nil {
		return known.Not[[]int64](fmt.Errorf("its INFO does not say how far its replicas are; %w", err))
	}
	return known.Of(lagsOfRole(role))
}

// lagsOfRole returns the lags in a primary's reply to ROLE:
//
//	master, OFFSET, [[HOST, PORT, OFFSET], …]
func lagsOfRole(role []any) (lags []int64, err error) {
	if len(role) != 3 || role[0] != "master" {
		return nil, fmt.Errorf("ROLE: it is %v, and reports no offsets of replicas", role[0])
	}
	own, isNumber := role[1].(int64)
	replicas, isList := role[2].([]any)
	if !isNumber || !isList {
		return nil, errNoRole
	}
	for _, replica := range replicas {
		fields, _ := replica.([]any)
		if len(fields) != 3 {
			return nil, errNoRole
		}
		offset, err := strconv.ParseInt(fmt.Sprint(fields[2]), 10, 64)
		if err != nil {
			return nil, errNoRole
		}
		lags = append(lags, own-offset)
	}
	return lags, nil
}
