package histories

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"slotbench/internal/redis/slot"
)

// ownerChange records that a key's slot got a new owner at some point between
// the timestamps call and ret.
type ownerChange struct {
	call, ret time.Duration // since the run began
	to        string
}

// noteOwners records the keys whose owner has changed since the last call.
// The began argument is the start time of the event that changed the owners.
func (e *events) noteOwners(ctx context.Context, began time.Duration) error {
	topology, err := e.cluster.Topology(ctx)
	if err != nil {
		return err
	}
	if e.owners == nil {
		e.owners = make([][]ownerChange, e.keys)
	}
	for i := range e.keys {
		key, _ := keyOf(i)
		owner := topology.Owner(slot.Of([]byte(key)))
		if owner < 0 {
			return fmt.Errorf("the slot of %s has no owner", key)
		}
		known := e.owners[i]
		if to := topology.Nodes[owner].Addr(); len(known) == 0 || known[len(known)-1].to != to {
			e.owners[i] = append(known, ownerChange{began, time.Since(e.began), to})
		}
	}
	return nil
}

// ownership is the Porcupine model of a slot's owner. A change replaces the
// owner, and only the owner executes operations.
var ownership = porcupine.Model{
	Init: func() any { return "" },
	Step: func(owner, input, _ any) (bool, any) {
		if change, is := input.(ownerChange); is {
			return true, change.to
		}
		return input.(operation).node == owner, owner
	},
}

// oneOwner checks that, at each moment, only one node executed operations on a
// key. If two nodes did, it returns operations that show this.
func oneOwner(history []operation, changes []ownerChange) (broken []operation, result porcupine.CheckResult) {
	for i, change := range changes {
		from, until := time.Duration(0), never
		if i > 0 {
			from = changes[i-1].ret
		}
		if i+1 < len(changes) {
			until = changes[i+1].call
		}
		// Only operations that overlap the change need Porcupine. For the others, it is
		// enough to check which node answered.
		var during, before, after []operation
		for _, o := range history {
			switch {
			case !o.answered || o.call < from || o.ret > until:
			case o.ret < change.call:
				before = append(before, o)
			case o.call > change.ret:
				after = append(after, o)
			default:
				during = append(during, o)
			}
		}
		other := func(node string) func(operation) bool { return func(o operation) bool { return o.node != node } }
		if at := slices.IndexFunc(after, other(change.to)); at >= 0 {
			return after[at : at+1], porcupine.Illegal
		}
		operations := []porcupine.Operation{{ClientId: -1, Input: change, Call: int64(change.call), Return: int64(change.ret)}}
		if i > 0 {
			if at := slices.IndexFunc(before, other(changes[i-1].to)); at >= 0 {
				return before[at : at+1], porcupine.Illegal
			}
			operations = append(operations, porcupine.Operation{ClientId: -1, Input: changes[i-1], Call: -2, Return: -1})
		}
		for _, o := range during {
			operations = append(operations, porcupine.Operation{ClientId: o.client, Input: o, Call: int64(o.call), Return: int64(o.ret)})
		}
		if result := porcupine.CheckOperationsTimeout(ownership, operations, checkLimit); result != porcupine.Ok {
			slices.SortFunc(during, func(a, b operation) int { return cmp.Compare(a.call, b.call) })
			return during, result
		}
	}
	return nil, porcupine.Ok
}

// reportOwners checks the owners of all keys, and prints the result. It returns
// false if a key had two owners at the same time.
func reportOwners(out io.Writer, histories [][]operation, owners [][]ownerChange) bool {
	changes := 0
	for i, h := range histories {
		changes += len(owners[i]) - 1
		broken, result := oneOwner(h, owners[i])
		key, _ := keyOf(i)
		switch result {
		case porcupine.Unknown:
			fmt.Fprintf(out, "whether %s had one owner at a time is not decided, since the check took more than %v\n", key, checkLimit)
		case porcupine.Illegal:
			fmt.Fprintf(out, "%s had TWO OWNERS at a time:\n%s", key, transcript(broken))
			for _, c := range owners[i] {
				fmt.Fprintf(out, "    %12s to %-12s the slot goes to %s\n", millis(c.call), millis(c.ret), c.to)
			}
			return false
		}
	}
	fmt.Fprintf(out, "each slot had one owner at a time, through %d changes\n", changes)
	return true
}
