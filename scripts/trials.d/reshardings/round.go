package reshardings

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
	"slotbench/scripts/trials.d/trial"
	"slotbench/scripts/trials.d/trial/ledger"
)

// rehearsedOn holds the name by which loadgen launches each product.
var rehearsedOn = map[string]string{"redis7": "redis", "redis8": "redis", "valkey": "valkey"}

// memoryDivisor is the size of a keyspace, divided by the memory of its rehearsal.
const memoryDivisor = 10

// round tries one keyspace on one product.
type round struct {
	*options
	product  string
	server   []string
	keyspace string

	dir string // working folder of the commands
}

func (r *round) name() string { return r.product + " " + r.keyspace }

// say reports progress.
func (r *round) say(format string, args ...any) {
	fmt.Fprintf(os.Stderr, "%s %s: %s\n", time.Now().Format(time.TimeOnly), r.name(), fmt.Sprintf(format, args...))
}

// try rehearses and reshards. If only redis-cli fails, it returns an outcome as well
// as the error.
func (r *round) try(ctx context.Context) (*outcome, error) {
	if err := r.makeFolder(); err != nil {
		return nil, err
	}
	c, err := launchCluster(ctx, r.server)
	if err != nil {
		return nil, err
	}
	end := sync.OnceFunc(c.End)
	defer end()
	bigKeys, err := fill(ctx, c, keyspaces[r.keyspace], r.megabytes*megabyte, r.seed)
	if err != nil {
		return nil, err
	}
	r.say("filled with %s", human.Counted(c.KeyCount(), "key"))
	snapshots := filepath.Join(r.dir, "snapshots")
	defer os.RemoveAll(snapshots)
	if r.cli {
		if err := c.save(snapshots); err != nil {
			return nil, err
		}
	}
	o := &outcome{name: r.name(), hasBigKeys: len(bigKeys) > 0}
	if o.predicted, err = r.rehearse(ctx, c); err != nil {
		return nil, err
	}
	if o.ours, err = r.reshard(ctx, c, bigKeys, "command", o.predicted.command); err != nil {
		return nil, err
	}
	end()
	if r.cli {
		o.cli, err = r.reshardWithCLI(ctx, snapshots, bigKeys)
	}
	return o, err
}

// makeFolder makes the working folder. A link in it leads loadgen to the server under
// test, whatever that is called.
func (r *round) makeFolder() (err error) {
	if r.dir, err = os.MkdirTemp(trial.Folder(), r.product+"-"+r.keyspace+"-"); err != nil {
		return err
	}
	server, err := exec.LookPath(r.server[0])
	if err == nil {
		server, err = filepath.Abs(server)
	}
	if err != nil {
		return err
	}
	return os.Symlink(server, filepath.Join(r.dir, rehearsedOn[r.product]+"-server"))
}

// shellLine returns the words that run a line as a user would who has installed
// slotbench.
func (r *round) shellLine(line string) []string {
	setup := fmt.Sprintf(`cd %s && PATH=%s:"$PATH" || exit`, shell.Word(r.dir), shell.Word(r.dir+":"+trial.Program("")))
	return []string{"bash", "-c", setup + "\n" + line}
}

// store writes the output of a command to the working folder.
func (r *round) store(name string, result trial.Result) error {
	return errors.Join(
		os.WriteFile(filepath.Join(r.dir, name+".stdout"), result.Stdout, 0o644),
		os.WriteFile(filepath.Join(r.dir, name+".stderr"), result.Stderr, 0o644))
}

