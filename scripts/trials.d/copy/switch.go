package copy

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"time"

	"slotbench/internal/app/keycopy"
	"slotbench/internal/redis/resp"
	"slotbench/internal/text/human"
	"slotbench/scripts/trials.d/trial"
	"slotbench/targets/redis"
)

// The load under which a switch is measured.
const (
	switchRounds = 5
	switchRate   = 1000 // writes a second
	switchKeys   = 5000 // keys that these writes create, change and delete
)

// measureSwitch runs loadgen copy --switch several times from a server to a
// cluster with replicas, and prints for how long the source held its writes
// before the all-clear.
func (o *copyOptions) measureSwitch(ctx context.Context, p [2]string) error {
	size, err := parseBytes(o.size)
	if err != nil {
		return err
	}
	source, err := o.launch(ctx, p[0], 1)
	if err != nil {
		return err
	}
	defer source.End()
	target, err := trial.Launch(ctx, trial.Server(p[1]),
		redis.LaunchOptions{Nodes: 3, Replicas: 1, Args: []string{"--repl-diskless-sync-delay", "0"}})
	if err != nil {
		return err
	}
	defer target.End()
	keys, err := fillMixed(source, size, o.seed)
	if err != nil {
		return err
	}
	fmt.Printf("%s to %s with replicas, %s keys, %d writes a second\n", p[0], p[1], human.Count(keys), switchRate)
	table := trial.LiveTable("to the all-clear\tas a client saw it\tkeys in the pause\ttries")
	for range switchRounds {
		s, seen, err := o.switchOnce(ctx, source, target)
		if err != nil {
			return err
		}
		table.Row("%s\t%s\t%d\t%d", human.Seconds(s.Held.Seconds()), human.Seconds(seen.Seconds()), s.Rest, s.Tries)
	}
	return errors.Join(source.Err(), target.Err())
}

// switchOnce copies and switches while a client writes, and checks that the target
// has its last acknowledged write. seen is the time from the write that the source
// holds to the exit of loadgen.
func (o *copyOptions) switchOnce(ctx context.Context, source, target *trial.System) (_ *keycopy.Switched, seen time.Duration, err error) {
	for _, addr := range target.Addrs {
		_, _ = trial.Ask(addr, "FLUSHALL") // the replicas refuse it
	}
	log := filepath.Join(trial.Folder(), "switch.jsonl")
	defer os.Remove(log)
	w := new(pacedWriter)
	writers := trial.Go(ctx, 1, func(ctx context.Context, _ int) error { return w.run(ctx, source.Addrs[0]) })
	defer func() {
		source.AskAll("CLIENT", "UNPAUSE")
		err = errors.Join(err, writers.Stop())
	}()
	s := new(keycopy.Summary)
	_, err = trial.RunJSON(ctx, s, trial.Program("loadgen"), "copy", source.URL(), target.URL(), "--quiet", "--switch", "--format", "json", "--log", log)
	if err != nil {
		return nil, 0, err
	}
	seen = time.Since(time.Unix(0, w.sentNanos.Load()))
	has := target.Ask("GET", "acknowledged").Text
	if want := source.Ask("GET", "acknowledged").Text; has != want {
		return nil, 0, fmt.Errorf("after the switch, the target has write %s, and the source write %s", has, want)
	}
	return s.Switched, seen, nil
}

// pacedWriter sends switchRate writes a second over one connection.
type pacedWriter struct {
	sentNanos atomic.Int64 // Unix time of the last write
}

func (w *pacedWriter) run(ctx context.Context, addr string) error {
	c, err := resp.Dial(addr)
	if err != nil {
		return err
	}
	defer c.Close()
	begun := time.Now()
	for n := 0; ctx.Err() == nil && c.Err == nil; n++ {
		time.Sleep(time.Until(begun.Add(time.Duration(n) * time.Second / switchRate)))
		key := "written:" + strconv.Itoa(n/4%switchKeys)
		commands := [][]string{
			{"SET", key, strconv.Itoa(n)},
			{"SET", "session:" + key, strconv.Itoa(n), "EX", "2"},
			{"DEL", "written:" + strconv.Itoa((n/4+switchKeys/2)%switchKeys)},
			{"INCR", "acknowledged"},
		}
		w.sentNanos.Store(time.Now().UnixNano())
		c.Send(commands[n%len(commands)])
	}
	return c.Err
}
