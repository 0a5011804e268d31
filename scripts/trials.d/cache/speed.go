package cache

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"slotbench/internal/text/human"
	"slotbench/scripts/trials.d/trial"
)

// The long trace, and what analyze may need for it.
const (
	speedRequests = 100_000_000
	speedKeys     = 20_000_000
	maxTime       = time.Minute
	maxBytes      = 200e6
)

// measureSpeed writes a trace of 2.4 GB, and lets analyze read it.
func measureSpeed(ctx context.Context, o options) error {
	path := filepath.Join(trial.Folder(), "long.bin")
	if err := writeLongTrace(ctx, path, o.seed); err != nil {
		return err
	}
	result, err := trial.Run(ctx, trial.Program("analyze"), "cache", path)
	if err != nil {
		return err
	}
	bytes := result.PeakBytes()
	fmt.Printf("%s\n%s requests: %.1f s, %.1f s of CPU time, %s\n",
		result.Stdout, human.Count(speedRequests), result.Wall.Seconds(), result.CPU.Seconds(), human.Bytes(bytes))
	if result.Wall > maxTime || bytes > maxBytes {
		return fmt.Errorf("want at most %s and %s", maxTime, human.Bytes(maxBytes))
	}
	return nil
}

// writeLongTrace writes requests whose popularity follows Zipf's law with exponent 1.
func writeLongTrace(ctx context.Context, path string, seed uint64) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	out := bufio.NewWriterSize(file, 1<<20)
	r := rand.New(rand.NewPCG(seed, 0))
	const rate = 10_000
	for second := int64(0); second < speedRequests/rate && ctx.Err() == nil && err == nil; second++ {
		for range rate {
			n := int(math.Exp(r.Float64() * math.Log(speedKeys)))
			_, err = out.Write(appendOracle(out.AvailableBuffer(), second, uint64(n), sizeOf(n, 2000)))
		}
	}
	return errors.Join(ctx.Err(), out.Flush(), file.Close())
}
