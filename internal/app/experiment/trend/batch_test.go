package trend

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/compare"
)

// inBatches returns several runs for each night. They begin two minutes before midnight,
// a minute apart, and their p99 scatters by 2 % around 1 ms before edit changes them.
func inBatches(r *rand.Rand, nights, perNight int, edit func(night, n int, rec *results.Record)) []compare.Run {
	return nightly(nights*perNight, func(i int, rec *results.Record) {
		night, n := i/perNight, i%perNight
		rec.Started = time.Date(2026, 2, 12+night, 23, 58+n, 0, 0, time.UTC)
		rec.Config.Target = fmt.Sprintf("redis://runner-%d:6379", night)
		rec.Totals.Response.P99 = 1000 * (1 + 0.02*r.NormFloat64())
		rec.Nodes = []results.Node{{CPUSeconds: new(0.01 * (1 + 0.02*r.NormFloat64()))}}
		rec.Totals.Succeeded = 1000
		edit(night, n, rec)
	})
}

func seeded() *rand.Rand { return rand.New(rand.NewPCG(2, 2)) }

func label(rec *results.Record, name string, value ...any) {
	rec.Labels = map[string]string{name: fmt.Sprint(value...)}
}

// addNoise makes a run's p99 eight times higher, except in its undisturbed time.
func addNoise(rec *results.Record) {
	rec.Environment.OthersShare = 0.3
	rec.Environment.LateShare = 0.2
	rec.Undisturbed = &results.Undisturbed{Share: 0.8, Response: rec.Totals.Response}
	rec.Totals.Response.P99 *= 8
}

func TestRunsFormBatches(t *testing.T) {
	later := func(rec *results.Record, hours int) { rec.Started = rec.Started.Add(time.Duration(hours) * time.Hour) }
	for name, c := range map[string]struct {
		edit func(night, n int, rec *results.Record)
		want int
	}{
		"across midnight":        {func(_, _ int, _ *results.Record) {}, 3},
		"an hour apart":          {func(_, n int, rec *results.Record) { later(rec, n) }, 3},
		"for over four hours":    {func(_, n int, rec *results.Record) { later(rec, n*3/2) }, 6},
		"a rerun in the morning": {func(_, n int, rec *results.Record) { later(rec, n/3*8) }, 6},
		"two commits a night":    {func(night, n int, rec *results.Record) { label(rec, "commit", night, n/2) }, 6},
		"named by the user":      {func(night, n int, rec *results.Record) { label(rec, batchLabel, night, n) }, 12},
		"a new port for each run": {func(night, n int, rec *results.Record) {
			rec.Config.Target = fmt.Sprintf("redis://localhost:30%d%d", night, n)
		}, 3},
	} {
		all := analyse(t, inBatches(seeded(), 3, 4, c.edit)).Series
		if len(all) != 1 || len(all[0].Batches) != c.want {
			t.Errorf("%s: %d series, batches %v; want one series of %d batches", name, len(all), all[0].Batches, c.want)
		}
	}
}

