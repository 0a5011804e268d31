package reshardings

import (
	"context"
	"errors"
	"fmt"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial"
)

const (
	loadWorkers   = 4
	keysPerWorker = 250
	writeEvery    = 3 // one in so many requests is a write; coprime with keysPerWorker, so that all keys are written
)

// load reads and writes small keys at a fixed rate.
type load struct {
	*trial.Workers
	keys []trial.VersionedKey
}

// startLoad writes all keys of the load before it returns, so that the number of keys
// stays the same from then on.
func startLoad(ctx context.Context, addrs []string, rate int) (*load, error) {
	l := &load{keys: trial.VersionedKeys("load:", loadWorkers*keysPerWorker)}
	client := resp.NewCluster(addrs)
	defer client.Close()
	for i := range l.keys {
		if err := write(ctx, client, &l.keys[i]); err != nil {
			return nil, err
		}
	}
	every := loadWorkers * time.Second / time.Duration(rate)
	l.Workers = trial.Go(ctx, loadWorkers, func(ctx context.Context, worker int) error {
		return work(ctx, addrs, l.keys[worker*keysPerWorker:][:keysPerWorker], every)
	})
	return l, nil
}

// work sends a request in each interval until ctx ends. It returns an error if a request
// fails, or if a read misses an acknowledged write.
func work(ctx context.Context, addrs []string, keys []trial.VersionedKey, every time.Duration) error {
	client := resp.NewCluster(addrs)
	defer client.Close()
	due := time.Now()
	for turn := 0; await.Pause(ctx, time.Until(due)) == nil; turn++ {
		request := read
		if turn%writeEvery == 0 {
			request = write
		}
		err := request(ctx, client, &keys[turn%len(keys)])
		if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
			break
		}
		if err != nil {
			return fmt.Errorf("the load: %w", err)
		}
		due = due.Add(every)
	}
	return nil
}

func write(ctx context.Context, client *resp.Cluster, k *trial.VersionedKey) error {
	return k.Write(func(version string) error {
		reply, err := client.Ask(ctx, k.Name, "SET", k.Name, version)
		return errors.Join(err, reply.Err())
	})
}

func read(ctx context.Context, client *resp.Cluster, k *trial.VersionedKey) error {
	reply, err := client.Ask(ctx, k.Name, "GET", k.Name)
	if err != nil {
		return err
	}
	return k.Check(reply.Text)
}

// check returns an error if an acknowledged write is missing. Call it after Stop.
func (l *load) check(c *cluster) error {
	for _, k := range l.keys {
		if err := k.Check(c.Ask("GET", k.Name).Text); err != nil {
			return err
		}
	}
	return nil
}
