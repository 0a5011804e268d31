package admin

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// server parses a member from "id[<of] [ranges] [open slot>peer]".
func server(t *testing.T, text string) targets.Member {
	t.Helper()
	fields := strings.Fields(text)
	id, of, _ := strings.Cut(fields[0], "<")
	m := targets.Member{Node: slot.Node{ID: id}, Of: of, Open: map[slot.Slot]string{}}
	for _, field := range fields[1:] {
		if number, peer, open := strings.Cut(field, ">"); open {
			ranges, err := slot.ParseRanges(number, slot.DefaultCount)
			if err != nil {
				t.Fatal(err)
			}
			m.Open[ranges[0].First] = peer
			continue
		}
		ranges, err := slot.ParseRanges(field, slot.DefaultCount)
		if err != nil {
			t.Fatal(err)
		}
		m.Owned = append(m.Owned, ranges...)
	}
	return m
}

// TestDecide checks the plan for different states of a cluster. In each case, a
// run moved slots 5 to 7 away from node "a". Node "a" has the replicas "a1" and
// "a2", node "b" has the replica "b1", and node "e" had no slots.
func TestDecide(t *testing.T) {
	before := []ServerBefore{{ID: "a"}, {ID: "a1", Of: "a"}, {ID: "a2", Of: "a"}, {ID: "b"}, {ID: "b1", Of: "b"}, {ID: "c"}, {ID: "e"}}
	for name, test := range map[string]struct {
		at, promoted   string
		now            string
		leftover, lost slot.Slot
		want           string
	}{
		"all slots at the destination":            {at: "b", now: "a 0-4|b 5-99|c 100-199", want: "5 b-a 6 b-a 7 b-a"},
		"all slots at home":                       {at: "b", now: "a 0-7|b 8-99", want: ""},
		"a replica took over at home":             {at: "b", now: "a<a1|a1 0-4|b 5-99", want: "5 b-a1 6 b-a1 7 b-a1"},
		"home is dead, and its replica took over": {at: "b", now: "a1 0-4|a2<a1|b 5-99", want: "5 b-a1 6 b-a1 7 b-a1"},
		"a replica took over at the destination":  {at: "b", now: "a 0-4|b<b1|b1 5-99", want: "5 b1-a 6 b1-a 7 b1-a"},
		"the run's own failover":                  {at: "b", promoted: "a", now: "a<a1|a1 0-4|b 5-99", want: "promote a"},
		"another program moved one slot":          {at: "b", now: "a 0-4|b 5,7-99|c 6,100-199", want: "5 b-a 7 b-a theirs"},
		"one slot is still open":                  {at: "b", now: "a 0-4,6-7 6>b|b 5,8-99 6>a", want: "close 6 a-b 5 b-a"},
		"another program has one slot open":       {at: "b", now: "a 0-7 6>c|b 8-99|c 100 6>a", want: ""},
		"keys were left at the destination":       {at: "b", now: "a 0-7|b 8-99", leftover: 7, want: "close 7 a-b"},
		"an open slot has no owner":               {at: "e", now: "a 0-6 7>e|b 8-99|e 7>a", want: "close 7 e-a"},
		"a closed slot has no owner":              {at: "b", now: "a 0-4|b 5-6,8-99", lost: 7, want: "close 7 b-a 5 b-a 6 b-a"},
		"the owner of one slot does not answer":   {at: "b", now: "a 0-4|b 6-99", want: "6 b-a 7 b-a stuck"},
		"home and its replicas are gone":          {at: "b", now: "b 5-99|c 100-199", want: "stuck"},
		"the destination is gone":                 {at: "b", now: "a 0-4|c 100-199", want: "stuck"},
		"two nodes claim one slot":                {at: "b", now: "a 0-7|b 7-99", want: "stuck"},
		"an emptied node was demoted":             {at: "e", now: "a 0-7|b 8-99|e<a", want: "e follows nobody"},
		"a replica went to the destination":       {at: "e", now: "a 0-7|a2<e|b 8-99|e", want: "a2 follows a"},
		"a replica went elsewhere":                {at: "e", now: "a 0-7|b 8-99|b1<c|c 100|e", want: ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := RunChanges{Servers: before, Slots: []ChangedSlots{{Ranges: []slot.Range{{First: 5, Last: 7}}, Home: "a", At: test.at}}}
			if test.promoted != "" {
				c.Promoted = []string{test.promoted}
			}
			var members []targets.Member
			for text := range strings.SplitSeq(test.now, "|") {
				members = append(members, server(t, text))
			}
			if got := text(decide(&c, members, map[slot.Slot]bool{test.leftover: test.leftover > 0}, map[slot.Slot]bool{test.lost: test.lost > 0})); got != test.want {
				t.Errorf("plan = %q, want %q", got, test.want)
			}
		})
	}
}

