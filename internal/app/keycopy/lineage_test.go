package keycopy

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
)

func slotsOf(t testing.TB, text string) (set SlotSet) {
	t.Helper()
	if err := set.UnmarshalText([]byte(text)); err != nil {
		t.Fatal(err)
	}
	return set
}

func TestFindPossibleLosses(t *testing.T) {
	a := Origin{Node: "a:1", ID: "A", Slots: slotsOf(t, "0-9"), Run: "ra", Started: 1000, History: "ha", Offset: 50}
	b := Origin{Node: "b:1", ID: "B", Slots: slotsOf(t, "10-19"), Run: "rb", Started: 1000, History: "hb", Offset: 50}
	with := func(o Origin, change func(*Origin)) Origin {
		change(&o)
		return o
	}
	restarted := with(a, func(o *Origin) { o.Run, o.History, o.Started = "r2", "h2", 2000 })
	reloaded := func(end int64) Origin {
		return with(restarted, func(o *Origin) { o.former, o.formerEnd = "ha", end })
	}
	heir := Origin{Node: "c:1", ID: "C", Slots: a.Slots, Run: "rc", History: "hc", former: "ha", formerEnd: 51}
	only := func(o Origin, history string, started int64) []Origin {
		return []Origin{{Node: o.Node, Slots: o.Slots, History: history, Started: started}, b}
	}
	smallA := with(a, func(o *Origin) { o.Slots = slotsOf(t, "0-4") })
	largeB := with(b, func(o *Origin) { o.Slots = slotsOf(t, "5-19") })
	for _, test := range []struct {
		name string
		now  []Origin
		rule failoverRule
		want string // slots that are restarted, unknown, and whose owner has left
	}{
		{"nothing has happened", []Origin{a, b}, anyFailoverLoses, "[] [] []"},
		{"a first replica", []Origin{with(a, func(o *Origin) { o.History = "h2" }), b}, anyFailoverLoses, "[] [] []"},
		{"a restart", []Origin{restarted, b}, noFailoverLoses, "[0-9] [] []"},
		{"a restart at another address", []Origin{with(restarted, func(o *Origin) { o.Node = "z:1" }), b}, noFailoverLoses, "[0-9] [] []"},
		{"a restart from a snapshot", []Origin{with(restarted, func(o *Origin) { o.former = "ha" }), b}, noFailoverLoses, "[0-9] [] []"},
		{"from one with all that was seen", []Origin{reloaded(51), b}, lateFailoverLoses, "[] [] []"},
		{"from an earlier one", []Origin{reloaded(50), b}, lateFailoverLoses, "[0-9] [] []"},
		{"the target's is from any", []Origin{reloaded(51), b}, anyFailoverLoses, "[0-9] [] []"},
		{"it was a replica meanwhile", []Origin{with(a, func(o *Origin) { o.History, o.former = "h3", "h2" }), b}, noFailoverLoses, "[0-9] [] []"},
		{"it replicates a stranger", []Origin{with(a, func(o *Origin) { o.History, o.demoted = "h2", true }), b}, noFailoverLoses, "[0-9] [] []"},
		{"a failover of the target", []Origin{heir, b}, anyFailoverLoses, "[0-9] [] []"},
		{"a failover of the source", []Origin{heir, b}, lateFailoverLoses, "[] [] []"},
		{"its heir was behind", []Origin{with(heir, func(o *Origin) { o.formerEnd = 50 }), b}, lateFailoverLoses, "[0-9] [] []"},
		{"two failovers", []Origin{with(heir, func(o *Origin) { o.former = "hx" }), b}, noFailoverLoses, "[0-9] [] [0-9]"},
		{"slots have moved", []Origin{smallA, largeB}, anyFailoverLoses, "[] [] []"},
		{"to a node that was restarted", []Origin{smallA, with(largeB, func(o *Origin) { o.Run = "r2" })}, anyFailoverLoses, "[5-19] [] []"},
		{"from a node that was restarted", []Origin{with(smallA, func(o *Origin) { o.Run = "r2" }), largeB}, anyFailoverLoses, "[0-9] [] []"},
		{"a node has left", []Origin{with(b, func(o *Origin) { o.Slots = slotsOf(t, "0-19") })}, anyFailoverLoses, "[] [] [0-9]"},
		{"only the same replication id", only(a, "ha", 0), anyFailoverLoses, "[] [] []"},
		{"only another replication id", only(a, "h2", 0), anyFailoverLoses, "[0-9] [] []"},
		{"only a long uptime", only(a, "", 1001), anyFailoverLoses, "[] [] []"},
		{"a long uptime, and a first replica", only(a, "h2", 1001), anyFailoverLoses, "[] [] []"},
		{"only a short uptime", only(a, "", 1010), anyFailoverLoses, "[0-9] [] []"},
		{"it says nothing", only(a, "", 0), anyFailoverLoses, "[] [0-9] []"},
	} {
		found := findPossibleLosses([]Origin{a, b}, test.now, test.rule)
		if got := fmt.Sprint(found.restarted.ranges(), found.unknown.ranges(), found.ownerLeft.ranges()); got != test.want {
			t.Errorf("%s: %s, want %s", test.name, got, test.want)
		}
	}
}

