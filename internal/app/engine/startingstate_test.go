package engine

import (
	"bytes"
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/app/engine/removal"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/serverinfo"
	"slotbench/results"
	"slotbench/results/tables"
	"slotbench/targets/admin"
	"slotbench/workloads"
)

const startingKeys = 100

// planOf returns a fakePlan whose workload has one operation.
func planOf(t *testing.T, c *fake.Cluster, op workloads.Mix, change func(*Plan, *workloads.Spec)) (*Plan, *fake.Driver) {
	t.Helper()
	plan, driver := fakePlan(t, c)
	plan.Migrate = 0
	plan.Duration = time.Second / 2
	if !c.Launched {
		plan.Prefix = admin.NewRunPrefix("test")
	}
	spec := workloads.Spec{Name: "w", Keys: startingKeys, Families: []workloads.Family{{Name: "a", Key: "a:%d"}}, Operations: []workloads.Mix{op}}
	if change != nil {
		change(plan, &spec)
	}
	var err error
	if plan.Workload, err = spec.Compile(workloads.Options{Seed: 1, Prefix: plan.Prefix, Streams: plan.Streams()}); err != nil {
		t.Fatal(err)
	}
	return plan, driver
}

var inserts = workloads.Mix{Command: "SET", Insert: true}

func isRemoval(r *request.Request) bool { return bytes.Contains(r.Frame, []byte(removal.Unlink)) }

func TestEveryInsertAddsAKey(t *testing.T) {
	for name, change := range map[string]func(*Plan){
		"given rate":                 func(p *Plan) { p.Rate = 2000 },
		"fewer clients than streams": func(p *Plan) { p.Connections = 3 },
		"more clients than streams":  func(p *Plan) { p.Connections = 150 },
		"closed loop":                func(p *Plan) { p.Rate, p.Arrival = 0, workloads.Closed },
		"no reset":                   func(p *Plan) { p.GivenPrefix = true },
		"phases": func(p *Plan) {
			p.Phases = []workloads.Phase{{Name: "a", Kind: workloads.PhaseSteady, For: "500ms", Rate: "30%"}}
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := fake.NewCluster(1, false)
			plan, driver := planOf(t, c, inserts, func(p *Plan, _ *workloads.Spec) { change(p) })
			overwrites := 0
			driver.Fail = func(r *request.Request) string {
				if _, exists := c.Data[0][string(r.Key())]; exists && !isRemoval(r) {
					overwrites++
				}
				return ""
			}
			if rec := mustRun(t, t.Context(), plan); overwrites > 0 || rec.Totals.Requests < 100 || c.Keys() > 0 {
				t.Errorf("%s: %d overwrites, %d measured requests, %d keys left", name, overwrites, rec.Totals.Requests, c.Keys())
			}
		})
	}
}

func TestTheSearchForThePeakLeavesNoKeys(t *testing.T) {
	for _, test := range []struct{ launched, givenPrefix, resets bool }{
		{launched: true, resets: true},
		{resets: true},
		{givenPrefix: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := fake.NewCluster(3, test.launched)
			plan, _ := planOf(t, c, inserts, nil)
			plan.Warmup = 0
			plan.Keep = !test.launched
			plan.GivenPrefix = test.givenPrefix
			rec := mustRun(t, t.Context(), plan)
			extra := int64(c.Keys()) - startingKeys - rec.Totals.Requests
			if warned := len(rec.Notices.Of(keysNotReset)) > 0; warned == test.resets || (extra == 0) != test.resets {
				t.Errorf("%+v: %d keys beside the preloaded and the measured ones; notices %v", test, extra, rec.Notices.Codes())
			}
		})
	}
}

func TestSequentialKeysDoNotDependOnThePeak(t *testing.T) {
	var sent []string
	for _, service := range []time.Duration{170 * time.Microsecond, 430 * time.Microsecond} {
		synctest.Test(t, func(t *testing.T) {
			plan, driver := planOf(t, fake.NewCluster(1, true), workloads.Mix{Command: "GET"}, func(_ *Plan, s *workloads.Spec) {
				s.Popularity.Kind = workloads.Sequential
			})
			plan.Common.PerSec = 500
			driver.Service = service
			sent = append(sent, fmt.Sprint(*mustRun(t, t.Context(), plan).Sent))
		})
	}
	if sent[0] != sent[1] {
		t.Errorf("a fast and a slow server got different requests: %v", sent)
	}
}

