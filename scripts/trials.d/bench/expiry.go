//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial"
)

const (
	dueKeys   = 600_000
	goneLimit = time.Minute
)

// benchExpiry prints how long it takes until keys that are due at the same
// moment are gone, although nobody reads them.
func benchExpiry(ctx context.Context, o benchOptions) error {
	took := make([][]float64, len(o.servers))
	for round := range o.rounds {
		for i, p := range o.servers {
			progress("round %d of %d, %s", round+1, o.rounds, p.name)
			seconds, err := expireTogether(ctx, o, p)
			if err != nil {
				return fmt.Errorf("%s: %w", p.name, err)
			}
			took[i] = append(took[i], seconds)
		}
	}
	progressEnd()
	fmt.Printf("%d keys that are due together; medians of %d rounds\n", dueKeys, o.rounds)
	var rows [][]string
	for i, p := range o.servers {
		rows = append(rows, cells("%s\t%.1f", p.name, lists.Median(took[i])))
	}
	printRows([]string{"server", "seconds until they are gone"}, rows)
	return nil
}

// expireTogether returns the seconds from the keys' expiry until DBSIZE is 0.
func expireTogether(ctx context.Context, o benchOptions, p product) (float64, error) {
	s, err := o.start(ctx, p)
	if err != nil {
		return 0, err
	}
	defer s.stop()
	began := time.Now()
	err = s.send(ctx, dueKeys, func(dst []byte, n int) []byte { return resp.AppendCommand(dst, "SET", "key:"+strconv.Itoa(n), "value") })
	if err != nil {
		return 0, err
	}
	dueAfter := time.Second + 2*time.Since(began) // enough to store the keys again, with their expiry
	due := time.Now().Add(dueAfter)
	at := strconv.FormatInt(due.UnixMilli(), 10)
	err = s.send(ctx, dueKeys, func(dst []byte, n int) []byte {
		return resp.AppendCommand(dst, "SET", "key:"+strconv.Itoa(n), "value", "PXAT", at)
	})
	if err != nil {
		return 0, err
	}
	if time.Now().After(due) {
		return 0, fmt.Errorf("storing the keys took longer than %v: is the machine busy?", dueAfter)
	}
	if err := await.Pause(ctx, time.Until(due)); err != nil {
		return 0, err
	}
	err = trial.Await(ctx, goneLimit, func() error {
		if left := s.Client.Ask("DBSIZE").Text; left != "0" {
			return fmt.Errorf("%s keys are left", left)
		}
		return nil
	})
	seconds := time.Since(due).Seconds()
	if expired := s.Client.Info("expired_keys"); err == nil && expired != strconv.Itoa(dueKeys) {
		err = fmt.Errorf("the server counts %s expired keys, want %d", expired, dueKeys)
	}
	return seconds, errors.Join(err, s.Client.Err)
}
