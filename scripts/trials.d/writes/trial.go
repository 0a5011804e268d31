// Package writes writes to a cluster while scripts/trials manage changes the cluster,
// and records the acknowledged writes. After an interrupt it reads every key
// again, and checks that no such write was lost.
package writes

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"slotbench/scripts/trials.d/trial"
)

const (
	manageWriters   = 8
	manageKeysEach  = 500
	managePause     = 2 * time.Millisecond // between two writes; leaves CPU time for the cluster
	redirects       = 16                   // allowed per request, since a slot may move again before the request arrives
	manageReadLimit = 30 * time.Second     // how long the final read of a key may take
)

// manageTally counts the results of all writers.
type manageTally struct {
	acknowledged, refused atomic.Int64
	mu                    sync.Mutex // guards wrong
	wrong                 []string
}

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	return trial.WithArgs("usage: scripts/trials writes ADDRESS …\n", func(ctx context.Context, addrs []string) error {
		if len(addrs) == 0 {
			return trial.ErrUsage
		}
		client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: addrs, MaxRedirects: redirects, Password: os.Getenv("REDISCLI_AUTH")})
		defer client.Close()
		var all manageTally
		var running sync.WaitGroup
		for n := range manageWriters {
			running.Go(func() { all.write(ctx, client, n) })
		}
		running.Wait()
		fmt.Printf("%d writes acknowledged, %d refused or unanswered, %d keys or replies wrong\n", all.acknowledged.Load(), all.refused.Load(), len(all.wrong))
		if len(all.wrong) > 0 || all.acknowledged.Load() == 0 {
			return fmt.Errorf("the load has failed:\n%s", strings.Join(all.wrong[:min(20, len(all.wrong))], "\n"))
		}
		return nil
	})
}

// write works on the keys of one writer until ctx ends. It writes the next
// version to each key in turn, and reads each key immediately after the
// write. At the end, it reads all keys once more.
func (t *manageTally) write(ctx context.Context, client *redis.ClusterClient, number int) {
	keys := trial.VersionedKeys(fmt.Sprintf("load:%d:", number), manageKeysEach)
	for i := 0; ctx.Err() == nil; i++ {
		k := &keys[i%manageKeysEach]
		if k.Write(func(version string) error { return client.Set(context.WithoutCancel(ctx), k.Name, version, 0).Err() }) != nil {
			t.refused.Add(1)
		} else {
			t.acknowledged.Add(1)
			t.check(client, k, "at once", 0)
		}
		time.Sleep(managePause)
	}
	for i := range keys {
		t.check(client, &keys[i], "at the end", manageReadLimit)
	}
}

// check reads a key and records an error if its version is wrong. If the read
// fails, check retries until limit elapses, and then records the error. With a
// limit of 0, it ignores errors: a cluster that is down gives no wrong answer.
func (t *manageTally) check(client *redis.ClusterClient, k *trial.VersionedKey, when string, limit time.Duration) {
	var value string
	err := trial.Await(context.Background(), limit, func() (err error) {
		value, err = client.Get(context.Background(), k.Name).Result()
		if errors.Is(err, redis.Nil) {
			return nil
		}
		return err
	})
	if err != nil && limit == 0 {
		return
	}
	if err := cmp.Or(err, k.Check(value)); err != nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.wrong = append(t.wrong, fmt.Sprintf("%s %s: %v", k.Name, when, err))
	}
}
