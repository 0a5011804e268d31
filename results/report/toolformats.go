package report

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
)

// RedisBenchmarkCSV writes a line for each operation in the format of
// redis-benchmark --csv. The latencies are response times, in milliseconds.
// A name that a spreadsheet would run as a formula gets a leading apostrophe.
func RedisBenchmarkCSV(w io.Writer, rec *results.Record) error {
	return writeBenchmarkCSV(w, rec, output.QuotedCSVCells)
}

// RedisBenchmarkOriginalCSV is like RedisBenchmarkCSV, but leaves names as the original does.
func RedisBenchmarkOriginalCSV(w io.Writer, rec *results.Record) error {
	return writeBenchmarkCSV(w, rec, output.UnguardedCSVCells)
}

func writeBenchmarkCSV(w io.Writer, rec *results.Record, line func(cells ...string) string) error {
	if rec.Unfinished {
		return errNoOperations
	}
	var out bytes.Buffer
	fmt.Fprintln(&out, line("test", "rps", "avg_latency_ms", "min_latency_ms", "p50_latency_ms", "p95_latency_ms", "p99_latency_ms", "max_latency_ms"))
	for _, op := range rec.Operations {
		l := op.Response
		cells := []string{human.Clean(op.Name), decimals(op.OpsPerSec, 2).String()}
		for _, us := range []float64{l.Mean, l.Min, l.P50, l.P95, l.P99, l.Max} {
			if l.Count == 0 {
				us = 0
			}
			cells = append(cells, fmt.Sprintf("%.3f", us/1e3))
		}
		fmt.Fprintln(&out, line(cells...))
	}
	_, err := w.Write(out.Bytes())
	return err
}

// ticksPerHalf is the number of lines in an .hgrm file for each halving of the
// distance to 100 %, as in wrk2.
const ticksPerHalf = 5

// nanosPerMilli converts nanoseconds to milliseconds, which tools that plot
// these formats expect.
const nanosPerMilli = 1e6

// HGRM writes the response times as HdrHistogram's percentile text, in
// milliseconds. HdrHistogram's plotter and tools for wrk2 read this format.
func HGRM(w io.Writer, rec *results.Record) error { return hgrm(w, rec.Totals.ResponseHDR) }

func hgrm(w io.Writer, encoded string) error {
	h, err := results.Histogram(encoded)
	if err != nil {
		return err
	}
	if h == nil {
		h = hdrhistogram.New(1, results.MaxNanos, 3)
	}
	var out bytes.Buffer
	if _, err := h.PercentilesPrint(&out, ticksPerHalf, nanosPerMilli); err != nil {
		return fmt.Errorf("percentile text: %w", err)
	}
	_, err = w.Write(out.Bytes())
	return err
}

// HDRLog writes the response times of each interval as an HdrHistogram log
// (format 1.3). The V2 histograms are in nanoseconds, and each line's maximum is
// in milliseconds. Timestamps are relative to the start of the measurement.
// Events are written as comments.
func HDRLog(w io.Writer, rec *results.Record) error {
	var out bytes.Buffer
	log := hdrhistogram.NewHistogramLogWriter(&out)
	err := errors.Join(
		log.OutputComment("[slotbench: response times of "+human.Clean(rec.Name)+"]"),
		log.OutputLogFormatVersion(),
		log.OutputStartTime(measurementStart(rec).UnixMilli()),
		log.OutputLegend(),
	)
	for _, e := range rec.Events {
		err = cmp.Or(err, log.OutputComment("[event: "+eventText(rec, e)+"]"))
	}
	for _, i := range rec.Intervals {
		err = cmp.Or(err, logInterval(log, i))
	}
	if err != nil {
		return fmt.Errorf("interval log: %w", err)
	}
	_, err = w.Write(out.Bytes())
	return err
}

func logInterval(log *hdrhistogram.HistogramLogWriter, i results.Interval) error {
	h, err := results.Histogram(i.ResponseHDR)
	if err != nil || h == nil {
		return err
	}
	h.SetStartTimeMs(int64(math.Round(i.AtSeconds * 1e3)))
	h.SetEndTimeMs(int64(math.Round((i.AtSeconds + i.Seconds) * 1e3)))
	return log.OutputIntervalHistogram(h)
}

// measurementStart returns when the measurement began. For a record without
// that timestamp, it returns the start of the run.
func measurementStart(rec *results.Record) time.Time {
	if rec.Measured.IsZero() {
		return rec.Started
	}
	return rec.Measured
}

// distributionPoint is a line in another tool's distribution of latencies: at least
// percent of the requests, and exactly count, took at most millis.
type distributionPoint struct {
	percent, millis float64
	count           int64
}

// percentilePoints returns a distribution with the given number of points for each
// halving of the distance to 100 %. Without samples, it has only its last point.
func percentilePoints(h *hdrhistogram.Histogram, ticks int32) (points []distributionPoint) {
	if h == nil {
		return []distributionPoint{{percent: 100}}
	}
	for _, b := range h.CumulativeDistributionWithTicks(ticks) {
		points = append(points, distributionPoint{b.Quantile, float64(b.ValueAt) / nanosPerMilli, b.Count})
	}
	return points
}

// pointsAt returns a distribution at rising bounds, until one has all samples. After the
// first point, it leaves out those without further samples.
func pointsAt(h *hdrhistogram.Histogram, boundNanos func(point int64) int64) []distributionPoint {
	points := []distributionPoint{{millis: float64(boundNanos(0)) / nanosPerMilli}}
	if h == nil {
		return points
	}
	var at, count int64
	for _, bar := range h.Distribution() {
		if bar.Count == 0 {
			continue
		}
		if bar.To > boundNanos(at) {
			for bar.To > boundNanos(at) {
				at++
			}
			points = append(points, distributionPoint{millis: float64(boundNanos(at)) / nanosPerMilli})
		}
		count += bar.Count
		last := &points[len(points)-1]
		last.count = count
		last.percent = 100 * float64(count) / float64(h.TotalCount())
	}
	return points
}
