package nodes

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/base/fanout"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// slotsAtOnce is the number of slots whose keys are listed in one round trip.
const slotsAtOnce = 500

// AllKeys is the ACL rule that allows access to all keys.
const AllKeys = "~*"

// movingProbes holds the commands that a node receives when slots move key by key. Some come
// from this program, the rest from the peer's MIGRATE, which logs in as the same user. They
// have no effect even if a server carries them out.
var movingProbes = [][]any{
	migrateProbe(nil), {"SELECT", 0}, {"ASKING"}, restoreProbe,
	{"CLUSTER", "SETSLOT", "none", 1}, {"CLUSTER", "GETKEYSINSLOT", "none", 1}, {"CLUSTER", "COUNTKEYSINSLOT", "none"},
}

// restoreProbe names a key that only AllKeys allows.
var restoreProbe = []any{"RESTORE-ASKING", "", 0, ""}

// migrateProbe returns a MIGRATE that fails on its database before it connects.
func migrateProbe(keys []string) []any {
	command := []any{"MIGRATE", "", 0, "", "none", 1, "KEYS"}
	for _, key := range keys {
		command = append(command, key)
	}
	return command
}

// RightsError returns the error for a user who lacks ACL rules on a node.
func RightsError(addr, user string, rules []string) error {
	return fmt.Errorf("node %s: user %s lacks the permissions to move slots; run this on every node: ACL SETUSER %[2]s %s",
		addr, cmp.Or(user, "default"), strings.Join(slices.Compact(slices.Sorted(slices.Values(rules))), " "))
}

// MissingRules sends commands, and returns the ACL rules of those that the user may not run.
// They must have no effect, but a valid number of arguments, which a server checks first.
func MissingRules(ctx context.Context, client redisclient.Client, probes [][]any) ([]string, error) {
	answers, err := node{client: client}.pipeline(ctx, CallTimeout, probes)
	return commandRules(answers), err
}

// MissingKeyByKey returns the ACL rules for commands that the user lacks to move slots key by
// key.
func MissingKeyByKey(ctx context.Context, client redisclient.Client) ([]string, error) {
	asked := node{client: client}.pinned()
	defer asked.client.Close()
	return asked.missingKeyByKey(ctx)
}

// ListsMigrations reports whether a server has atomic migrations, and lets the user list them.
func ListsMigrations(ctx context.Context, client redisclient.Client) bool {
	answers, _ := node{client: client}.pipeline(ctx, CallTimeout, listMigrations)
	return slices.ContainsFunc(answers, func(answer *redisclient.Reply) bool { return answer.Err() == nil })
}

// checkAllowed returns an error if a node's ACL lacks a rule that the moves
// need. Otherwise a move could stop halfway, with keys on both nodes. Both nodes
// must allow all commands, because slots may have to move back. Of each slot, it
// tests only the first key.
func (n *Nodes) checkAllowed(ctx context.Context, nodes []node, moves []targets.Move) error {
	return n.checkRules(ctx, nodes, moves, func(ctx context.Context, asked node, slots []slot.Slot) ([]string, error) {
		if rules, err := asked.missingKeyByKey(ctx); err != nil || len(rules) > 0 {
			return append(rules, MissingForEchoes(ctx, asked.client)...), err
		}
		return asked.missingForKeys(ctx, slots, slotsAtOnce, 1)
	})
}

// CheckKeysAllowed returns an error if the user may not move some key in the slots of the
// moves. It lists the keys only if the user lacks AllKeys.
func (n *Nodes) CheckKeysAllowed(ctx context.Context, moves []targets.Move) error {
	return n.checkRules(ctx, n.all(), moves, func(ctx context.Context, asked node, slots []slot.Slot) ([]string, error) {
		if answers, err := asked.queueAndDiscard(ctx, [][]any{restoreProbe}); err != nil || missingRule(answers[0]) != AllKeys {
			return nil, err
		}
		return asked.missingForKeys(ctx, slots, sizedAtOnce, maxExaminedKeys)
	})
}

// checkRules calls missing for each node of the moves, pinned, with the slots that it gives away.
func (n *Nodes) checkRules(ctx context.Context, nodes []node, moves []targets.Move,
	missing func(context.Context, node, []slot.Slot) ([]string, error)) error {
	slots := map[int][]slot.Slot{} // indexed by owner
	receives := map[int]bool{}
	for _, move := range moves {
		slots[move.From] = append(slots[move.From], move.Slot)
		receives[move.To] = true
	}
	return fanout.Each(ctx, nodes, fanout.NoTimeout, func(ctx context.Context, i int, asked node) error {
		if slots[i] == nil && !receives[i] {
			return nil
		}
		asked = asked.pinned()
		defer asked.client.Close()
		rules, err := missing(ctx, asked, slots[i])
		if err != nil || len(rules) == 0 {
			return err
		}
		return RightsError(asked.Addr(), n.options.Username, rules)
	})
}

func (n node) missingKeyByKey(ctx context.Context) ([]string, error) {
	answers, err := n.queueAndDiscard(ctx, movingProbes)
	if err != nil {
		return nil, err
	}
	forMarks, err := n.missingToClearMarks(ctx)
	return append(commandRules(answers), forMarks...), err
}

// missingForKeys returns the rule that a node's ACL lacks for moving the first keys of slots.
func (n node) missingForKeys(ctx context.Context, slots []slot.Slot, slotsPerTrip, keysPerSlot int) ([]string, error) {
	for part := range slices.Chunk(slots, slotsPerTrip) {
		answers, err := n.listKeys(ctx, part, keysPerSlot)
		if err != nil {
			return nil, err
		}
		var commands [][]any
		for _, answer := range answers {
			keys, _ := answer.StringSlice() // the move reports an error
			for some := range slices.Chunk(keys, keysAtOnce) {
				commands = append(commands, migrateProbe(some))
			}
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

// queueAndDiscard queues commands after MULTI, where a server checks them but does not count
// them. It returns their replies. If the user may not use MULTI, the server has carried them out.
// The node must be pinned.
func (n node) queueAndDiscard(ctx context.Context, commands [][]any) ([]*redisclient.Reply, error) {
	answers, err := n.pipeline(ctx, CallTimeout, slices.Concat([][]any{{"MULTI"}}, commands, [][]any{{"DISCARD"}}))
	if err != nil {
		return nil, err
	}
	last := len(answers) - 1
	if answers[0].Err() == nil && answers[last].Err() != nil {
		// The user may not send DISCARD. After that refusal, EXEC drops the transaction, even if it is forbidden too.
		_, err = n.pipeline(ctx, CallTimeout, [][]any{{"EXEC"}})
	}
	return answers[1:last], err
}

// commandRules returns the rules for the commands that were denied.
func commandRules(answers []*redisclient.Reply) []string {
	return slices.DeleteFunc(lists.Map(answers, missingRule), func(rule string) bool { return rule == "" || rule == AllKeys })
}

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
		return AllKeys
	}
	return "+" + strings.ToLower(fmt.Sprint(answer.Args()[0]))
}
