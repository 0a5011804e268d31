package trend

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/compare"
)

// setUp makes a run that of one of two servers. It leaves the run out by clearing its name.
type setUp = func(night, server int, rec *results.Record)

// twoServers returns 15 nights. The second server's p99 is always second times the first
// one's, and the first one's p99 rises by the factor tonight in the last night.
func twoServers(tell setUp, second, tonight float64) []compare.Run {
	runs := inBatches(seeded(), 15, 2, func(night, server int, rec *results.Record) {
		rec.Config.Target = "redis://db:6379"
		tell(night, server, rec)
		if server == 1 {
			rec.Totals.Response.P99 *= second
		} else if night == 14 {
			rec.Totals.Response.P99 *= tonight
		}
	})
	slices.SortStableFunc(runs, func(a, b compare.Run) int { return a.Record.Started.Compare(b.Record.Started) })
	return slices.DeleteFunc(runs, func(r compare.Run) bool { return r.Record.Name == "" })
}

func TestAPersistentValueHasItsOwnSeries(t *testing.T) {
	release := func(night, server int, rec *results.Record) { label(rec, "commit", server, night*server) }
	for name, tell := range map[string]setUp{
		"a release, then a new commit": release,
		"a new commit, then a release": func(night, server int, rec *results.Record) { label(rec, "commit", server, night*(1-server)) },
		"commits that last for days": func(night, server int, rec *results.Record) {
			label(rec, "commit", server, min(night, 6+night/3)*server)
		},
		"a new release tonight": func(night, server int, rec *results.Record) {
			label(rec, "commit", server, max(night*server, night/14))
		},
		"a release that joins": func(night, server int, rec *results.Record) {
			release(night, server, rec)
			if server == 0 && night < 6 {
				rec.Name = ""
			}
		},
		"a fixed and a new port": func(night, server int, rec *results.Record) {
			rec.Config.Target = fmt.Sprint("redis://db:", 6379+server*(1+night))
		},
		"main, and a pull request at noon": func(night, server int, rec *results.Record) {
			label(rec, "ref", server, night*server)
			rec.Labels["commit"] = fmt.Sprint(server, night/(4-3*server))
			rec.Started = rec.Started.Add(time.Duration(server) * 10 * time.Hour)
		},
	} {
		for tonight, want := range map[float64]string{1: gate.Held, 1.3: gate.Broken} {
			for _, second := range []float64{0.7, 1, 1.4} {
				h := analyse(t, twoServers(tell, second, tonight), "p99 < +10%")
				got := lists.Map(h.Gates, func(g gate.Result) string { return g.Outcome })
				if !slices.Equal(got, []string{gate.Held, want}) || len(h.Series[0].Runs) != 15 {
					t.Errorf("%s, ×%g tonight, the second server ×%g: %q", name, tonight, second, lists.Map(h.Gates, gate.Text))
				}
			}
		}
	}
	if got := analyse(t, twoServers(release, 1, 1)).Series[0].Name; got != "mixed (label commit varying)" {
		t.Errorf("the series of the commits is called %q", got)
	}
}

func TestAPortThatReturnsByChanceIsNoSystem(t *testing.T) {
	h := analyse(t, nightly(30, func(night int, rec *results.Record) {
		if night == 3 || night == 9 || night == 20 {
			rec.Config.Target = "redis://runner-3:6379"
		}
	}))
	if len(h.Series) != 1 {
		t.Errorf("got %d series", len(h.Series))
	}
}

func TestGatesCannotTellWithInseparableSystems(t *testing.T) {
	commits := func(night, server int, rec *results.Record) { label(rec, "commit", server, night) }
	ports := func(night, server int, rec *results.Record) {
		rec.Config.Target = fmt.Sprint("redis://db:", 32768+2*night+server)
	}
	for name, c := range map[string]struct {
		tell            setUp
		second, tonight float64
		gate, want      string
	}{
		"commits, unchanged":      {commits, 1, 1, "p99 < +10%", gate.Held},
		"ports, unchanged":        {ports, 1, 1, "p99 < +10%", gate.Held},
		"commits":                 {commits, 1, 1.5, "p99 < +10%", gate.CannotTell},
		"commits, absolute":       {commits, 1, 1.5, "p99 < 1.3ms", gate.CannotTell},
		"commits of unlike speed": {commits, 2, 1, "p99 < +10%", gate.CannotTell},
		"ports":                   {ports, 1, 1.5, "p99 < +30%", gate.CannotTell},
		"ports of unlike speed":   {ports, 5, 1.5, "p99 < +10%", gate.CannotTell},
		"commits, slow for six nights": {func(night, server int, rec *results.Record) {
			commits(night, server, rec)
			if server == 0 && night > 8 {
				rec.Totals.Response.P99 *= 1.5
			}
		}, 1, 1, "p99 < +10%", gate.CannotTell},
		"a fix in the same night": {func(night, server int, rec *results.Record) {
			commits(night, server, rec)
			if server == 1 && night < 14 {
				rec.Name = ""
			}
		}, 1, 1.5, "p99 < +10%", gate.Held},
	} {
		got := analyse(t, twoServers(c.tell, c.second, c.tonight), c.gate).Gates[0]
		if got.Outcome != c.want || strings.Contains(got.Why, "--label system=") != (c.want == gate.CannotTell) {
			t.Errorf("%s: want %s, got %s", name, c.want, gate.Text(got))
		}
	}
}
