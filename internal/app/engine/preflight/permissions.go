package preflight

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/app/engine/removal"
	"slotbench/internal/base/fanout"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/keyspace"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/shell"
	"slotbench/targets"
	"slotbench/targets/admin"
	"slotbench/targets/nodes"
)

// CheckPermissions returns an error unless the user may send the run's commands, and
// undo what they do.
func (s *Statement) CheckPermissions(ctx context.Context) error {
	r := s.run
	access := r.Target.Cluster.Access()
	commands, prefix := r.Demand.samples(r)
	for _, object := range s.Objects {
		if !object.stays && !object.exists {
			commands = append(commands, object.trialRemoval())
		}
	}
	scans := s.removes() && r.Workload.Reach().Hidden
	if scans {
		commands = append(commands, []any{"SCAN", "0", "COUNT", 1})
	}
	if scans && !access.KeysOnly {
		_, err := r.Target.Cluster.Command(ctx, 0, "SCAN", "0", "COUNT", "1")
		scans = nodes.IsErrorReply(err) && !redisclient.HasCode(err, "NOPERM") // Permissions names a missing rule
	}
	if scans {
		return app.Usagef("the run finds the keys of its commands with SCAN to delete them, and %s has no SCAN; nothing was written. "+
			"Use a workload with families, or add --keep to leave the keys", r.Target.Name)
	}
	return Permissions(ctx, access, r.Target.Topology, prefix, commands, s.removes())
}

// Permissions checks on every node whether the user may send the commands
// of the run. If a permission is missing, it returns an app.UsageError with the
// ACL rules to add.
//
// It queues the commands after MULTI, and then discards them. The server checks
// the permissions when it queues a command. If the user may not use MULTI,
// Permissions runs the commands on keys that nobody uses. The run's keys
// begin with prefix. The removes argument says whether the run removes its keys
// when it ends.
func Permissions(ctx context.Context, access targets.Access, t *slot.Topology, prefix string, commands [][]any, removes bool) error {
	byNode, err := fanout.Map(ctx, t.Nodes, readyTimeout, func(ctx context.Context, _ int, node slot.Node) (missing, error) {
		lacks := missing{prefix: prefix}
		options := nodes.ClientOptions(access, node)
		options.Retries = false // a retry would use a new connection without MULTI, and so run the command
		options.Pinned = true
		conn := redisclient.New(options)
		err := lacks.ask(ctx, conn, commands, removes)
		_ = conn.Close() // a failure to close does not matter
		if access.KeysOnly && errors.Is(err, io.EOF) {
			names := lists.Map(commands, func(words []any) string { return fmt.Sprint(words[0]) })
			return lacks, app.Usagef("the proxy %s closes the connection at one of the workload's commands (%s): "+
				"use a workload that it supports",
				node.Addr(), strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), ", "))
		}
		if err != nil {
			return lacks, fmt.Errorf("node %s: check ACL permissions: %w", node.Addr(), err)
		}
		return lacks, nil
	})
	if err != nil {
		return fanout.First(err)
	}
	lacks := missing{prefix: prefix}
	var lacking []string // addresses of nodes where a permission is missing
	for i, own := range byNode {
		if own.keys || own.channels || len(own.commands) > 0 {
			lacking = append(lacking, t.Nodes[i].Addr())
		}
		lacks.keys = lacks.keys || own.keys
		lacks.channels = lacks.channels || own.channels
		for _, name := range own.commands {
			lacks.addCommand(name)
		}
	}
	return lacks.refusal(access, lacking)
}

// missing collects the permissions that the user lacks.
type missing struct {
	prefix         string // prefix of the run's keys
	commands       []string
	keys, channels bool
}

