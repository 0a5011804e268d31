package main

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"slotbench/internal/text/gate"
	"slotbench/results"
)

// BenchmarkTrendOfAThousandRuns follows copies of a real default run, whose p99 scatters
// and changes every hundred nights. With -short, there are only 150.
func BenchmarkTrendOfAThousandRuns(b *testing.B) {
	first, dir := b.TempDir(), b.TempDir()
	var out strings.Builder
	if code := execute([]string{"run", "--out", first, "--files=false"}, &out, &out); code != exitOK {
		b.Fatalf("exit %d: %s", code, out.String())
	}
	record, err := results.ReadRun(first)
	if err != nil {
		b.Fatal(err)
	}
	record.Verdict.Status = results.Valid
	random := rand.New(rand.NewPCG(1, 1))
	nights := 1000
	if testing.Short() {
		nights = 150
	}
	for night := range nights {
		scatter := func(level float64) float64 { return level * (1 + 0.04*random.NormFloat64()) }
		record.Started = record.Started.AddDate(0, 0, 1)
		record.Totals.OpsPerSec = scatter(20_000)
		record.Totals.Response.P50 = scatter(200)
		record.Totals.Response.P99 = scatter(1000 + 200*float64(night/100%2))
		record.Totals.Response.P999 = scatter(3000)
		if err := results.WriteRun(filepath.Join(dir, fmt.Sprint(night)), record); err != nil {
			b.Fatal(err)
		}
	}
	for b.Loop() {
		out.Reset()
		if code := execute([]string{"trend", dir}, &out, &out); code != exitOK || !strings.Contains(out.String(), "p99 rose") {
			b.Fatalf("exit %d: %s", code, out.String())
		}
	}
}

func TestTrendExitCodes(t *testing.T) {
	dir := t.TempDir()
	write := func(night int, p99 float64, verdict string) {
		record := &results.Record{Schema: results.Schema, Name: "mixed", Started: time.Unix(int64(night)*86400, 0)}
		record.Verdict.Status = verdict
		record.Totals.Response = results.Latency{Count: 1000, P99: p99}
		if err := results.WriteRun(filepath.Join(dir, fmt.Sprint(night)), record); err != nil {
			t.Fatal(err)
		}
	}
	for night := range 6 {
		write(night, 1000+10*float64(night%3), results.Valid)
	}
	for _, c := range []struct {
		p99     float64
		verdict string
		flag    string
		want    int
	}{
		{1000, results.Valid, "--cannot-tell-exit=4", exitOK},
		{1500, results.Valid, "--cannot-tell-exit=4", exitGate},
		{1000, results.Errors, "--cannot-tell-exit=4", gate.ExitCannotTell},
		{1000, results.Errors, "--cannot-tell-exit=0", exitGate},
		{1000, results.Valid, "--metric=p98", exitUsage},
		{1000, results.Valid, "--out=" + filepath.Join(dir, "0"), exitUsage},
	} {
		write(6, c.p99, c.verdict)
		var out strings.Builder
		if code := execute([]string{"trend", dir, "--gate", "p99 < +10%", c.flag}, &out, &out); code != c.want {
			t.Errorf("%+v: exit %d\n%s", c, code, out.String())
		}
	}
}
