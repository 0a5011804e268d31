package harm

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"slotbench/internal/base/await"
	"slotbench/scripts/trials.d/trial"
	"slotbench/scripts/trials.d/trial/ledger"
)

// maxRate limits the speed of the programs, so that the second action happens
// while they work.
const maxRate = "4mb"

// copyLine returns the command line of a copy from the cluster to the target.
func (r *round) copyLine(flags ...string) []string {
	line := []string{trial.Program("loadgen"), "copy", r.cluster.url(), r.target.url(), "--quiet", "--log", r.path("copy.jsonl"), "--delete"}
	return slices.Concat(line, flags, r.cluster.mapFlags(), r.target.mapFlags())
}

func (r *round) startCopy(ctx context.Context, line, again []string, check func(context.Context, ledger.Mark) error) error {
	return r.start(ctx, command{again: again, log: r.path("copy.jsonl"), word: `"event":"write"`, check: check}, line...)
}

// copy starts a copy of the cluster. It promises nothing about the counters,
// since they change while it runs.
func (r *round) copy(ctx context.Context) error {
	line := r.copyLine("--max-rate", maxRate, "--without", "databases")
	return r.startCopy(ctx, line, line, func(ctx context.Context, _ ledger.Mark) error { return r.checkTarget(ctx, nil) })
}

// copyAndSwitch starts a copy that promises every acknowledged write.
func (r *round) copyAndSwitch(ctx context.Context) error {
	line := r.copyLine("--max-rate", maxRate, "--switch", "--max-pause", "4s")
	if r.condition != database {
		return r.startCopy(ctx, line, line, r.checkTarget)
	}
	again := slices.Concat(line, []string{"--without", "databases"})
	return r.startCopy(ctx, line, again, func(context.Context, ledger.Mark) error { return errors.New("the target lacks database 1") })
}

// endLastingPause lets the cluster accept writes again if a copy has switched, since the round goes on using it.
func (r *round) endLastingPause() {
	log, _ := os.ReadFile(r.path("copy.jsonl")) // a copy without a log has not switched
	if !strings.Contains(string(log), `"event":"switched"`) {
		return
	}
	for _, addr := range r.cluster.Addrs {
		_, _ = trial.Ask(addr, "CLIENT", "UNPAUSE") // a node that is down has no pause
	}
}

// copyOnceMore repeats the copy when nothing changes any more. It must bring the
// target up to date. If the cluster has lost keys, it may refuse instead. After
// the all-clear of --switch, the target belongs to the clients.
func (r *round) copyOnceMore(ctx context.Context) error {
	if slices.ContainsFunc(r.commands, func(c *command) bool { return c.Code() == 0 && strings.Contains(c.String(), " --switch ") }) {
		return nil
	}
	if err := r.startCopy(ctx, r.copyLine("--without", "databases"), nil, r.checkTarget); err != nil {
		return err
	}
	if err := r.last().await(ctx); err != nil {
		return err
	}
	if code := r.last().Code(); code != 0 && !r.clusterLoses() {
		return fmt.Errorf("the last copy ended with exit code %d, although both sides are healthy", code)
	}
	return r.last().checkSuccess(ctx)
}

// balance starts analyze balance, which evens out the memory of the nodes.
func (r *round) balance(ctx context.Context) error { return r.startBalance(ctx) }

// gather starts analyze balance so that two nodes send small slots to the third at the same
// time, key by key.
func (r *round) gather(ctx context.Context) error {
	return r.startBalance(ctx, "--strategy", "key-by-key", "--by", "keys", "--weights", "1,1,4")
}

func (r *round) startBalance(ctx context.Context, flags ...string) error {
	log := r.path("balance.jsonl")
	line := []string{trial.Program("analyze"), "balance", r.cluster.url(), "--apply", "--max-rate", maxRate, "--log", log}
	line = slices.Concat(line, flags, r.cluster.mapFlags())
	return r.start(ctx, command{again: line, log: log, word: `"event":"move"`}, line...)
}

// startRun starts a short loadgen run. The cluster holds other keys, so --rate alone
// would also slow the preload and the clean-up.
func (r *round) startRun(ctx context.Context, word string, flags ...string) error {
	line := []string{
		"run", "--target", r.cluster.url(), "--rate", "200", "--preload-rate", "0", "--connections", "4",
		"--warmup", "0s", "--duration", "4s",
	}
	return r.startLoad(ctx, word, append(line, flags...))
}

// startLoad starts a command of loadgen that sends a load. It has begun to change the
// cluster when owed.json contains word. word is "" if the command keeps its keys, and so
// writes no such file.
func (r *round) startLoad(ctx context.Context, word string, args []string) error {
	out := r.path("run-" + strconv.Itoa(len(r.commands)))
	run := command{log: filepath.Join(out, "owed.json"), word: word, deletesLog: true}
	line := slices.Concat([]string{trial.Program("loadgen")}, args, []string{"--out", out, "--files=false", "--quiet"}, r.cluster.mapFlags())
	return r.start(ctx, run, line...)
}

// migrate starts a loadgen run that moves slots to other nodes, and moves them
// back when it ends.
func (r *round) migrate(ctx context.Context) error {
	slots := strconv.Itoa(100 + r.random.IntN(900))
	return r.startRun(ctx, `"slots"`, "--allow-data", "--keys", "500", "--event", "at=20% migrate slots="+slots)
}

// crowd makes a cache of the cluster, and starts a run whose keys would evict
// the cluster's own.
func (r *round) crowd(ctx context.Context) error {
	if err := r.makeCache(); err != nil {
		return err
	}
	allowed := strconv.FormatBool(r.random.IntN(2) == 0)
	return r.startRun(ctx, "{", "--allow-data="+allowed, "--keys", "12000", "--value-size", "4000")
}

// makeCache lets the nodes evict keys once they have grown by a few megabytes.
func (r *round) makeCache() error {
	const roomBytes = 8 << 20
	for _, addr := range r.cluster.Addrs {
		if err := r.limitMemory(addr, roomBytes, "allkeys-lru"); err != nil {
			return err
		}
	}
	return nil
}

// repair kills a loadgen run while its slots are on other nodes. Then it starts
// loadgen repair, which moves the slots back.
func (r *round) repair(ctx context.Context) error {
	if err := r.migrate(ctx); err != nil {
		return err
	}
	run := r.last()
	run.awaitChange(ctx)
	if err := await.Pause(ctx, r.upTo(time.Second)); err != nil {
		return err
	}
	r.signal(run, syscall.SIGKILL)
	<-run.Ended
	return r.start(ctx, command{log: run.log, deletesLog: true, again: run.again}, run.again...)
}
