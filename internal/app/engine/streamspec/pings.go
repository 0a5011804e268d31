package streamspec

import (
	"math/rand/v2"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// Pings returns an endless source of PINGs, which a driver spreads over the nodes as it does keys.
// slots is as in request.Load.
func Pings(slots int) request.Source { return pings{slots: max(1, slots)} }

type pings struct{ slots int }

// Next implements request.Source.
func (p pings) Next(r *request.Request) bool {
	*r = request.Request{Frame: resp.AppendCommand(r.Frame[:0], "PING"), Slot: slot.Slot(rand.IntN(p.slots))}
	return true
}

// OnAbsentKey returns an endless source of one command whose only argument is a key that does not exist.
func OnAbsentKey(command, key string) request.Source { return onAbsentKey{command, key} }

type onAbsentKey struct{ command, key string }

// Next implements request.Source.
func (o onAbsentKey) Next(r *request.Request) bool {
	frame := resp.AppendCommand(r.Frame[:0], o.command, o.key)
	*r = request.Request{
		Frame: frame, KeyAt: len(frame) - len("\r\n") - len(o.key), KeyLen: len(o.key),
		Slot: slot.Of([]byte(o.key)), Write: keyspec.Of(o.command).Writes(),
	}
	return true
}
