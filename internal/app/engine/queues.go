package engine

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"time"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/await"
	"slotbench/internal/base/cleanup"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/targets/nodes"
	"slotbench/workloads"
)

// A blocking command that times out has met an empty queue, or a server that hangs. It was the
// server if the command's own limit had long passed, or if its queue has jobs after the load.

// blocking is a command that waits for a job. The zero value stands for a request without one.
type blocking struct {
	args  [][]byte
	kind  rdb.Kind
	keys  []string // on which it waits
	limit time.Duration
}

// blockingIn returns the first blocking command among some.
func blockingIn(commands [][][]byte) blocking {
	for _, args := range commands {
		known := keyspec.Find(args)
		if known == nil || !known.Blocks(args) {
			continue
		}
		keys, _ := known.Keys(nil, args) // the server refuses a malformed command at once
		if known.Change == keyspec.Moves {
			keys = keys[:min(1, len(keys))]
		}
		names := lists.Map(keys, func(key keyspec.Key) string { return string(args[key.Arg]) })
		return blocking{args: args, kind: known.Kind(), keys: names, limit: known.WaitLimit(args)}
	}
	return blocking{}
}

func blockingOf(r *request.Request) blocking { return blockingIn(resp.SplitCommands(r.Frame)) }

// queue returns a name that the commands share which wait on the same keys.
func (b blocking) queue() string { return strings.Join(b.keys, " ") }

// overdueMargin is how much later than its limit a healthy server may end a wait.
const overdueMargin = time.Second

// isOverdue reports whether a healthy server would have ended a wait. The limit of a command begins
// when those before it on its connection have returned, so each one in line may add its own.
func (b blocking) isOverdue(waited time.Duration, inLine int) bool {
	return b.limit > 0 && waited > time.Duration(inLine)*b.limit+overdueMargin
}

// DrawnQueues returns the number of queues in the lines among which a client draws.
func DrawnQueues(commands *workloads.Commands) int {
	queues := map[string]bool{}
	for _, line := range commands.Send {
		text := line.Command
		if len(line.Iteration) > 0 {
			text = line.Iteration[0].Command
		}
		args, _ := resp.SplitWords([]byte(text), nil)
		if len(args) > 0 && line.Clients == 0 && lists.ValueOr(line.Weight, 1) > 0 {
			queues[blockingIn([][][]byte{args}).queue()] = true
		}
	}
	delete(queues, "") // of the lines that do not block
	return len(queues)
}

// wasHeld reports whether a server has kept a command waiting that has timed out: because one of its
// keys has jobs, or because the server still does not answer. An error reply shows neither.
func (e *engine) wasHeld(ctx context.Context, b blocking) bool {
	ctx, cancel := cleanup.Within(ctx, await.Limit(ctx, targetstate.StatsTimeout))
	defer cancel()
	return slices.ContainsFunc(b.keys, func(key string) bool {
		node := 0
		if t := e.target.Topology; e.target.IsCluster() {
			node = max(0, t.Owner(t.Count().Of([]byte(key))))
		}
		hasJobs, err := b.hasJobs(key, func(args ...string) (string, error) { return e.Cluster.Command(ctx, node, args...) })
		return hasJobs || (err != nil && !nodes.IsErrorReply(err))
	})
}

// hasJobs reports whether the command would get a job from one of its keys. ask is as targets.Cluster.Command.
func (b blocking) hasJobs(key string, ask func(args ...string) (string, error)) (bool, error) {
	if b.kind != rdb.Stream {
		length, err := ask(map[rdb.Kind]string{rdb.List: "LLEN", rdb.SortedSet: "ZCARD"}[b.kind], key)
		if nodes.IsErrorReply(err) && strings.Contains(err.Error(), "NOPERM") { // an empty list or set does not exist
			length, err = ask("EXISTS", key)
		}
		return err == nil && length != "0", err
	}
	at := slices.IndexFunc(b.args[:len(b.args)-1], func(arg []byte) bool { return bytes.EqualFold(arg, []byte("GROUP")) })
	groups, err := ask("XINFO", "GROUPS", key)
	if err != nil || at < 0 { // without a group, the server does not know which entries were read
		return false, err
	}
	_, group, found := strings.Cut("\n"+groups, "\nname\n"+string(b.args[at+1])+"\n")
	_, delivered, tells := strings.Cut(group, "last-delivered-id\n")
	if !found || !tells {
		return false, nil
	}
	id, _, _ := strings.Cut(delivered, "\n")
	later, err := ask("XRANGE", key, "("+id, "+", "COUNT", "1")
	return later != "", err
}
