package rebalance

import (
	_ "embed" // for go:embed
	"errors"
	"fmt"
	"io"
	"net"
	"strings"

	"slotbench/internal/redis/product"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/shell"
)

// Emitters maps the name of each output format to the function that writes a
// plan in it. All formats except plan are shell scripts. A script needs the
// address of every node. If the plan has no ids, the script asks the nodes for
// them.
var Emitters = map[string]func(io.Writer, *Plan, *slot.Topology) error{
	"plan":             func(w io.Writer, p *Plan, _ *slot.Topology) error { return p.Write(w) },
	"redis-cli":        script{keysAbout, keysScript}.emit,
	"migrateslots":     script{migrateSlotsAbout, migrateSlotsScript}.emit,
	"migration-import": script{importAbout, importScript}.emit,
	"dflycluster":      emitDragonfly,
}

// EmitNames returns the names of the formats.
func EmitNames() []string {
	return []string{"plan", "redis-cli", "migrateslots", "migration-import", "dflycluster"}
}

// The parts of the scripts. Every script consists of its own header, common.sh,
// and the commands that move the slots.
var (
	//go:embed script/common.sh
	commonScript string
	//go:embed script/keys.sh
	keysScript string
	//go:embed script/migrateslots.sh
	migrateSlotsScript string
	//go:embed script/import.sh
	importScript string
	//go:embed script/dragonfly.sh
	dragonflyScript string
)

// keysAbout describes a script that moves slots key by key, as redis-cli
// --cluster reshard does. It works with every server version. The script
// announces the new owner to the destination first, and then to the source. In
// the other order, the slot would have no owner if the script stopped in
// between.
const keysAbout = `Moves slots key by key: SETSLOT, GETKEYSINSLOT, MIGRATE.
#
# Before it opens a slot, it checks that the nodes are those of the plan, and that
# they can send keys to each other. If it is interrupted, it finishes the few slots
# that are open. Run it again to move the rest, also after a replica has replaced a
# node. Slots move with their keys in all databases.
#
# MIGRATE_AUTH  how nodes log in at each other when they send keys: "AUTH password"
#               or "AUTH2 user password" (default: as in CLI or REDISCLI_AUTH)
# BATCH         keys in one MIGRATE (default: 100)
# STEP          slots that are open at once (default: 1024)`

// migrateSlotsAbout describes a script that uses the atomic migration of Valkey
// 9. One command moves all ranges between the same two nodes. The next command
// begins when that migration has ended.
const migrateSlotsAbout = `Moves slots by CLUSTER MIGRATESLOTS, for Valkey 9 and later.
# If it is interrupted, it cancels the running migration. Run it again to move the
# rest.`

// importAbout describes a script that uses the atomic migration of Redis 8.4,
// which the destination starts.
const importAbout = `Moves slots by CLUSTER MIGRATION IMPORT, for Redis 8.4 and later.
# If it is interrupted, it cancels the running migration. Run it again to move the
# rest.`

// dragonflyAbout describes a script that sends two configurations to every node.
// The first contains the old owners and the migrations. The second follows when
// the migrations have finished, and contains only the new owners. The script
// takes the replicas from the running cluster.
const dragonflyAbout = `Moves slots by DFLYCLUSTER CONFIG.
#
# If it is interrupted, it waits for the running migrations and closes them. Run it
# again to move the rest.
#
# Dragonfly can lose acknowledged writes when slots move. If the cluster holds keys that
# are not slotbench's, the script moves nothing unless it gets the argument
# --allow-lost-writes.
#
# ADMIN_SHIFT   what to add to a node's port below to get its port for migrations,
#               which can be its ordinary port or its admin port (default: 0)
# WAIT          seconds that a migration may take to connect (default: 30)`

// errOrder is returned if a plan cannot be written as a script for Dragonfly.
var errOrder = errors.New("a plan for Dragonfly must move each slot at most once, and every slot must have an owner")

func emitDragonfly(w io.Writer, p *Plan, before *slot.Topology) error {
	if before.Slots(slot.NoOwner) > 0 {
		return errOrder
	}
	for m := range p.Slots() {
		if before.Owner(m.Slot) != m.From {
			return errOrder
		}
	}
	loss := fmt.Sprintf("LOSS=%s\n", shell.Word(product.MigrationLoss))
	return script{dragonflyAbout, loss + dragonflyScript}.emit(w, p, before)
}

// script describes one kind of shell script: its header comment, and the
// commands that move the slots.
type script struct{ about, commands string }

// emit writes the script for a plan: the description, the variables, the nodes,
// the moves, common.sh, and the commands.
func (s script) emit(w io.Writer, p *Plan, _ *slot.Topology) error {
	text := &strings.Builder{}
	fmt.Fprintf(text, `#!/bin/sh
# %s
#
# CLI           the client with its options, such as redis-cli --tls --user NAME
#               -a PASSWORD (default: redis-cli)
# REDISCLI_AUTH the password, if the list of processes must not show it
#
`, s.about)
	var places strings.Builder
	for i, node := range p.Nodes {
		host, port, err := net.SplitHostPort(node.Addr)
		if err != nil || host == "" || !plainWord(host) || !plainWord(port) || !plainWord(node.ID) {
			return fmt.Errorf("node %d: address %q, id %q: a script needs HOST:PORT of every node", i, node.Addr, node.ID)
		}
		fmt.Fprintf(text, "# node %d: %s\n", i, strings.TrimSpace(node.Addr+" "+node.ID))
		fmt.Fprintf(&places, "\t%d) host=%s port=%s wanted=%s ;;\n", i, host, port, node.ID)
	}
	for _, doubt := range p.Doubts {
		fmt.Fprintf(text, "printf '%%s\\n' %s >&2\n", shell.Word("warning: this plan is in doubt: "+doubt))
	}
	fmt.Fprintf(text, "NODES=%d ALL=%d\n", len(p.Nodes), p.Len())
	fmt.Fprintf(text, "where() { case $1 in # wanted is the node's id in the plan\n%s\tesac; replaced \"$1\"; }\n", places.String())
	text.WriteString("# first slot, last slot, from, to\nMOVES='\n")
	for _, m := range p.Moves {
		fmt.Fprintf(text, "%d %d %d %d\n", m.Start, m.End, m.From, m.To)
	}
	fmt.Fprintf(text, "'\n\n%s\nlock\n%sunlock\necho \"done: $LEFT slots\"\n", commonScript, s.commands)
	_, err := io.WriteString(w, text.String())
	return err
}

// plainWord reports whether text needs no quotes in a script.
func plainWord(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool {
		return !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("._:-", r))
	})
}
