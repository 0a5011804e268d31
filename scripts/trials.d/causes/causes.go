package causes

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"slotbench/internal/base/await"
	"slotbench/scripts/trials.d/trial"
)

// cause is a row of the table of causes.
type cause struct {
	name         string
	kind         string // by which a diagnosis must name it
	command      string // that the diagnosis must name; "": any
	library      string // that the servers must preload
	needsCluster bool
	also         string   // a second kind that is true of it
	only         string   // the one of programs that can see it; "": both
	unfelt       bool     // it must be named although no PING waits
	alone        bool     // it forms no pair
	undoneBy     []string // causes earlier in the table with which it forms no pair
	draw         func(*rand.Rand) *plant
	shows        func(evidence) bool // reports whether the server has shown it; nil: a client can see it
}

// causes lists the causes in the order of their preparation. Expiry sets the time of
// the measurement, and eviction the memory limit, so no keys may be written after them.
var causes = []*cause{
	{name: "keys", kind: "command", command: "KEYS", draw: drawKeys, shows: inSlowLog("KEYS")},
	{name: "script", kind: "script", draw: drawScript, shows: inSlowLog("EVAL")},
	{name: "delete", kind: "delete", draw: drawDelete, shows: inSlowLog("DEL")},
	{name: "fork", kind: "fork", library: childLibrary, draw: drawFork, shows: counted("total_forks")},
	{name: "fsync", kind: "fsync", library: diskLibrary, draw: drawFsync, shows: showsFsync},
	{name: "saturation", kind: "saturation", draw: drawSaturation, shows: counted("used_cpu_user")},
	{name: "frozen", kind: "frozen", draw: drawFrozen},
	{name: "limit", kind: "frozen", alone: true, draw: drawCPULimit},
	{name: "limited-hash", kind: "command", command: "HGETALL", also: "frozen", alone: true, draw: drawLimitedHash, shows: inSlowLog("HGETALL")},
	{name: "hang", kind: "command", command: "DEBUG SLEEP", only: programs[1], unfelt: true, alone: true, draw: drawHang},
	{name: "kill", kind: "event", only: programs[0], unfelt: true, alone: true, needsCluster: true, draw: drawKill},
	{name: "pause", kind: "client-pause", unfelt: true, alone: true, draw: drawPause},
	{name: "handshakes", kind: "connections", alone: true, draw: drawHandshakes},
	{name: "monitors", kind: "monitor", alone: true, draw: drawMonitors},
	{name: "transaction", kind: "command", command: "EXEC", alone: true, draw: drawTransaction},
	{name: "flush", kind: "delete", command: "FLUSHALL", alone: true, draw: drawFlush, shows: inSlowLog("FLUSHALL")},
	{name: "proxy", kind: "network", needsCluster: true, draw: drawProxy},
	{name: "expiry", kind: "expiry", draw: drawExpiry, shows: counted("expired_keys")},
	{name: "eviction", kind: "eviction", undoneBy: []string{"delete", "expiry"}, draw: drawEviction, shows: counted("evicted_keys")},
}

// plant is a cause with a strength and a schedule.
type plant struct {
	*cause
	strength   string
	times      []time.Duration // of the strikes, from the start of the programs; nil: one strike that lasts
	serverArgs []string
	event      string                                   // if not "", loadgen plants it, in servers of its own
	prepare    func(ctx context.Context, s *site) error // may be nil
	// strike causes the nth stall, and returns when it is over. A strike that lasts
	// returns when ctx ends.
	strike func(ctx context.Context, s *site, n int) error
}

// String describes the plant.
func (p *plant) String() string {
	switch len(p.times) {
	case 0:
		return p.strength + ", all the time"
	case 1:
		return p.strength + ", once"
	}
	return fmt.Sprintf("%s, %d times, every %v", p.strength, len(p.times), p.times[1]-p.times[0])
}

// Strikes begin between these times, when both programs are measuring.
const (
	firstStrike = 1500 * time.Millisecond
	lastStrike  = duration - 700*time.Millisecond
)

// schedule returns the times of strikes with a period between two numbers of milliseconds.
func schedule(random *rand.Rand, least, most int) (times []time.Duration) {
	period := millisBetween(random, least, most)
	for at := firstStrike + millisBetween(random, 0, 700); at <= lastStrike; at += period {
		times = append(times, at)
	}
	return times
}

