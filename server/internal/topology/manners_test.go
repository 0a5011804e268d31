package topology

import (
	"testing"

	"slotbench/internal/redis/slot"
)

// halfDown returns the topology of a cluster that is down. Only the first three
// slots have owners: the nodes a, b and c. Node a is this node, and b has a
// host name.
func halfDown() *Map {
	nodes := abc()
	nodes[1].Hostname = "b.example"
	v := View{Nodes: []Node{{Node: nodes[0]}, {Node: nodes[1]}, {Node: nodes[2]}}, Owners: make([]int16, slot.DefaultCount), Down: true}
	for s := range v.Owners {
		v.Owners[s] = slot.NoOwner
	}
	v.Owners[0], v.Owners[1], v.Owners[2] = 0, 1, 2
	return FromView(v)
}

func TestRouteDown(t *testing.T) {
	m := halfDown()
	for _, c := range []struct {
		manners Manners
		use     Use
		want    RouteKind
	}{
		{Manners{}, Reads, Down},
		{Manners{}, Writes, Down},
		{Manners{}, Channels, Down},
		{Manners{ReadsWhenDown: true}, Reads, Mine},
		{Manners{ReadsWhenDown: true}, Writes, DownToWrites},
		{Manners{ReadsWhenDown: true}, Channels, Down},
		{Manners{ChannelsWhenDown: true}, Channels, Mine},
		{Manners{ChannelsWhenDown: true}, Reads, Down},
	} {
		changed := m.With(c.manners)
		if got := changed.Route(0).Kind; got != Down {
			t.Errorf("%+v: Route returns %d, want %d whatever the manners", c.manners, got, Down)
		}
		if got := changed.RouteDown(0, c.use).Kind; got != c.want {
			t.Errorf("%+v, use %d: route %d, want %d", c.manners, c.use, got, c.want)
		}
	}
	if got := m.RouteDown(5, Reads).Kind; got != Unbound {
		t.Errorf("route of a slot without an owner = %d, want Unbound", got)
	}
}

func TestEndpoints(t *testing.T) {
	m := halfDown()
	address := m.Nodes()[1].Addr()
	for endpoint, want := range map[Endpoint][2]string{
		ByAddress:  {address, m.Nodes()[2].Addr()},
		ByHostname: {"b.example" + address[len(m.Nodes()[1].Host):], "?" + m.Nodes()[2].Addr()[len(m.Nodes()[2].Host):]},
		Unnamed:    {address[len(m.Nodes()[1].Host):], m.Nodes()[2].Addr()[len(m.Nodes()[2].Host):]},
	} {
		changed := m.With(Manners{Endpoint: endpoint, ReadsWhenDown: true})
		for i, want := range want {
			if got := changed.RouteDown(slot.Slot(i+1), Reads).Addr; got != want {
				t.Errorf("endpoint %d: clients are sent to %q, want %q", endpoint, got, want)
			}
		}
	}
}