// ask checks the permissions on one node, and adds the missing ones.
func (m *missing) ask(ctx context.Context, client redisclient.Client, commands [][]any, removes bool) error {
	key := m.prefix + "permission"
	commands = slices.Clone(commands)
	for _, name := range readOnlyCommands { // these commands show whether the user may access the key, even if no other command is allowed
		commands = append(commands, []any{name, key})
	}
	if slices.ContainsFunc(commands, func(words []any) bool { return words[0] == "EXEC" }) {
		answer, err := do(ctx, client, []any{"EXEC"}) // without MULTI, EXEC fails, but the error shows whether it is permitted
		if err != nil {
			return err
		}
		m.add([]any{"EXEC"}, answer)
		commands = slices.DeleteFunc(commands, func(words []any) bool { return words[0] == "EXEC" })
	}
	removers := len(commands)
	commands = append(commands, []any{removal.Unlink, key}, []any{removal.Delete, key})
	answers, queued, err := queue(ctx, client, commands)
	if err == nil && !queued {
		answers, err = sendWithUnusedKeys(ctx, client, commands, removers)
	}
	if err != nil || answers == nil {
		return err
	}
	for i, command := range commands[:removers] {
		if slices.Contains(readOnlyCommands, fmt.Sprint(command[0])) && lackOf(answers[i]) != lacksKey {
			continue // the run does not need the command itself
		}
		m.add(command, answers[i])
	}
	// The run needs only one of the two commands UNLINK and DEL.
	if unlink, del := answers[removers], answers[removers+1]; removes && lackOf(unlink) != lacksNothing && lackOf(del) != lacksNothing {
		m.add(commands[removers+1], del)
	}
	return nil
}

// readOnlyCommands lists commands that change nothing.
var readOnlyCommands = []string{"EXISTS", "TYPE"}

// queue queues commands after MULTI, and then discards them. answers holds the
// server's error for each command. queued is false if the user may not use
// MULTI.
func queue(ctx context.Context, client redisclient.Client, commands [][]any) (answers []error, queued bool, err error) {
	if refused, err := do(ctx, client, []any{"MULTI"}); refused != nil || err != nil {
		return nil, false, err
	}
	var batch redisclient.Batch
	for _, command := range commands {
		batch.Add(command...)
	}
	batch.Add("DISCARD") // if DISCARD is not allowed, closing the connection discards them
	if err := client.Send(ctx, batch); err != nil {
		return nil, false, err
	}
	return lists.Map(batch[:len(commands)], (*redisclient.Reply).Err), true, nil
}

// lack is the kind of permission that an error reports as missing.
type lack uint8

const (
	lacksNothing lack = iota
	lacksCommand
	lacksKey
	lacksChannel
	lacksEither // a command or a key; the error does not say which
)

// lackOf returns the kind of permission that an error reports as missing. It
// searches for whole phrases, because the individual words may occur in a user
// name.
func lackOf(err error) lack {
	switch text := fmt.Sprint(err); {
	case err == nil || !strings.HasPrefix(text, "NOPERM"):
		return lacksNothing
	case strings.Contains(text, "permissions to run"):
		return lacksCommand
	case strings.Contains(text, "permissions to access") && strings.Contains(text, " channel"):
		return lacksChannel
	case strings.Contains(text, "permissions to access") && strings.Contains(text, " key"):
		return lacksKey
	}
	return lacksEither
}

// add adds the permission that err, the answer to a command, reports as
// missing.
func (m *missing) add(command []any, err error) {
	what := lackOf(err)
	m.keys = m.keys || what == lacksKey || what == lacksEither
	m.channels = m.channels || what == lacksChannel
	if what != lacksCommand && what != lacksEither {
		return
	}
	name := strings.ToLower(fmt.Sprint(command[0]))
	if name == "script" || name == "xgroup" || name == "function" { // the run needs only one subcommand of each
		name += "|" + strings.ToLower(fmt.Sprint(command[1]))
	}
	m.addCommand(name)
}

func (m *missing) addCommand(name string) {
	if !slices.Contains(m.commands, name) {
		m.commands = append(m.commands, name)
	}
}

