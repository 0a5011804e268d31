// Package hits compares how well the reference server and redis-server choose
// the keys that they evict. It measures the hit ratios of both.
package hits

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial"
	"slotbench/workloads"
)

const hitsUsage = `Sends the same requests to the reference server and to redis-server, both with
too little memory for the keys, and compares their hit ratios. After a GET of a
missing key, it writes the key, as applications do.

  scripts/trials hits                                  Twitter's workloads, 10, 30 and 60 %
  scripts/trials hits -workloads twitter-52 -shares 5,50 -policy allkeys-lfu
  scripts/trials hits -requests 5000000 -seed 7

The maxmemory of each server is this share of the memory that it needs for all keys.
The script fails if the reference server's hit ratio is lower by more than one
percentage point, or if its hit ratio or its number of keys is far from the other's.

`

// hitsTolerance is how far the reference server's hit ratio may fall below that
// of redis-server.
const hitsTolerance = 0.01

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	o := hitsOptions{}
	names := flags.String("workloads", "", "names of workloads, separated by commas (default: all Twitter workloads with reads)")
	shares := flags.String("shares", "10,30,60", "maxmemory as percentages of the memory that all keys need")
	flags.StringVar(&o.policy, "policy", "allkeys-lru", "maxmemory-policy")
	flags.IntVar(&o.requests, "requests", 1_000_000, "number of requests to count, after the same number of requests to fill the cache")
	flags.Uint64Var(&o.seed, "seed", 1, "seed for the requests")
	flags.StringVar(&o.redis, "redis", "redis-server", "server to compare with")
	trial.DefineCoarse(flags)
	return trial.New(hitsUsage, func(ctx context.Context) error {
		for _, text := range strings.Split(*shares, ",") {
			share, err := strconv.ParseFloat(text, 64)
			if err != nil || share <= 0 || o.requests < 1 {
				return trial.ErrUsage
			}
			o.shares = append(o.shares, share/100)
		}
		o.workloads = strings.Split(*names, ",")
		if *names == "" {
			o.workloads = slices.DeleteFunc(slices.Clone(workloads.Names()), func(name string) bool { return !strings.HasPrefix(name, "twitter-") })
		}
		return hitsRun(ctx, o)
	})
}

type hitsOptions struct {
	workloads []string
	shares    []float64
	policy    string
	requests  int
	seed      uint64
	redis     string
}

// hitsRun prints the hit ratios of both servers for each workload and share of
// the memory.
func hitsRun(ctx context.Context, o hitsOptions) error {
	caches, stop, err := startCaches(ctx, []string{trial.Program("server"), o.redis}, o.policy)
	if err != nil {
		return err
	}
	defer stop()
	fmt.Printf("%s, %d requests, seed %d\n", o.policy, o.requests, o.seed)
	table := trial.LiveTable("workload  \tmaxmemory\treference\tredis  \tpoints\tour keys\ttheir keys")
	lower := 0
	var wrong error
	for _, name := range o.workloads {
		w, err := hitsWorkload(name, o.seed)
		if err != nil {
			return err
		}
		for _, share := range o.shares {
			if err := compareHits(ctx, caches, w, share, o.requests); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			ours, theirs := caches[0], caches[1]
			if ours.reads == 0 {
				continue
			}
			apart := ours.ratio() - theirs.ratio()
			table.Row("%s\t%.0f %%\t%.2f %%\t%.2f %%\t%+.2f\t%d\t%d", name, 100*share, 100*ours.ratio(), 100*theirs.ratio(), 100*apart, ours.keys, theirs.keys)
			if err := judgeCoarsely(ours, theirs); err != nil {
				wrong = errors.Join(wrong, fmt.Errorf("%s at %.0f %%: %w", name, 100*share, err))
			}
			if apart < -hitsTolerance {
				lower++
			}
		}
	}
	if lower > 0 {
		missed := fmt.Errorf("in %d cases, the reference server's hit ratio is lower by more than one percentage point", lower)
		return errors.Join(wrong, trial.Verdict(missed))
	}
	return wrong
}

// fewestHits is the count from which chance moves it by only a few percent.
const fewestHits = 1000

// judgeCoarsely compares the counts of both servers, which no machine's speed changes much.
func judgeCoarsely(ours, theirs *cache) error {
	err := trial.Roughly("the number of keys", float64(ours.keys), float64(theirs.keys))
	if theirs.hits >= fewestHits {
		err = errors.Join(err, trial.Roughly("the hit ratio", ours.ratio(), theirs.ratio()))
	}
	return err
}

