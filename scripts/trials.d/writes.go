package main

import (
	"context"
	"fmt"

	"slotbench/scripts/trials.d/trial/ledger"
)

// checkWrites is the load of a shell trial: "$TRIALS" writes ADDRESS… writes the keys
// load:0:N until it is interrupted, and then reads them back.
func checkWrites(ctx context.Context, addrs []string) error {
	const (
		keys = 2000 // none is in slot 7, which manage needs empty
		rate = 2000
	)
	l, err := ledger.StartLoad(ctx, addrs, ledger.NewCounters("load:0:", keys), rate)
	if err != nil {
		return err
	}
	<-ctx.Done()
	fmt.Println(l)
	return l.Check(context.WithoutCancel(ctx))
}
