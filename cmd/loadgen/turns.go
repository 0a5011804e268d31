package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"slotbench/cmd/loadgen/engine"
	"slotbench/results"
	"slotbench/results/compare"
)

// takeTurns launches the servers of all sides and loads them in turns. It
// repeats this with newly launched servers, until time runs out or more
// repetitions would hardly change the result.
func (s *series) takeTurns(ctx context.Context, primary *compare.Metric) error {
	for _, c := range s.all {
		c.program = s.part()
	}
	var turns *engine.Turns
	began, most := time.Now(), s.runs
	interim := ""
	for n := range s.runs {
		seed := s.order.Seed + uint64(n)
		s.progress.beginRun("start %d%s%s", n+1, s.timeLeft(began, n, most), interim)
		turns = turns.Next(len(s.all), s.turns, cmp.Or(s.duration, engine.DefaultDuration), seed)
		if err := s.startAll(ctx, turns, n, seed); err != nil {
			return fmt.Errorf("start %d: %w", n+1, err)
		}
		if ctx.Err() != nil {
			return fmt.Errorf("%w after %d complete starts", context.Cause(ctx), n)
		}
		if s.partial > 0 {
			return nil // the next repetition would fail too
		}
		s.lengthen()
		if s.most == 0 {
			continue
		}
		each := time.Since(began) / time.Duration(n+1)
		most = min(s.runs, max(compare.MinRuns, int(s.most/each)))
		c, err := compare.Compare(s.sides, compare.Options{Primary: primary, OnlyPrimary: true})
		if err == nil && n+1 >= compare.MinRuns {
			interim = "; " + interimChanges(c)
			if n+1 >= most || c.Decided(most) {
				s.longer = longerTime(c, time.Since(began))
				return nil
			}
		}
	}
	return nil
}

// A turn should span many response times, so that the few responses near its
// boundaries have little effect.
const (
	fewResponses  = 5  // a turn is too short if it spans fewer median response times than this
	manyResponses = 10 // a lengthened turn spans this many median response times
	longestTurn   = 250 * time.Millisecond
	turnUnit      = 10 * time.Millisecond
)

// lengthen makes the next turns longer if responses take too long for the
// current length. That happens on a machine without a free CPU.
func (s *series) lengthen() {
	slowest := time.Duration(0)
	for _, side := range s.sides {
		slowest = max(slowest, time.Duration(side.Runs[len(side.Runs)-1].Record.Totals.Response.P50*1e3))
	}
	if s.adapts && s.turns < longestTurn && slowest*fewResponses > s.turns {
		s.turns = min(longestTurn, (manyResponses * slowest).Round(turnUnit))
		s.progress.say("half of the responses take more than %s: the next turns take %s", slowest.Round(time.Millisecond), s.turns)
	}
}

// longerTime describes how small a difference a longer comparison could show.
// It returns "" if the differences between all sides are already clear.
func longerTime(c *compare.Comparison, took time.Duration) string {
	for _, pair := range c.Against {
		change := pair.Primary()
		if change.Outcome != compare.NoneShown || change.Detectable == nil {
			continue
		}
		const times = 4 // four times the duration halves the smallest difference that can be shown
		return fmt.Sprintf("--duration %s would show a difference of %.1f %% between %s and %s",
			strings.TrimSuffix(max(time.Minute, (times*took).Round(time.Minute)).String(), "0s"), 100**change.Detectable/math.Sqrt(times), pair.Base, pair.Other)
	}
	return ""
}

// timeLeft formats the estimated remaining time. made is the number of finished
// repetitions, and most is the planned number.
func (s *series) timeLeft(began time.Time, made, most int) string {
	if s.most == 0 {
		return fmt.Sprintf(" of %d%s", most, remaining(time.Since(began), made, most))
	}
	left := s.most - time.Since(began)
	if made > 0 { // at least MinRuns repetitions are necessary
		left = max(left, time.Since(began)/time.Duration(made)*time.Duration(compare.MinRuns-made))
	}
	return fmt.Sprintf(", at most %s left", max(0, left).Round(time.Second))
}

// interimChanges describes briefly how the sides differ so far in the primary
// metric.
func interimChanges(c *compare.Comparison) string {
	text := c.Primary
	for _, pair := range c.Against {
		if change := pair.Primary(); change.Interval != nil {
			text += fmt.Sprintf(" %s %+.1f %% (%+.1f to %+.1f)", pair.Other, 100*(change.Ratio-1), 100*(change.Interval.Low-1), 100*(change.Interval.High-1))
		}
	}
	return text + " so far"
}

// startAll launches every side once, and loads them all in turns.
func (s *series) startAll(ctx context.Context, turns *engine.Turns, n int, seed uint64) error {
	records, errs := make([]*results.Record, len(s.all)), make([]error, len(s.all))
	name := func(i int) string { return fmt.Sprintf("%03d-%s", n*len(s.all)+i+1, sideLetter(i)) }
	var sides sync.WaitGroup
	for i, c := range s.all {
		sides.Go(func() {
			seat := turns.Seat(i)
			defer seat.Leave()
			run := c.runOptions
			run.seed = &seed
			if i > 0 {
				run.metrics = "" // only the first side can use the address of --metrics
			}
			records[i], errs[i] = s.once(ctx, c.program, run, name(i), seat)
		})
	}
	sides.Wait()
	for i, record := range records {
		if record != nil {
			errs[i] = errors.Join(errs[i], s.keep(i, name(i), record))
		}
		if errs[i] != nil {
			errs[i] = fmt.Errorf("%s: %w", s.all[i].name, errs[i])
		}
	}
	return errors.Join(errs...)
}

// keep adds a finished run to its side, and to order.json in the comparison's
// folder.
func (s *series) keep(side int, name string, record *results.Record) error {
	s.sides[side].Runs = append(s.sides[side].Runs, compare.Run{Path: filepath.Join(s.folder, name), Record: record})
	s.order.Sides[side].Runs = append(s.order.Sides[side].Runs, name)
	if record.Partial != "" || record.Verdict.Status == results.Errors {
		s.partial++
	}
	return s.order.write(s.folder)
}
