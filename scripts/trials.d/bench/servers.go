//go:build linux

package bench

import (
	"context"
	"crypto/sha1"
	"encoding/hex"
	"fmt"
	"math"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/scripts/trials.d/trial"
)

// benchKeys is the number of keys for GET and SET. All exist before the load
// begins, so that every GET finds its key.
const benchKeys = 100_000

// plainLoads returns the loads of GET and SET. If quick is set, it returns only
// the most informative ones.
func plainLoads(quick bool) []benchLoad {
	sizes, connections := []int{100, 1024}, []int{1, 50, 200}
	if quick {
		sizes, connections = sizes[:1], connections[:2]
	}
	var loads []benchLoad
	for _, size := range sizes {
		for _, c := range connections {
			for _, pipeline := range []int{1, 16, 64} {
				if quick && c == 1 && pipeline > 1 {
					continue
				}
				for _, command := range []string{"GET", "SET"} {
					loads = append(loads, plain(command, size, c, pipeline))
				}
			}
		}
	}
	return loads
}

// limiter is a rate limiter with a sliding window: it allows at most ARGV[3]
// events in a window of length ARGV[2].
const limiter = `local now = tonumber(ARGV[1])
redis.call('ZREMRANGEBYSCORE', KEYS[1], 0, now - tonumber(ARGV[2]))
if redis.call('ZCARD', KEYS[1]) < tonumber(ARGV[3]) then
  redis.call('ZADD', KEYS[1], now, ARGV[4])
  redis.call('EXPIRE', KEYS[1], ARGV[2])
  return 1
end
return 0`

// typeLoads returns loads of the other data types, with the commands that
// realistic workloads use.
func typeLoads() []benchLoad {
	sum := sha1.Sum([]byte(limiter))
	row := func(name, commands string, valueBytes int) benchLoad {
		return benchLoad{name: name, commands: commands, valueBytes: valueBytes, keyCount: groups, connections: 50, pipeline: 16}
	}
	return []benchLoad{
		row("HSET of 10", "HSET hash:%012d FIELDS", 10),
		row("HGETALL of 10", "HGETALL hash:%012d", 10),
		row("LPUSH, RPOP", "LPUSH list:%012d VALUE; RPOP list:%012d", 32),
		row("SADD", "SADD set:%012d NAME", 8),
		row("SISMEMBER", "SISMEMBER set:%012d RANDOM", 8),
		row("ZADD", "ZADD zset:%012d RANDOM member:5", 8),
		row("ZRANGE of 10", "ZRANGE zset:%012d 0 9", 8),
		row("GEOADD", "GEOADD places:%012d 13.36 38.11 NAME", 8),
		row("GEOSEARCH of 10", "GEOSEARCH places:%012d FROMLONLAT 15 37 BYRADIUS 200 km", 8),
		row("PFADD", "PFADD sketch:%012d NAME", 8),
		row("PFCOUNT", "PFCOUNT sketch:%012d", 8),
		row("XADD", "XADD stream:%012d MAXLEN ~ 1000 * field VALUE", 32),
		row("XADD, XREADGROUP", "XADD stream:%012d MAXLEN ~ 1000 * field VALUE; XREADGROUP GROUP group reader COUNT 1 STREAMS stream:%012d >", 32),
		row("XRANGE of 10", "XRANGE stream:%012d - + COUNT 10", 32),
		row("INCR", "INCR counter:%012d", 8),
		row("MGET of 10", "MGET KEYS", 100),
		row("MSET of 10", "MSET PAIRS", 100),
		row(evalName, "EVALSHA "+hex.EncodeToString(sum[:])+" 1 rate:%012d RANDOM 100 10 NAME", 8),
	}
}

const evalName = "EVALSHA limiter"

// setups holds the commands that create a key, by the first word of its name.
var setups = map[string][]string{
	"places": {"GEOADD places:%012d" + strings.Repeat(" 13.36 38.11 NAME", elementCount)},
	"hash":   {"HSET hash:%012d FIELDS"},
	"list":   slices.Repeat([]string{"RPUSH list:%012d VALUE"}, 2*elementCount),
	"set":    {"SADD set:%012d RANDOM" + strings.Repeat(" NAME", elementCount-1)},
	"zset":   {"ZADD zset:%012d MEMBERS"},
	"stream": append([]string{"XGROUP CREATE stream:%012d group $ MKSTREAM"}, slices.Repeat([]string{"XADD stream:%012d * field VALUE"}, elementCount)...),
	"sketch": {"PFADD sketch:%012d" + strings.Repeat(" NAME", elementCount)},
	"KEYS":   {"MSET PAIRS"},
	"PAIRS":  {"MSET PAIRS"},
}

// prepare creates the keys or the script that a load needs.
func (s *benchServer) prepare(ctx context.Context, l benchLoad) error {
	switch {
	case l.isPlain():
		return s.fill(ctx, l.valueBytes, l.keyCount, fmt.Sprintf("SET v%d:%%012d VALUE", l.valueBytes))
	case l.name == evalName:
		_, err := trial.Ask(s.Addr, "SCRIPT", "LOAD", limiter)
		return err
	}
	kind, _, _ := strings.Cut(strings.Fields(l.commands)[1], ":")
	return s.fill(ctx, l.valueBytes, l.keyCount, setups[kind]...)
}

// benchGroup holds running servers in the order of benchOptions.servers.
type benchGroup []*benchServer

