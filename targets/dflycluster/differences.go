// The functions in this file find a way out for nodes with different configurations.

package dflycluster

import (
	"context"
	"fmt"
	"slices"

	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// Explained returns the configuration that leaves each node the slots that it serves. ok is
// false unless the nodes differ only in which of a step's two nodes owns its slots.
func (c *Cluster) Explained(ctx context.Context, step nodes.Transit) (p nodes.DflyConfig, ok bool) {
	p, err := c.firstConfiguration(ctx)
	if err != nil {
		return p, false
	}
	reports := c.askPrimaries(ctx, present(p))
	if checkAgreed(reports, step.Slots...) != nil {
		return p, false
	}
	for _, r := range reports {
		s, _ := r.state.Get() // checkAgreed has seen it
		owners := s.owners()
		if len(where(step.Slots, func(s slot.Slot) bool { return owners[s] != step.From && owners[s] != step.To })) > 0 {
			return p, false
		}
	}
	p.Topology, err = common(p.Topology, reports).Get()
	return p, err == nil
}

// advice says how a user brings the nodes to one configuration.
func (c *Cluster) advice(ctx context.Context, p nodes.DflyConfig, reports []report) string {
	how := "This one leaves each node the slots that it serves; send it to every node and replica"
	t, unknown := common(p.Topology, reports).Get()
	if unknown != nil {
		t, how = afterRestart(p.Topology, reports)
	}
	if own, err := c.Nodes.OwnSlots(ctx); err == nil && t != nil {
		p.Topology = t
		if text, err := p.JSON(own); err == nil {
			return fmt.Sprintf("%s:\n  DFLYCLUSTER CONFIG '%s'", how, text)
		}
	}
	return "Push one that gives each slot to the node with its newest keys. CLUSTER NODES alone does not tell: " +
		"it still names the source of a migration that has finished (DFLYCLUSTER SLOT-MIGRATION-STATUS, which a restart clears)"
}

// afterRestart returns the owners for the one node without a configuration, if another reports a
// finished migration with it, and otherwise nil. Only the user knows whether the node has come
// back with its latest keys, so how says what to check.
func afterRestart(t *slot.Topology, reports []report) (_ *slot.Topology, how string) {
	at := slices.IndexFunc(reports, func(r report) bool {
		s, err := r.state.Get()
		return err == nil && len(s.view.Primaries) == 0
	})
	if at < 0 || len(reports) < 2 || checkAgreed(slices.Concat(reports[:at], reports[at+1:])) != nil {
		return nil, ""
	}
	restarted := reports[at]
	t = asClaimed(t, reports)
	for _, r := range reports {
		s, _ := r.state.Get() // checkAgreed has seen it
		for _, m := range s.finished {
			switch {
			case len(m.Ranges) == 0: // an older version
				return nil, ""
			case m.Peer != restarted.ID:
			case m.Incoming:
				how += fmt.Sprintf("A migration from it has FINISHED, so %s has the newest keys, whatever CLUSTER NODES says. ", r.Addr())
			default:
				for _, moved := range m.Ranges {
					t.SetRange(moved, slices.IndexFunc(t.Nodes, func(n slot.Node) bool { return n.ID == restarted.ID }))
				}
				how += fmt.Sprintf("A migration to it has FINISHED, so the owners in CLUSTER NODES would delete the writes that it took since. "+
					"Send it those old owners only if it has come back without the migrated keys: %s then has their last copies, "+
					"which closing the migration would delete. After the command below, compare DFLYCLUSTER GETSLOTINFO on both for slots %s. ",
					r.Addr(), slot.Text(m.Ranges))
			}
		}
	}
	if how == "" {
		return nil, ""
	}
	return t, fmt.Sprintf("%[1]s seems to have restarted. %[2]sSend this to %[1]s alone", restarted.Addr(), how)
}