func drawKeys(random *rand.Rand) *plant {
	keys := 1000 * between(random, 350, 500)
	return &plant{
		strength: fmt.Sprintf("KEYS over %d keys", keys),
		times:    schedule(random, 1100, 1700),
		prepare: func(_ context.Context, s *site) error {
			return s.fill(keys, func(i int) []string { return []string{"SET", s.key("session", i), "1"} })
		},
		strike: func(_ context.Context, s *site, _ int) error { return s.do("KEYS", "*:cart:*") },
	}
}

const countingScript = "local sum = 0 for i = 1, tonumber(ARGV[1]) do sum = sum + i % 7 end return sum"

func drawScript(random *rand.Rand) *plant {
	length := millisBetween(random, 100, 300)
	var rounds int
	return &plant{
		strength: fmt.Sprintf("a script of %v", length),
		times:    schedule(random, 1100, 1900),
		prepare: func(_ context.Context, s *site) error {
			const sample = 500_000
			took, err := s.timeOf("EVAL", countingScript, "0", strconv.Itoa(sample))
			rounds = int(sample * length.Seconds() / took.Seconds())
			return err
		},
		strike: func(_ context.Context, s *site, _ int) error {
			return s.do("EVAL", countingScript, "0", strconv.Itoa(rounds))
		},
	}
}

func drawDelete(random *rand.Rand) *plant {
	members := 1000 * between(random, 350, 500)
	times := schedule(random, 1500, 2000)
	return &plant{
		strength:   fmt.Sprintf("DEL of a set of %d members", members),
		times:      times,
		serverArgs: []string{"--lazyfree-lazy-user-del", "no"}, // Valkey's default is yes
		prepare: func(_ context.Context, s *site) (err error) {
			for n := range times {
				err = errors.Join(err, s.fillCollection("SADD", s.key("followers", n), members))
			}
			return err
		},
		strike: func(_ context.Context, s *site, n int) error { return s.do("DEL", s.key("followers", n)) },
	}
}

func drawFork(random *rand.Rand) *plant {
	const stringMegabytes = 64
	count := between(random, 20, 32)
	return &plant{
		strength: fmt.Sprintf("BGSAVE of %d MB", count*stringMegabytes),
		times:    schedule(random, 1000, 1400),
		prepare: func(_ context.Context, s *site) error {
			return s.fill(count, func(i int) []string { return growString(s.key("blob", i), stringMegabytes) })
		},
		strike: func(ctx context.Context, s *site, _ int) error {
			err := trial.Await(ctx, duration, func() error {
				if info, err := s.info("persistence"); err != nil || info["rdb_bgsave_in_progress"] != "0" {
					return errors.Join(err, errors.New("the previous snapshot has not ended"))
				}
				return nil
			})
			if err != nil {
				return err
			}
			return s.do("BGSAVE")
		},
	}
}

// growString returns a short command that creates a large string.
func growString(key string, megabytes int) []string {
	return []string{"SETRANGE", key, strconv.Itoa(megabytes<<20 - 64), "x"}
}

func drawFsync(random *rand.Rand) *plant {
	policy := oneOf(random, "always", "everysec")
	threshold := oneOf(random, "0", "20")
	length := millisBetween(random, 100, 300)
	times := schedule(random, 1100, 1900)
	if policy == "everysec" { // the next sync begins within 1 s, and the server then postpones its writes for 2 s
		length += 3300 * time.Millisecond
		times = times[:1]
	}
	return &plant{
		strength: fmt.Sprintf("the disk stalls for %v with appendfsync %s and latency-monitor-threshold %s", length, policy, threshold),
		times:    times,
		serverArgs: []string{"--appendonly", "yes", "--appendfsync", policy, "--latency-monitor-threshold", threshold,
			"--auto-aof-rewrite-percentage", "0"},
		strike: func(ctx context.Context, s *site, _ int) error {
			lock, err := os.Create(filepath.Join(s.dir, "disk.lock"))
			if err != nil {
				return err
			}
			defer lock.Close()
			if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
				return err
			}
			return errors.Join(await.Pause(ctx, length), syscall.Flock(int(lock.Fd()), syscall.LOCK_UN))
		},
	}
}