// text returns a plan as one line.
func text(p plan) string {
	var words []string
	for _, id := range p.promote {
		words = append(words, "promote "+id)
	}
	for _, m := range p.closing {
		words = append(words, fmt.Sprintf("close %d %s-%s", m.slot, m.from, m.to))
	}
	for _, m := range p.moves {
		words = append(words, fmt.Sprintf("%d %s-%s", m.slot, m.from, m.to))
	}
	for _, f := range p.follow {
		of := f.of
		if of == "" {
			of = "nobody"
		}
		words = append(words, f.id+" follows "+of)
	}
	if len(p.stuck) > 0 {
		words = append(words, "stuck")
	}
	if len(p.theirs) > 0 {
		words = append(words, "theirs")
	}
	return strings.Join(words, " ")
}

// TestChanges checks that a slot that moved twice returns to its first node.
// Slots that must stay must not be moved back.
func TestChanges(t *testing.T) {
	var c RunChanges
	c.Moving(map[slot.Slot]SlotChange{1: {Home: "a", At: "b"}, 2: {Home: "a", At: "b"}, 9: {Home: "a", At: "b"}})
	c.Moving(map[slot.Slot]SlotChange{2: {Home: "b", At: "c"}})
	changes := c.SlotChanges()
	delete(changes, 9)
	c.SetSlotChanges(changes)
	if got := fmt.Sprint(c.Slots); got != "[{[1] a b false  false} {[2] a c false b false}]" {
		t.Errorf("Slots = %s, want slot 1 moved from a to b and slot 2 from a to c", got)
	}
}

// TestSlotReturnsAfterASecondMove moves slot 5 from "a" to "b", and then again. Wherever
// the second move stops, the slot must return to "a".
func TestSlotReturnsAfterASecondMove(t *testing.T) {
	for _, test := range []struct{ to, now, want string }{
		{"a", "a 0-4|b 5-9|c 10", "5 b-a"},
		{"a", "a 0-5|b 6-9|c 10", ""},
		{"a", "a 0-4 5>b|b 5-9 5>a|c 10", "close 5 b-a"},
		{"c", "a 0-4|b 5-9|c 10", "5 b-a"},
		{"c", "a 0-4|b 6-9|c 5,10", "5 c-a"},
		{"c", "a 0-4|b 5-9 5>c|c 10 5>b", "close 5 b-c"},
		{"c", "a 0-5|b 6-9|c 10", ""},
	} {
		c := RunChanges{Servers: []ServerBefore{{ID: "a"}, {ID: "b"}, {ID: "c"}}}
		c.Moving(map[slot.Slot]SlotChange{5: {Home: "a", At: "b"}})
		c.Moving(map[slot.Slot]SlotChange{5: {Home: "b", At: test.to}})
		var members []targets.Member
		for text := range strings.SplitSeq(test.now, "|") {
			members = append(members, server(t, text))
		}
		if got := text(decide(&c, members, nil, nil)); got != test.want {
			t.Errorf("on to %s, in %q: plan = %q, want %q", test.to, test.now, got, test.want)
		}
	}
}

// TestShortSlots checks that ShortSlots lists only a few ranges, however many
// slots there are.
func TestShortSlots(t *testing.T) {
	var odd []slot.Slot
	for s := slot.Slot(1); s < 100; s += 2 {
		odd = append(odd, s)
	}
	for want, slots := range map[string][]slot.Slot{
		"3 slots (5-6 9)":                 {5, 6, 9},
		"50 slots (1 3 5 7 9 11 13 15 …)": odd,
		"2 slots (0-1)":                   {0, 1},
	} {
		if got := ShortSlots(slots); got != want {
			t.Errorf("ShortSlots = %q, want %q", got, want)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add([]byte(`{"schema":1,"servers":[{"id":"a","addr":"h:1"}],"slots":[{"ranges":"1-5,9","home":"a","at":"b"}]}`))
	f.Add([]byte(`{"schema":1,"commands":[{"server":"a","words":["PING"]}],"promoted":["a"],"prefix":"x"}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		c, err := ReadRunChanges(text)
		if err != nil {
			return
		}
		for s := range c.SlotChanges() {
			if int(s) >= int(slot.DefaultCount) {
				t.Fatalf("slot %d is out of range", s)
			}
		}
		decide(c, nil, nil, nil)
	})
}
