package compare

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/assess"
)

// finding makes a run find a share of its 1,000 keys.
func finding(share float64) func(*results.Record) {
	return func(r *results.Record) {
		r.Totals.Hits = int64(1000 * share)
		r.Totals.Misses = 1000 - r.Totals.Hits
		r.Totals.HitRatio = &share
	}
}

func TestWhichRunsFoundLess(t *testing.T) {
	type change = func(*results.Record)
	replying := func(bytes int64) change { return func(r *results.Record) { r.Totals.BytesIn = 1000 * bytes } }
	counted := func(hits, misses int64) change {
		return func(r *results.Record) { r.Counters = &results.Counters{Hits: &hits, Misses: &misses} }
	}
	expiring := func(setsTTL *bool, expired *int64) change {
		return func(r *results.Record) {
			r.MaySetTTL = setsTTL
			r.Counters = &results.Counters{Expired: expired}
		}
	}
	reading := func(hits, misses int64) change {
		return func(r *results.Record) {
			r.Totals.Hits = hits
			r.Totals.Misses = misses
		}
	}
	some, none := new(int64(40)), new(int64(0))
	sending := func(command string, requests, misses, bytes int64) change {
		return func(r *results.Record) {
			r.Totals.Succeeded = requests
			r.Totals.BytesIn = requests * bytes
			r.Operations = []results.Operation{{Name: command, Requests: requests, Misses: misses, BytesIn: requests * bytes}}
		}
	}
	limited := func(usedBytes int64) change {
		return func(r *results.Record) {
			r.Target.Settings = map[string]string{"maxmemory": "8000000", "maxmemory-policy": "allkeys-lru"}
			r.Nodes = []results.Node{{UsedBytes: &usedBytes}}
		}
	}
	for name, c := range map[string]struct {
		own, other []change
		less       bool
	}{
		"empty":                      {own: []change{finding(0)}, other: []change{finding(1)}, less: true},
		"a third":                    {own: []change{finding(0.33)}, other: []change{finding(1)}, less: true},
		"more":                       {own: []change{finding(1)}, other: []change{finding(0)}},
		"most":                       {own: []change{finding(0.6)}, other: []change{finding(1)}, less: true},
		"nearly all":                 {own: []change{reading(96_000, 4000)}, other: []change{reading(100_000, 0)}},
		"by chance":                  {own: []change{reading(45, 55)}, other: []change{reading(55, 45)}},
		"few on both":                {own: []change{finding(0.01)}, other: []change{finding(0.05)}},
		"short lists":                {own: []change{finding(1), replying(50)}, other: []change{finding(1), replying(5000)}, less: true},
		"an application's misses":    {own: []change{counted(0, 2000)}, other: []change{counted(2000, 0)}},
		"an empty union":             {own: []change{sending("ZUNIONSTORE", 1000, 0, 4)}, other: []change{sending("ZUNIONSTORE", 1000, 0, 6)}, less: true},
		"unions of 99 and 100":       {own: []change{sending("ZUNIONSTORE", 1000, 0, 5)}, other: []change{sending("ZUNIONSTORE", 1000, 0, 6)}},
		"a script without data":      {own: []change{sending("EVALSHA", 1000, 0, 4)}, other: []change{sending("EVALSHA", 1000, 0, 900)}, less: true},
		"keys that expire":           {own: []change{finding(0.2), expiring(new(true), some)}, other: []change{finding(1)}},
		"expiry without counters":    {own: []change{finding(0.2), expiring(new(true), nil)}, other: []change{finding(1)}},
		"expiry in an older record":  {own: []change{finding(0.2), expiring(nil, some)}, other: []change{finding(1)}},
		"a long TTL":                 {own: []change{finding(0.2), expiring(new(true), none)}, other: []change{finding(1)}, less: true},
		"an application's expiry":    {own: []change{finding(0.2), expiring(new(false), some)}, other: []change{finding(1)}, less: true},
		"an empty queue":             {own: []change{sending("LPOP", 9000, 8990, 6)}, other: []change{sending("LPOP", 1000, 0, 9)}, less: true},
		"empty arrays":               {own: []change{sending("ZPOPMIN", 1000, 0, 4)}, other: []change{sending("ZPOPMIN", 1000, 0, 30)}, less: true},
		"locks that are taken":       {own: []change{sending("SET", 1000, 900, 5)}, other: []change{sending("SET", 1000, 0, 5)}},
		"longer INFO":                {own: []change{sending("INFO", 1000, 0, 500)}, other: []change{sending("INFO", 1000, 0, 5000)}},
		"a small cache that is full": {own: []change{finding(0.1), limited(7_900_000)}, other: []change{finding(1)}},
		"a limit that is far away":   {own: []change{finding(0), limited(900_000)}, other: []change{finding(1)}, less: true},
		"empty ranges": {
			own:   []change{func(r *results.Record) { r.Totals.Undecided = 1000 }},
			other: []change{finding(1)},
			less:  true,
		},
		"faster for its short lists": {
			own:   []change{finding(1), sending("LRANGE", 8000, 0, 500)},
			other: []change{finding(1), sending("LRANGE", 1000, 0, 5000)},
			less:  true,
		},
		"slower": {
			own:   []change{finding(0.1), func(r *results.Record) { r.Totals.Succeeded /= 10 }},
			other: []change{finding(0.9)},
		},
		"evictions": {
			own:   []change{finding(0), func(r *results.Record) { r.Evictions = &results.Evictions{Before: 9} }},
			other: []change{finding(1)},
		},
		"a restart": {
			own:   []change{finding(0), func(r *results.Record) { r.Events = []results.Event{{Kind: "restart", Outage: &results.Outage{}}} }},
			other: []change{finding(1)},
		},
		"a harmless event": {
			own:   []change{finding(0), func(r *results.Record) { r.Events = []results.Event{{Kind: "exec"}} }},
			other: []change{finding(1)},
			less:  true,
		},
		"another load": {
			own:   []change{finding(0), func(r *results.Record) { r.Config.Workload = map[string]any{"keys": 7} }},
			other: []change{finding(1)},
		},
	} {
		if got := foundLess([]*results.Record{runWith(c.own...)}, []*results.Record{runWith(c.other...)}); (got != nil) != c.less {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestASideWithoutTheDataCannotWin(t *testing.T) {
	for name, c := range map[string]struct {
		baseFinds, otherFinds, slower float64
		outcome, relativeGate, fill   string
	}{
		"an empty candidate that is faster": {baseFinds: 1, otherFinds: 0.01, slower: 0.5, outcome: NoClaim, relativeGate: gate.CannotTell, fill: "B"},
		"an empty candidate that is slower": {baseFinds: 1, otherFinds: 0.01, slower: 2, outcome: Worse, relativeGate: gate.Broken, fill: "B"},
		"an empty baseline that is faster":  {baseFinds: 0.01, otherFinds: 1, slower: 2, outcome: NoClaim, relativeGate: gate.CannotTell, fill: "A"},
		"an empty baseline that is slower":  {baseFinds: 0.01, otherFinds: 1, slower: 0.5, outcome: Better, relativeGate: gate.Held, fill: "A"},
	} {
		got := comparison(t, changed(side("A", 6, 1), 6, finding(c.baseFinds)), changed(side("B", 6, c.slower), 6, finding(c.otherFinds)))
		gates := got.Judge(gatesOf(t, "p99 < +20%", "p99 < 1s"))
		if outcome := got.Against[0].Primary().Outcome; outcome != c.outcome || gates[0].Outcome != c.relativeGate || gates[1].Outcome != gate.Held {
			t.Errorf("%s: %s, with the gates %+v", name, outcome, gates)
		}
		if warnings := got.Notices.Of(dataDiffers); len(warnings) != 1 || warnings[0].Subject != c.fill || !strings.Contains(warnings[0].Text, "fill") {
			t.Errorf("%s: got the warnings %+v", name, warnings)
		}
	}
}

// The candidate has 60 % of the keys, which may make it look 1.67 times better.
func TestMissingDataWidenTheChange(t *testing.T) {
	for _, c := range []struct {
		slower               float64
		gate, outcome, gated string
	}{
		{0.64, "p99 < -10%", NoClaim, gate.CannotTell},
		{0.64, "p99 < +50%", NoClaim, gate.Held},
		{1, "p99 < +20%", NoneShown, gate.CannotTell},
		{0.2, "p99 < -50%", Better, gate.Held},
	} {
		got := comparison(t, exact("A", 1, finding(1)), exact("B", c.slower, finding(0.6)))
		outcome := got.Against[0].Primary().Outcome
		if gated := got.Judge(gatesOf(t, c.gate))[0]; outcome != c.outcome || gated.Outcome != c.gated {
			t.Errorf("%+v: got %s and %+v", c, outcome, gated)
		}
	}
}

func TestRunsThatUseUpTheDataGiveOnlyBounds(t *testing.T) {
	for _, runs := range []int{2, 5} {
		drained := changed(changed(side("A", runs, 1), runs, finding(0)), 1, finding(1))
		slices.Reverse(drained.Runs) // the first run is the one that began first
		c := comparison(t, drained)
		gates := c.Judge(gatesOf(t, "throughput > 100", "p99 < 1s", "max < 1s"))
		if kind := c.Sides[0].Figure("throughput").Kind; kind != assess.AtMost || !c.Notices.Has(dataDiffers) {
			t.Errorf("%d runs: the throughput is %s, with the warnings %q", runs, kind, c.Notices.Texts())
		}
		if slices.ContainsFunc(gates, func(g gate.Result) bool { return g.Outcome != gate.CannotTell }) {
			t.Errorf("%d runs: got %+v", runs, gates)
		}
	}
	filling := comparison(t, changed(changed(side("A", 5, 1), 5, finding(1)), 1, finding(0)))
	if got := filling.Judge(gatesOf(t, "throughput > 100"))[0]; got.Outcome != gate.Held || filling.Notices.Has(dataDiffers) {
		t.Errorf("runs that find more: %+v, with the warnings %q", got, filling.Notices.Texts())
	}
}

func TestAFallToZero(t *testing.T) {
	c := comparison(t, changed(side("A", 5, 1), 5, finding(0.9)), changed(side("B", 5, 1), 5, finding(0)))
	change, judged := c.Against[0].Change("hits"), c.Judge(gatesOf(t, "hits > -5%"))[0]
	if change.Outcome != Worse || change.Ratio != 0 || judged.Outcome != gate.Broken || *judged.Value != -1 {
		t.Errorf("got %+v and %+v", change, judged)
	}
	if _, err := json.Marshal(c); err != nil {
		t.Error(err)
	}
	unsure := comparison(t, changed(side("A", 5, 1), 5, finding(0.9)), changed(changed(side("B", 5, 1), 5, finding(0.95)), 1, finding(0)))
	if got := unsure.Against[0].Change("hits").Outcome; got != NotMeasured {
		t.Errorf("one run with 0 among better ones: got %s", got)
	}
}

func TestASideThatReadsLargerValuesOfAnotherIsNamed(t *testing.T) {
	reading := func(name, valueSize string, replyBytes int64) Side {
		return changed(side(name, 1, 1), 1, finding(1), func(r *results.Record) {
			r.Config.Target = "redis://one"
			r.Config.Workload = map[string]any{"value_size": valueSize}
			r.Operations = []results.Operation{{Name: "GET", Requests: 1000, BytesIn: 1000 * replyBytes}}
		})
	}
	for replyBytes, want := range map[int64]bool{40: false, 4000: true} {
		if c := comparison(t, reading("A", "32", replyBytes), reading("B", "4000", 4000)); c.Notices.Has(dataDiffers) != want {
			t.Errorf("replies of %d B: got the warnings %q", replyBytes, c.Notices.Texts())
		}
	}
}

func TestAppendedValuesAreNoSignOfSharedKeys(t *testing.T) {
	appending := func(name, valueSize string) Side {
		return changed(side(name, 1, 1), 1, finding(1), func(r *results.Record) {
			r.Config.Target = "redis://one"
			r.Config.Workload = map[string]any{"value_size": valueSize}
			r.Operations = []results.Operation{{Name: "APPEND", Requests: 1000}, {Name: "GET", Requests: 1000, BytesIn: 4e6}}
		})
	}
	if c := comparison(t, appending("A", "100"), appending("B", "1000")); c.Notices.Has(dataDiffers) {
		t.Errorf("got the warnings %q", c.Notices.Texts())
	}
}
