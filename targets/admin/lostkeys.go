package admin

import (
	"context"
	"errors"

	"slotbench/internal/base/notice"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// CheckArrivals returns an error if slots that a cluster has moved have lost their keys since.
func CheckArrivals(ctx context.Context, cluster targets.Cluster) error {
	if checker, can := cluster.(nodes.ArrivalChecker); can {
		return checker.CheckArrivals(ctx)
	}
	return nil
}

// TakeEmptied returns a note if slots of a cluster were empty after their move, since the last call.
func TakeEmptied(cluster targets.Cluster) notice.List {
	if checker, can := cluster.(nodes.ArrivalChecker); can {
		return checker.TakeEmptied()
	}
	return nil
}

// HasLostKeys reports whether an error says that slots have lost their keys. No caller may drop such
// an error, since a second attempt finds nothing wrong.
func HasLostKeys(err error) bool {
	_, is := errors.AsType[nodes.LostKeysError](err)
	return is
}
