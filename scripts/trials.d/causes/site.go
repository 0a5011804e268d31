package causes

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
	"slotbench/scripts/trials.d/trial"
	"slotbench/targets/redis"
)

const (
	batchSize   = 1000 // elements in a command
	gossipLimit = 30 * time.Second
)

// site holds the servers of a draw. Its methods act on the victim, the node with the plants.
type site struct {
	system      *trial.System
	direct      string // the victim's own address
	announced   string // its address for clients, which may be a proxy's
	pid         int
	dir         string
	tag         string // a hash tag of one of its slots
	clockOffset time.Duration
	notBefore   time.Time // the earliest start of the programs

	proxy      *tcpproxy.Proxy // may be nil
	delayNanos atomic.Int64    // of the proxy
}

// launchSite starts the servers of a draw. dir holds the compiled libraries.
func launchSite(ctx context.Context, d *draw, dir string) (*site, error) {
	environment := []string{"env", preload(dir, d.libraries()), fmt.Sprintf("CLOCK_OFFSET_SECONDS=%.0f", d.clockOffset.Seconds())}
	options := redis.LaunchOptions{Nodes: d.nodes}
	for _, p := range d.plants {
		options.Args = append(options.Args, p.serverArgs...)
	}
	system, err := trial.Launch(ctx, append(environment, trial.Server(d.server)...), options)
	if err != nil {
		return nil, err
	}
	addr := system.Addrs[d.victim]
	s := &site{system: system, direct: addr, announced: addr, clockOffset: d.clockOffset}
	if err := s.identify(ctx); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// identify finds the victim's process, folder and hash tag, and checks its clock.
func (s *site) identify(ctx context.Context) error {
	info, err := s.info("server")
	if err != nil {
		return err
	}
	if s.pid = int(info.Int("process_id")); s.pid <= 0 {
		return errors.New("INFO has no process_id")
	}
	if offset := time.Until(time.UnixMicro(info.Int("server_time_usec"))); (offset - s.clockOffset).Abs() > time.Minute {
		return fmt.Errorf("the server's clock is off by %v, want %v", offset, s.clockOffset)
	}
	dir, err := trial.Ask(s.direct, "CONFIG", "GET", "dir")
	if err != nil {
		return err
	}
	s.dir = dir.Elems[1].Text
	for i := 0; ; i++ {
		s.tag = fmt.Sprintf("{app%d}", i)
		if owner, err := s.system.Owner(ctx, s.tag); err != nil || owner == s.direct {
			return err
		}
	}
}

func (s *site) close() {
	if s.proxy != nil {
		s.proxy.Close()
	}
	s.system.End()
}

// url returns the address of the first node for clients.
func (s *site) url() string {
	if s.system.Addrs[0] == s.direct {
		return "redis://" + s.announced
	}
	return s.system.URL()
}

// key returns the name of a key in one of the victim's slots.
func (s *site) key(family string, n int) string { return s.tag + ":" + family + ":" + strconv.Itoa(n) }

// do sends a command on a new connection, as a cron job would.
func (s *site) do(args ...string) error {
	_, err := trial.Ask(s.direct, args...)
	return err
}

func (s *site) info(sections ...string) (serverinfo.Info, error) {
	reply, err := trial.Ask(s.direct, append([]string{"INFO"}, sections...)...)
	return serverinfo.Parse(reply.Text), err
}

// send sends a pipeline, and returns the first error or error reply.
func send(c *resp.Client, commands ...[]string) error {
	_, err := trial.Send(c, commands...)
	return err
}

// repeat sends a pipeline again and again until ctx ends.
func (s *site) repeat(ctx context.Context, commands [][]string) error {
	c, err := resp.Dial(s.direct)
	if err != nil {
		return err
	}
	defer c.Close()
	for ctx.Err() == nil && err == nil {
		err = send(c, commands...)
	}
	return err
}

// fill sends n commands in pipelines.
func (s *site) fill(n int, command func(i int) []string) error {
	return trial.Fill(s.direct, func(add func(...string)) {
		for i := range n {
			add(command(i)...)
		}
	})
}

// fillCollection adds elements to a key with a command such as SADD.
func (s *site) fillCollection(command, key string, elements int) error {
	return s.fill(elements/batchSize, func(batch int) []string {
		args := []string{command, key}
		for i := range batchSize {
			args = append(args, "member:"+strconv.Itoa(batch*batchSize+i))
		}
		return args
	})
}

// timeOf returns the shortest time of a command in several attempts.
func (s *site) timeOf(args ...string) (time.Duration, error) {
	shortest := time.Duration(math.MaxInt64)
	for range 5 {
		began := time.Now()
		if err := s.do(args...); err != nil {
			return shortest, err
		}
		shortest = min(shortest, time.Since(began))
	}
	return shortest, nil
}

// awaitSteady returns when a counter of keys in INFO has almost stopped growing.
func (s *site) awaitSteady(ctx context.Context, counter string) error {
	const interval = 150 * time.Millisecond // longer than the period of the server's cron
	const fewKeys = 2000
	for previous := int64(-fewKeys); ; {
		info, err := s.info("stats")
		if err != nil || info.Int(counter)-previous < fewKeys {
			return err
		}
		previous = info.Int(counter)
		if err := await.Pause(ctx, interval); err != nil {
			return err
		}
	}
}

// addProxy puts a proxy before the victim, and waits until all nodes announce it.
func (s *site) addProxy(ctx context.Context) (err error) {
	s.proxy, err = tcpproxy.Listen(s.direct, tcpproxy.Options{OnConnect: func(_ context.Context, conn *tcpproxy.Conn) bool {
		conn.Hold = func(context.Context) { time.Sleep(time.Duration(s.delayNanos.Load())) }
		return true
	}})
	if err != nil {
		return err
	}
	s.announced = s.proxy.Addr()
	_, port, _ := net.SplitHostPort(s.announced)
	if err := s.do("CONFIG", "SET", "cluster-announce-port", port); err != nil {
		return err
	}
	return trial.Await(ctx, gossipLimit, func() error {
		unaware := func(view resp.Value) bool { return !strings.Contains(view.Text, s.announced+"@") }
		if slices.ContainsFunc(s.system.AskAll("CLUSTER", "NODES"), unaware) {
			return errors.New("a node does not announce the proxy")
		}
		return nil
	})
}

// leaveOldEntries fills the slow log, the latency monitor and the counters with
// stalls that are over.
func (s *site) leaveOldEntries() error {
	const keys = 200_000
	big := s.key("followers", 0)
	err := errors.Join(
		s.do("CONFIG", "SET", "latency-monitor-threshold", "10", "lazyfree-lazy-user-del", "no"),
		s.do("SET", s.key("token", 0), "1", "PX", "1"),
		s.do("BGSAVE"),
		s.fill(keys, func(i int) []string { return []string{"SET", s.key("session", i), "1"} }),
		s.fillCollection("SADD", big, keys),
		s.do("DEL", big),
	)
	for range 3 {
		err = errors.Join(err, s.do("KEYS", "*:cart:*"), s.do("EVAL", countingScript, "0", "3000000"))
	}
	return err
}