func TestGatesJudgeTheNewestBatch(t *testing.T) {
	type change = func(n int, rec *results.Record)
	slower := func(factor float64, runs int) change {
		return func(n int, rec *results.Record) {
			if n < runs {
				rec.Totals.Response.P99 *= factor
			}
		}
	}
	noisy := func(_ int, rec *results.Record) { addNoise(rec) }
	oneFails := func(n int, rec *results.Record) {
		if n == 1 {
			rec.Verdict.Status = results.Errors
			rec.Totals.Errors = 100
		}
	}
	for _, c := range []struct {
		name, gate string
		lastNight  []change
		want       string
	}{
		{"unchanged", "p99 < +10%", nil, gate.Held},
		{"all runs slower", "p99 < +10%", []change{slower(1.5, 8)}, gate.Broken},
		{"all slower, each with its own label", "p99 < +10%", []change{slower(1.5, 8), func(n int, rec *results.Record) { label(rec, "id", n) }}, gate.Broken},
		{"one run a little slower", "p99 < +10%", []change{slower(1.3, 1)}, gate.Held},
		{"a quarter of the runs slower", "p99 < +10%", []change{slower(2.5, 2)}, gate.CannotTell},
		{"a quarter of the runs just beyond the limit", "p99 < +10%", []change{slower(1.12, 2)}, gate.Held},
		{"one stall", "p99 < +10%", []change{slower(24, 1)}, gate.CannotTell},
		{"one stall", "p99 < 2ms", []change{slower(24, 1)}, gate.CannotTell},
		{"most runs slower", "p99 < 2ms", []change{slower(3, 5)}, gate.Broken},
		{"one run fails", "p99 < +10%", []change{oneFails}, gate.CannotTell},
		{"one run fails", "errors < 1%", []change{oneFails}, gate.Broken},
		{"noise", "p99 < +10%", []change{noisy}, gate.CannotTell},
		{"noise", "cpu < +10%", []change{noisy}, gate.Held},
		{"slower in the undisturbed time too", "p99 < +10%", []change{slower(1.5, 8), noisy}, gate.Broken},
		{"noise in most runs", "p99 < +10%", []change{func(n int, rec *results.Record) {
			if n > 1 {
				addNoise(rec)
			}
		}}, gate.Held},
		{"more CPU time, CLIENT-BOUND", "cpu < +10%", []change{noisy, func(_ int, rec *results.Record) {
			rec.Verdict.Status = results.ClientBound
			*rec.Nodes[0].CPUSeconds *= 1.3
		}}, gate.Broken},
	} {
		runs := inBatches(seeded(), 12, 8, func(night, n int, rec *results.Record) {
			for _, edit := range c.lastNight {
				if night == 11 {
					edit(n, rec)
				}
			}
		})
		if got := analyse(t, runs, c.gate).Gates[0]; got.Outcome != c.want {
			t.Errorf("%s: want %s, got %s", c.name, c.want, gate.Text(got))
		}
	}
}

func TestUsualNoiseExplainsNoChange(t *testing.T) {
	for lateShare, want := range map[float64]string{0.2: gate.Broken, 0.4: gate.CannotTell} {
		runs := inBatches(seeded(), 12, 1, func(night, _ int, rec *results.Record) {
			addNoise(rec)
			if night == 11 {
				rec.Totals.Response.P99 *= 2
				rec.Environment.LateShare = lateShare
			}
		})
		if got := analyse(t, runs, "p99 < +10%").Gates[0]; got.Outcome != want {
			t.Errorf("noise of %g: want %s, got %s", lateShare, want, gate.Text(got))
		}
	}
}

// Two servers are measured each night, and the first one's p99 doubles in the last night.
func TestSystemsOfOneNightAreKeptApart(t *testing.T) {
	for name, tell := range map[string]func(night, server int, rec *results.Record){
		"product": func(_, server int, rec *results.Record) { rec.Target.Product = fmt.Sprint(server) },
		"target":  func(_, server int, rec *results.Record) { rec.Config.Target = fmt.Sprint("redis://db", server) },
		"label":   func(_, server int, rec *results.Record) { label(rec, "branch", server) },
		"port on changing hosts": func(night, server int, rec *results.Record) {
			rec.Config.Target = fmt.Sprintf("redis://runner-%d:%d", night, 6379+server)
		},
		"versions that are upgraded": func(night, server int, rec *results.Record) { rec.Target.Version = fmt.Sprint(server, ".", night/12) },
	} {
		for _, joins := range []int{0, 16, 18, 19} {
			runs := inBatches(seeded(), 20, 2, func(night, server int, rec *results.Record) {
				tell(night, server, rec)
				switch {
				case server == 1 && night < joins:
					rec.Name = ""
				case server == 0 && night == 19:
					rec.Totals.Response.P99 *= 2
				}
			})
			h := analyse(t, slices.DeleteFunc(runs, func(r compare.Run) bool { return r.Record.Name == "" }), "p99 < +10%")
			sizes := lists.Map(h.Series, func(s Series) int { return len(s.Runs) })
			if !slices.Equal(sizes, []int{20 - joins, 20}) || h.Gates[1].Outcome != gate.Broken {
				t.Errorf("%s, second server from night %d: series of %v runs, gates %+v", name, joins, sizes, h.Gates)
			}
		}
	}
}

