//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"slotbench/internal/base/lists"
)

const (
	presetKeys     = 5000
	presetRequests = 400_000
	presetPipeline = 16

	infoKeys  = 20_000 // with an expiry each, and in most slots
	infoCalls = 3000
)

// cpuJob is a fixed amount of work that the reference server and a peer both do.
type cpuJob struct {
	name    string
	peer    product
	prepare func(*benchServer) error // not measured; may be nil
	run     func(*benchServer) error
}

func (j cpuJob) String() string { return j.name }

// cpuJobs returns the presets, whose peer is the last real server (Valkey, if it
// is installed), and INFO, whose peer is the first (Redis).
func cpuJobs(ctx context.Context, o benchOptions) (jobs []cpuJob) {
	for _, preset := range []string{"mixed", "session", "ycsb-a", "feed", "leaderboard", "rate-limiter"} {
		jobs = append(jobs, cpuJob{
			name: preset,
			peer: o.servers[len(o.servers)-1],
			run:  func(s *benchServer) error { return o.runPreset(ctx, s, preset) },
		})
	}
	return append(jobs, cpuJob{
		name:    "INFO ALL",
		peer:    o.servers[1],
		prepare: func(s *benchServer) error { return s.fill(ctx, 8, infoKeys, "SET key:%012d VALUE EX 1000") },
		run:     func(s *benchServer) error { return s.pollInfo(ctx) },
	})
}

// benchPresets prints the CPU time that the servers need for each of cpuJobs.
func benchPresets(ctx context.Context, o benchOptions) error {
	var rows [][]string
	for _, job := range matching(o, cpuJobs(ctx, o)) {
		sides := [2]product{o.servers[0], job.peer}
		var millis [2][]float64 // by side and round
		var ratios []float64
		for round := range o.rounds {
			progress("%s, round %d of %d", job, round+1, o.rounds)
			for i := range sides {
				side := (i + round) % len(sides)
				used, err := o.cpuTimeOf(ctx, sides[side], job)
				if err != nil {
					return fmt.Errorf("%s on %s: %w", job, sides[side].name, err)
				}
				millis[side] = append(millis[side], 1000*used.Seconds())
			}
			ratios = append(ratios, millis[0][round]/millis[1][round])
		}
		rows = append(rows, cells("%s\t%s\t%.0f\t%.0f\t%.2f\t%.2f to %.2f", job, job.peer.name,
			lists.Median(millis[1]), lists.Median(millis[0]), ratioOfMedians(millis[0], millis[1]), slices.Min(ratios), slices.Max(ratios)))
	}
	progressEnd()
	fmt.Printf("Presets: server CPU time; medians of %d interleaved rounds\n", o.rounds)
	printRows([]string{"load", "peer", "peer ms", "slotbench ms", "ratio", "in single rounds"}, rows)
	fmt.Printf("A preset sends %d requests at pipeline %d to %d keys, preload included.\n", presetRequests, presetPipeline, presetKeys)
	fmt.Printf("INFO is sent %d times to a server with %d keys. A ratio below 1 is better.\n\n", infoCalls, infoKeys)
	return nil
}

// cpuTimeOf starts a server, and returns the CPU time that it needs for a job.
func (o benchOptions) cpuTimeOf(ctx context.Context, p product, job cpuJob) (time.Duration, error) {
	s, err := o.start(ctx, p)
	if err != nil {
		return 0, err
	}
	defer s.stop()
	if job.prepare != nil {
		if err := job.prepare(s); err != nil {
			return 0, err
		}
	}
	before, errBefore := s.cpuTime()
	errRun := job.run(s)
	after, errAfter := s.cpuTime()
	return after - before, errors.Join(errBefore, errRun, errAfter)
}

// runPreset loads the keys of a preset, and sends its requests.
func (o benchOptions) runPreset(ctx context.Context, s *benchServer, preset string) error {
	rec, err := o.runLoadgen(ctx, clientPort{port: strconv.Itoa(s.Node.Port)}, "--workload", preset, "--keep", "--rate", "0",
		"--keys", strconv.Itoa(presetKeys), "--pipeline", strconv.Itoa(presetPipeline), "--requests", strconv.Itoa(presetRequests))
	if err == nil && (rec.Totals.Errors > 0 || rec.Totals.Succeeded < presetRequests) {
		return fmt.Errorf("%d of %d requests succeeded, and %d failed", rec.Totals.Succeeded, presetRequests, rec.Totals.Errors)
	}
	return err
}

// pollInfo sends INFO without pipelining, as a monitor does.
func (s *benchServer) pollInfo(ctx context.Context) error {
	for range infoCalls {
		if err := s.fill(ctx, 0, 1, "INFO ALL"); err != nil {
			return err
		}
	}
	return nil
}

// cpuTime returns the CPU time of all threads of the server. Usage counts in
// ticks of 10 ms, which are too coarse for a short job.
func (s *benchServer) cpuTime() (time.Duration, error) {
	clock := ^int32(s.PID())<<3 | 2 // what clock_getcpuclockid(3) returns
	var now unix.Timespec
	err := unix.ClockGettime(clock, &now)
	return time.Duration(now.Nano()), err
}