func TestALostKeyIsFoundAfterAReset(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, false)
		plan, _ := planOf(t, c, inserts, nil)
		plan.Migrate = 2000
		c.MoveTook = time.Microsecond
		s, err := surveyed(t.Context(), *plan, false)
		if err != nil {
			t.Fatal(err)
		}
		for i := range int64(startingKeys) {
			for _, move := range s.timeline.Moves() {
				if key := plan.Workload.Key(i); c.Owners.Count().Of(key) == move.Slot {
					c.Lose = string(key)
				}
			}
		}
		if found := mustRun(t, t.Context(), plan).Integrity; found == nil || found.Lost != 1 {
			t.Errorf("integrity = %+v, want the loss of %q alone", found, c.Lose)
		}
	})
}

func TestAnInterruptedResetLeavesNoKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, false)
		plan, driver := planOf(t, c, inserts, nil)
		ctx, cancel := context.WithCancelCause(t.Context())
		driver.Fail = func(r *request.Request) string {
			if isRemoval(r) {
				cancel(errPlanned)
			}
			return ""
		}
		if rec := mustRun(t, ctx, plan); c.Keys() != 0 || rec.Totals.Requests != 0 || !rec.Interrupted {
			t.Errorf("%d keys left, %d measured requests, partial: %q", c.Keys(), rec.Totals.Requests, rec.Partial)
		}
	})
}

// eachTrial makes four trials of about 60 requests. It calls prepared before each.
func eachTrial(t *testing.T, plan *Plan, prepared func()) {
	plan.Arrival = workloads.Constant
	s, err := Open(t.Context(), *plan, true)
	for i := 0; i < 4 && err == nil; i++ {
		if err = s.Reset(t.Context(), 600); err == nil {
			prepared()
			_, err = s.Trial(t.Context(), 600, time.Second/20, time.Second/20)
		}
	}
	if err == nil {
		err = s.Close(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestTrialsResetAfterARequestForEachKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, false)
		plan, _ := planOf(t, c, inserts, nil)
		var held []int
		eachTrial(t, plan, func() { held = append(held, c.Keys()) })
		if got, want := fmt.Sprint(held, c.Keys()), "[100 160 100 160] 0"; got != want {
			t.Errorf("keys before each trial, and at the end: %s, want %s", got, want)
		}
	})
}

func TestTrialsDrawNewKeys(t *testing.T) {
	for _, kind := range []string{workloads.Uniform, workloads.Sequential} {
		synctest.Test(t, func(t *testing.T) {
			plan, driver := planOf(t, fake.NewCluster(1, true), workloads.Mix{Command: "GET"}, func(_ *Plan, s *workloads.Spec) {
				s.Keys, s.StartEmpty = 1e9, true
				s.Popularity.Kind = kind
			})
			asked := map[string]bool{}
			driver.Fail = func(r *request.Request) string {
				asked[string(r.Key())] = true
				return ""
			}
			eachTrial(t, plan, func() {})
			if len(asked) != 240 {
				t.Errorf("%s: 240 requests named %d keys", kind, len(asked))
			}
		})
	}
}

// With a TTL of 1 s, a rate leaves about 1 - exp(-rate/keys) of the keys alive.
func TestTrialsResetIfTheRateDecidesWhichKeysLive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		plan, driver := planOf(t, fake.NewCluster(1, true), workloads.Mix{Command: "SET", TTL: "1s"}, func(_ *Plan, s *workloads.Spec) { s.Keys = 1000 })
		s, err := Open(t.Context(), *plan, true)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close(t.Context())
		for _, step := range []struct {
			rate   float64
			resets bool
		}{{5000, false}, {300, true}, {315, false}, {400, true}} {
			preloaded := false
			driver.Begins = func(request.Load) { preloaded = true }
			if err := s.Reset(t.Context(), step.rate); err != nil || preloaded != step.resets {
				t.Errorf("at %v ops/s: reset %t, error %v", step.rate, preloaded, err)
			}
		}
	})
}

