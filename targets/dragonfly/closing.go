package dragonfly

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/dflycluster"
	"slotbench/targets/nodes"
)

// openMigration is a migration that is not closed: no configuration contains
// its result. from and to are the indexes of its nodes, or -1 for nodes that
// are not in the topology.
type openMigration struct {
	inspect.Migration
	from, to int
}

// openMigrations returns the migrations that are not closed. It uses the
// source's report of each migration, or the destination's if the source has
// none.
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

// closedConfiguration returns the current configuration. It returns an error if
// a migration is not closed.
func (c *cluster) closedConfiguration(ctx context.Context) (nodes.DflyConfig, error) {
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
func (c *cluster) checkClosed(ctx context.Context, p nodes.DflyConfig) error {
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
		known = known && s.State == inspect.Finished && s.to >= 0 && len(s.Ranges) > 0
		for _, r := range s.Ranges {
			if s.to >= 0 {
				after.SetRange(r, s.to)
			}
		}
	}
	text := fmt.Sprintf("a migration is not closed: %s. The next migration would undo it, and delete what its destination has received since. "+
		"An interrupted analyze balance --apply closes its own when started again with the same URL and log", strings.Join(texts, ", "))
	if !known {
		return fmt.Errorf("%s. Otherwise wait until it has FINISHED, and push the configuration with the new owners", text)
	}
	p.Topology = after
	config, err := p.JSON(slot.DefaultCount)
	if err != nil {
		return err
	}
	return errors.New(text + c.Nodes.Remedy(fmt.Sprintf(". To close it, send this to every node and replica:\n  DFLYCLUSTER CONFIG '%s'", config)))
}

func addrOf(t *slot.Topology, node int) string {
	if node < 0 {
		return "a node that is not in the configuration"
	}
	return t.Nodes[node].Addr()
}

var _ targets.Restorable = (*cluster)(nil)

// Members asks every server for its role and slots. Slots of a migration that
// is not closed count as open on both nodes.
func (c *cluster) Members(ctx context.Context) ([]targets.Member, error) {
	c.closed.Store(nil)
	members, err := c.Nodes.Members(ctx)
	if err != nil || c.emulated {
		return members, err
	}
	t, err := c.Topology(ctx)
	if err != nil {
		return nil, err
	}
	open, err := c.openMigrations(ctx, t)
	if err != nil {
		return nil, err
	}
	for _, s := range open {
		if s.from < 0 || s.to < 0 {
			continue
		}
		from, to := t.Nodes[s.from].ID, t.Nodes[s.to].ID
		for i := range members {
			peer := to
			if members[i].ID == to {
				peer = from
			} else if members[i].ID != from {
				continue
			}
			for moving := range slot.In(s.Ranges) {
				members[i].Open[moving] = peer
			}
		}
	}
	return members, nil
}

// CloseSlot ends the migration to which a slot belongs. The servers continue a
// migration even if the program that started it has ended. If the migration has
// finished, the destination becomes the owner of the slots. If the source
// cannot connect to the destination, or the destination has lost the slots,
// CloseSlot undoes the migration.
func (c *cluster) CloseSlot(ctx context.Context, s slot.Slot, from, to string) error {
	if closed := c.closed.Load(); closed != nil && slot.Holds(*closed, s) {
		return nil
	}
	config, err := c.Configuration(ctx)
	if err != nil {
		return err
	}
	open, err := c.openMigrations(ctx, config.Topology)
	if err != nil || len(open) == 0 { // an earlier call for another slot has closed the migration
		return err
	}
	id := func(node int) string {
		if node < 0 {
			return ""
		}
		return config.Topology.Nodes[node].ID
	}
	one := open[0]
	if pair := [2]string{id(one.from), id(one.to)}; len(open) > 1 || !slot.Holds(one.Ranges, s) || pair != [2]string{from, to} && pair != [2]string{to, from} {
		return fmt.Errorf("slot %d: %w", s, c.checkClosed(ctx, config))
	}
	switch {
	case one.State == inspect.Finished:
		err = c.Push(ctx, withOwner(config, one.Ranges, one.to))
		if errors.Is(err, dflycluster.ErrRefused) && c.Push(ctx, withOwner(config, one.Ranges, one.from)) == nil {
			err = nil
		}
	case one.State == "ERROR", one.State == "FATAL", one.Incoming: // Incoming: its source does not know it
		err = c.Push(ctx, config)
	default:
		return fmt.Errorf("slot %d is still migrating from %s to %s (%s)", s, addrOf(config.Topology, one.from), addrOf(config.Topology, one.to), one.State)
	}
	if err == nil {
		c.closed.Store(&one.Ranges)
	}
	return err
}

// withOwner returns a configuration in which some slots have the given owner.
func withOwner(p nodes.DflyConfig, ranges []slot.Range, owner int) nodes.DflyConfig {
	p.Topology = p.Topology.Clone()
	for _, r := range ranges {
		p.Topology.SetRange(r, owner)
	}
	return p
}

var errRoles = errors.New("the servers of a Dragonfly cluster keep their roles")

// Promote returns an error: Dragonfly's servers have the roles that the pushed
// configuration gives them.
func (c *cluster) Promote(context.Context, string) error { return errRoles }

// Follow returns the same error as Promote.
func (c *cluster) Follow(context.Context, string, string) error { return errRoles }
