package pairs

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// The names of the features that others must know about.
const (
	expiry    = "expiry"
	eviction  = "eviction"
	replicas  = "replicas"
	snapshots = "snapshots"
	slotMoves = "slot-moves"
	keyMoves  = "key-moves"
	fullDisk  = "full-disk"
	kills     = "kills"
)

// feature is something that clients do, or that happens to the servers.
type feature struct {
	name, does string
	clients    int
	// operate is one operation of a client. It returns an error that wraps
	// errRefused if the other feature has prevented it, and any other for a fault.
	operate func(ctx context.Context, c *client) error
	// disturb causes one event, and returns when the servers are as before.
	disturb func(ctx context.Context, c *client) error
}

// counting runs in every round.
var counting = &feature{name: "counters", clients: 4, operate: count}

var features = []*feature{
	{name: "scripts", does: "short and slow scripts, with undeclared keys and TIME", clients: 6, operate: runScript},
	{name: "transactions", does: "MULTI and EXEC, also around scripts", clients: 4, operate: transact},
	{name: "types", does: "random commands on keys of every type", clients: 4, operate: changeAnyType},
	{name: "sort", does: "SORT with BY and STORE; in a cluster without BY", clients: 2, operate: sortByWeights},
	{name: "blocking", does: "every blocking command, with two clients on several keys", clients: 4, operate: blockAndPush},
	{name: expiry, does: "keys that expire, or are prolonged just in time", clients: 4, operate: expireOrProlong},
	{name: eviction, does: "large values beyond maxmemory, with volatile-lru", clients: 4, operate: fillCache},
	{name: replicas, does: "a replica that stalls or is cut off; it must end with its primary's data", disturb: disturbReplica},
	{name: snapshots, does: "BGSAVE and BGREWRITEAOF; a restart at the end", disturb: snapshot},
	{name: "pauses", does: "CLIENT PAUSE WRITE, after whose reply nothing may change", disturb: pauseWrites},
	{name: slotMoves, does: "CLUSTER MIGRATESLOTS, to a target that stalls", disturb: moveSlot},
	{name: keyMoves, does: "MIGRATE", disturb: moveKeys},
	{name: fullDisk, does: "an append-only file that cannot grow (Linux); a restart at the end", disturb: fillDisk},
	{name: kills, does: "kill -9 and a restart, with appendfsync always", disturb: kill},
}

func describeFeatures() string {
	var text strings.Builder
	for _, f := range features {
		fmt.Fprintf(&text, "  %-13s %s\n", f.name, f.does)
	}
	return text.String() + "\n"
}

// findFeatures returns the features in a list of names, or all for "".
func findFeatures(names string) (found []*feature, err error) {
	if names == "" {
		return features, nil
	}
	for name := range strings.SplitSeq(names, ",") {
		at := slices.IndexFunc(features, func(f *feature) bool { return f.name == name })
		if at < 0 || slices.Contains(found, features[at]) {
			return nil, fmt.Errorf("-features: %q is unknown or repeated", name)
		}
		found = append(found, features[at])
	}
	return found, nil
}