func TestTrialsKeepKeysThatAreOnlyOverwritten(t *testing.T) {
	for ttl, resets := range map[string]bool{"1d": false, "150ms": true} {
		synctest.Test(t, func(t *testing.T) {
			plan, driver := planOf(t, fake.NewCluster(1, true), workloads.Mix{Command: "SET", TTL: ttl}, nil)
			preloads := 0
			driver.Begins = func(load request.Load) {
				if load.Fills {
					preloads++
				}
			}
			eachTrial(t, plan, func() {})
			if (preloads > 1) != resets {
				t.Errorf("TTL %s: %d preloads", ttl, preloads)
			}
		})
	}
}

// withoutFlush is a cluster whose first nodes do not know FLUSHDB.
type withoutFlush struct {
	*fake.Cluster
	nodes int
}

type unknownCommand struct{}

func (unknownCommand) Error() string { return "ERR unknown command" }
func (unknownCommand) RedisError()   {}

func (c withoutFlush) Command(ctx context.Context, node int, args ...string) (string, error) {
	if args[0] == "FLUSHDB" && node < c.nodes {
		return "", unknownCommand{}
	}
	return c.Cluster.Command(ctx, node, args...)
}

func TestLocalServersNeedNoFlush(t *testing.T) {
	for refusing, goesOn := range map[int]bool{3: true, 1: false} { // the other two have lost their keys
		synctest.Test(t, func(t *testing.T) {
			c := fake.NewCluster(3, true)
			plan, _ := planOf(t, c, inserts, nil)
			plan.Cluster = withoutFlush{c, refusing}
			rec := mustRun(t, t.Context(), plan)
			if rec.Notices.Has(keysNotReset) != goesOn || (rec.Totals.Requests > 0) != goesOn {
				t.Errorf("%d nodes refuse: %d requests, notices %v", refusing, rec.Totals.Requests, rec.Notices.Codes())
			}
		})
	}
}

// evicting is a cluster that counts an eviction for each command.
type evicting struct{ *fake.Cluster }

func (c evicting) Stats(ctx context.Context) ([]serverinfo.Stats, error) {
	stats, err := c.Cluster.Stats(ctx)
	for i := range stats {
		stats[i].Evicted = stats[i].Commands
	}
	return stats, err
}

// warmingOf makes a run on a full cache. It returns the number of requests that warmed it.
func warmingOf(t *testing.T, plan *Plan, driver *fake.Driver) (requests int, rec *results.Record) {
	plan.Cluster = evicting{driver.Cluster}
	plan.Rate = 100
	warms := false
	driver.Begins = func(load request.Load) { warms = load.Fills && load.Refill != nil }
	driver.Fail = func(*request.Request) string {
		if warms {
			requests++
		}
		return ""
	}
	rec = mustRun(t, t.Context(), plan)
	return requests, rec
}

func TestACacheWithKeysOfOthersIsNotWarmed(t *testing.T) {
	for shared, want := range map[bool]int{false: 3 * startingKeys, true: 0} {
		synctest.Test(t, func(t *testing.T) {
			c := fake.NewCluster(1, false)
			if shared {
				c.Data[0]["theirs"] = "v"
			}
			plan, driver := planOf(t, c, workloads.Mix{Command: "GET"}, nil)
			plan.AllowData = true
			plan.AllowEviction = true
			if got, rec := warmingOf(t, plan, driver); got != want || rec.Partial != "" {
				t.Errorf("shared %t: %d requests warmed the cache, want %d; partial: %q", shared, got, want, rec.Partial)
			}
		})
	}
}

