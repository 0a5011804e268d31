// Package datatypes implements the commands of Redis's data types: strings,
// bitmaps, HyperLogLogs, hashes, lists, sets, sorted sets, places and streams,
// and SORT. Each file name begins with the name of its type, and the first file
// of a type holds the table of its commands.
//
// A handler sees the server only through its handler.Call. It knows nothing of
// connections, transactions, routing, statistics or replicas.
package datatypes

import (
	"slices"

	"slotbench/server/internal/command/handler"
)

// Commands returns the commands of all data types.
func Commands() []handler.Command {
	return slices.Concat(
		stringCommands(), listCommands(), hashCommands(), setCommands(), bitmapCommands(), hyperLogLogCommands(),
		sortCommands(), sortedSetCommands(), geoCommands(), streamCommands(),
	)
}

// These short names let a command fit on one line of its table.
const (
	write       = handler.Write
	readOnly    = handler.ReadOnly
	denyOOM     = handler.DenyOOM
	admin       = handler.Admin
	noScript    = handler.NoScript
	fast        = handler.Fast
	movableKeys = handler.MovableKeys
	blocking    = handler.Blocking
	offLoop     = handler.OffLoop
	mayWrite    = handler.MayWrite
)
