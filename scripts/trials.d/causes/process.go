package causes

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"syscall"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/host"
	"slotbench/scripts/trials.d/trial"
)

// This file has the plants that act on the victim's process, and the kernel's view of it.

// schedstat returns for how long the victim's main thread has run, and has waited for a CPU.
func (s *site) schedstat() (ran, waited time.Duration, err error) {
	times := host.Local().Thread(s.pid, s.pid).Times()
	if times.Ran == 0 {
		err = fmt.Errorf("the kernel has no scheduling statistics of process %d", s.pid)
	}
	return times.Ran, times.Waited, err
}

// threadSample is a result of schedstat.
type threadSample struct {
	at          time.Time
	ran, waited time.Duration
}

const sampleInterval = 20 * time.Millisecond

// sampleThread calls schedstat until ctx ends. Without /proc it returns nothing.
func (s *site) sampleThread(ctx context.Context) (samples []threadSample) {
	for {
		ran, waited, err := s.schedstat()
		if err != nil || ctx.Err() != nil {
			return samples
		}
		samples = append(samples, threadSample{time.Now(), ran, waited})
		_ = await.Pause(ctx, sampleInterval)
	}
}

// threadDuring returns for how long the thread ran and waited in the samples around a span.
func threadDuring(samples []threadSample, s span) (ran, waited time.Duration) {
	for i := 1; i < len(samples); i++ {
		if before, now := samples[i-1], samples[i]; s.overlap(span{before.at, now.at}) > 0 {
			ran += now.ran - before.ran
			waited += now.waited - before.waited
		}
	}
	return ran, waited
}

func (s *site) stopFor(ctx context.Context, length time.Duration) error {
	if err := syscall.Kill(s.pid, syscall.SIGSTOP); err != nil {
		return err
	}
	return errors.Join(await.Pause(ctx, length), syscall.Kill(s.pid, syscall.SIGCONT))
}

func drawFrozen(random *rand.Rand) *plant {
	length := millisBetween(random, 100, 400)
	return &plant{
		strength: fmt.Sprintf("SIGSTOP for %v", length),
		times:    schedule(random, 1100, 1900),
		strike:   func(ctx context.Context, s *site, _ int) error { return s.stopFor(ctx, length) },
	}
}

// throttle imitates a container's CPU limit, which stops a process for a part of every 100 ms.
func (s *site) throttle(ctx context.Context, stopped time.Duration) error {
	for await.Pause(ctx, 100*time.Millisecond-stopped) == nil {
		if err := s.stopFor(ctx, stopped); err != nil && ctx.Err() == nil {
			return err
		}
	}
	return nil
}

func drawCPULimit(random *rand.Rand) *plant {
	stopped := millisBetween(random, 35, 60)
	return &plant{
		strength: fmt.Sprintf("stopped for %v in every 100ms", stopped),
		strike:   func(ctx context.Context, s *site, _ int) error { return s.throttle(ctx, stopped) },
	}
}

func drawLimitedHash(random *rand.Rand) *plant {
	fields := 1000 * between(random, 400, 500)
	stopped := millisBetween(random, 65, 75)
	return &plant{
		strength: fmt.Sprintf("HGETALL of %d fields, stopped for %v in every 100ms", fields, stopped),
		times:    schedule(random, 1600, 2200),
		prepare:  func(_ context.Context, s *site) error { return s.fillCollection("HSET", s.key("cart", 0), 2*fields) },
		strike: func(ctx context.Context, s *site, _ int) error {
			limit := trial.Go(ctx, 1, func(ctx context.Context, _ int) error { return s.throttle(ctx, stopped) })
			return errors.Join(s.do("HGETALL", s.key("cart", 0)), limit.Stop())
		},
	}
}

func drawHang(random *rand.Rand) *plant {
	seconds := between(random, 2, 3)
	return &plant{
		strength:   fmt.Sprintf("it hangs for %d s as the programs start", seconds),
		times:      []time.Duration{0},
		serverArgs: []string{"--enable-debug-command", "yes"},
		strike:     func(_ context.Context, s *site, _ int) error { return s.do("DEBUG", "SLEEP", strconv.Itoa(seconds)) },
	}
}

func drawKill(random *rand.Rand) *plant {
	event := fmt.Sprintf("at=%v kill node=%d", millisBetween(random, 1000, 2000), random.IntN(clusterNodes))
	return &plant{strength: "the run's own event " + event, times: []time.Duration{0}, event: event}
}