func TestAWeeklySeriesHasNotStopped(t *testing.T) {
	for nights, want := range map[int]bool{20: true, 22: false} {
		h := analyse(t, nightly(nights, func(night int, rec *results.Record) {
			if night%7 == 0 && night <= 14 {
				rec.Name = "weekly"
			}
		}))
		if got := h.Series[1]; got.Name != "weekly" || got.Current != want {
			t.Errorf("after %d nights, %s is current: %t", nights, got.Name, got.Current)
		}
	}
}

func TestRecurringOutliersAreReported(t *testing.T) {
	for name, c := range map[string]struct {
		slow func(night, n int) bool
		want string
	}{
		"every third night":  {func(night, _ int) bool { return night%3 == 1 }, "in 24 of 72 runs"},
		"every second night": {func(night, _ int) bool { return night%2 == 1 }, "in 36 of 72 runs"},
		"one run a night":    {func(_, n int) bool { return n == 1 }, "in 24 of 72 runs"},
		"one night":          {func(night, _ int) bool { return night == 9 }, "No change was found in 24 batches"},
	} {
		h := analyse(t, inBatches(seeded(), 24, 3, func(night, n int, rec *results.Record) {
			if c.slow(night, n) {
				rec.Totals.Response.P99 *= 10
			}
		}))
		text := strings.Join(strings.Fields(written(t, h, output.Table)), " ")
		if !strings.Contains(text, c.want) || strings.Contains(text, "No change") == strings.Contains(text, "p99 has recurring outliers") {
			t.Errorf("%s: want %q in\n%s", name, c.want, text)
		}
	}
}

func summary(t *testing.T, h *History) string {
	t.Helper()
	return strings.Join(strings.Fields(written(t, h, output.Table)), " ")
}

func TestTheNewestRunsOfAnEndlessJobAreJudged(t *testing.T) {
	for _, pause := range []time.Duration{time.Hour, 10 * time.Minute} {
		for total := 150; total < 162; total += 2 {
			for _, slow := range []int{0, 2, 5} {
				h := analyse(t, nightly(total, func(i int, rec *results.Record) {
					rec.Started = time.Date(2026, 2, 12, 0, 0, 0, 0, time.UTC).Add(time.Duration(i) * pause)
					rec.Config.Target = "redis://db"
					if i >= total-slow {
						rec.Totals.Response.P99 *= 1.5
					}
				}), "p99 < +10%")
				if got := h.Gates[0]; (got.Outcome == gate.Held) != (slow == 0) {
					t.Errorf("%d of %d runs, %s apart, are slow: %s", slow, total, pause, gate.Text(got))
				}
			}
		}
	}
}

func TestALongNightIsJudgedAsAWhole(t *testing.T) {
	h := analyse(t, inBatches(seeded(), 12, 5, func(night, n int, rec *results.Record) {
		rec.Started = rec.Started.Add(time.Duration(n) * time.Hour)
		if night == 11 && n < 4 {
			rec.Totals.Response.P99 *= 1.5
		}
	}), "p99 < +10%")
	if got := h.Gates[0]; got.Outcome != gate.CannotTell {
		t.Error(gate.Text(got))
	}
}

func TestTheSummaryAgreesWithTheNewestBatch(t *testing.T) {
	for _, c := range []struct {
		factor float64
		runs   int
		gates  []string
		want   string
	}{
		{1.5, 6, []string{"p99 < +10%"}, "The newest batch stands out"},
		{1.045, 6, []string{"p99 < +1%"}, "no lasting change yet"},
		{2.5, 2, nil, "in 2 of the newest batch's 6 runs"},
	} {
		text := summary(t, analyse(t, inBatches(seeded(), 15, 6, func(night, n int, rec *results.Record) {
			if night == 14 && n < c.runs {
				rec.Totals.Response.P99 *= c.factor
			}
		}), c.gates...))
		if !strings.Contains(text, c.want) || strings.Contains(text, "No change") {
			t.Errorf("want %q in\n%s", c.want, text)
		}
	}
}
