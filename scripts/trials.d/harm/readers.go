package harm

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/time/rate"

	"slotbench/internal/base/fanout"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
)

const readersUsage = `With -readers, it instead runs every command that only reads, each on a new server of 64 MiB
with binary values, beside an application. By the server's counters, one with a quarter of its
memory free must evict nothing and refuse no write. A full one may lose 2 % of its keys more
than a twin that nobody reads. -only then selects the commands that contain one of its words.

`

// readers holds the command lines that only read. Those that use MONITOR may stop for lack of room.
var readers = []string{
	"analyze record URL --duration 3s --out FOLDER",
	"analyze record URL --duration 3s --out FOLDER --keys touched",
	"analyze top URL --monitor 3s",
	"analyze keys URL --monitor 3s",
	"analyze cache URL --monitor 3s",
	"analyze fit URL",
	"analyze keys URL --replication",
	"analyze templates URL",
	"analyze dump URL",
	"analyze anonymize URL",
	"analyze schemes URL",
	"analyze size URL --node-memory 1gb",
	"analyze diff URL URL",
	"analyze plan CLUSTER",
	"analyze balance CLUSTER",
	"analyze latency URL --duration 1s",
	"loadgen rehearse CLUSTER --to 3 --monitor 3s --duration 1s --max-memory 10MB --out FOLDER",
	"loadgen copy URL TARGET --log FOLDER/log",
}

const (
	maxMemory    = 64 << 20
	slowLink     = 5e6 // bytes a second
	maxLossShare = 0.02
)

// pressure describes a server, its application, and the link to the reader.
type pressure struct {
	name, policy string
	fill         float64 // its share of maxmemory
	valueBytes   int
	writesPerSec float64 // each replaces one of a few values, and comes with a read of any
}

var pressures = []pressure{
	{"3/4 full, evicts", "allkeys-lru", 0.75, 20_000, 400},
	{"3/4 full, refuses", "noeviction", 0.75, 500_000, 20},
	{"full", "allkeys-lru", 1, 100_000, 50},
}

// runReaders runs the products side by side, since they mostly wait for their links.
func (o options) runReaders(ctx context.Context) error {
	products := slices.DeleteFunc(o.installed(), func(name string) bool { return name == trial.Reference })
	var printing sync.Mutex
	return fanout.AtMost(len(products), products, func(_ int, product string) (faults error) {
		for _, p := range pressures {
			for _, line := range readers {
				if !slices.ContainsFunc(strings.Split(o.only, ","), func(word string) bool { return strings.Contains(line, word) }) || ctx.Err() != nil {
					continue
				}
				title := fmt.Sprintf("%s, %s: %s", product, p.name, line)
				seen, err := p.try(ctx, product, line)
				if err != nil {
					faults = errors.Join(faults, fmt.Errorf("%s: %w", title, err))
					seen += "; FAULT"
				}
				printing.Lock()
				fmt.Fprintf(o.out, "%s: %s\n", title, seen)
				printing.Unlock()
			}
		}
		return errors.Join(faults, ctx.Err())
	})
}

