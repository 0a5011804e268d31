package scale

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"slotbench/results"
	"slotbench/scripts/trials.d/trial"
)

// orders only adds keys, so that DBSIZE counts the writes that a replica lacks.
const orders = `name: orders
keys: %d
value_size: "32"
families: [{name: order, key: "order:%%d"}]
operations: [{command: SET, insert: true}]
`

const (
	preloadLimit = 10 * time.Minute
	behindKeys   = 500 // by which the replica falls behind, at least
	deletedKeys  = 100 // mostly of the preload, whose writes loadgen does not store
)

// failover lets the lagging replica of a single shard take over during a run.
func failover(ctx context.Context, s sizes, try func(measurement)) error {
	keys := int64(s.keys / 2)
	workload := filepath.Join(trial.Folder(), "orders.yaml")
	if err := os.WriteFile(workload, fmt.Appendf(nil, orders, keys), 0o644); err != nil {
		return err
	}
	try(func(programs string) (string, bool, error) {
		var all trial.Servers
		defer all.Close()
		for range 2 {
			if _, err := all.Start(ctx, trial.Server("redis7"), "--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0"); err != nil {
				return "", false, err
			}
		}
		if err := all.Form(ctx, "0-16383"); err != nil {
			return "", false, err
		}
		out, err := os.MkdirTemp(trial.Folder(), "failover-")
		if err != nil {
			return "", false, err
		}
		run, err := trial.Start(ctx, filepath.Join(programs, "loadgen"), "redis://"+all[0].Addr, "-w", workload,
			"--rate", "900", "-c", "4", "--warmup", "0s", "--duration", "10s", "--keep", "--files=false", "--out", out)
		if err != nil {
			return "", false, err
		}
		defer run.Kill()
		gone, err := loseWrites(ctx, run, all[0], all[1], keys)
		if err != nil {
			return "", false, err
		}
		run.Code() // the record says how it ended
		return judgeLosses(out, gone)
	})
	return nil
}

// loseWrites fails over once the preload has ended, and returns how many keys are gone.
func loseWrites(ctx context.Context, run *trial.Command, primary, replica *trial.Instance, preloaded int64) (gone int64, err error) {
	ask := func(server *trial.Instance, args ...string) int64 {
		reply, failed := trial.Ask(server.Addr, args...)
		err = errors.Join(err, failed)
		number, _ := strconv.ParseInt(reply.Text, 10, 64) // 0 for OK
		return number
	}
	await := func(server *trial.Instance, keys int64) {
		late := run.Await(ctx, preloadLimit, func() error {
			if held := ask(server, "DBSIZE"); held < keys && err == nil {
				return fmt.Errorf("%s has %d of %d keys", server.Addr, held, keys)
			}
			return nil
		})
		err = errors.Join(err, late)
	}
	await(replica, preloaded+behindKeys)
	ask(replica, "CONFIG", "SET", "masteruser", "nobody", "masterauth", "none")
	ask(replica, "CLIENT", "KILL", "TYPE", "master")
	kept := ask(replica, "DBSIZE")
	await(primary, kept+behindKeys)
	ask(primary, "CLIENT", "PAUSE", "60000", "WRITE")
	gone = ask(primary, "DBSIZE") - kept
	_ = primary.Tell("SHUTDOWN", "NOSAVE", "NOW") // it has no reply
	ask(replica, "CLUSTER", "FAILOVER", "TAKEOVER")
	for range deletedKeys {
		key, failed := trial.Ask(replica.Addr, "RANDOMKEY")
		if failed != nil {
			return 0, errors.Join(err, failed)
		}
		gone += ask(replica, "DEL", key.Text)
	}
	return gone, err
}

// judgeLosses compares a run's count with the truth. A wrong one fails on any machine.
func judgeLosses(folder string, gone int64) (found string, met bool, err error) {
	rec, err := results.ReadRun(folder)
	if err != nil {
		return "", false, err
	}
	found = fmt.Sprintf("no count, %d gone", gone)
	for _, e := range rec.Events {
		if o := e.Outage; o != nil && o.LostWrites != nil {
			found = fmt.Sprintf("%d lost, %d gone", *o.LostWrites, gone)
			met = *o.LostWrites == gone && !o.LostWritesAtLeast
		}
	}
	if !met {
		err = errors.New(found)
	}
	return found, met, err
}
