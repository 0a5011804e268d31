package clusternodes

import (
	"errors"
	"fmt"
	"reflect"
	"testing"

	"slotbench/internal/redis/slot"
)

const (
	idA = "a1"
	idB = "b2"
	idC = "c3"
)

func TestParseView(t *testing.T) {
	text := idA + " 127.0.0.1:30004@31004,hostname4 slave " + idB + " 0 1426238317239 4 connected\n" +
		idB + " :30001@31001 myself,master - 0 0 1 connected 0-5460 7000 [93-<-" + idC + "] [77->-" + idC + "]\n" +
		idC + " 2001:db8::5:30002@31002,h2,shard-id=x master - 0 1426238316232 2 connected 5461\n" +
		"d 10.0.0.1:30003@31003 master,fail - 0 0 0 disconnected 10000-16383\n" +
		"e :0@0 master,noaddr - 0 0 0 disconnected\n" +
		"f 10.0.0.9:1@2 handshake - 0 0 0 connected\n"
	view, err := ParseView(text, "asked.example")
	if err != nil {
		t.Fatal(err)
	}
	want := View{Myself: idB, Primaries: []Primary{
		{slot.Node{ID: idB, Host: "asked.example", Port: 30001}, []slot.Range{{First: 0, Last: 5460}, {First: 7000, Last: 7000}}},
		{slot.Node{ID: idC, Host: "2001:db8::5", Port: 30002, Hostname: "h2"}, []slot.Range{{First: 5461, Last: 5461}}},
	}, Replicas: []Replica{{slot.Node{ID: idA, Host: "127.0.0.1", Port: 30004, Hostname: "hostname4"}, idB}},
		Failed: []Primary{{slot.Node{ID: "d", Host: "10.0.0.1", Port: 30003}, []slot.Range{{First: 10000, Last: 16383}}}},
		Open:   map[slot.Slot]string{93: idC, 77: idC}}
	if got := fmt.Sprint(view.Statuses[idA], view.Statuses["d"], len(view.Statuses)); got != "{[slave] 4 31004 0 1426238317239} {[master fail] 0 31003 0 0} 6" {
		t.Errorf("statuses: %s", got)
	}
	view.Statuses = nil
	if !reflect.DeepEqual(view, want) {
		t.Errorf("got  %+v\nwant %+v", view, want)
	}
	for s, owner := range map[slot.Slot]string{0: idB, 7000: idB, 7001: "", 5461: idC, 12000: ""} {
		if got := view.Owner(s); got != owner {
			t.Errorf("Owner(%d) = %q, want %q", s, got, owner)
		}
	}
}

func TestParseViewRefuses(t *testing.T) {
	line := func(addr, slots string) string {
		return "a " + addr + " myself,master - 0 0 1 connected " + slots + "\n"
	}
	for _, text := range []string{
		"", "hello\n", "a b c\n",
		line("h", "1"), line("h:x@1", "1"), line("h:0@1", "1"), line("h:70000", "1"),
		line("h:1", "5-3"), line("h:1", "16384"), line("h:1", "-"), line("h:1", "[16384->-a]"), line("h:1", "[1]"),
		"a h:1@2 slave b 0 0 1 connected\n",
	} {
		if view, err := ParseView(text, "x"); !errors.Is(err, errNoView) {
			t.Errorf("ParseView(%q) = %+v, %v; want errNoView", text, view, err)
		}
	}
}

func FuzzParseView(f *testing.F) {
	f.Add(idA + " 127.0.0.1:30001@31001,host myself,master - 0 0 1 connected 0-5460 [93-<-" + idC + "]\n")
	f.Add("node-a 127.0.0.1:7601@7601 master - 0 0 0 connected 0-8191\n\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		view, err := ParseView(text, "h")
		if err != nil {
			return
		}
		for _, primary := range view.Primaries {
			if primary.Port <= 0 || primary.Port > 65535 || primary.Host == "" {
				t.Fatalf("primary has an invalid address: %+v", primary)
			}
			for _, r := range primary.Owned {
				if r.First > r.Last || r.Last >= slot.Slot(slot.DefaultCount) {
					t.Fatalf("invalid slot range: %+v", r)
				}
			}
		}
	})
}

func TestViewOfEmulatedReplica(t *testing.T) {
	view, err := ParseView(" 127.0.0.1:14176@14176 master - 0 0 0 connected 0-16383\n"+
		"4b05a08c 127.0.0.1:14790@14790 myself,slave  0 0 0 connected\n\r\n", "")
	if err != nil || !view.IsReplica() || view.Primaries[0].Port != 14176 || view.Replicas[0].Of != view.Owner(0) {
		t.Errorf("ParseView = %+v, %v; want a replica of the node on port 14176", view, err)
	}
}