// startCaches starts servers and connects to them.
func startCaches(ctx context.Context, paths []string, policy string) (caches []*cache, stop func(), err error) {
	stop = func() {
		for _, c := range caches {
			c.server.Close()
		}
	}
	for _, path := range paths {
		s, err := trial.Serve(ctx, []string{path}, nil, "--maxmemory-policy", policy)
		if err != nil {
			stop()
			return nil, nil, err
		}
		caches = append(caches, &cache{Client: s.Client, server: s})
	}
	return caches, stop, nil
}

// hitsWorkload compiles a workload for a single stream.
func hitsWorkload(name string, seed uint64) (*workloads.Workload, error) {
	spec, err := trial.EvictingWorkload(name)
	if err != nil {
		return nil, err
	}
	return spec.Compile(workloads.Options{Seed: seed, Streams: 1})
}

// cache is a server that may evict keys.
type cache struct {
	*resp.Client
	server      *trial.Instance
	reads, hits int64
	keys        int64 // at the end
	refill      func(worker int, missed, next *request.Request) bool
}

func (c *cache) ratio() float64 { return float64(c.hits) / math.Max(1, float64(c.reads)) }

// countedMemory returns the memory that a server compares with maxmemory.
func (c *cache) countedMemory() int64 {
	used, err := strconv.ParseInt(c.Info("used_memory"), 10, 64)
	apart, err2 := strconv.ParseInt(c.Info("mem_not_counted_for_evict"), 10, 64)
	if c.Err == nil {
		c.Err = errors.Join(err, err2)
	}
	return used - apart
}

// hitsAtOnce is the number of requests in a batch.
const hitsAtOnce = 200

// compareHits fills the caches. Then it limits their memory to a share of the
// memory that all keys need. It sends each batch of requests to all caches
// before the next batch, so that time passes equally for all of them.
func compareHits(ctx context.Context, caches []*cache, w *workloads.Workload, share float64, requests int) error {
	for _, c := range caches {
		c.Ask("CONFIG", "SET", "maxmemory", "0")
		c.Ask("FLUSHALL", "SYNC")
		c.Ask("MEMORY", "PURGE")
		empty := c.countedMemory()
		if err := c.preload(w); err != nil {
			return err
		}
		limit := empty + int64(share*float64(c.countedMemory()-empty))
		c.Ask("CONFIG", "SET", "maxmemory", strconv.FormatInt(limit, 10))
		c.refill = w.Refill(1, false)
	}
	stream := w.Stream(0)
	batch := make([]request.Request, hitsAtOnce)
	for sent := 0; sent < 2*requests; sent += len(batch) {
		if sent >= requests && sent < requests+len(batch) {
			for _, c := range caches {
				c.reads, c.hits = 0, 0 // count from here on: the cache has reached its steady state
			}
		}
		for i := range batch {
			stream.Next(&batch[i])
		}
		for _, c := range caches {
			if err := errors.Join(ctx.Err(), c.write(batch)); err != nil {
				return err
			}
		}
		for _, c := range caches {
			if err := c.answers(batch); err != nil {
				return err
			}
		}
	}
	for _, c := range caches {
		c.keys, _ = strconv.ParseInt(c.Ask("DBSIZE").Text, 10, 64)
		if c.Err != nil {
			return c.Err
		}
	}
	return nil
}

// preload writes all keys.
func (c *cache) preload(w *workloads.Workload) error {
	source := w.Preload(0, 1)
	batch := make([]request.Request, hitsAtOnce)
	for {
		n := 0
		for n < len(batch) && source.Next(&batch[n]) {
			n++
		}
		if err := c.exchange(batch[:n]); err != nil || n < len(batch) {
			return cmp.Or(err, c.Err)
		}
	}
}

// exchange sends a batch and reads the answers.
func (c *cache) exchange(batch []request.Request) error {
	if len(batch) == 0 {
		return nil
	}
	if err := c.write(batch); err != nil {
		return err
	}
	return c.answers(batch)
}

func (c *cache) write(batch []request.Request) error {
	var frames []byte
	for i := range batch {
		frames = append(frames, batch[i].Frame...)
	}
	return c.server.Write(frames)
}

// answers reads the answers to a batch, counts hits, and writes the keys that
// were missing.
func (c *cache) answers(batch []request.Request) error {
	var fills []request.Request
	for i := range batch {
		r := &batch[i]
		reply, err := c.Next()
		if err != nil {
			return err
		}
		if reply.IsError() && !strings.HasPrefix(string(reply.Text), "WRONGTYPE") {
			return fmt.Errorf("%.100q answers %s", r.Frame, reply.Text)
		}
		if r.Write {
			continue
		}
		c.reads++
		if reply.Kind != resp.Null {
			c.hits++
			continue
		}
		var next request.Request
		if c.refill != nil && c.refill(0, r, &next) {
			fills = append(fills, next)
		}
	}
	return c.exchange(fills)
}
