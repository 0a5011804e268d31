package compare

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/notice"
	"slotbench/results"
	"slotbench/results/tables"
)

// states reports whether a notice is of a kind, and names some facts.
func states(n notice.Notice, kind notice.Kind, facts ...string) bool {
	return n.Code == kind.Code && !slices.ContainsFunc(facts, func(fact string) bool { return !strings.Contains(n.Text, fact) })
}

func TestRunNotices(t *testing.T) {
	evicted := notice.Define("evicted", notice.Warning, "hits")
	evicts := func(text string) func(*results.Record) {
		return func(r *results.Record) { r.Notify(evicted.New(text), evicted.New("so did another node")) }
	}
	old := func(r *results.Record) {
		r.Notify(notice.FromSentences(notice.Warning, fmt.Sprintf("the server forked %d times", r.Config.Seed))...)
		r.Notify(notice.FromSentences(notice.Note, "a note")...)
	}
	fails := func(r *results.Record) {
		r.Verdict = results.Verdict{Status: results.Errors, Reasons: []string{"3 of 1000 requests failed"}}
		r.ErrorExamples = "OOM"
		r.Notify(results.RequestsFailed.New("in any words"))
	}
	syncs := func(value string) func(*results.Record) {
		return func(r *results.Record) { r.Target.Settings = map[string]string{"appendonly": value} }
	}
	a := changed(changed(side("A", 5, 1), 5, syncs("no")), 2, clientBound, evicts("keys were evicted"), syncs("yes"))
	b := changed(changed(side("B", 5, 1), 3, evicts("reworded by a later version"), old), 1, fails)
	want := []struct {
		kind  notice.Kind
		facts []string
	}{
		{tables.VerdictKinds[results.Errors], []string{"1 of 5", "3 of 1000", "OOM"}},
		{evicted, []string{"2 of 5", "3 of 5", "keys were evicted"}},
		{notice.Kind{Code: notice.Unclassified}, []string{"3 of 5", "forked"}},
		{tables.VerdictKinds[results.ClientBound], []string{"2 of 5"}},
		{targetChanged, []string{"appendonly"}},
	}
	got := RunNotices([]Side{a, b})
	if len(got) != len(want) || got[1].Affects("p99") {
		t.Fatalf("got %+v, want %+v", got, want)
	}
	for i, w := range want {
		if !states(got[i], w.kind, w.facts...) {
			t.Errorf("got %+v, want %+v", got[i], w)
		}
	}
	c := comparison(t, a, b)
	if !slices.ContainsFunc(c.Notices, got[1].Same) || !strings.Contains(c.Against[0].Claim, "OOM") {
		t.Errorf("the comparison has the warnings %q, and no conclusion because %s", c.Notices.Texts(), c.Against[0].Claim)
	}
}