// With one write for each key within a TTL, 1 - 1/e of the keys are alive.
func TestWarmingWritesOnlyLiveKeys(t *testing.T) {
	for service, cold := range map[time.Duration]bool{time.Microsecond: false, 9 * time.Millisecond: true} {
		synctest.Test(t, func(t *testing.T) {
			set := workloads.Mix{Command: "SET", TTL: "10s"}
			plan, driver := planOf(t, fake.NewCluster(1, true), set, func(p *Plan, s *workloads.Spec) {
				p.Drain = time.Minute
				s.Keys = 500
				s.Operations = append(s.Operations, workloads.Mix{Command: "GET", Misses: 0.5})
			})
			driver.Service = service
			const want = 750 + 474
			got, rec := warmingOf(t, plan, driver)
			if got < want-70 || got > want+70 || rec.Notices.Has(cacheCold) != cold {
				t.Errorf("%v a request: %d requests, want about %d; notices %v", service, got, want, rec.Notices.Codes())
			}
		})
	}
}

// evictingBy is an evicting cluster whose last node has a policy.
type evictingBy struct {
	evicting
	policy string
}

func (c evictingBy) Stats(ctx context.Context) ([]serverinfo.Stats, error) {
	stats, err := c.evicting.Stats(ctx)
	stats[len(stats)-1].Policy = c.policy
	return stats, err
}

func TestACacheThatEvictsByTTLStaysCold(t *testing.T) {
	for policy, cold := range map[string]bool{"volatile-ttl": true, "volatile-lfu": false} {
		synctest.Test(t, func(t *testing.T) {
			c := fake.NewCluster(2, true)
			plan, driver := planOf(t, c, workloads.Mix{Command: "SET", TTL: "10s"}, func(_ *Plan, s *workloads.Spec) {
				s.Keys = 500
				s.Operations = append(s.Operations, workloads.Mix{Command: "GET", Misses: 0.5})
			})
			plan.Cluster = evictingBy{evicting{c}, policy}
			plan.Rate = 100
			plan.FillMisses = true
			driver.Service = time.Microsecond
			if rec := mustRun(t, t.Context(), plan); rec.Notices.Has(cacheCold) != cold {
				t.Errorf("%s: notices %v", policy, rec.Notices.Codes())
			}
		})
	}
}

// cacheRun runs reads and writes on a full cache with a policy, and returns how long that took on the fake clock.
func cacheRun(t *testing.T, policy string, fills bool) (*results.Record, time.Duration) {
	c := fake.NewCluster(2, true)
	plan, driver := planOf(t, c, workloads.Mix{Command: "SET"}, func(_ *Plan, s *workloads.Spec) {
		s.Keys = 500
		s.Operations = append(s.Operations, workloads.Mix{Command: "GET", Misses: 0.5})
	})
	plan.Cluster = evictingBy{evicting{c}, policy}
	plan.Rate = 100
	plan.FillMisses = fills
	driver.Service = time.Microsecond
	began := time.Now()
	rec := mustRun(t, t.Context(), plan)
	return rec, time.Since(began)
}

func TestACacheThatOnlyWritesFillHasNotSettled(t *testing.T) {
	for _, fills := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			if rec, _ := cacheRun(t, "allkeys-lfu", fills); rec.Notices.Has(cacheUnsettled) == fills {
				t.Errorf("fills %t: notices %v", fills, rec.Notices.Codes())
			}
		})
	}
}

func TestTheClockOfAnLRUCacheTicksInItsWarmUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, byAge := cacheRun(t, "allkeys-lru", true)
		_, byFrequency := cacheRun(t, "allkeys-lfu", true)
		if more := byAge - byFrequency; more < 3*time.Second || more > 5*time.Second {
			t.Errorf("the run took %v longer with LRU, want about 4 s", more)
		}
	})
}

func TestAWarmUpOfOneTTLSettlesTheHitRatio(t *testing.T) {
	for warmup, settles := range map[time.Duration]bool{1900 * time.Millisecond: false, 2 * time.Second: true} {
		synctest.Test(t, func(t *testing.T) {
			get := workloads.Mix{Command: "GET"}
			plan, _ := planOf(t, fake.NewCluster(1, true), get, func(p *Plan, s *workloads.Spec) {
				p.Warmup = warmup // the search for the peak does not add to it, since a reset follows
				s.Families[0].TTL = "2s"
			})
			if rec := mustRun(t, t.Context(), plan); rec.Notices.Has(tables.HitsUnsettled) == settles {
				t.Errorf("warm-up of %v: notices %v", warmup, rec.Notices.Codes())
			}
		})
	}
}