// TestLineageLasts checks that a restart is remembered through the log, also if
// the node was down at a look in between.
func TestLineageLasts(t *testing.T) {
	a := Origin{Node: "a:1", Slots: slotsOf(t, "0-9"), Run: "r1"}
	restarted := a
	restarted.Run = "r2"
	var l Lineage
	for _, now := range [][]Origin{{a}, nil, {restarted}, {restarted}} {
		l.advance(now, lateFailoverLoses)
		text, err := json.Marshal(&l)
		if l = (Lineage{}); err != nil || json.Unmarshal(text, &l) != nil {
			t.Fatalf("%s does not survive JSON: %v", text, err)
		}
	}
	if l.Suspect != a.Slots {
		t.Errorf("doubted: %v, want 0-9", l.Suspect.ranges())
	}
}

// TestLineageOfOlderLog uses a log of a release that recorded no origins.
func TestLineageOfOlderLog(t *testing.T) {
	written := time.Unix(5000, 0)
	for started, doubted := range map[int64]bool{4000: false, 5000: false, 5002: true} {
		source, target := (&resumeState{wrote: written.Format(time.RFC3339)}).lineages()
		source.advance([]Origin{{Node: "a:1", Slots: allSlots, Run: "r", Started: started}}, lateFailoverLoses)
		if source.Suspect.isEmpty() == doubted || target.Suspect != allSlots {
			t.Errorf("source started at %d: doubted are %v, and of the target %v", started, source.Suspect.ranges(), target.Suspect.ranges())
		}
	}
}

func TestEmptiedShards(t *testing.T) {
	source := &Lineage{Origins: []Origin{{Slots: slotsOf(t, "0")}, {Slots: slotsOf(t, "1-2")}}, OwnerLeft: slotsOf(t, "2")}
	for _, test := range []struct {
		has, gone perSlot
		want      string
	}{
		{perSlot{3000, 3000}, perSlot{10, 2000}, "[]"},
		{perSlot{0, 3000}, perSlot{3000}, "[0]"},
		{perSlot{5, 9000}, perSlot{3000}, "[0]"},
		{perSlot{1}, perSlot{500}, "[0-16383]"},
		{perSlot{20}, perSlot{80}, "[0-16383]"},
		{perSlot{21}, perSlot{80}, "[]"},
		{perSlot{1}, perSlot{9}, "[]"},
		{perSlot{0, 2}, perSlot{1}, "[]"},
		{perSlot{}, perSlot{1}, "[0-16383]"},
		{perSlot{50, 50, 1}, perSlot{0, 0, 5}, "[2]"},
		{perSlot{50, 50, 9}, perSlot{0, 0, 5}, "[]"},
	} {
		if got := fmt.Sprint(emptiedShards(source, &test.has, &test.gone).ranges()); got != test.want {
			t.Errorf("has %v, gone %v: %s, want %s", test.has[:3], test.gone[:3], got, test.want)
		}
	}
}

func TestBelieveOwner(t *testing.T) {
	owners := slot.NewTopology(slot.DefaultCount, make([]slot.Node, 2))
	owners.SetRange(slot.Range{First: 0, Last: 9}, 1)
	view, err := clusternodes.ParseView("B b:1@2 myself,master - 0 0 1 connected 0-4 20\nA a:1@2 master - 0 0 2 connected 5\n", "")
	if err != nil {
		t.Fatal(err)
	}
	if believeOwner(owners, 1, view); fmt.Sprint(owners.Owned(1)) != "[0-5 20]" {
		t.Errorf("the node owns %v, want 0-5 and 20", owners.Owned(1))
	}
}

func TestPrimaryOf(t *testing.T) {
	const one = "connected_slaves:1\nslave0:ip=h,port=2,state="
	for text, want := range map[string]string{
		"":                   "unknown",
		"connected_slaves:0": "[]",
		"connected_slaves:1": "unknown",
		one + "online,offset=7\nmaster_repl_offset:9": "[{h:2 true 7}]",
		one + "online,offset=7":                       "unknown",
		one + "online,lag=0\nmaster_repl_offset:9":    "unknown",
		one + "online,lag=3\ndragonfly_version:1":     "[{h:2 true -3}]",
		one + "wait_bgsave\nmaster_repl_offset:9":     "[{h:2 false 0}]",
	} {
		p := primaryOf(serverinfo.Parse(text), time.Time{})
		got := "unknown"
		if replicas, err := p.replicas.Get(); err == nil {
			got = fmt.Sprint(replicas)
		}
		if got != want {
			t.Errorf("%q: replicas are %s, want %s", text, got, want)
		}
		p.addRole([]any{"master", int64(9), []any{[]any{"h", "2", "8"}}})
		if replicas, err := p.replicas.Get(); err != nil || fmt.Sprint(replicas) != "[{h:2 true 8}]" {
			t.Errorf("%q and ROLE: replicas are %v, %v", text, replicas, err)
		}
	}
}

func FuzzPrimaryOf(f *testing.F) {
	f.Add("role:master\nconnected_slaves:1\nslave0:ip=h,port=2,state=online,offset=7\nmaster_repl_offset:9\nuptime_in_seconds:3")
	f.Fuzz(func(t *testing.T, text string) {
		info := serverinfo.Parse(text)
		p := primaryOf(info, time.Time{})
		if replicas, err := p.replicas.Get(); err == nil && int64(len(replicas)) != info.Int("connected_slaves") {
			t.Errorf("%d replicas in %q", len(replicas), text)
		}
	})
}

func FuzzSlotSet(f *testing.F) {
	f.Add("0-99,200,16383")
	f.Fuzz(func(t *testing.T, text string) {
		var set SlotSet
		if set.UnmarshalText([]byte(text)) != nil {
			return
		}
		if again, _ := set.MarshalText(); slotsOf(t, string(again)) != set {
			t.Errorf("%q is written as %q", text, again)
		}
	})
}
