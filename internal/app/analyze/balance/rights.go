package balance

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/redisclient"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// A user is refused only for a right without which the command would fail. The refusal then
// lists all that the command uses, such as the rights for its lock, so that one ACL SETUSER is
// enough. A server denies only commands that it has, so the list fits the product.

// The commands that test the rights, as nodes.MissingRules takes them.
var (
	stateProbes    = [][]any{{"INFO", "cluster"}, {"CLUSTER", "NODES"}, {"CLUSTER", "INFO"}, {"CLUSTER", "COUNTKEYSINSLOT", 0}}
	lastSlotProbes = [][]any{{"CLUSTER", "DELSLOTS", "none"}}
	atomicProbes   = [][]any{
		{"CLUSTER", "MIGRATION", "STATUS", "ALL"},
		{"CLUSTER", "GETSLOTMIGRATIONS"},
		{"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "none", "none", "NODE", "none"},
	}
)

// missingRights holds the ACL rules that a user lacks on one node, by their purpose.
type missingRights struct {
	state, atomic, keyByKey, lastSlot []string

	seesAtomic bool // the user may list atomic migrations, which makes them the default
}

// askRights asks a node for the rights that moves need.
func askRights(ctx context.Context, client redisclient.Client) (m missingRights, err error) {
	var errs [4]error
	m.seesAtomic = nodes.ListsMigrations(ctx, client)
	m.state, errs[0] = nodes.MissingRules(ctx, client, stateProbes)
	m.atomic, errs[1] = nodes.MissingRules(ctx, client, atomicProbes)
	m.lastSlot, errs[2] = nodes.MissingRules(ctx, client, lastSlotProbes)
	m.keyByKey, errs[3] = nodes.MissingKeyByKey(ctx, client)
	return m, errors.Join(errs[:]...)
}

// prevent reports whether moves would fail. The last slot of a node moves key by key
// whenever the user may do that.
func (m missingRights) prevent(strategy targets.Strategy, emptiesNode bool) bool {
	moving := m.keyByKey
	if strategy == targets.Atomic || (strategy == "" && m.seesAtomic) {
		moving = m.atomic
	}
	return len(m.state)+len(moving) > 0 || (emptiesNode && len(m.keyByKey) == 0 && len(m.lastSlot) > 0)
}

// rules returns the rules for the moves of a command. Without a chosen strategy these are the
// rules of both, since nodes that cannot log in to each other fall back to key by key.
func (m missingRights) rules(strategy targets.Strategy, emptiesNode bool) []string {
	rules := slices.Clone(m.state)
	if strategy != targets.KeyByKey {
		rules = append(rules, m.atomic...)
	}
	if slices.Contains(rules, "+cluster|migrateslots") {
		rules = append(rules, "+cluster|cancelslotmigrations") // a test would cancel those of others
	}
	if strategy != targets.Atomic || emptiesNode {
		rules = append(rules, m.keyByKey...)
	}
	if emptiesNode && len(m.lastSlot) > 0 {
		rules = append(rules, "+cluster|delslots", "+cluster|addslots")
	}
	return rules
}

// otherRules returns the rules for reading the cluster, for the lock and for the cluster bus,
// except those that the user is known to have.
func (o *round) otherRules(ctx context.Context, options redisclient.Options) []string {
	client := redisclient.New(options)
	defer client.Close()
	unused := rand.Text()
	write := []any{"SET", unused, "", "GET", "none"}
	rules, _ := nodes.MissingRules(ctx, client, [][]any{ // the refusal stands without them
		{"CLUSTER", "SLOTS"}, {"SCAN", "none"}, {"MEMORY", "USAGE", unused}, {"TYPE", unused},
		{"PTTL", unused}, {"DUMP", unused}, {"GET", unused}, {"DEL", unused}, write,
	})
	if redisclient.HasCode(client.Do(ctx, write...).Err(), "NOPERM") {
		rules = append(rules, nodes.AllKeys)
	}
	if o.Strategy != targets.Atomic {
		rules = append(rules, nodes.MissingForEchoes(ctx, client)...)
	}
	if o.ReadsRequests { // MONITOR and PSYNC have no harmless test
		rules = append(rules, "+monitor")
	}
	if o.Replication {
		rules = append(rules, "+psync", "+replconf")
	}
	return rules
}

// checkRights returns an error with the rules to add if the user may not make the moves, or
// if denied says that a right has been missed already. It changes nothing, and leaves a node
// that does not answer to other checks.
func (o *round) checkRights(ctx context.Context, denied bool) error {
	if o.pushed { // Dragonfly's errors name no rule
		return nil
	}
	members, err := inspect.Cluster{URL: o.URL, Access: o.Access}.Members(ctx)
	if err != nil {
		return nil
	}
	primaries := slices.DeleteFunc(members.List, func(m inspect.Member) bool { return m.Replica })
	empties := o.Plan != nil && mayEmptyNode(o.plan)
	byNode, _ := fanout.Map(ctx, primaries, nodes.CallTimeout, func(ctx context.Context, _ int, m inspect.Member) ([]string, error) {
		client := redisclient.New(m.Options)
		defer client.Close()
		missing, err := askRights(ctx, client)
		if err != nil || !(denied || missing.prevent(o.Strategy, empties)) {
			return nil, err
		}
		return append(missing.rules(o.Strategy, empties), o.otherRules(ctx, m.Options)...), nil
	})
	first := slices.IndexFunc(byNode, func(rules []string) bool { return len(rules) > 0 })
	if first < 0 {
		return nil
	}
	return nodes.RightsError(primaries[first].Addr, primaries[first].Username, slices.Concat(byNode...))
}

// mayEmptyNode reports whether a given plan takes the last slot from a node. It may if the
// owners are unknown.
func mayEmptyNode(o *plan.Options) bool {
	if o == nil || o.Given == nil {
		return true
	}
	for i := range o.Current.Serving() {
		if o.Given.Slots(i) == 0 {
			return true
		}
	}
	return false
}

// isDenial reports whether an error may come from a missing right.
func isDenial(err error) bool {
	return errors.Is(err, ErrNoSizes) || strings.Contains(err.Error(), "NOPERM")
}

// withRights adds the missing rights to an error from before the first move.
func (o *round) withRights(ctx context.Context, err error) error {
	return errors.Join(err, o.checkRights(ctx, isDenial(err)))
}

// connectToMove is connect for a user who is about to move slots.
func (o *round) connectToMove(ctx context.Context, anyState bool) (*nodes.Nodes, error) {
	n, err := o.connect(ctx, anyState)
	if err == nil {
		if err := n.CheckSetSlot(ctx); err != nil { // no right would help
			return nil, errors.Join(err, n.Close())
		}
	}
	refusal := o.checkRights(ctx, false)
	if refusal == nil {
		return n, err
	}
	if n != nil {
		_ = n.Close() // the refusal matters more
	}
	return nil, fmt.Errorf("nothing was moved: %w", refusal)
}
