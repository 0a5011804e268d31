package plane

import (
	"fmt"
	"net/http"
	"slices"

	"slotbench/server/internal/raft"
)

// unreachable describes the primaries whose keys clients cannot reach, although
// the cluster counts them as alive. The nodes may hear each other while a client
// is sent to a wrong address, or to a node that is loading.
func (a *api) unreachable(r *http.Request, v raft.View) []string {
	slots := v.Owners.Count(len(v.Nodes))
	faults := make([]string, len(v.Nodes))
	askAll(v.Nodes, func(i int, n raft.Node) {
		if slots[i] == 0 || n.Failed || n.ID == v.Self {
			return
		}
		if o := a.ownershipOf(r, v, int16(i)); !o.Owned {
			faults[i] = fmt.Sprintf("the %d slots of %s cannot be reached: %s", slots[i], o.Node, o.Why)
		}
	})
	return slices.DeleteFunc(faults, func(fault string) bool { return fault == "" })
}
