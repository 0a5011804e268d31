package system

import (
	"context"
	"strings"
	"time"

	"slotbench/internal/redis/product"
	"slotbench/targets"
)

// ThreadRamp returns how long local servers need under load to start their I/O threads. Time slices
// never give them that. It is 0 for an existing system.
func (o *Options) ThreadRamp() time.Duration {
	if o.Attached() {
		return 0
	}
	_, each := o.Threads()
	return product.Named(strings.TrimPrefix(o.Target, "local:")).ThreadRamp(each)
}

// AskThreadRamp is ThreadRamp for any system. It connects to an existing one.
func (o *Options) AskThreadRamp(ctx context.Context) (ramp time.Duration, err error) {
	if !o.Attached() {
		return o.ThreadRamp(), nil
	}
	err = o.With(ctx, func(c targets.Cluster) error {
		about, err := c.Describe(ctx)
		ramp = product.Named(about.Product).ThreadRamp(product.IOThreadsIn(about.Settings))
		return err
	})
	return ramp, err
}
