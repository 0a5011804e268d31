package nodeidentity

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/redis/clustermap"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// witnessKeys is the COUNT of the SCAN that shows whose keys a server holds.
const witnessKeys = "100"

// evidence is what a server without a usable id has said on one connection.
type evidence struct {
	view  string     // its CLUSTER NODES, which is fresher than the Roster
	keys  []string   // the first page of its SCAN
	probe resp.Value // its reply to EXISTS in a slot of the expected node; an empty server has no keys to show
}

// askWitnesses returns a WrongNode if a server's keys or redirects show that it is not
// m. hidden reports whether the server knows m as a node of its cluster, so that only
// its id was of no use.
func (e Expected) askWitnesses(m Member, ask Ask) (hidden bool, err error) {
	commands := [][]string{{"CLUSTER", "NODES"}, {"SCAN", "0", "COUNT", witnessKeys}, {"DFLYCLUSTER", "MYID"}}
	if len(m.Owned) > 0 {
		commands = append(commands, []string{"EXISTS", KeyIn(m.Owned[0])})
	}
	replies, err := ask(commands...)
	if err != nil {
		return false, err
	}
	if refusal := replies[0].Err(); refusal != nil {
		if strings.Contains(refusal.Error(), "cluster support disabled") {
			return false, e.wrong("", "it is in no cluster")
		}
		return false, nil // a server that is loading or busy refuses the caller's commands too
	}
	if id := replies[2]; id.Err() == nil && e.roster.addrOf(id.Text) != "" { // older Dragonflies have only this command
		return true, e.CheckID(id.Text)
	}
	said := evidence{view: replies[0].Text}
	if page := replies[1].Elems; len(page) == 2 {
		for _, key := range page[1].Elems {
			said.keys = append(said.keys, key.Text)
		}
	}
	if len(replies) > 3 {
		said.probe = replies[3]
	}
	if !strings.Contains(said.view, m.ID+" ") {
		return false, e.wrong("", "its CLUSTER NODES does not list that node")
	}
	return true, e.judge(m, said)
}

// judge returns a WrongNode if the evidence is not that of m. Keys count more than the flag
// "myself", which a service that makes up its ids may set anywhere.
func (e Expected) judge(m Member, said evidence) error {
	t, _, err := clustermap.Parse([]byte(said.view))
	if err != nil {
		return nil // no evidence
	}
	open, myself, _ := clustermap.OpenSlots([]byte(said.view))
	node := slices.IndexFunc(t.Nodes, func(n slot.Node) bool { return n.ID == m.ID && n.Addr() == m.Addr() })
	if node >= 0 && len(said.keys) > 0 {
		// A node may hold leftovers of other slots, so one key of its own is enough.
		if slices.ContainsFunc(said.keys, func(key string) bool {
			s := t.Count().Of([]byte(key))
			return t.Owner(s) == node || slices.ContainsFunc(open, func(o clusternodes.Open) bool { return o.Slot == s && o.To == m.ID })
		}) {
			return e.judgeProbe(m, said.probe, myself)
		}
		if owner := t.Owner(t.Count().Of([]byte(said.keys[0]))); owner != slot.NoOwner {
			return e.wrong(t.Nodes[owner].Addr(), "SCAN returns only keys of slots that other nodes own")
		}
	}
	if err := e.judgeProbe(m, said.probe, myself); err != nil {
		return err
	}
	if served := said.probe.Kind == resp.Int; !served && myself != "" && myself != m.ID {
		return e.wrong(e.roster.addrOf(myself), "it says so in CLUSTER NODES")
	}
	return nil
}

// judgeProbe returns a WrongNode if a server redirects to the node that it should be.
func (e Expected) judgeProbe(m Member, probe resp.Value, myself string) error {
	word, to := resp.Redirect([]byte(probe.Text), "")
	if probe.Err() == nil || word != "MOVED" || !slices.Contains(m.Names(), to) {
		return nil
	}
	reached := ""
	if myself != m.ID {
		reached = e.roster.addrOf(myself)
	}
	return e.wrong(reached, fmt.Sprintf("it redirects slot %s to that node", strings.Fields(probe.Text)[1]))
}

// KeyIn returns the name of a key in a range of slots.
func KeyIn(r slot.Range) string {
	for n := 0; ; n++ {
		key := "slotbench:" + strconv.Itoa(n)
		if s := slot.Of([]byte(key)); r.First <= s && s <= r.Last {
			return key
		}
	}
}
