//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"time"

	"slotbench/internal/base/host"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/rdb"
	"slotbench/scripts/trials.d/trial"
)

// snapshotWrites is the percentage of SETs among the requests during a snapshot.
const snapshotWrites = 10

// benchSnapshot writes an RDB file, and makes each server load it and save it again.
func benchSnapshot(ctx context.Context, o benchOptions) error {
	keys := 1_000_000
	if o.quick {
		keys = 20_000
	}
	table := trial.NewTable("server\tload\tsave\tmemory\tincrease\tp50/p99/p99.9 before\tduring the save")
	defer table.Print()
	for _, p := range o.servers {
		if p.command[0] == "chroot" {
			continue // it cannot see the file
		}
		if err := writeKeys(filepath.Join(trial.Folder(), "dump.rdb"), keys); err != nil {
			return err
		}
		m, err := measureSnapshot(ctx, p, keys)
		if err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
		table.Row("%s\t%.2f s\t%.2f s\t%d MB\t%d MB\t%s\t%s", p.name, m.load.Seconds(), m.save.Seconds(),
			m.memory>>20, m.increase>>20, percentiles(m.before), percentiles(m.during))
	}
	return nil
}

func keyName(i int) string { return fmt.Sprintf("key:%012d", i) }

const textBytes = 100

// writeKeys writes an RDB file.
func writeKeys(name string, keys int) error {
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	w := rdb.NewWriter(file, rdb.Format{Checksum: true})
	_ = w.Begin() // w.End returns the errors of all calls
	_ = w.Database(0, uint64(keys), 0)
	var e rdb.Encoder
	random := rand.NewChaCha8([32]byte{1})
	text := make([]byte, textBytes)
	for i := range keys {
		_, _ = random.Read(text) // never fails
		e.Key(rdb.TypeString, []byte(keyName(i)), 0)
		e.Text(text)
		if len(e.Data) >= rdb.FullBytes || i == keys-1 {
			_ = w.Chunk(e.Chunk)
			e.Data = e.Data[:0]
		}
	}
	return errors.Join(w.End(), file.Close())
}

// snapshotFigures holds the time, memory and latency that a server needed to
// load and save the keys.
type snapshotFigures struct {
	load, save       time.Duration
	memory, increase int64 // bytes in use after loading, and peak growth during the save
	before, during   []time.Duration
}

// measureSnapshot starts a server that loads the RDB file, and makes it
// save a snapshot while requests arrive.
func measureSnapshot(ctx context.Context, p product, keys int) (m snapshotFigures, err error) {
	s, err := trial.Serve(ctx, p.command, nil, "--dir", trial.Folder())
	if err != nil {
		return m, err
	}
	defer s.Close()
	m.load = s.Loaded
	c := s.Client
	random := rand.New(rand.NewPCG(1, 1))
	ask := func(writes int) time.Duration {
		command := []string{"GET", keyName(random.IntN(keys))}
		if random.IntN(100) < writes {
			command = []string{"SET", keyName(random.IntN(keys)), strings.Repeat("x", textBytes)}
		}
		began := time.Now()
		c.Ask(command...)
		return time.Since(began)
	}
	for range keys / 20 {
		m.before = append(m.before, ask(0))
	}
	m.memory = memoryWithChildren(s.PID())
	if err := c.Ask("BGSAVE").Err(); err != nil {
		return m, err
	}
	began := time.Now()
	for polled := began; c.Err == nil && ctx.Err() == nil; {
		m.during = append(m.during, ask(snapshotWrites))
		if time.Since(polled) < snapshotPollInterval {
			continue
		}
		polled = time.Now()
		m.increase = max(m.increase, memoryWithChildren(s.PID())-m.memory)
		if c.Info("rdb_bgsave_in_progress") == "0" {
			m.save = time.Since(began)
			return m, c.Err
		}
	}
	return m, errors.Join(c.Err, ctx.Err())
}

// snapshotPollInterval is the interval at which memory and progress are read.
const snapshotPollInterval = 50 * time.Millisecond

func percentiles(all []time.Duration) string {
	at := func(percent float64) time.Duration { return trial.Percentile(all, percent).Round(time.Microsecond) }
	return fmt.Sprintf("%v/%v/%v", at(50), at(99), at(99.9))
}

// memoryWithChildren returns the resident memory of a process and its child
// processes. Pages that they share count once.
func memoryWithChildren(pid int) int64 {
	return lists.SumOf(append(host.Local().Forks(pid), pid), host.Local().ProportionalBytes)
}
