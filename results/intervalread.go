package results

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"time"
)

// The limits of an IntervalsFile, which keep its times within the range of the clock.
const (
	maxLoggedSeconds   = 10 * 365 * 86400
	maxIntervalSeconds = 30 * 86400
	minIntervalSeconds = 1e-6
)

// ReadIntervals makes a partial record from the IntervalsFile of a run that was killed or
// is still running. It has the configuration, Totals, Intervals and Memory, and Unfinished
// is set. A last line that was cut off is ignored.
func ReadIntervals(r io.Reader) (*Record, error) {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, MaxRecordBytes)
	lines.Scan()
	var header logHeader
	switch err := json.Unmarshal(lines.Bytes(), &header); {
	case lines.Err() != nil:
		return nil, lines.Err()
	case header.Version > intervalsVersion:
		return nil, fmt.Errorf("version %d is newer than this program, which reads up to %d: use a newer slotbench", header.Version, intervalsVersion)
	case err != nil || header.Version < 1 || header.IntervalSeconds < minIntervalSeconds || header.IntervalSeconds > maxIntervalSeconds:
		return nil, errors.New("line 1 is not the header of a run's intervals")
	}
	rec, err := Unmarshal(header.Record)
	if err != nil {
		return nil, err
	}
	sum := loggedSum{scratch: newSpan()}
	sum.series.init(int64(math.Round(header.IntervalSeconds * 1e9)))
	var damaged error
	for number := 2; lines.Scan(); number++ {
		if damaged != nil {
			return nil, damaged
		}
		if _, err := sum.addLine(lines.Bytes()); err != nil {
			damaged = fmt.Errorf("line %d: %w", number, err)
		}
	}
	if err := lines.Err(); err != nil {
		return nil, err
	}
	sum.fill(rec)
	return rec, nil
}

// loggedSum adds up the lines of an IntervalsFile.
type loggedSum struct {
	spanCounts
	series  series
	seconds float64
	memory  Memory
	scratch *span
}

// readLine parses a line after the header. If it has an interval, that replaces into.
func readLine(text []byte, into *span) (line logLine, err error) {
	if err := json.Unmarshal(text, &line); err != nil || line.Interval == nil {
		return line, err
	}
	in := line.Interval
	clear(into.response.cells[:])
	c := codec{text: in.Response, reads: true}
	c.coarse(into.response)
	if c.bad || min(in.AtSeconds, in.Seconds) < 0 || in.AtSeconds+in.Seconds > maxLoggedSeconds || min(in.Requests, in.Errors) < 0 {
		return line, errors.New("not a valid interval")
	}
	into.spanCounts = spanCounts{
		succeeded: in.Requests, errors: in.Errors, redirected: in.Redirected, bytesOut: in.BytesOut, bytesIn: in.BytesIn,
		lag: int64(math.Round(in.LagMaxUS * 1e3)), reads: reads{in.Hits, in.Misses, in.Undecided},
	}
	return line, nil
}

// addLine adds a line after the header, and returns its interval, or nil.
func (s *loggedSum) addLine(text []byte) (*loggedInterval, error) {
	line, err := readLine(text, s.scratch)
	if err != nil {
		return nil, err
	}
	if line.Memory != nil {
		s.memory = append(s.memory, *line.Memory)
	}
	in := line.Interval
	if in == nil {
		return nil, nil
	}
	s.merge(s.scratch.spanCounts)
	s.seconds = max(s.seconds, in.AtSeconds+in.Seconds)
	s.series.total.merge(s.scratch.response)
	s.scratch.moveTo(s.spanOf(in))
	return in, nil
}

func (s *loggedSum) spanOf(in *loggedInterval) *span {
	return s.series.spanAt(int64(in.AtSeconds*1e9) + s.series.step/2)
}

// unclassifiedKind stands for the errors of intervals, which do not have their kinds.
const unclassifiedKind = "unclassified"

func (s *loggedSum) fill(rec *Record) {
	response := s.series.total
	rec.Totals = Totals{
		Requests: s.succeeded + s.errors, Succeeded: s.succeeded, Errors: s.errors, AtLeast: response.unanswered,
		Hits: s.reads.hits, Misses: s.reads.misses, Undecided: s.reads.undecided, HitRatio: s.reads.ratio(),
		Seconds: s.seconds, WindowSeconds: s.seconds, OpsPerSec: perSecond(s.succeeded, s.seconds),
		BytesOut: s.bytesOut, BytesIn: s.bytesIn, AtSaturation: rec.Totals.AtSaturation,
		Response: response.latency(), ResponseHDR: response.hdr(),
		HistogramRange: "16 ns to 1 h, 2 significant digits; a longer time is counted as 1 h",
	}
	rec.Intervals = s.series.intervals(0, false)
	rec.Memory = s.memory.Thinned()
	rec.Notify(s.series.notices()...)
	for i := range rec.Nodes {
		rec.Nodes[i].Keys = -1
		rec.Nodes[i].KeysStart = -1
	}
	end := rec.Measured.Add(time.Duration(s.seconds * 1e9))
	rec.Seconds = end.Sub(rec.Started).Seconds()
	rec.Unfinished = true
	rec.Partial = "it was killed or is still running; its intervals end at " + end.Format("2006-01-02 15:04:05 MST")
	rec.Verdict = Verdict{Status: Unsteady, Reasons: []string{"the checks at the end of a run were not made"}, Codes: []string{"unfinished"}}
	switch {
	case s.errors > 0:
		rec.Totals.ErrorKinds = map[string]int64{unclassifiedKind: s.errors}
		rec.Verdict.Status = Errors
		rec.Verdict.Reasons = append(rec.Verdict.Reasons, fmt.Sprintf("at least %d requests failed", s.errors))
		rec.Verdict.Codes = append(rec.Verdict.Codes, string(RequestsFailed.Code))
	case s.succeeded == 0:
		rec.Verdict.Status = Errors
		rec.Verdict.NoClaim = "no interval has ended yet"
	}
	if due := rec.Config.RatePerSec * s.seconds; isSteady(rec.Config) && due-float64(rec.Totals.Requests) > backlogSigmas*math.Sqrt(due) {
		rec.Verdict.Reasons = append(rec.Verdict.Reasons, fmt.Sprintf("only %d of about %.0f scheduled requests had ended: "+
			"the others are in no figure, so errors and latencies are too low", rec.Totals.Requests, due))
		rec.Verdict.Codes = append(rec.Verdict.Codes, "requests_missing")
	}
	rec.Notices = rec.AllNotices()
}

// backlogSigmas is a shortfall of requests that Poisson arrivals reach in one run of millions.
const backlogSigmas = 5

// isSteady reports whether the target rate holds throughout, and is not the mean of phases or a trace.
func isSteady(c Config) bool {
	return c.RateChosen || c.RateFrom == "given" || c.RateFrom == "half of the peak"
}
