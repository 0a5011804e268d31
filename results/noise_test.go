package results

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"testing"
)

func p50Of(l Latency) float64 { return l.P50 }
func p99Of(l Latency) float64 { return l.P99 }

// plantedNoise is a server whose CPU a neighbour takes for the first part of every period.
// Times are in µs.
type plantedNoise struct {
	perSec, work, network float64
	taken, period         float64
	probes                string // "seeing", "blind" (on other CPUs), or "" for none
	pressure              float64
}

// record simulates an open loop of ten seconds on a machine with some CPUs.
func (p plantedNoise) record(cpus int) *Record {
	const length = 10e6
	random := rand.New(rand.NewPCG(1, 1))
	all, quiet := newCoarseDist(), newCoarseDist()
	var free, waited float64
	for due := 0.0; due < length; due += 1e6 * random.ExpFloat64() / p.perSec {
		start := max(due, free)
		wait := max(0, p.taken-math.Mod(start, p.period))
		waited += wait
		free = start + wait + p.work
		nanos := int64(1e3 * (free - due + p.network))
		all.record(nanos, 1)
		if p.probes == "blind" || math.Mod(due, p.period) > p.taken+500 {
			quiet.record(nanos, 1)
		}
	}
	share := waited / max(length, free)
	rec := &Record{Pacing: &Pacing{}, Totals: Totals{Seconds: length / 1e6, Response: all.latency()}, Environment: Environment{
		CPUs: cpus, OthersShare: p.taken / p.period / float64(cpus), OwnCPUs: p.perSec * p.work / 1e6, PressureShare: p.pressure,
		WaitShare: &share, Waits: &CPUWaits{OthersShare: share},
	}}
	switch p.probes {
	case "seeing":
		rec.Undisturbed = &Undisturbed{Share: 1 - (p.taken+500)/p.period, Response: quiet.latency()}
		rec.Intervals = []Interval{{Noise: &Noise{WakeMaxUS: p.taken}}}
	case "blind":
		rec.Undisturbed = &Undisturbed{Share: 1, Response: quiet.latency()}
	default:
		rec.Environment.NoWakers = NoWakersAsked
	}
	return rec
}

// The truth is the same simulation without the neighbour.
func TestRangesHoldThePlantedTruth(t *testing.T) {
	for name, c := range map[string]struct {
		plantedNoise
		spoiled string
	}{
		"quiet":                        {plantedNoise{2000, 50, 100, 0, 1e5, "", 0}, ""},
		"too rare for p99":             {plantedNoise{2000, 50, 100, 2000, 1e6, "", 0}, ""},
		"bursts":                       {plantedNoise{2000, 50, 100, 3000, 1e5, "", 0}, "p99 "},
		"bursts, with probes":          {plantedNoise{2000, 50, 100, 3000, 1e5, "seeing", 0}, "p99 "},
		"bursts that the probes miss":  {plantedNoise{2000, 50, 100, 3000, 1e5, "blind", 0}, "p99 "},
		"a fifth":                      {plantedNoise{2000, 50, 100, 3000, 15e3, "", 0}, "p50 p99 run"},
		"a fifth, with probes":         {plantedNoise{2000, 50, 100, 3000, 15e3, "seeing", 0}, "p99 "},
		"two thirds, with probes":      {plantedNoise{2000, 50, 100, 6000, 9e3, "seeing", 0}, "p50 p99 run"},
		"two thirds that they miss":    {plantedNoise{2000, 50, 100, 6000, 9e3, "blind", 0}, "p50 p99 run"},
		"a distant server":             {plantedNoise{2000, 50, 60e3, 3000, 9e3, "", 0}, ""},
		"the same with long waits":     {plantedNoise{2000, 50, 60e3, 22e3, 66e3, "", 0.9}, "p99 run"},
		"a far one with long waits":    {plantedNoise{2000, 50, 200e3, 22e3, 66e3, "", 0.9}, ""},
		"a busy server builds a queue": {plantedNoise{16_000, 50, 100, 3000, 9e3, "", 0}, "p50 p99 run"},
		"so does a starved one":        {plantedNoise{4000, 50, 100, 9000, 10e3, "seeing", 0}, "p50 p99 run"},
	} {
		alone := c.plantedNoise
		alone.taken = 0
		truth := alone.record(2).Totals.Response
		for _, cpus := range []int{2, 16, 192} {
			rec := c.record(cpus)
			spoiled := ""
			for _, of := range []func(Latency) float64{p50Of, p99Of} {
				least := rec.LeastLatency(rec.Totals.Response, of)
				if least > 1.15*of(truth) { // quiet moments still see the end of a queue
					t.Errorf("%s, %d CPUs: the range begins at %.0f µs, above the truth of %.0f", name, cpus, least, of(truth))
				}
				if of(rec.Totals.Response) > NoiseTolerance*least {
					spoiled += fmt.Sprintf("p%.0f ", 100*of(ranks))
				}
			}
			if rec.MostlyDisturbed() {
				spoiled += "run"
			}
			if spoiled != c.spoiled {
				t.Errorf("%s, %d CPUs: spoiled: %q, want %q", name, cpus, spoiled, c.spoiled)
			}
		}
	}
}

