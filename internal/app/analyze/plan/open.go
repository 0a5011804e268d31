package plan

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/shell"
)

// OpenSlots asks a running cluster which of its slots are open. If a node
// does not say so, it calls say with a warning.
func OpenSlots(ctx context.Context, url string, access inspect.Access, owners *slot.Topology,
	say func(string)) (open []clusternodes.Open, dragonfly bool, err error) {
	open, dragonfly, err = inspect.Cluster{URL: url, Access: access}.OpenSlots(ctx, owners)
	if err != nil {
		for line := range strings.SplitSeq(err.Error(), "\n") {
			say("warning: cannot find out which slots are open: " + line)
		}
	}
	return open, dragonfly, context.Cause(ctx)
}

// maxOpenShown limits how many ranges of open slots a message lists.
const maxOpenShown = 8

// NodeName returns the address of the node with the given id, or the id if the
// address is unknown.
func NodeName(t *slot.Topology, id string) string {
	for _, n := range t.Nodes {
		if n.ID == id && n.Host != "" {
			return n.Addr()
		}
	}
	return "node " + id
}

// severalDatabases follows the advice to use redis-cli.
const severalDatabases = "\n(if the cluster has several databases, use valkey-cli: redis-cli loses all but database 0)"

// OpenSlotsError returns an error that names the open slots, and the command to close
// them. The source is the file or URL from which the owners were read.
func OpenSlotsError(open []clusternodes.Open, dragonfly bool, owners *slot.Topology, source string) error {
	ranges := slot.Ranges(lists.Map(open, func(one clusternodes.Open) slot.Slot { return one.Slot }))
	more := ""
	if len(ranges) > maxOpenShown {
		ranges = ranges[:maxOpenShown]
		more = " …"
	}
	from := NodeName(owners, open[0].From)
	to := NodeName(owners, open[0].To)
	what := fmt.Sprintf("slots are open: %s%s (the first from %s to %s), so their keys may lie on two nodes, and a plan "+
		"could make some unreachable", report.Ranges(ranges), more, from, to)
	if dragonfly {
		return fmt.Errorf("%s\nif "+shell.Program("analyze")+" balance --apply was interrupted, start it again with the same URL in the same folder\n"+
			"otherwise, when DFLYCLUSTER SLOT-MIGRATION-STATUS says FINISHED, push a configuration (DFLYCLUSTER "+
			"CONFIG) in which the destination owns them, without migrations, to every node; then plan again", what)
	}
	ask := from
	if strings.HasPrefix(from, "node ") {
		ask = to
	}
	if strings.HasPrefix(ask, "node ") {
		return errors.New(what + "\nclose them with redis-cli --cluster fix HOST:PORT; then plan again" + severalDatabases)
	}
	return fmt.Errorf("%s\nif nobody is moving them at this moment, close them: redis-cli --cluster fix %s%s\nthen plan again%s",
		what, ask, cliOptions(source), severalDatabases)
}

// cliOptions returns the options that redis-cli needs to connect to a URL.
// It replaces the password with the word PASSWORD.
func cliOptions(topology string) string {
	at, err := endpoint.Parse(topology)
	if err != nil || !keyset.IsLive(topology) {
		return ""
	}
	options := ""
	if at.TLS {
		options += " --tls"
	}
	if at.Username != "" {
		options += " --user '" + strings.ReplaceAll(at.Username, "'", `'\''`) + "'"
	}
	if at.Username != "" || at.Password != "" {
		options += " -a PASSWORD"
	}
	return options
}
