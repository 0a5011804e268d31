package clustermap

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
)

func TestOpenSlots(t *testing.T) {
	nodes := idA + " 127.0.0.1:7000@17000 master - 0 0 1 connected 100-199\n" +
		idB + " 127.0.0.1:7001@17001 myself,master - 0 0 2 connected 0-99 200 [93->-" + idA + "] [150-<-" + idA + "]\n"
	want := []clusternodes.Open{{Slot: 93, From: idB, To: idA}, {Slot: 150, From: idA, To: idB}}
	for _, text := range []string{nodes, nodes + "vars currentEpoch 2 lastVoteEpoch 0\n", fmt.Sprintf("$%d\r\n%s\r\n", len(nodes), nodes), fmt.Sprintf("%q\n", nodes)} {
		open, reporter, err := OpenSlots([]byte(text))
		if err != nil || reporter != idB || !slices.Equal(open, want) {
			t.Errorf("%q: %v reported by %q, %v", text, open, reporter, err)
		}
	}
	for _, text := range []string{"", "hello", "0\n99\n127.0.0.1\n7001\n" + idB + "\n", strings.Replace(nodes, "myself,", "", 1)} {
		if open, reporter, err := OpenSlots([]byte(text)); len(open) > 0 || reporter != "" || err != nil {
			t.Errorf("%q: %v reported by %q, %v; want nothing", text, open, reporter, err)
		}
	}
	for _, word := range []string{"[93]", "[16384->-" + idA + "]", "[x-<-" + idA + "]", "[5->-]"} {
		if _, _, err := OpenSlots([]byte(idB + " h:1 myself,master - 0 0 1 connected " + word + "\n")); err == nil || !strings.Contains(err.Error(), "line 1: open slot") {
			t.Errorf("%s: got error %v, want one about the open slot in line 1", word, err)
		}
	}
}

// TestOpenSlotsOfARealServer checks that a real node lists the slots that it has
// opened, in both directions.
func TestOpenSlotsOfARealServer(t *testing.T) {
	cluster := peer.DialCluster(t, peer.Start(t, "--cluster-enabled", "yes"), peer.Start(t, "--cluster-enabled", "yes"))
	a := cluster[0]
	a.Text("cluster", "addslots", "5", "6")
	cluster.Meet()
	id, other := a.Text("cluster", "myid"), cluster[1].Text("cluster", "myid")
	a.Text("cluster", "setslot", "5", "migrating", other)
	a.Text("cluster", "setslot", "7", "importing", other)
	open, reporter, err := OpenSlots(a.Do("cluster", "nodes"))
	if want := []clusternodes.Open{{Slot: 5, From: id, To: other}, {Slot: 7, From: other, To: id}}; err != nil || reporter != id || !slices.Equal(open, want) {
		t.Errorf("%v reported by %s, %v; want %v by %s", open, reporter, err, want, id)
	}
}

func FuzzOpenSlots(f *testing.F) {
	f.Add([]byte(idA + " h:1@2 myself,master - 0 0 1 connected 0-5 7 [7->-x]\n"))
	f.Add([]byte(`"a h:1 myself,master - 0 0 1 connected [7-<-x]\n"`))
	f.Fuzz(func(t *testing.T, text []byte) {
		open, reporter, err := OpenSlots(text)
		for _, o := range open {
			if err != nil || reporter == "" || o.Slot >= slot.Slot(slot.DefaultCount) || o.From != reporter && o.To != reporter {
				t.Fatalf("invalid open slot %+v reported by %q, error %v", o, reporter, err)
			}
		}
	})
}
