package scale

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"slotbench/scripts/trials.d/trial"
)

// loadForASecond runs loadgen at 1,000 ops/s.
func loadForASecond(ctx context.Context, programs, addr string, args ...string) (trial.Result, error) {
	folder, err := os.MkdirTemp(trial.Folder(), "run")
	if err != nil {
		return trial.Result{}, err
	}
	return trial.Run(ctx, slices.Concat([]string{
		filepath.Join(programs, "loadgen"), "run", "--target", "redis://" + addr, "--rate", "1000", "-c", "10",
		"--warmup", "0s", "--duration", "1s", "--files=false", "--out", folder,
	}, args)...)
}

// distantRun times the checks, preload and clean-up of a run on a large, distant cluster.
func distantRun(ctx context.Context, s sizes, try func(measurement)) error {
	var all trial.Servers
	defer all.Close()
	if _, err := startCluster(ctx, &all, s.nodes); err != nil {
		return err
	}
	args := []string{"--keys", fmt.Sprint(s.keys / 100)}
	var entry string
	for _, addr := range all.Addrs() {
		proxy, err := distant(addr)
		if err != nil {
			return err
		}
		defer proxy.Close()
		entry = proxy.Addr()
		args = append(args, "--map", addr+"="+entry)
	}
	try(func(programs string) (string, bool, error) {
		result, err := loadForASecond(ctx, programs, entry, args...)
		if err != nil {
			return fmt.Sprintf("fails after %.0f s", result.Wall.Seconds()), false, err
		}
		besides := result.Wall - time.Second
		return fmt.Sprintf("%.1f s", besides.Seconds()), besides <= 15*time.Second, nil
	})
	return nil
}

// smallRun measures the CPU time of a large server during a run of 1,000 keys, less that
// of the same load without a clean-up on an empty one.
func smallRun(ctx context.Context, s sizes, try func(measurement)) error {
	var all trial.Servers
	defer all.Close()
	for _, keys := range []int{0, s.keys} {
		if _, err := startFilled(ctx, &all, keys); err != nil {
			return err
		}
	}
	try(func(programs string) (string, bool, error) {
		cost := func(server *trial.Instance, flag string) (spent, error) {
			return during(server, func() error {
				_, err := loadForASecond(ctx, programs, server.Addr, flag, "--keys", "1000", "--command", "SET {key} {value}")
				return err
			})
		}
		load, err := cost(all[0], "--keep")
		if err := errors.Join(err, all[0].Tell("FLUSHALL")); err != nil {
			return "", false, err
		}
		whole, err := cost(all[1], "--allow-data")
		if err != nil {
			return "", false, err
		}
		if whole.keys != 0 {
			return "", false, fmt.Errorf("the number of keys has changed by %d", whole.keys)
		}
		besides := whole.cpuSeconds - load.cpuSeconds
		return fmt.Sprintf("%.2f s (%.2f s with the load)", besides, whole.cpuSeconds), besides < 0.2, nil
	})
	return nil
}
