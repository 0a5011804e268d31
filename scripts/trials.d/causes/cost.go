package causes

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial"
	"slotbench/targets/redis"
)

const (
	maxCorePercent = 0.5
	slowLogLength  = 128 // the servers' default
)

// cost is what analyze latency does to a server.
type cost struct {
	idlePercent, watchedPercent float64  // CPU time of a server, as a share of a core
	commands, writes            []string // the names of the commands that it sent, and of those that change something
}

// checkCosts measures the cost on all servers at once, and prints it. It returns a cost
// beyond the limit apart from other errors.
func (b bench) checkCosts(ctx context.Context, out io.Writer, servers []string, length time.Duration) (tooHigh, err error) {
	costs := make([]cost, len(servers))
	err = trial.Go(ctx, len(servers), func(ctx context.Context, i int) error {
		command := trial.Server(servers[i])
		if err := b.listCommands(ctx, command, &costs[i]); err != nil {
			return err
		}
		return b.measureCPU(ctx, command, length, &costs[i])
	}).Wait()
	if err != nil {
		return nil, err
	}
	for i, c := range costs {
		name := serverName(servers[i])
		added := c.watchedPercent - c.idlePercent
		fmt.Fprintf(out, "\n%s: analyze latency costs %.2f %% of a core (%.2f %% with it, %.2f %% without; bar: under %v %%)\n",
			name, added, c.watchedPercent, c.idlePercent, maxCorePercent)
		fmt.Fprintf(out, "  %d of its commands write: it sends %s\n", len(c.writes), strings.Join(c.commands, ", "))
		if added >= maxCorePercent {
			tooHigh = errors.Join(tooHigh, fmt.Errorf("analyze latency costs %s too much CPU time", name))
		}
		if len(c.writes) > 0 {
			err = errors.Join(err, fmt.Errorf("analyze latency changes %s with %s", name, strings.Join(c.writes, ", ")))
		}
	}
	return tooHigh, err
}

// measureCPU compares two servers with full slow logs during the same time, while
// analyze latency watches the second.
func (b bench) measureCPU(ctx context.Context, command []string, length time.Duration, c *cost) error {
	var servers [2]*trial.Instance
	for i := range servers {
		s, err := trial.Serve(ctx, command, nil)
		if err != nil {
			return err
		}
		defer s.Close()
		servers[i] = s
		err = send(s.Client, slices.Concat(
			[][]string{{"CONFIG", "SET", "slowlog-log-slower-than", "0"}},
			slices.Repeat([][]string{{"HGETALL", "user:1"}}, slowLogLength),
			[][]string{{"CONFIG", "SET", "slowlog-log-slower-than", "10000"}},
		)...)
		if err != nil {
			return err
		}
	}
	var used [len(servers)]time.Duration
	addCPU := func(sign time.Duration) error {
		for i, s := range servers {
			info, err := trial.Info(s.Addr)
			if err != nil {
				return err
			}
			used[i] += sign * info.CPU()
		}
		return nil
	}
	if err := addCPU(-1); err != nil {
		return err
	}
	ran, err := trial.Run(ctx, b.analyzeLine("redis://"+servers[1].Addr, length)...)
	if err := errors.Join(err, addCPU(+1)); err != nil {
		return err
	}
	c.idlePercent = 100 * used[0].Seconds() / ran.Wall.Seconds()
	c.watchedPercent = 100 * used[1].Seconds() / ran.Wall.Seconds()
	return nil
}

// listCommands finds the commands that analyze latency sends to a node of a cluster.
// MONITOR omits administrative commands, such as CONFIG SET, so the node's command
// statistics are read as well.
func (b bench) listCommands(ctx context.Context, command []string, c *cost) error {
	const length = 3 * time.Second
	system, err := trial.Launch(ctx, command, redis.LaunchOptions{Nodes: clusterNodes})
	if err != nil {
		return err
	}
	defer system.End()
	addr := system.Addrs[0]
	monitor, err := resp.Dial(addr)
	if err != nil {
		return err
	}
	defer monitor.Close()
	if err := errors.Join(send(monitor, []string{"MONITOR"}), resetStatistics(addr)); err != nil {
		return err
	}
	if _, err := trial.Run(ctx, b.analyzeLine(system.URL(), length)...); err != nil {
		return err
	}
	info, err := trial.Info(addr)
	if err != nil {
		return err
	}
	sent, err := readMonitor(monitor, addr)
	if err != nil {
		return err
	}
	for field := range info {
		name, isCommand := strings.CutPrefix(field, "cmdstat_")
		isOwn := name == "config|resetstat" && info.Subfields(field).Int("calls") == 1
		if isCommand && !isOwn {
			sent[name] = true
		}
	}
	c.commands = slices.Sorted(maps.Keys(sent))
	for _, name := range c.commands {
		described, err := trial.Ask(addr, "COMMAND", "INFO", name)
		if err != nil {
			return err
		}
		if fields := described.Elems[0].Elems; len(fields) > 2 && changesServer(name, trial.Texts(fields[2])) {
			c.writes = append(c.writes, name)
		}
	}
	return nil
}

func resetStatistics(addr string) error {
	_, err := trial.Ask(addr, "CONFIG", "RESETSTAT")
	return err
}

var monitoredCommand = regexp.MustCompile(`\] "([^"]+)"`)

// readMonitor returns the names of the commands that a connection has monitored so far.
func readMonitor(monitor *resp.Client, addr string) (map[string]bool, error) {
	const lastLine = "the end of the trial"
	if _, err := trial.Ask(addr, "ECHO", lastLine); err != nil {
		return nil, err
	}
	sent := map[string]bool{}
	for {
		line, err := monitor.Next()
		if err != nil || strings.Contains(string(line.Raw), lastLine) {
			return sent, err
		}
		if found := monitoredCommand.FindSubmatch(line.Raw); found != nil {
			sent[strings.ToLower(string(found[1]))] = true
		}
	}
}

// readingSubcommands are those of administrative commands that change nothing.
var readingSubcommands = []string{"get", "len", "list", "latest", "history", "histogram"}

// changesServer reports whether a command with these flags of COMMAND INFO may change
// data, a setting or a log.
func changesServer(name string, flags []string) bool {
	_, subcommand, _ := strings.Cut(name, "|")
	administers := slices.Contains(flags, "admin") && name != "role" && !slices.Contains(readingSubcommands, subcommand)
	runsScript := slices.Contains([]string{"eval", "evalsha", "fcall"}, name)
	return administers || runsScript || slices.Contains(flags, "write")
}
