//go:build linux

package bench

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"slotbench/internal/base/background"
	"slotbench/internal/base/lists"
)

const (
	fullBytes  = 200 << 20 // maxmemory
	fullRounds = 4         // the bytes that are written, as a multiple of that
	fullKey    = "key:%011d"
)

// filling is a command that adds one key to a cache.
type filling struct {
	name       string
	text       string
	valueBytes int
}

func (f filling) String() string { return f.name }

// benchFull prints the memory and the CPU time of a full cache that keeps getting new keys.
func benchFull(ctx context.Context, o benchOptions) error {
	var rows [][]string
	for _, f := range matching(o, []filling{
		{"strings of 1 kB", "SET " + fullKey + " VALUE", 1000},
		{"hashes of 10 × 50 B", "HSET " + fullKey + " FIELDS", 50},
		{"hashes of 10 × 100 B", "HSET " + fullKey + " FIELDS", 100},
		{"hashes of 10 × 500 B", "HSET " + fullKey + " FIELDS", 500},
	}) {
		peaks, seconds := make([][]float64, len(o.servers)), make([][]float64, len(o.servers))
		for round, i := range o.turns() {
			progress("%s, round %d of %d: %s", f, round+1, o.rounds, o.servers[i].name)
			peakBytes, used, err := o.overfill(ctx, o.servers[i], f)
			if err != nil {
				return err
			}
			peaks[i] = append(peaks[i], float64(peakBytes)/fullBytes)
			seconds[i] = append(seconds[i], used.Seconds())
		}
		row := []string{f.name}
		for i := range o.servers {
			row = append(row, fmt.Sprintf("%.2f (%.1f s)", lists.Median(peaks[i]), lists.Median(seconds[i])))
		}
		rows = append(rows, row)
	}
	progressEnd()
	fmt.Printf("A full cache: highest resident memory / maxmemory %dmb, and CPU time, while %d times as much is written; "+
		"medians of %d interleaved rounds\n", fullBytes>>20, fullRounds, o.rounds)
	printRows(append([]string{"keys"}, o.serverNames()...), rows)
	return nil
}

// overfill starts a cache, and writes more than fits. It returns the server's highest
// resident memory and its CPU time.
func (o benchOptions) overfill(ctx context.Context, p product, f filling) (peakBytes int64, used time.Duration, err error) {
	s, err := o.start(ctx, p, "--maxmemory", strconv.Itoa(fullBytes), "--maxmemory-policy", "allkeys-lru")
	if err != nil {
		return 0, 0, err
	}
	defer s.stop()
	var errMemory error
	stop := background.Repeat(10*time.Millisecond, func() bool {
		var rss int64
		_, rss, errMemory = s.Usage()
		peakBytes = max(peakBytes, rss)
		return errMemory == nil
	})
	// All keys get the same value, since drawing one takes longer than storing it.
	first := frame(nil, f.text, 0, f.valueBytes, rand.New(rand.NewPCG(7, 8)))
	head, tail, _ := bytes.Cut(first, fmt.Appendf(nil, fullKey, 0))
	err = s.send(ctx, fullRounds*fullBytes/len(first), func(dst []byte, n int) []byte {
		return append(fmt.Appendf(append(dst, head...), fullKey, n), tail...)
	})
	stop()
	used, errCPU := s.cpuTime()
	return peakBytes, used, cmp.Or(err, errMemory, errCPU)
}
