package preflight

import (
	"cmp"
	"context"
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
// It changes no data: see prober. The run's keys begin with prefix. The removes
// argument says whether the run removes its keys when it ends.
func Permissions(ctx context.Context, access targets.Access, t *slot.Topology, prefix string, commands [][]any, removes bool) error {
	byNode, err := fanout.Map(ctx, t.Nodes, readyTimeout, func(ctx context.Context, i int, node slot.Node) (missing, error) {
		lacks := missing{prefix: prefix}
		options := nodes.ClientOptions(access, node)
		options.Retries = false // a retry would use a new connection without MULTI, and so run the command
		options.Pinned = true
		p := newProber(func() redisclient.Client { return redisclient.New(options) }, t, i)
		defer p.close()
		err := lacks.ask(ctx, p, commands, removes)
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
func (m *missing) ask(ctx context.Context, p *prober, commands [][]any, removes bool) error {
	isExec := func(words []any) bool { return words[0] == "EXEC" }
	if slices.ContainsFunc(commands, isExec) {
		answer, err := p.do(ctx, "EXEC") // without MULTI, EXEC fails, but the error shows whether it is permitted
		if err != nil {
			return err
		}
		m.add([]any{"EXEC"}, answer)
		commands = slices.DeleteFunc(slices.Clone(commands), isExec)
	}
	key := m.prefix + "permission"
	unlink, del, err := p.tryRemovers(ctx, key)
	if err != nil {
		return err
	}
	// These show whether the user may access the keys, even if no command of the run is allowed.
	reads := lists.Map(readOnlyCommands, func(name string) []any { return []any{name, key} })
	all := slices.Concat(commands, reads)
	answers, err := p.try(ctx, all)
	if err != nil {
		return err
	}
	for i, command := range all {
		if isUncheckedWatch(command, answers[i]) {
			if answers[i], err = p.do(ctx, command...); err != nil { // it changes no data
				return err
			}
		}
		if lackOf(answers[i]).mayBeName() && !admin.IsRunPrefix(m.prefix) {
			if answers[i], err = p.confirm(ctx, command, answers[i]); err != nil {
				return err
			}
		}
		if i < len(commands) {
			m.add(command, answers[i])
		} else { // the run does not need the command itself
			m.keys = m.keys || lackOf(answers[i]) == lacksKey
		}
	}
	// The run needs only one of the two commands UNLINK and DEL.
	if removes && lackOf(unlink) != lacksNothing && lackOf(del) != lacksNothing {
		m.add([]any{removal.Delete}, del)
	}
	return nil
}

// isUncheckedWatch reports whether a node has refused to queue a WATCH before it checked the permission, as Valkey does.
func isUncheckedWatch(command []any, answer error) bool {
	return strings.EqualFold(fmt.Sprint(command[0]), "WATCH") && strings.Contains(fmt.Sprint(answer), "not allowed inside a transaction")
}

// readOnlyCommands lists commands that change nothing.
var readOnlyCommands = []string{"EXISTS", "TYPE"}

// lack is the kind of permission that an error reports as missing.
type lack uint8

const (
	lacksNothing lack = iota
	lacksCommand
	lacksKey
	lacksChannel
	lacksEither // a command or a key; the error does not say which
)

// mayBeName reports whether the name of a key or channel may be what was refused.
func (l lack) mayBeName() bool { return l != lacksNothing && l != lacksCommand }

// lackOf returns the kind of permission that an error reports as missing. It
// searches for whole phrases, because the individual words may occur in a user
// name.
func lackOf(err error) lack {
	const refusedExec = "EXECABORT Transaction discarded because of: "
	switch text := strings.TrimPrefix(fmt.Sprint(err), refusedExec); {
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
