package scale

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
)

// scanLimit ends a slow scan, whose speed the server's counters show all the same.
const scanLimit = 30 * time.Second

// readKeys runs analyze keys, and checks its count.
func readKeys(ctx context.Context, programs, addr string, want int) (trial.Result, error) {
	var report struct{ Keys int }
	result, err := trial.RunJSON(ctx, &report, filepath.Join(programs, "analyze"), "keys", "redis://"+addr, "--format", "json")
	if err == nil && report.Keys != want {
		err = fmt.Errorf("analyze counts %d of %d keys", report.Keys, want)
	}
	return result, err
}

// distantScan measures the speed of analyze on a distant server with 4,000 ops/s, and the
// CPU time of that server, these requests included.
func distantScan(ctx context.Context, s sizes, try func(measurement)) error {
	var all trial.Servers
	defer all.Close()
	keys := s.keys / 50
	server, err := startFilled(ctx, &all, keys)
	if err != nil {
		return err
	}
	proxy, err := distant(server.Addr)
	if err != nil {
		return err
	}
	defer proxy.Close()
	application := trial.Go(ctx, 1, func(ctx context.Context, _ int) (err error) {
		for due := time.Now(); err == nil && await.Pause(ctx, time.Until(due)) == nil; due = due.Add(5 * time.Millisecond) {
			_, err = trial.Send(server.Client, slices.Repeat([][]string{{"GET", "absent"}}, 20)...)
		}
		return err
	})
	try(func(programs string) (string, bool, error) {
		ctx, cancel := context.WithTimeout(ctx, scanLimit)
		defer cancel()
		began := time.Now()
		used, err := during(server, func() error {
			_, err := readKeys(ctx, programs, proxy.Addr(), keys)
			return err
		})
		seconds := time.Since(began).Seconds()
		perSec := float64(min(used.measured, int64(keys))) / seconds
		share := used.cpuSeconds / seconds
		return fmt.Sprintf("%.0f keys/s, %.0f %%", perSec, 100*share), perSec >= 10_000 && share <= 0.25, err
	})
	return application.Stop()
}

// wideScan measures the memory of analyze on a large cluster.
func wideScan(ctx context.Context, s sizes, try func(measurement)) error {
	var all trial.Servers
	defer all.Close()
	owners, err := startCluster(ctx, &all, s.nodes)
	if err != nil {
		return err
	}
	keys := s.keys / 10
	byNode := make([][]string, s.nodes)
	for i := range keys {
		key := fmt.Sprintf([]string{"user:%d", "cart:{%d}:items"}[i%2], i)
		owner := owners.Owner(slot.Of([]byte(key)))
		byNode[owner] = append(byNode[owner], key)
	}
	for i, server := range all {
		err = errors.Join(err, trial.Fill(server.Addr, func(add func(...string)) {
			for _, key := range byNode[i] {
				add("SET", key, "value")
			}
		}))
	}
	if err != nil {
		return err
	}
	try(func(programs string) (string, bool, error) {
		result, err := readKeys(ctx, programs, all[0].Addr, keys)
		if err != nil {
			return "", false, err
		}
		return fmt.Sprintf("%d MB, %.1f s", result.PeakBytes()/1e6, result.Wall.Seconds()), result.PeakBytes() < 400e6, nil
	})
	return nil
}