func drawSaturation(random *rand.Rand) *plant {
	const connections = 4
	const elements = 30_000 // a search takes under a millisecond, far below the slow log's threshold
	pipeline := between(random, 8, 16)
	p := &plant{strength: fmt.Sprintf("%d clients send LPOS with pipeline %d", connections, pipeline)}
	length := time.Hour
	if random.IntN(3) > 0 {
		length = millisBetween(random, 700, 1200)
		p.times = schedule(random, 2200, 3000)
		p.strength += fmt.Sprintf(" for %v", length)
	}
	p.prepare = func(_ context.Context, s *site) error { return s.fillCollection("RPUSH", s.key("queue", 0), elements) }
	p.strike = func(ctx context.Context, s *site, _ int) error {
		ctx, cancel := context.WithTimeout(ctx, length)
		defer cancel()
		searches := make([][]string, pipeline)
		for i := range searches {
			searches[i] = []string{"LPOS", s.key("queue", 0), "member:absent"}
		}
		return trial.Go(ctx, connections, func(ctx context.Context, _ int) error { return s.repeat(ctx, searches) }).Wait()
	}
	return p
}

func drawFlush(random *rand.Rand) *plant {
	keys := 1000 * between(random, 500, 700)
	return &plant{
		strength:   fmt.Sprintf("FLUSHALL of %d keys", keys),
		times:      schedule(random, 1000, 1000)[:1],
		serverArgs: []string{"--lazyfree-lazy-user-flush", "no"},
		prepare: func(_ context.Context, s *site) error {
			return s.fill(keys, func(i int) []string { return []string{"SET", s.key("session", i), "1"} })
		},
		strike: func(_ context.Context, s *site, _ int) error { return s.do("FLUSHALL") },
	}
}

func drawProxy(random *rand.Rand) *plant {
	delay := millisBetween(random, 4, 10)
	return &plant{
		strength: fmt.Sprintf("a proxy adds %v each way", delay),
		prepare:  func(ctx context.Context, s *site) error { return s.addProxy(ctx) },
		strike: func(ctx context.Context, s *site, _ int) error {
			s.delayNanos.Store(int64(delay))
			<-ctx.Done()
			return nil
		},
	}
}

func drawExpiry(random *rand.Rand) *plant {
	keys := 1000 * between(random, 120, 200)
	times := schedule(random, 2000, 2600)
	return &plant{
		strength: fmt.Sprintf("%d keys expire", keys),
		times:    times,
		prepare: func(_ context.Context, s *site) error {
			// The keys need their expiry time before it is known how long writing them takes.
			const sample = 30_000
			began := time.Now()
			if err := s.fill(sample, func(i int) []string { return []string{"SET", s.key("user", i), "1"} }); err != nil {
				return err
			}
			writingTime := 2 * time.Since(began) * time.Duration(keys*len(times)) / sample
			s.notBefore = time.Now().Add(writingTime + baselineTime)
			return s.fill(keys*len(times), func(i int) []string {
				expires := s.notBefore.Add(times[i/keys] + s.clockOffset)
				return []string{"SET", s.key("token", i), "1", "PXAT", strconv.FormatInt(expires.UnixMilli(), 10)}
			})
		},
		strike: func(ctx context.Context, s *site, _ int) error { return s.awaitSteady(ctx, "expired_keys") },
	}
}

// drawEviction writes large values into a full cache of small ones. With the default
// tenacity of 10, the server evicts a little before each command; with 100, all at once.
func drawEviction(random *rand.Rand) *plant {
	const keysPerMegabyte = 20_000 // more than fit, so that the keys last
	const headroomBytes = 2 << 20  // for the load's keys and connections
	megabytes := between(random, 3, 5)
	tenacity := oneOf(random, "10", "100")
	times := schedule(random, 1600, 2200)
	return &plant{
		strength:   fmt.Sprintf("%d MB are written into a full cache with maxmemory-eviction-tenacity %s", megabytes, tenacity),
		times:      times,
		serverArgs: []string{"--maxmemory-policy", "volatile-lru", "--maxmemory-eviction-tenacity", tenacity},
		prepare: func(_ context.Context, s *site) error {
			err := s.fill(keysPerMegabyte*megabytes*len(times), func(i int) []string {
				return []string{"SET", s.key("cache", i), "1", "EX", "86400"}
			})
			if err != nil {
				return err
			}
			info, err := s.info("memory")
			if err != nil {
				return err
			}
			return s.do("CONFIG", "SET", "maxmemory", strconv.FormatInt(info.Int("used_memory")+headroomBytes, 10))
		},
		strike: func(ctx context.Context, s *site, n int) error {
			err := s.fill(megabytes, func(i int) []string { return growString(s.key("report", n*megabytes+i), 1) })
			if err != nil {
				return err
			}
			return s.awaitSteady(ctx, "evicted_keys")
		},
	}
}
