package reshardings

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
	launcher "slotbench/targets/redis"
)

const (
	firstNodes = 3                // number of nodes before the resharding
	agreeLimit = 30 * time.Second // how long the nodes may take to agree on members and owners
)

// cluster is a launched cluster. Its first nodes always begin with
// the same slots, so that one cluster can load the snapshots of another.
type cluster struct{ *trial.System }

// launchCluster starts a cluster without replicas that can load snapshots, and keeps a long SLOWLOG.
func launchCluster(ctx context.Context, server []string) (*cluster, error) {
	return launch(ctx, server, 0, "--enable-debug-command", "local", "--slowlog-max-len", strconv.Itoa(slowlogEntries))
}

func launch(ctx context.Context, server []string, replicas int, args ...string) (*cluster, error) {
	s, err := trial.Launch(ctx, server, launcher.LaunchOptions{Nodes: firstNodes, Replicas: replicas, Args: args})
	if err != nil {
		return nil, err
	}
	return &cluster{s}, nil
}

// manage runs redis-cli --cluster.
func manage(ctx context.Context, args ...string) (trial.Result, error) {
	line, err := trial.CLI(append([]string{"--cluster"}, args...)...)
	if err != nil {
		return trial.Result{}, err
	}
	return trial.Run(ctx, line...)
}

// addNode adds a primary without slots.
func (c *cluster) addNode(ctx context.Context) error {
	node, err := c.AddNode(ctx)
	if err != nil {
		return err
	}
	topology, err := c.Topology(ctx)
	if err != nil {
		return err
	}
	c.Addrs = append(c.Addrs, topology.Nodes[node].Addr())
	return trial.Await(ctx, agreeLimit, c.Whole)
}

// owners returns the address of each slot's owner.
func (c *cluster) owners() ([]string, error) {
	view, err := trial.View(c.Addrs[0])
	if err != nil {
		return nil, err
	}
	owners := make([]string, slot.DefaultCount)
	for _, p := range view.Primaries {
		for s := range slot.In(p.Owned) {
			owners[s] = p.Addr()
		}
	}
	return owners, nil
}

// save puts a snapshot of each node into a new folder.
func (c *cluster) save(folder string) error {
	if err := os.Mkdir(folder, 0o755); err != nil {
		return err
	}
	for i, addr := range c.Addrs {
		own, err := snapshotOf(addr)
		if err != nil {
			return err
		}
		if _, err := trial.Ask(addr, "SAVE"); err != nil {
			return err
		}
		if err := os.Rename(own, filepath.Join(folder, strconv.Itoa(i))); err != nil {
			return err
		}
	}
	return nil
}

// load makes the nodes load the snapshots that save has put into a folder.
func (c *cluster) load(ctx context.Context, folder string) error {
	for i, addr := range c.Addrs {
		own, err := snapshotOf(addr)
		if err != nil {
			return err
		}
		if err := os.Rename(filepath.Join(folder, strconv.Itoa(i)), own); err != nil {
			return err
		}
		if _, err := trial.Ask(addr, "DEBUG", "RELOAD", "NOSAVE"); err != nil {
			return err
		}
	}
	return trial.Await(ctx, agreeLimit, c.Whole)
}

// snapshotOf returns the path of a node's RDB file.
func snapshotOf(addr string) (string, error) {
	reply, err := trial.Ask(addr, "CONFIG", "GET", "dir")
	dir, _ := reply.Field("dir")
	return filepath.Join(dir.Text, "dump.rdb"), err
}

// connections holds a connection to each node that was asked, by address.
type connections map[string]*resp.Client

// send sends commands to a node in one pipeline. It returns an error reply as an error.
func (all connections) send(addr string, commands ...[]string) ([]resp.Value, error) {
	if all[addr] == nil {
		client, err := resp.Dial(addr)
		if err != nil {
			return nil, err
		}
		all[addr] = client
	}
	return trial.Send(all[addr], commands...)
}

// sum works like send for commands that return integers, and adds those up.
func (all connections) sum(addr string, commands ...[]string) (sum int64, err error) {
	replies, err := all.send(addr, commands...)
	for i, reply := range replies {
		n, ok := reply.Int()
		if !ok {
			return 0, fmt.Errorf("%s: %q returns no number", addr, commands[i])
		}
		sum += n
	}
	return sum, err
}

func (all connections) close() {
	for _, client := range all {
		_ = client.Close() // no command is pending
	}
}
