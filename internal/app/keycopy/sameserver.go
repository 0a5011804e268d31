package keycopy

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/cleanup"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// refuseSame returns an error if source and target have a server in common, or the source
// is a replica of the target. It compares the servers' own ids, since the addresses may differ.
func refuseSame(from, to side) error {
	for i, source := range from.infos {
		for j, target := range to.infos {
			history := source["master_replid"]
			switch {
			case runOf(source) != "" && runOf(source) == runOf(target):
				return fmt.Errorf("source and target are the same: node %s of the source is node %s of the target",
					from.topology.Nodes[i].Addr(), to.topology.Nodes[j].Addr())
			case source["role"] == "slave" && history != "" && history == target["master_replid"]:
				return fmt.Errorf("source and target are the same: %s is a replica of %s", from.topology.Nodes[i].Addr(), to.topology.Nodes[j].Addr())
			}
		}
	}
	return nil
}

// runOf returns an id that a server generates at each start. It falls back to
// master_replid, because Dragonfly has no run_id.
func runOf(info serverinfo.Info) string { return cmp.Or(info["run_id"], info["master_replid"]) }

// identified reports whether every node that serves slots has an id.
func (s side) identified() bool {
	for i := range s.topology.Serving() {
		if runOf(s.infos[i]) == "" {
			return false
		}
	}
	return true
}

// mayFollowTarget reports whether the source is a replica, or hides its role, and no
// replication ids show that its primary is not the target.
func (c *copying) mayFollowTarget(ctx context.Context, from, to side) bool {
	if c.from.access.Cluster {
		return false
	}
	for i := range from.topology.Serving() {
		primary, unknown := c.from.all.IsPrimary(ctx, i, from.infos[i]).Get()
		if unknown != nil {
			primary = c.from.all.Service().HidesReplicas // such a service has no address of a replica
		}
		if primary {
			continue
		}
		for j := range to.topology.Serving() {
			if from.infos[i]["master_replid"] == "" || to.infos[j]["master_replid"] == "" {
				return true
			}
		}
	}
	return false
}

var errMayFollow = errors.New("the source may be a replica of the target, whose keys the copy would overwrite with old values: " +
	"the target has keys of the source, and a server hides its master_replid. Copy from the source's primary")

// The marker key, with which a copy tells servers without ids apart.
const (
	markerPrefix = "slotbench:copy-marker:"
	markerMillis = "10000"                // its time to live, in case the copy is killed
	markerDelay  = 200 * time.Millisecond // for a service that serves reads from replicas
)

var errSameKeys = errors.New("source and target are the same: a key that was written to the target has appeared on the source")

// refuseSameKeys is refuseSame for servers that hide their ids. A target that has none of
// some keys of the source is another server. Otherwise a marker key decides, unless
// mayFollow is set: a replica can lag for any time, so a missing marker proves nothing.
func (c *copying) refuseSameKeys(ctx context.Context, source running, t *slot.Topology, mayFollow bool) error {
	samples, err := nodes.AskServing(t, func(i int) ([]string, error) { return sampleNames(ctx, source.nodes, i) })
	if err != nil {
		return fmt.Errorf("source: %w", err)
	}
	names := slices.Concat(samples...)
	there, err := c.to.askEach(ctx, wordExists, lists.Map(names, func(name string) []byte { return []byte(name) }))
	switch {
	case err != nil || (len(names) > 0 && !slices.Contains(there, 1)):
		return err
	case mayFollow:
		return errMayFollow
	case c.DryRun:
		return nil
	}
	err = c.refuseByMarker(ctx)
	if err != nil && !errors.Is(err, errSameKeys) {
		err = fmt.Errorf("the servers hide their ids, and a marker key could not tell whether source and target are the same: %w", err)
	}
	return err
}

// refuseByMarker writes a new key to the target, looks for it on the source, and deletes it.
func (c *copying) refuseByMarker(ctx context.Context) error {
	marker := []byte(markerPrefix + rand.Text())
	ctx, cancel := cleanup.Within(ctx, nodes.CallTimeout)
	defer cancel()
	target := newRedirectingClient(ctx, c.to)
	defer target.close()
	reply, err := target.ask(marker, []byte("SET"), marker, []byte("1"), []byte("PX"), []byte(markerMillis), []byte("NX"))
	if err != nil {
		return err
	}
	if reply.IsError() {
		return fmt.Errorf("SET: %w", serverError(reply.Text))
	}
	defer func() { _, _ = target.ask(marker, wordDelete, marker) }() // if that fails, it expires
	if err := await.Pause(ctx, markerDelay); err != nil {
		return err
	}
	there, err := c.from.askEach(ctx, wordExists, [][]byte{marker})
	if err == nil && slices.Contains(there, 1) {
		return errSameKeys
	}
	return err
}