// refusal returns an error that lists the missing permissions. It returns nil
// if there are none.
func (m *missing) refusal(access targets.Access, nodes []string) error {
	pattern := keyspace.Beginning(m.prefix)
	if strings.HasPrefix(m.prefix, admin.RunsPrefix) {
		pattern = admin.RunsPrefix + "*" // every run has its own prefix, which begins with this one
	}
	var rules []string
	for _, name := range m.commands {
		if strings.Contains(name, "|") {
			name = shell.Quote("+" + name)
		} else {
			name = "+" + name
		}
		rules = append(rules, name)
	}
	if m.keys {
		rules = append(rules, shell.Quote("~"+pattern))
	}
	if m.channels {
		rules = append(rules, shell.Quote("&"+pattern))
	}
	if len(rules) == 0 {
		return nil
	}
	user := cmp.Or(access.Username, "default")
	where, others := nodes[0], ""
	if len(nodes) > 1 {
		where = fmt.Sprintf("%s and %d more", nodes[0], len(nodes)-1)
		others = ", and the same on " + strings.Join(nodes[1:], ", ")
	}
	return app.Usagef("node %s: user %s may not do what the run needs; nothing was written. As an administrator: "+
		"redis-cli %s ACL SETUSER %s %s%s",
		where, user, endpoint.CLIAddress(slot.NodeAt(nodes[0])), user, strings.Join(rules, " "), others)
}

// sendWithUnusedKeys finds out which commands a user may send, by sending them.
// Each command gets new keys, which sendWithUnusedKeys removes at once. If the
// user may not remove keys, sendWithUnusedKeys sends nothing. removers is the
// index of the first command that removes a key; all later ones do too.
func sendWithUnusedKeys(ctx context.Context, client redisclient.Client, commands [][]any, removers int) (answers []error, err error) {
	mark := ":permission:" + rand.Text()
	tried := make([][]any, len(commands))
	var keys []any
	for i, command := range commands {
		tried[i] = marked(command, mark, func(key string) { keys = append(keys, key) })
	}
	answers = make([]error, len(commands))
	remover := ""
	for i := removers; i < len(commands); i++ {
		if answers[i], err = do(ctx, client, tried[i]); err != nil {
			return nil, err
		}
		if lackOf(answers[i]) == lacksNothing {
			remover = fmt.Sprint(tried[i][0])
		}
	}
	if remover == "" {
		return answers, nil
	}
	defer func() {
		for _, key := range keys { // one at a time, because the keys are in different slots
			_, gone := do(context.WithoutCancel(ctx), client, []any{remover, key})
			err = errors.Join(err, gone)
		}
	}()
	for i, command := range tried[:removers] {
		if strings.HasSuffix(fmt.Sprint(command[0]), "SUBSCRIBE") {
			continue // after this command, the connection would accept no others
		}
		if answers[i], err = do(ctx, client, command); err != nil {
			return answers, err
		}
	}
	return answers, nil
}

// do sends a command. It returns the server's error reply as answered, and any
// other error as err.
func do(ctx context.Context, client redisclient.Client, command []any) (answered, err error) {
	err = client.Do(ctx, command...).Err()
	if nodes.IsErrorReply(err) {
		return err, nil
	}
	return nil, err
}

// marked returns a command in which mark is appended to each key and channel.
// It calls key with each new name.
func marked(command []any, mark string, key func(string)) []any {
	words := lists.Map(command, func(word any) []byte { return fmt.Append(nil, word) })
	changed := slices.Clone(command)
	if known := keyspec.Find(words); known != nil {
		keys, _ := known.Keys(nil, words)
		for _, k := range keys {
			name := string(words[k.Arg]) + mark
			changed[k.Arg] = name
			key(name)
		}
	}
	if keyspec.Of(strings.ToUpper(string(words[0]))).Is(keyspec.Publishes) {
		changed[1] = string(words[1]) + mark
	}
	return changed
}
