package pairs

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"slotbench/internal/base/host"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/scripts/trials.d/trial"
)

// server is a launched server.
type server struct {
	*trial.Instance
	disturbed sync.Mutex // held while the process is stopped or being restarted
}

// In a cluster, the first primary begins with all slots except that of tagSecond.
// Only the slot of tagMoving ever moves.
const (
	tagMoving = "{moving}"
	tagFirst  = "{first}"
	tagSecond = "{second}"
)

func slotOf(tag string) int { return int(slot.DefaultCount.Of([]byte(tag))) }

// serverArgs returns the options of all servers of the round.
func (r *round) serverArgs() []string {
	args := fmt.Sprintf("--io-threads %d --io-threads-always-active yes --repl-diskless-sync-delay 0 --busy-reply-threshold %d",
		r.loops, r.stall.Milliseconds())
	if r.clustered() {
		args += " --cluster-enabled yes --cluster-node-timeout 60000 --cluster-replica-no-failover yes"
	}
	if r.persists() {
		args += " --appendonly yes"
	}
	if r.has(kills) {
		args += " --appendfsync always"
	}
	if r.resumes() {
		args += " --repl-backlog-size 256mb"
	}
	if r.has(eviction) {
		args += " --maxmemory-policy volatile-lru --maxmemory " + strconv.Itoa(cacheBytes)
	}
	return strings.Fields(args)
}

func (r *round) startServers(ctx context.Context) error {
	primaries := 1
	if r.clustered() {
		primaries = 2
	}
	for len(r.primaries) < primaries || (r.has(replicas) && r.replica == nil) {
		s, err := r.servers.Start(ctx, r.server, r.serverArgs()...)
		switch {
		case err != nil:
			return err
		case len(r.primaries) < primaries:
			r.primaries = append(r.primaries, &server{Instance: s})
		default:
			r.replica = &server{Instance: s}
		}
	}
	switch own := slotOf(tagSecond); {
	case r.clustered():
		return r.servers.Form(ctx, fmt.Sprintf("0-%d,%d-%d", own-1, own+1, slot.DefaultCount-1), strconv.Itoa(own))
	case r.replica != nil:
		return r.replica.Tell("REPLICAOF", trial.Host, strconv.Itoa(r.primaries[0].Node.Port))
	}
	return nil
}

// whole returns nil if the primaries serve, and agree on the owner of each slot.
func (r *round) whole() error { return trial.Whole([]string{r.primaries[0].Addr, r.primaries[1].Addr}) }

func (r *round) stopServers() {
	for _, s := range r.servers {
		_ = s.Signal(context.Background(), syscall.SIGKILL) // the server may have ended
		s.Close()
	}
}

// explainEnded returns the last output of the servers that have ended.
func (r *round) explainEnded() (err error) {
	for _, s := range r.servers {
		if s.HasEnded() {
			err = errors.Join(err, errors.New(s.Explain()))
		}
	}
	return err
}

// await waits until check returns nil. A longer wait than r.stall is a fault.
func (r *round) await(ctx context.Context, check func() error) error {
	if err := trial.Await(ctx, r.stall, check); err != nil {
		return fmt.Errorf("stalled %v", err) // not wrapped, since a refusal that lasts is a fault
	}
	return nil
}

// restart ends a server with a signal, and starts it again. The caller must hold
// s.disturbed if events are running.
func (r *round) restart(ctx context.Context, s *server, signal syscall.Signal) error {
	_ = s.Signal(ctx, signal) // the server may have ended because its disk is full
	err := r.await(ctx, func() error {
		if !s.HasEnded() {
			return errors.New("the server has not ended")
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := s.Restart(ctx); err != nil {
		return err
	}
	return r.await(ctx, func() error { return s.Tell("DBSIZE") })
}

// restartOrderly restarts a server when its append-only file is complete.
func (r *round) restartOrderly(ctx context.Context, s *server) error {
	if err := r.await(ctx, func() error { return s.Shows("aof_last_write_status:ok") }); err != nil {
		return err
	}
	return r.restart(ctx, s, syscall.SIGTERM)
}

// awaitReplica waits until the replica has the same data as its primary. If it could resume
// after each cut, it must have done so.
func (r *round) awaitReplica(ctx context.Context) error {
	err := r.await(ctx, func() error {
		want, errPrimary := trial.Ask(r.primaries[0].Addr, "DEBUG", "DIGEST")
		got, errReplica := trial.Ask(r.replica.Addr, "DEBUG", "DIGEST")
		if err := errors.Join(errPrimary, errReplica); err != nil || got.Text == want.Text {
			return err
		}
		return errors.New("the replica's data differ from the primary's")
	})
	if err != nil || !r.resumes() {
		return err
	}
	return r.primaries[0].Shows("sync_full:1\r\n")
}

// The check for growing memory.
const (
	flatFrom     = 10 * time.Minute // in a shorter round, the servers' heaps are still growing
	growingShare = 0.4              // of a round, in which collections may still grow
	flatFactor   = 1.1
)

// watchMemory returns a function for the end of the load, which returns an error if the
// memory of the primaries has grown after growingShare of the round.
func (r *round) watchMemory() (check func() error) {
	if r.round < flatFrom || r.persists() || r.has(replicas) { // a backlog fills for long
		return func() error { return nil }
	}
	resident := func() int64 {
		return lists.SumOf(r.primaries, func(s *server) int64 { return host.Local().ResidentBytes(s.PID()) })
	}
	readings := make(chan int64, 1)
	time.AfterFunc(time.Duration(growingShare*float64(r.round)), func() { readings <- resident() })
	return func() error {
		early, late := <-readings, resident()
		if early <= 0 || float64(late) > flatFactor*float64(early) {
			return fmt.Errorf("resident memory is not flat: %s, and %s at the end", human.Bytes(early), human.Bytes(late))
		}
		return nil
	}
}
