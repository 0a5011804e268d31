package redis

import (
	"testing"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// TestSightings parses the replies of a server while node "a" has failed and
// its replica "r" replaces it.
func TestSightings(t *testing.T) {
	const (
		b = "b 127.0.0.1:2@12 myself,master - 0 0 2 connected 8192-16383\n"
		r = "r 127.0.0.1:3@13 slave a 0 0 1 connected\n"
	)
	for name, test := range map[string]struct {
		text string
		want targets.Sighting
	}{
		"all well":  {b + r + "a 127.0.0.1:1@11 master - 0 0 1 connected 0-8191\n", targets.Sighting{}},
		"suspected": {b + r + "a 127.0.0.1:1@11 master,fail? - 0 0 1 disconnected 0-8191\n", targets.Sighting{Suspected: true}},
		"failed":    {b + r + "a 127.0.0.1:1@11 master,fail - 0 0 1 disconnected 0-8191\n", targets.Sighting{Suspected: true, Agreed: true}},
		"replaced": {b + "r 127.0.0.1:3@13 master - 0 0 3 connected 0-8191\na 127.0.0.1:1@11 master,fail - 0 0 1 disconnected\n",
			targets.Sighting{Suspected: true, Agreed: true, Successor: "127.0.0.1:3"}},
		"back as a replica": {b + "r 127.0.0.1:3@13 master - 0 0 3 connected 0-8191\na 127.0.0.1:1@11 slave r 0 0 3 connected\n",
			targets.Sighting{Successor: "127.0.0.1:3"}},
	} {
		view, err := clusternodes.ParseView(test.text, "h")
		if got := sightingIn(view, slot.Node{ID: "a"}, 5); err != nil || got != test.want {
			t.Errorf("%s: %+v, %v; want %+v", name, got, err, test.want)
		}
	}
	node := slot.Node{Host: "127.0.0.1", Port: 1}
	for name, test := range map[string]struct {
		answer any
		want   targets.Sighting
	}{
		"all well": {[]any{"ip", "127.0.0.1", "port", "1", "flags", "master"}, targets.Sighting{}},
		"election in progress": {[]any{"ip", "127.0.0.1", "port", "1", "flags", "master,s_down,o_down,failover_in_progress"},
			targets.Sighting{Suspected: true, Agreed: true, Electing: true}},
		"replaced": {[]any{"ip", "127.0.0.1", "port", "3", "flags", "master"}, targets.Sighting{Successor: "127.0.0.1:3"}},
	} {
		if got, err := parseSentinelPrimary(test.answer, node); err != nil || got != test.want {
			t.Errorf("sentinel, %s: %+v, %v; want %+v", name, got, err, test.want)
		}
	}
	if _, err := parseSentinelPrimary("ERR", node); err == nil {
		t.Error("a malformed answer was accepted")
	}
}

func FuzzSighting(f *testing.F) {
	f.Add("a 127.0.0.1:1@11 myself,master,fail? - 0 0 1 connected 0-8191\n")
	f.Fuzz(func(t *testing.T, text string) {
		view, err := clusternodes.ParseView(text, "h")
		if seen := sightingIn(view, slot.Node{ID: "a"}, 5); err == nil && seen.Agreed && !seen.Suspected {
			t.Errorf("%q: got %+v, want Suspected whenever Agreed is set", text, seen)
		}
	})
}
