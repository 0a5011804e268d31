package copy

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"slotbench/internal/app/keycopy"
	"slotbench/internal/redis/peer"
	"slotbench/scripts/trials.d/trial"
)

// Time limits, long enough for a busy machine.
const (
	followLimit    = 10 * time.Minute
	copyEqualLimit = time.Minute
	longestPX      = 500 * time.Millisecond // the longest TTL that the load sets
)

// kill copies a cluster of one product to a cluster of another, and kills
// loadgen copy many times. It lets the last copy finish, and compares the data.
func (o *copyOptions) kill(ctx context.Context, p [2]string) error {
	source, err := o.launch(ctx, p[0], 3)
	if err != nil {
		return err
	}
	defer source.End()
	target, err := o.launch(ctx, p[1], 2)
	if err != nil {
		return err
	}
	defer target.End()
	if err := copyFill(source); err != nil {
		return err
	}
	streams := p[0] != "reference" && p[1] != "reference"
	var writes atomic.Int64
	writers := trial.Go(ctx, copyWriters, func(ctx context.Context, i int) error {
		return copyWrite(ctx, source, o.seed+uint64(i), streams, &writes)
	})
	defer writers.Stop()
	c := &restartedCopy{o: o, log: filepath.Join(trial.Folder(), p[0]+"-"+p[1]+".jsonl"), source: source, target: target}
	random := rand.New(rand.NewPCG(o.seed, 2))
	began := time.Now()
	first, err := c.startAndAwait(ctx)
	if err != nil {
		return err
	}
	whole := time.Since(began)
	first.Kill()
	for n := 1; n < o.kills; n++ {
		run, err := c.start(ctx)
		if err != nil {
			return err
		}
		if run.EndsWithin(ctx, trial.RandomDuration(random, 2*whole)) {
			return fmt.Errorf("copy %d exited before it was killed: %s", n+1, run.Output())
		}
		run.Kill()
	}
	last, err := c.startAndAwait(ctx)
	if err != nil {
		return err
	}
	defer last.Kill()
	if err := writers.Stop(); err != nil {
		return fmt.Errorf("a writer: %w", err)
	}
	time.Sleep(longestPX)
	if err := c.checkEqual(ctx, last); err != nil {
		return err
	}
	keys, err := c.checkLog()
	if err != nil {
		return fmt.Errorf("the log: %w", err)
	}
	fmt.Printf("%s to %s: %d kills, %d writes meanwhile; %d keys and their expiry times are equal, and the log is complete; the first copy took %v\n",
		p[0], p[1], o.kills, writes.Load(), keys, whole.Round(time.Millisecond))
	return nil
}

// restartedCopy starts the same copy again and again. All starts share one log.
type restartedCopy struct {
	o              *copyOptions
	log            string
	source, target *trial.System
}

func (c *restartedCopy) start(ctx context.Context) (*trial.Command, error) {
	return trial.Start(ctx, trial.Program("loadgen"), "copy", c.source.URL(), c.target.URL(), "--follow", "--delete", "--log", c.log)
}

// startAndAwait starts the copy. It returns when the log records that all
// existing keys have been copied and the copy is following changes.
func (c *restartedCopy) startAndAwait(ctx context.Context) (*trial.Command, error) {
	size := trial.FileSize(c.log)
	p, err := c.start(ctx)
	if err != nil {
		return nil, err
	}
	if err := p.AwaitLogged(ctx, followLimit, c.log, size, `"event":"followed"`); err != nil {
		p.Kill()
		return nil, fmt.Errorf("%w: %s", err, p)
	}
	return p, nil
}

// checkEqual waits until the last changes have reached the target, ends the
// copy as Ctrl-C does, and compares the data.
func (c *restartedCopy) checkEqual(ctx context.Context, last *trial.Command) error {
	for i := range copyWriters { // writes one more key to the slot of each writer
		key, value := fmt.Sprintf("last{w%d}", c.o.seed+uint64(i)), strconv.FormatInt(time.Now().UnixNano(), 10)
		c.source.Ask("SET", key, value)
		err := last.Await(ctx, copyEqualLimit, func() error {
			if c.target.Ask("GET", key).Text != value {
				return fmt.Errorf("the last change of %s has not arrived", key)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	last.Signal(syscall.SIGINT)
	if last.Code() != 0 {
		return fmt.Errorf("the copy failed: %s", last)
	}
	different := peer.Differences(c.source.Ask, c.target.Ask, 5)
	for _, key := range c.source.Ask("KEYS", "x{*").Elems {
		for _, read := range [][]string{{"XRANGE", key.Text, "-", "+"}, {"XPENDING", key.Text, "readers"}} {
			if a, b := fmt.Sprint(c.source.Ask(read...)), fmt.Sprint(c.target.Ask(read...)); a != b {
				different = append(different, fmt.Sprintf("%q: %.200s and %.200s", read, a, b))
			}
		}
	}
	if err := errors.Join(c.source.Err(), c.target.Err()); err != nil {
		return err
	}
	if len(different) > 0 {
		return fmt.Errorf("source and target differ:\n%s", strings.Join(different[:min(len(different), 10)], "\n"))
	}
	return nil
}

// checkLog reads the log, which must name every key of the target, and returns
// the number of keys.
func (c *restartedCopy) checkLog() (keys int, err error) {
	file, err := os.Open(c.log)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	written, last := map[string]bool{}, keycopy.LogEvent("")
	size, err := keycopy.ReadLog(file, func(l *keycopy.LogLine) error {
		last = l.Event
		for _, k := range l.Keys {
			if l.Event == keycopy.EventWrite {
				written[string(k.Name)] = true
			}
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	if total := trial.FileSize(c.log); total != int(size) || last != keycopy.EventEnd {
		return 0, fmt.Errorf("%d of %d bytes are complete lines, and the last event is %q", size, total, last)
	}
	all := c.target.Ask("KEYS", "*").Elems
	for _, key := range all {
		if !written[key.Text] {
			return 0, fmt.Errorf("key %q is missing from the log", key.Text)
		}
	}
	return len(all), nil
}
