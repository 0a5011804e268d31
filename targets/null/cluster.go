package null

import (
	"bytes"
	"maps"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/resp"
	"slotbench/internal/slot"
	"slotbench/targets/launch"
)

// cluster appends the reply to a CLUSTER command. Client libraries ask for the
// owners of the slots. The reply says that this node owns all slots.
func (r *responder) cluster(out []byte, args [][]byte) []byte {
	id := strings.Repeat("0", 40-len(strconv.Itoa(r.port))) + strconv.Itoa(r.port)
	last := int64(slot.DefaultCount - 1)
	switch {
	case len(args) < 2:
	case bytes.EqualFold(args[1], []byte("SLOTS")):
		out = resp.AppendInt(resp.AppendInt(resp.AppendArray(resp.AppendArray(out, 1), 3), 0), last)
		out = resp.AppendInt(resp.AppendBulk(resp.AppendArray(out, 3), launch.Host), int64(r.port))
		return resp.AppendBulk(out, id)
	case bytes.EqualFold(args[1], []byte("INFO")):
		return resp.AppendBulk(out, "cluster_state:ok\r\ncluster_slots_assigned:16384\r\ncluster_known_nodes:1\r\ncluster_size:1\r\n")
	}
	return resp.AppendError(out, "ERR a null responder only knows CLUSTER SLOTS and CLUSTER INFO")
}

// commandTable appends a reply to COMMAND. It says for every command that the
// first argument is the only key.
func commandTable(out []byte) []byte {
	names := slices.Sorted(maps.Keys(kinds))
	out = resp.AppendArray(out, len(names)+1)
	for _, name := range append(names, "SET") {
		out = resp.AppendInt(resp.AppendBulk(resp.AppendArray(out, 6), strings.ToLower(name)), -2)
		out = resp.AppendArray(out, 0) // flags
		for range 3 {                  // positions of the first and the last key, and the step between keys
			out = resp.AppendInt(out, 1)
		}
	}
	return out
}