// rehearse runs loadgen rehearse, and returns its prediction for the command that it
// prints.
func (r *round) rehearse(ctx context.Context, c *cluster) (p prediction, err error) {
	line := fmt.Sprintf("loadgen rehearse %s --to %d --target local:%s --rate %d --max-memory %d --format json %s",
		c.URL(), firstNodes+1, rehearsedOn[r.product], r.rate, r.megabytes*megabyte/memoryDivisor, r.flags)
	var report struct {
		Command string      `json:"command"`
		Bytes   float64     `json:"moved_bytes"`
		Methods []method    `json:"methods"`
		Notices notice.List `json:"notices"`
	}
	result, err := trial.RunJSON(ctx, &report, r.shellLine(line)...)
	if err := errors.Join(err, r.store("rehearsal", result)); err != nil {
		return p, err
	}
	recommended := lists.Find(report.Methods, func(m *method) bool { return m.Recommended })
	if recommended == nil || report.Command == "" {
		return p, fmt.Errorf("the rehearsal recommends no command:\n%s", result.Stdout)
	}
	r.say("rehearsed in %s: %s", human.Seconds(result.Wall.Seconds()), report.Command)
	for _, doubt := range report.Notices.Serious().Texts() {
		r.say("%s", doubt)
	}
	return prediction{method: *recommended, command: report.Command, bytes: report.Bytes}, nil
}

// reshardWithCLI starts a cluster from snapshots, and reshards it with redis-cli.
func (r *round) reshardWithCLI(ctx context.Context, snapshots string, bigKeys []bigKey) (*resharding, error) {
	c, err := launchCluster(ctx, r.server)
	if err != nil {
		return nil, err
	}
	defer c.End()
	if err := c.load(ctx, snapshots); err != nil {
		return nil, err
	}
	words, err := trial.CLI("--cluster", "rebalance", c.Addrs[0], "--cluster-use-empty-masters")
	if err != nil {
		return nil, err
	}
	return r.reshard(ctx, c, bigKeys, "redis-cli", shell.Join(words))
}

// resharding holds what was measured of a real resharding.
type resharding struct {
	moved
	took     time.Duration
	prelude  time.Duration // the part of took before the first keys arrived
	pause    time.Duration // the longest of any node
	pauseKey string        // the big key that caused the pause; "" if none did
}

// String says what has moved, and when.
func (m *resharding) String() string {
	return fmt.Sprintf("moved %s with %s and %s (big keys: %s) in %s (the first keys after %s)",
		human.Counted(m.slots, "slot"), human.Counted(m.keys, "key"), human.Bytes(m.bytes), cmp.Or(strings.Join(m.bigKeys, ", "), "none"),
		human.Seconds(m.took.Seconds()), human.Seconds(m.prelude.Seconds()))
}

// reshard adds a node, runs a shell line under load, and measures what it does. It
// returns an error if the cluster has lost anything.
func (r *round) reshard(ctx context.Context, c *cluster, bigKeys []bigKey, name, line string) (*resharding, error) {
	if err := c.addNode(ctx); err != nil {
		return nil, err
	}
	l, err := ledger.StartLoad(ctx, c.Addrs, ledger.NewCounters("load:", 1000), r.rate)
	if err != nil {
		return nil, err
	}
	defer l.Stop()
	before, err := c.takeInventory(bigKeys)
	if err != nil {
		return nil, err
	}
	c.AskAll("SLOWLOG", "RESET")
	probes := startProbes(ctx, c.Addrs)
	began := time.Now()
	result, err := trial.Run(ctx, r.shellLine(line)...)
	if err := errors.Join(err, probes.Stop(), l.Stop(), r.store(name, result)); err != nil {
		return nil, err
	}
	longest := probes.longestPause()
	m := &resharding{took: result.Wall, prelude: probes.firstArrival(began.Add(result.Wall)).Sub(began), pause: longest.length}
	m.pauseKey = causeOf(longest, c.slowCommands(), bigKeys)
	if err := trial.Await(ctx, agreeLimit, c.Whole); err != nil {
		return nil, err
	}
	after, err := c.takeInventory(bigKeys)
	if err != nil {
		return nil, err
	}
	if l.Failed.Load() > 0 {
		return nil, fmt.Errorf("the load: %v", l)
	}
	if err := errors.Join(before.compare(after), l.Check(ctx), c.Err()); err != nil {
		return nil, fmt.Errorf("after %s: %w", line, err)
	}
	if m.moved, err = measureMoved(ctx, before, after); err != nil {
		return nil, err
	}
	if !slices.Contains(after.owners, c.Addrs[firstNodes]) {
		return nil, fmt.Errorf("%s has given the new node no slot:\n%s%s", line, result.Stdout, result.Stderr)
	}
	r.say("%s %s, and lost nothing", name, m)
	return m, nil
}
