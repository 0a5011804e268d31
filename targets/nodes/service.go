package nodes

import (
	"context"
	"fmt"
	"net"

	"slotbench/internal/redis/product"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
	"slotbench/targets"
)

// Recognize finds the product, the managed service and the role of the first node, which has sent
// info. Call it before the Nodes are shared.
func (n *Nodes) Recognize(ctx context.Context, info serverinfo.Info, inCluster bool) {
	n.options.Service = product.ServiceOf(info, n.node(0).Host)
	n.options.Product = info.Traits()
	if inCluster || (n.options.Front != nil && n.options.Front.KeysOnly) {
		return
	}
	// A server of unknown role counts as a primary, because a replica refuses writes.
	if primary, err := n.IsPrimary(ctx, 0, info).Get(); err != nil || primary {
		return
	}
	n.replicaOf = "another server"
	if host := info["master_host"]; host != "" {
		n.replicaOf = net.JoinHostPort(host, info["master_port"])
	}
}

// Service returns the managed service that runs the servers. The row has no name and no
// traits if none was recognised.
func (n *Nodes) Service() product.Product { return n.options.Service }

// ReplicaOf returns the primary of a single server that was a replica at the first
// contact, and "" for any other.
func (n *Nodes) ReplicaOf() string { return n.replicaOf }

// ProviderMovesSlots completes the sentence that a service does not let its users move slots.
const ProviderMovesSlots = "lets only its provider move slots: start a resharding there, while a run without a migration measures it"

// WhyOthersMoveSlots says why the recognised service or product rules out a migration by this
// program, or returns "".
func (n *Nodes) WhyOthersMoveSlots() string {
	if service := n.Service(); service.Refuses("CLUSTER SETSLOT") {
		return service.String() + " " + ProviderMovesSlots
	}
	if command := n.options.Product.OwnMigration; command != "" {
		return fmt.Sprintf("%s moves slots with %s, which slotbench does not drive: "+
			"start it yourself, while a run without a migration measures its handover", n.options.Product, command)
	}
	return ""
}

// CheckSetSlot returns an error that wraps targets.ErrUnsupported if the cluster lets
// no user move its slots. It changes nothing.
func (n *Nodes) CheckSetSlot(ctx context.Context) error {
	if why := n.WhyOthersMoveSlots(); why != "" {
		return fmt.Errorf("moving slots is %w: %s", targets.ErrUnsupported, why)
	}
	_, err := n.Do(ctx, 0, "CLUSTER", "SETSLOT", "none", "STABLE") // there is no such slot
	reply, _ := redisclient.ErrorReply(err)
	if product.MeansNoCommand(reply) && !n.Reader(0).Product(ctx).DflyCluster {
		return fmt.Errorf("moving slots is %w: it has no CLUSTER SETSLOT, like a managed service that %s", targets.ErrUnsupported, ProviderMovesSlots)
	}
	return nil
}
