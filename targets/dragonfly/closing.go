package dragonfly

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/slot"
	"slotbench/targets/nodes"
	"slotbench/targets/pushed"
)

// openMigration is a migration that is not closed: no configuration contains
// its result. from and to are the indexes of its nodes, or -1 for nodes that
// are not in the topology.
type openMigration struct {
	pushed.Migration
	from, to int
}

// openMigrations returns the migrations that are not closed. Their sources
// report them, or the destination if the source does not.
func (c *cluster) openMigrations(ctx context.Context, t *slot.Topology) ([]openMigration, error) {
	indexOf := func(id string) int {
		return slices.IndexFunc(t.Nodes, func(n slot.Node) bool { return n.ID == id && !n.Away })
	}
	var out, in []openMigration
	reported := map[[2]int]bool{}
	for i, node := range t.Nodes {
		if node.Away {
			continue
		}
		migrations, err := c.Migrations(ctx, i)
		if err != nil {
			return nil, err
		}
		for _, u := range migrations {
			if u.Incoming {
				in = append(in, openMigration{u, indexOf(u.Peer), i})
				continue
			}
			out = append(out, openMigration{u, i, indexOf(u.Peer)})
			reported[[2]int{i, indexOf(u.Peer)}] = true
		}
	}
	for _, s := range in {
		if !reported[[2]int{s.from, s.to}] {
			out = append(out, s)
		}
	}
	return out, nil
}

// closedConfiguration returns the current configuration. It returns an error if a
// migration is not closed.
func (c *cluster) closedConfiguration(ctx context.Context) (nodes.Pushed, error) {
	config, err := c.Configuration(ctx)
	if err != nil {
		return config, err
	}
	return config, c.checkClosed(ctx, config)
}

// checkClosed returns an error if a migration is not closed. The next
// configuration would undo such a migration. The cluster would then lose all
// writes that its destination has acknowledged. The error contains the command
// that closes the migration.
func (c *cluster) checkClosed(ctx context.Context, p nodes.Pushed) error {
	open, err := c.openMigrations(ctx, p.Topology)
	if err != nil || len(open) == 0 {
		return err
	}
	after, known := p.Topology.Clone(), true
	texts := make([]string, len(open))
	for i, s := range open {
		ranges := "slots"
		if len(s.Ranges) > 0 {
			ranges = "slots " + slot.Text(s.Ranges)
		}
		texts[i] = fmt.Sprintf("%s from %s to %s (%s)", ranges, addrOf(p.Topology, s.from), addrOf(p.Topology, s.to), s.State)
		known = known && s.State == pushed.Finished && s.to >= 0 && len(s.Ranges) > 0
		for _, r := range s.Ranges {
			if s.to >= 0 {
				after.SetRange(r, s.to)
			}
		}
	}
	text := fmt.Sprintf("a migration is not closed: %s. The next migration would undo it, and delete what its destination has received since", strings.Join(texts, ", "))
	if !known {
		return fmt.Errorf("%s: wait until it has FINISHED, and push the configuration with the new owners", text)
	}
	p.Topology = after
	config, err := p.Config(slot.DefaultCount)
	if err != nil {
		return err
	}
	return fmt.Errorf("%s. To close it, send this to every node and replica:\n  DFLYCLUSTER CONFIG '%s'", text, config)
}

func addrOf(t *slot.Topology, node int) string {
	if node < 0 {
		return "a node that the configuration does not have"
	}
	return t.Nodes[node].Addr()
}