func TestLagShowsWhetherTheHostTookLongTurns(t *testing.T) {
	for lag, want := range map[float64]float64{50: 2881, 2500: 200} {
		rec := Record{Environment: Environment{StealShare: 0.02}, Pacing: &Pacing{Error: Latency{P99: lag}}}
		if got := rec.LeastLatency(Latency{P95: 200, P99: 3000}, p99Of); math.Round(got) != want {
			t.Errorf("with a lag of %g µs, a p99 of 3000 may be %g, want %g", lag, got, want)
		}
	}
}

func TestNoiseExplainsNoLongStall(t *testing.T) {
	for _, probes := range []string{"", "seeing"} {
		for _, period := range []float64{1e5, 15e3} {
			rec := plantedNoise{2000, 50, 100, 3000, period, probes, 0}.record(2)
			rec.Totals.Response.P99 = 2e6
			if p99, outage := rec.LeastLatency(rec.Totals.Response, p99Of), rec.LeastTime(8e6); p99 < 1.9e6 || outage < 4e6 || outage >= 8e6 {
				t.Errorf("probes %q, period %g: a p99 of 2 s may be %.0f µs, an outage of 8 s %.0f µs", probes, period, p99, outage)
			}
		}
	}
}

// An older record's sum of waits includes those of loadgen and its nodes for each other.
func TestOlderRecords(t *testing.T) {
	for _, c := range []struct {
		cpus       int
		othersCPUs float64
		probes     *Undisturbed
		by         string
		disturbed  bool
	}{
		{2, 0.015, nil, "", false},
		{64, 0.015, nil, "", false},
		{2, 0.1, nil, DisturbedByOthers, false},
		{64, 0.1, nil, DisturbedByOthers, false},
		{2, 0.7, nil, DisturbedByOthers, true},
		{2, 0.7, &Undisturbed{Share: 0.83}, DisturbedByOthers, false},
		{64, 0.7, &Undisturbed{Share: 0.83}, DisturbedByOthers, true},
	} {
		rec := Record{Undisturbed: c.probes, Totals: Totals{Response: Latency{P50: 100, P99: 900}}, Environment: Environment{
			CPUs: c.cpus, OthersShare: c.othersCPUs / float64(c.cpus), OwnCPUs: 1.2, WaitShare: new(0.6), LateShare: 0.03,
		}}
		rec.deriveWaits()
		if rec.Disturber() != c.by || rec.MostlyDisturbed() != c.disturbed {
			t.Errorf("%+v: noise from %q, mostly disturbed: %t", c, rec.Disturber(), rec.MostlyDisturbed())
		}
	}
}

// The records are closed loops of a Lua script on a Redis that is pinned to one CPU of a busy
// machine, cut down to the fields that matter. "neighbours" adds two endless loops on that CPU.
// Alone, the server would do one op in the CPU time that it reports for one.
func TestStoredRecordsWithNeighbours(t *testing.T) {
	for _, name := range []string{"crowded", "neighbours", "neighbours-old"} {
		text, err := os.ReadFile("testdata/noise/" + name + ".json")
		var stored Record
		if err = errors.Join(err, json.Unmarshal(text, &stored)); err != nil {
			t.Fatal(err)
		}
		truth := float64(stored.Totals.Succeeded) / *stored.Nodes[0].CPUSeconds
		for _, cpus := range []int{2, 4, 16, 192} { // the further ones are idle
			rec := stored
			env := &rec.Environment
			env.OthersShare *= float64(env.CPUs) / float64(cpus)
			env.StealShare *= float64(env.CPUs) / float64(cpus)
			env.CPUs = cpus
			rec.deriveWaits()
			if most := rec.MostRate(rec.Totals.OpsPerSec); !rec.MostlyDisturbed() || most < truth {
				t.Errorf("%s, %d CPUs: disturbed %t, up to %.0f ops/s; want at least %.0f", name, cpus, rec.MostlyDisturbed(), most, truth)
			}
			if by := rec.Disturber(); by != DisturbedByOthers {
				t.Errorf("%s, %d CPUs: the cause is %q", name, cpus, by)
			}
		}
	}
}
