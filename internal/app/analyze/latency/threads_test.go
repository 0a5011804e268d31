package latency

import (
	"strings"
	"testing"

	"slotbench/internal/app/diagnosis"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/keythread"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
)

func TestEachThreadGetsAKeyInTheNodesSlots(t *testing.T) {
	for _, c := range []struct {
		mapping keythread.Mapping
		slots   []slot.Range
		want    int
	}{
		{keythread.Mapping{Threads: 64, Rule: keythread.ByKey}, []slot.Range{{First: 100, Last: 2000}}, 64},
		{keythread.Mapping{Threads: 4, Rule: keythread.ByTag}, []slot.Range{{First: 7, Last: 7}}, 4},
		{keythread.Mapping{Threads: 3, Rule: keythread.BySlot}, []slot.Range{{First: 7, Last: 8}}, 2},
		{keythread.Mapping{Threads: 4, Rule: keythread.ByTag}, nil, 0},
		{keythread.Mapping{}, []slot.Range{{Last: 9}}, 0},
	} {
		keys := keysFor(c.mapping, c.slots)
		reached := map[int]bool{}
		for _, key := range keys {
			if slot.Holds(c.slots, slot.Of([]byte(key))) {
				reached[c.mapping.Of([]byte(key))] = true
			}
		}
		if len(keys) != c.want || len(reached) != c.want {
			t.Errorf("%+v: %d keys reach %d threads", c, len(keys), len(reached))
		}
	}
}

func TestRefusedKeysAreAGapAndNoOutage(t *testing.T) {
	for class, want := range map[string]struct{ next, rights string }{
		"":       {next: "EXISTS"},
		"MOVED":  {next: "EXISTS"},
		"ERR":    {next: "PING"},
		"NOPERM": {next: "PING", rights: "+exists %R~slotbench-probe-*"},
	} {
		p := &pinger{keys: []string{"a", "b"}, form: request.Form{Answers: 2}, log: pingLog{sink: &keptRequests{}}}
		q := pingAt(0, 1, class)
		p.Next(q)
		p.log.Record(0, q)
		p.Next(q)
		r := newReport("", 10)
		r.add(&server{
			member: inspect.Member{Slots: []slot.Range{{}}}, pinger: p,
			info: serverinfo.Info{"dragonfly_version": "df-v1.40.1"}, threads: threadKeys{keys: p.keys},
		}, diagnosis.Logged{}, 0, Options{})
		if !strings.Contains(string(q.Frame), want.next) || strings.Join(r.MissingRights, " ") != want.rights {
			t.Errorf("after %q: sends %q, and lacks the rights %q", class, q.Frame, r.MissingRights)
		}
		if !r.Nodes[0].Answered() || (r.gap() == "") != (class == "") {
			t.Errorf("after %q: node %+v, gap %q", class, r.Nodes[0], r.gap())
		}
	}
}