// startAll starts all servers. Call stop even after an error.
func (o benchOptions) startAll(ctx context.Context) (g benchGroup, err error) {
	var extra []string
	if o.fsync != "" {
		extra = []string{"--appendonly", "yes", "--appendfsync", o.fsync}
	}
	for _, p := range o.servers {
		s, err := o.start(ctx, p, extra...)
		if err != nil {
			return g, err
		}
		g = append(g, s)
	}
	return g, nil
}

func (g benchGroup) stop() {
	for _, s := range g {
		s.stop()
	}
}

// drive sends a load to each server in turn, and returns the figures by server.
// Each round begins with a different server.
func (g benchGroup) drive(ctx context.Context, o benchOptions, round int, l benchLoad, rate, seconds float64) (_ []figure, err error) {
	all := make([]figure, len(g))
	for i := range g {
		which := (i + round) % len(g)
		if all[which], err = drive(ctx, o, g[which].Instance, l, rate, seconds); err != nil {
			return nil, fmt.Errorf("%s: %w", g[which].name, err)
		}
	}
	return all, nil
}

// halfOfSlowest returns half the rate of the slowest server.
func halfOfSlowest(all []figure) float64 {
	return slices.Min(lists.Map(all, func(f figure) float64 { return f.perSecond })) / 2
}

// loadFigures holds the results of one load, by round and server. The field bare
// has one figure per round, and is empty if the bare loop cannot serve the load.
type loadFigures struct{ closed, open, bare [][]figure }

// benchServers compares servers under the same loads. For each server, it
// prints the operations per CPU second. It also prints the latency
// at a rate that is the same for all servers.
func benchServers(ctx context.Context, o benchOptions, title string, loads []benchLoad) error {
	running, err := o.startAll(ctx)
	defer running.stop()
	if err != nil {
		return err
	}
	for _, s := range running {
		for _, l := range loads {
			if err := s.prepare(ctx, l); err != nil {
				return err
			}
		}
	}
	all := make([]loadFigures, len(loads))
	for round := range o.rounds {
		for l, load := range loads {
			closed, err := running.drive(ctx, o, round, load, 0, o.seconds)
			if err != nil {
				return err
			}
			open, err := running.drive(ctx, o, round, load, halfOfSlowest(closed), o.seconds)
			if err != nil {
				return err
			}
			f := &all[l]
			f.closed, f.open = append(f.closed, closed), append(f.open, open)
			if load.isPlain() {
				bare, err := driveBare(ctx, o, load)
				if err != nil {
					return err
				}
				f.bare = append(f.bare, []figure{bare})
			}
			progress("round %d of %d, %s", round+1, o.rounds, load)
		}
	}
	progressEnd()
	printServers(o, title, loads, all)
	return nil
}

// medians returns, for each server, the median of one figure over the rounds.
func medians(rounds [][]figure, value func(figure) float64) []float64 {
	all := make([]float64, len(rounds[0]))
	for i := range all {
		all[i] = medianOf(rounds, func(round []figure) float64 { return value(round[i]) })
	}
	return all
}

// medianOf returns the median of value(e) over the elements e of list.
func medianOf[T any](list []T, value func(T) float64) float64 {
	return lists.Median(lists.Map(list, value))
}

func perCPU(f figure) float64 { return f.perCPUSecond }
func p50(f figure) float64    { return f.p50 }
func p99(f figure) float64    { return f.p99 }
func p999(f figure) float64   { return f.p999 }

func printServers(o benchOptions, title string, loads []benchLoad, all []loadFigures) {
	fmt.Printf("%s: thousand operations per server CPU second, closed loop; and p50 / p99 µs at the same rate for all, which is half the maximum of the slowest server\n", title)
	fmt.Printf("client on core %d, server on core %d, medians of %d interleaved rounds of %g s\n", o.clientCPU, o.serverCPU, o.rounds, o.seconds)
	var rows [][]string
	var ratios []float64 // CPU ratios of the loads that run no script
	for l, load := range loads {
		row := []string{load.String()}
		rates, p50s, p99s := medians(all[l].closed, perCPU), medians(all[l].open, p50), medians(all[l].open, p99)
		for i := range rates {
			row = append(row, fmt.Sprintf("%.0f (%.0f / %.0f)", rates[i]/1000, p50s[i], p99s[i]))
		}
		ratio := rates[0] / slices.Max(rates[1:])
		bare := []string{"", ""}
		if len(all[l].bare) > 0 {
			limit := medians(all[l].bare, perCPU)[0]
			bare = cells("%.0f\t%.0f %%", limit/1000, 100*rates[0]/limit)
		}
		rows = append(rows, slices.Concat(row, cells("%.2f\t%.2f\t%.2f", ratio, p50s[0]/slices.Min(p50s[1:]), p99s[0]/slices.Min(p99s[1:])), bare))
		if load.name != evalName {
			ratios = append(ratios, ratio)
		}
	}
	printRows(slices.Concat([]string{"load"}, o.serverNames(), []string{"CPU", "p50", "p99", "bare loop", "slotbench / bare loop"}), rows)
	fmt.Println("The bare loop only reads the same bytes and writes fixed answers, so it shows the cost of epoll, recv and send. The column beside it divides slotbench's rate by that of the bare loop.")
	fmt.Printf("CPU, p50 and p99 are the figures of slotbench divided by those of the best peer: CPU above 1 is better, latency below 1. CPU, geometric mean without scripts: %.2f\n\n",
		math.Exp(lists.SumOf(ratios, math.Log)/float64(max(len(ratios), 1))))
}