// try runs one command line, and says what it has cost.
func (p pressure) try(ctx context.Context, product, line string) (seen string, err error) {
	var servers trial.Servers // the one that is read, its twin, and its empty peer or the target of a copy
	defer servers.Close()
	clustered := strings.Contains(line, "CLUSTER")
	for i := range 3 {
		args := []string{"--repl-diskless-sync-delay", "0", "--repl-backlog-size", "512kb"}
		if clustered && i != 1 {
			args = append(args, "--cluster-enabled", "yes")
		}
		if _, err := servers.Start(ctx, trial.Server(product), args...); err != nil {
			return "", err
		}
	}
	if clustered {
		if err := (&trial.Servers{servers[0], servers[2]}).Form(ctx, "0-16382", "16383"); err != nil {
			return "", err
		}
	}
	twins := servers[:2]
	held, err := fanout.Map(ctx, twins, fanout.NoTimeout, func(_ context.Context, _ int, s *trial.Instance) (int, error) { return p.prepare(s) })
	if err != nil {
		return "", err
	}
	link, err := narrowLink(twins[0].Addr)
	if err != nil {
		return "", err
	}
	defer link.Close()
	folder, err := os.MkdirTemp(trial.Folder(), "reader")
	if err = cmp.Or(err, twins[0].Tell("CONFIG", "SET", "cluster-announce-port", strconv.Itoa(slot.NodeAt(link.Addr()).Port))); err != nil {
		return "", err
	}
	defer os.RemoveAll(folder)
	fillIn := strings.NewReplacer("URL", "redis://"+link.Addr(), "CLUSTER", "redis://"+link.Addr(), "TARGET", "redis://"+servers[2].Addr, "FOLDER", folder)
	words := lists.Map(strings.Fields(line), fillIn.Replace)
	words[0] = trial.Program(words[0])
	applications := trial.Go(ctx, len(twins), func(ctx context.Context, i int) error { return p.application(ctx, twins[i], held[i]) })
	result, failure := trial.Run(ctx, words...)
	stopped := applications.Stop()
	read, errRead := trial.Info(twins[0].Addr)
	twin, errTwin := trial.Info(twins[1].Addr)
	if err := errors.Join(stopped, errRead, errTwin); err != nil {
		return "", err
	}
	evicted := read.Int("evicted_keys")
	seen = fmt.Sprintf("exit code %d, %d of %d keys evicted (twin: %d), %d writes refused",
		result.State.ExitCode(), evicted, held[0], twin.Int("evicted_keys"), read.RefusedWrites())
	if read.RefusedWrites() > 0 || (p.fill < 1 && evicted > 0) || float64(evicted-twin.Int("evicted_keys")) > maxLossShare*float64(held[0]) {
		return seen, fmt.Errorf("%s\n%s", seen, result.Stderr)
	}
	if result.State.ExitCode() == 1 && (words[1] == "record" || slices.Contains(words, "--monitor")) {
		said := strings.Split(strings.TrimSpace(string(result.Stderr)), "\n")
		return seen + "\n  " + said[len(said)-1], nil
	}
	return seen, failure
}

func (p pressure) value() string {
	value := make([]byte, p.valueBytes)
	rand.Read(value)
	return string(value)
}

// prepare fills a server, and returns the number of its keys.
func (p pressure) prepare(s *trial.Instance) (keys int, err error) {
	value := p.value()
	for used := int64(0); err == nil && float64(used) < p.fill*maxMemory-float64(p.valueBytes); keys++ {
		var replies []resp.Value
		if replies, err = trial.Send(s.Client, []string{"SET", fmt.Sprint("page:", keys), value}, []string{"INFO", "memory"}); err == nil {
			used, err = serverinfo.Parse(replies[1].Text).Number("used_memory").Get()
		}
	}
	return keys, cmp.Or(err, s.Tell("CONFIG", "SET", "maxmemory-policy", p.policy, "maxmemory", strconv.Itoa(maxMemory)))
}

func (p pressure) application(ctx context.Context, s *trial.Instance, keys int) error {
	pace := rate.NewLimiter(rate.Limit(p.writesPerSec), 1)
	value := p.value()
	for i := 0; pace.Wait(ctx) == nil; i++ {
		if _, err := s.Client.Exchange([]string{"SET", fmt.Sprint("page:", i%4), value}, []string{"GET", fmt.Sprint("page:", i%keys)}); err != nil {
			return err
		}
	}
	return nil
}

// narrowLink returns a proxy whose connections share slowLink for their replies.
func narrowLink(addr string) (*tcpproxy.Proxy, error) {
	const chunkBytes = 32 << 10
	shared := rate.NewLimiter(slowLink, chunkBytes)
	relay := func(ctx context.Context, to io.Writer, from io.Reader) {
		for chunk := make([]byte, chunkBytes); ; {
			n, err := from.Read(chunk)
			if err != nil || shared.WaitN(ctx, n) != nil {
				return
			}
			if _, err := to.Write(chunk[:n]); err != nil {
				return
			}
		}
	}
	return tcpproxy.Listen(addr, tcpproxy.Options{OnConnect: func(_ context.Context, conn *tcpproxy.Conn) bool {
		conn.Replies = relay
		return true
	}})
}
