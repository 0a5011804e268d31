package keycopy

import (
	"errors"
	"strings"
	"testing"

	"slotbench/internal/base/known"
	"slotbench/internal/redis/slot"
)

// soundFacts returns the facts of a switch to which nothing can be objected.
func soundFacts() *facts {
	return &facts{
		target: &targetFacts{present: known.Is(true), nodes: []targetNode{{
			addr: "t:1", isPrimary: known.Is(true), evicted: known.Is[int64](0), written: 100,
			replicas: known.Is([]standby{{addr: "t:2", online: true, offset: 100}}),
		}}},
		source: &sourceFacts{
			nodes: []sourceNode{{addr: "s:1", isPrimary: known.Is(true)}},
			pause: &pauseFacts{sameOwners: true, heard: true},
		},
	}
}

// TestJudgeDone spoils one fact at a time.
func TestJudgeDone(t *testing.T) {
	hidden := errors.New("hidden")
	replica := func(s standby) func(*facts) {
		return func(f *facts) { f.target.nodes[0].replicas = known.Is([]standby{s}) }
	}
	for _, test := range []struct {
		name   string
		spoil  func(*facts)
		text   string // of the only finding; "": there is none
		remedy remedy
	}{
		{"nothing", func(*facts) {}, "", 0},
		{"a signal", func(f *facts) { f.interrupted = errors.New("interrupted") }, "interrupted", stopNow},
		{"refused keys", func(f *facts) { f.refused = 50 }, "cannot hold 50 keys", noRemedy},
		{"unserved slots", func(f *facts) { f.unread = make([]Unread, 1) }, "no node of the source serves", noRemedy},
		{"lost keys", func(f *facts) { f.lost.add([]byte("k")) }, `copied before (1), such as "k"`, noRemedy},
		{"revived keys", func(f *facts) { f.back.add([]byte("k")) }, "had deleted (1)", noRemedy},
		{"stale slots", func(f *facts) { f.stale = setOf(slot.Range{First: 3, Last: 9}) }, "slots 3-9", copyAgain},

		{"source demoted", func(f *facts) { f.source.nodes[0].isPrimary = known.Is(false) }, "s:1 of the source has become", awaitRoles},
		{"source's role hidden", func(f *facts) { f.source.nodes[0].isPrimary = known.Not[bool](hidden) }, "hidden", noRemedy},
		{"source fails over", func(f *facts) { f.source.nodes[0].failingOver = true }, "handing over", awaitRoles},
		{"its replica took over", func(f *facts) { f.source.promoted = []string{"s:2"} }, "s:2 was a replica", awaitRoles},
		{"other owners", func(f *facts) { f.source.pause.sameOwners = false }, "changed their owner", pauseAgain},
		{"writes in the pause", func(f *facts) { f.source.pause.leaks = true }, "accepted writes", pauseAgain},
		{"stream not read", func(f *facts) { f.source.pause.heard = false }, "last changes", awaitStream},

		{"target demoted", func(f *facts) { f.target.nodes[0].isPrimary = known.Is(false) }, "t:1 of the target has become", awaitRoles},
		{"evictions", func(f *facts) { f.target.nodes[0].evicted = known.Is[int64](2) }, "evicted 2 keys", stopNow},
		{"replica behind", replica(standby{addr: "t:2", online: true, offset: 99}), "t:2 of the target's node t:1 lacks", awaitReplicas},
		{"replica ahead", replica(standby{addr: "t:2", online: true, offset: 137}), "", 0},
		{"replica loading", replica(standby{addr: "t:2", offset: 100}), "has not loaded", awaitReplicas},
		{"replica short", func(f *facts) { f.target.nodes[0].short = []shortfall{{"t:2", 7, 9}} }, "lacks 7 keys", awaitReplicas},
		{"replica gone", func(f *facts) { f.target.absent = 1 }, "connection to 1 replica", awaitReplicas},
		{"replicas hidden", func(f *facts) { f.target.nodes[0].replicas = known.Not[[]standby](hidden) }, "--assume replicated", noRemedy},
		{"replicas assumed", func(f *facts) { f.target.absent, f.target.assumeReplicated = 1, true }, "", 0},
		{"counts differ", func(f *facts) { f.target.present = known.Not[bool](errCounts) }, "may lack keys", askByName},
		{"keys not looked at", func(f *facts) { f.target.present = known.Value[bool]{} }, "may lack keys", askByName},
		{"a key is missing", func(f *facts) { f.target.present = known.Is(false) }, "lacks keys", askByName},
		{"not compared", func(f *facts) { f.target.mustVerify = true }, "not compared", compareValues},
		{"values differ", func(f *facts) { f.target.verified = &Verified{Different: 3} }, "3 keys differ", noRemedy},
		{"keys have expired", func(f *facts) { f.target.lapsed = true }, "source may still have", askSource},
		{"values are the same", func(f *facts) { f.target.mustVerify, f.target.verified = true, &Verified{Same: 3} }, "", 0},
	} {
		f := soundFacts()
		test.spoil(f)
		switch found := judgeDone(f); {
		case test.text == "" && len(found) == 0:
		case test.text == "" || len(found) != 1 || !strings.Contains(found[0].text, test.text) || found[0].remedy != test.remedy:
			t.Errorf("%s: found %+v, want %q with remedy %d", test.name, found, test.text, test.remedy)
		}
	}
}

// TestOrderOfRemedies checks that a copy with several findings does first what
// the others depend on, and still does what it can if it must fail.
func TestOrderOfRemedies(t *testing.T) {
	f := soundFacts()
	node := &f.target.nodes[0]
	f.refused = 1
	f.stale = allSlots
	f.target.absent = 1
	f.target.present = known.Is(false)
	f.target.mustVerify = true
	node.isPrimary = known.Is(false)
	for _, step := range []struct {
		want remedy
		cure func()
	}{
		{awaitRoles, func() { node.isPrimary = known.Is(true) }},
		{copyAgain, func() { f.stale = SlotSet{} }},
		{awaitReplicas, func() { f.target.absent = 0 }},
		{askByName, func() { f.target.present = known.Is(true) }},
		{compareValues, func() { f.target.verified = new(Verified) }},
	} {
		if next, ok := judgeDone(f).next(); !ok || next.remedy != step.want {
			t.Fatalf("next is %+v, %v; want remedy %d", next, ok, step.want)
		}
		step.cure()
	}
	if next, ok := judgeDone(f).next(); ok {
		t.Errorf("with only a refused key left, next is %+v", next)
	}
	f.stale = allSlots
	node.evicted = known.Is[int64](1)
	if next, ok := judgeDone(f).next(); ok {
		t.Errorf("after an eviction, next is %+v; want nothing, since writing evicts more", next)
	}
}
