package system

import (
	"context"

	"slotbench/internal/base/notice"
	"slotbench/targets"
)

// OtherProduct is the notice of a local system whose program is not the product that was named.
var OtherProduct = notice.DefineProminent("other_product")

// Substitute says what was really started if the product's program in PATH is another product.
// Homebrew and some distributions install Valkey as redis-server.
func (o *Options) Substitute(ctx context.Context, cluster targets.Cluster) (found notice.List) {
	named := o.Product()
	if _, simulated := cluster.(Simulated); simulated || !named.Installed() || o.Binary != "" {
		return nil
	}
	if about, err := cluster.Describe(ctx); err == nil && "local:"+about.Product != named.Target {
		found.Addf(OtherProduct, "%s started %s %s, which is installed as %s", named.Target, about.Product, about.Version, named.Program)
	}
	return found
}
