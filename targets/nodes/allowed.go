package nodes

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// slotsAtOnce is the number of slots whose keys are listed in one round trip.
const slotsAtOnce = 500

// movingCommands returns the commands that a node receives when slots move.
// Some come from this program, the rest from the peer's MIGRATE, which logs in
// as the same user. Their arguments are invalid, so that they have no effect
// even if a server carries them out.
func movingCommands(to node) [][]any {
	commands := [][]any{
		{"MIGRATE", to.Host, to.Port, "", 0, 1, "KEYS"},
		{"SELECT", 0}, {"ASKING"}, {"RESTORE-ASKING", "", 0, ""},
	}
	for _, subcommand := range []string{"SETSLOT", "GETKEYSINSLOT", "COUNTKEYSINSLOT"} {
		commands = append(commands, []any{"CLUSTER", subcommand, "none", 1})
	}
	return commands
}

// checkAllowed returns an error if a node's ACL lacks a rule that the moves
// need. Otherwise a move could stop halfway, with keys on both nodes.
//
// A server checks commands when it queues them after MULTI. checkAllowed
// therefore queues the commands, and then discards them. Both nodes must allow
// all commands, because slots may have to move back.
func (n *Nodes) checkAllowed(ctx context.Context, nodes []node, moves []targets.Move) error {
	slots := map[int][]slot.Slot{} // indexed by owner
	peers := map[int]int{}
	for _, move := range moves {
		slots[move.From] = append(slots[move.From], move.Slot)
		peers[move.From], peers[move.To] = move.To, move.From
	}
	return fanout.Each(ctx, nodes, fanout.NoTimeout, func(ctx context.Context, i int, _ node) error {
		peer, takesPart := peers[i]
		if !takesPart {
			return nil
		}
		rules, err := nodes[i].missingRules(ctx, nodes[peer], slots[i])
		if err != nil {
			return err
		}
		if len(rules) > 0 {
			user := cmp.Or(n.options.Username, "default")
			return fmt.Errorf("node %s: user %s lacks the permissions to move slots; run this on every node: ACL SETUSER %s %s",
				nodes[i].Addr(), user, user, strings.Join(rules, " "))
		}
		return nil
	})
}

// missingRules returns the rules that a node's ACL lacks for moving slots to
// peer.
func (n node) missingRules(ctx context.Context, peer node, slots []slot.Slot) ([]string, error) {
	answers, err := n.queueAndDiscard(ctx, movingCommands(peer))
	if err != nil {
		return nil, err
	}
	var rules []string
	for _, answer := range answers {
		rule := missingRule(answer)
		if rule == "" || rule == allKeys || slices.Contains(rules, rule) { // allKeys is checked below, with real keys
			continue
		}
		rules = append(rules, rule)
	}
	if len(rules) > 0 {
		return rules, nil
	}
	for part := range slices.Chunk(slots, slotsAtOnce) {
		commands, err := n.migrations(ctx, peer, part)
		if err != nil {
			return nil, err
		}
		if len(commands) == 0 {
			continue
		}
		if answers, err = n.queueAndDiscard(ctx, commands); err != nil {
			return nil, err
		}
		for _, answer := range answers {
			if rule := missingRule(answer); rule != "" {
				return []string{rule}, nil
			}
		}
	}
	return nil, nil
}

// migrations returns a MIGRATE for the first key of each slot that has keys.
func (n node) migrations(ctx context.Context, peer node, slots []slot.Slot) ([][]any, error) {
	answers, err := n.listKeys(ctx, slots, 1)
	if err != nil {
		return nil, err
	}
	var commands [][]any
	for _, answer := range answers {
		if keys, err := answer.StringSlice(); err == nil && len(keys) > 0 {
			commands = append(commands, []any{"MIGRATE", peer.Host, peer.Port, "", 0, 1, "KEYS", keys[0]})
		}
	}
	return commands, nil
}

// queueAndDiscard queues commands after MULTI, discards them, and returns the
// node's replies. The result is empty if the user may not use MULTI.
func (n node) queueAndDiscard(ctx context.Context, commands [][]any) ([]*redisclient.Reply, error) {
	all := append(append([][]any{{"MULTI"}}, commands...), []any{"DISCARD"})
	answers, err := n.pipeline(ctx, CallTimeout, all)
	if err != nil || answers[0].Err() != nil {
		return nil, err
	}
	return answers[1 : len(answers)-1], nil
}

// allKeys is the ACL rule that allows access to all keys.
const allKeys = "~*"

// refusedCommand finds the command's name in a NOPERM error reply.
var refusedCommand = regexp.MustCompile(`run the '([^']+)' command`)

// missingRule returns the ACL rule whose absence caused a NOPERM reply. It
// returns "" for any other reply.
func missingRule(answer *redisclient.Reply) string {
	err := answer.Err()
	if err == nil || !strings.HasPrefix(err.Error(), "NOPERM") {
		return ""
	}
	if found := refusedCommand.FindStringSubmatch(err.Error()); found != nil {
		return "+" + strings.ToLower(found[1])
	}
	if strings.Contains(err.Error(), " key") {
		return allKeys
	}
	return "+" + strings.ToLower(fmt.Sprint(answer.Args()[0]))
}
