package metrics

import (
	"strings"
	"testing"

	"slotbench/results"

	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/serverinfo"
)

func TestInterferenceIsNoted(t *testing.T) {
	before := serverinfo.Stats{Addr: "a:1", ForkedSaves: 1, Evicted: -1, FullSyncs: 2, AOFRewrites: 0, Rejected: 5}
	after := serverinfo.Stats{Addr: "a:1", ForkedSaves: 2, Evicted: 7, FullSyncs: 2, AOFRewrites: 3, Rejected: 4}
	none := func(int, timeline.Traits) int64 { return 0 }
	c := Run{}.Interference([]serverinfo.Stats{before, before}, []serverinfo.Stats{after, {}}, 0, nil, none)
	if len(c) != 2 || !c.Has(serverForked) || !c.Has(serverRewroteAOF) || !strings.Contains(c[1].Text, "3") {
		t.Errorf("%+v", c)
	}
	oneSave := func(_ int, trait timeline.Traits) int64 {
		if timeline.Save.Has(trait) {
			return 1
		}
		return 0
	}
	c = Run{}.Interference([]serverinfo.Stats{before}, []serverinfo.Stats{{Addr: "a:1", ForkedSaves: 2}}, 0, nil, oneSave)
	if len(c) != 0 {
		t.Errorf("got warnings %+v for a snapshot that the run requested; want none", c)
	}
}

func TestRejectedConnectionsGetNoCause(t *testing.T) {
	none := func(int, timeline.Traits) int64 { return 0 }
	c := Run{}.Interference([]serverinfo.Stats{{Addr: "a:1"}}, []serverinfo.Stats{{Addr: "a:1", Rejected: 7}}, 0, nil, none)
	if !c.Has(connectionsRejected) || !strings.Contains(c[0].Text, "7 connections") || strings.Contains(c[0].Text, "maxclients") {
		t.Errorf("%+v", c)
	}
}

func TestTheFullSyncAfterAFailoverIsNoInterference(t *testing.T) {
	none := func(int, timeline.Traits) int64 { return 0 }
	before := []serverinfo.Stats{{Addr: "a:1"}, {Addr: "b:1"}}
	after := []serverinfo.Stats{{Addr: "a:1", ForkedSaves: 1, FullSyncs: 1}, {Addr: "b:1", ForkedSaves: 1}}
	got := Run{}.Interference(before, after, 0, []results.Event{{Target: "a:1", Successor: "c:1"}}, none).Texts()
	if len(got) != 1 || !strings.Contains(got[0], "node b:1") {
		t.Errorf("got %q, want only the fork of the other node", got)
	}
}

func TestEvictionsAreCountedBeforeAndInTheMeasurement(t *testing.T) {
	nodes := func(a, b int64) []serverinfo.Stats {
		return []serverinfo.Stats{{Addr: "a:1", Evicted: a}, {Addr: "b:1", Evicted: b}, {Addr: "c:1", Evicted: -1}}
	}
	var r Run
	r.Target.Before = nodes(100, 0)
	if got := r.Evictions(nodes(103, 0), nodes(110, 20)); got == nil || *got != (results.Evictions{Before: 3, Measured: 27}) {
		t.Errorf("got %+v", got)
	}
	if got := r.Evictions(nodes(100, 0), nodes(100, 0)); got != nil {
		t.Errorf("got %+v without evictions", got)
	}
}
