package pairs

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
)

// server is a launched server.
type server struct {
	*trial.Instance
	id        string     // in a cluster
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
	if r.has(eviction) {
		args += " --maxmemory-policy volatile-lru --maxmemory " + strconv.Itoa(cacheBytes)
	}
	return strings.Fields(args)
}

func (r *round) startServers(ctx context.Context) error {
	start := func() (*server, error) {
		s, err := trial.Serve(ctx, r.server, nil, r.serverArgs()...)
		if err != nil {
			return nil, err
		}
		return &server{Instance: s}, nil
	}
	for len(r.primaries) == 0 || (r.clustered() && len(r.primaries) < 2) {
		s, err := start()
		if err != nil {
			return err
		}
		r.primaries = append(r.primaries, s)
	}
	if r.has(replicas) {
		var err error
		if r.replica, err = start(); err != nil {
			return err
		}
	}
	first := r.primaries[0]
	if r.clustered() {
		if err := r.formCluster(ctx); err != nil {
			return err
		}
	}
	if r.replica == nil {
		return nil
	}
	follow := []string{"REPLICAOF", trial.Host, strconv.Itoa(first.Node.Port)}
	if r.clustered() {
		follow = []string{"CLUSTER", "REPLICATE", first.id}
	}
	return r.await(ctx, func() error { return r.replica.tell(follow...) })
}

func (r *round) formCluster(ctx context.Context) error {
	first, second := r.primaries[0], r.primaries[1]
	own := slotOf(tagSecond)
	err := errors.Join(
		first.tell("CLUSTER", "ADDSLOTSRANGE", "0", strconv.Itoa(own-1), strconv.Itoa(own+1), strconv.Itoa(int(slot.DefaultCount)-1)),
		second.tell("CLUSTER", "ADDSLOTS", strconv.Itoa(own)))
	for i, s := range r.servers() {
		id, errID := trial.Ask(s.Addr, "CLUSTER", "MYID")
		s.id = id.Text
		err = errors.Join(err, errID, s.tell("CLUSTER", "SET-CONFIG-EPOCH", strconv.Itoa(i+1)))
	}
	for _, s := range r.servers()[1:] {
		err = errors.Join(err, s.tell("CLUSTER", "MEET", trial.Host, strconv.Itoa(first.Node.Port)))
	}
	if err != nil {
		return err
	}
	return r.await(ctx, r.whole)
}

// whole returns nil if the primaries serve, and agree on the owner of each slot.
func (r *round) whole() error { return trial.Whole([]string{r.primaries[0].Addr, r.primaries[1].Addr}) }

func (r *round) servers() []*server {
	all := append([]*server{}, r.primaries...)
	if r.replica != nil {
		all = append(all, r.replica)
	}
	return all
}

func (r *round) stopServers() {
	for _, s := range r.servers() {
		_ = s.Signal(context.Background(), syscall.SIGKILL) // the server may have ended
		s.Close()
	}
}

// explainEnded returns the last output of the servers that have ended.
func (r *round) explainEnded() (err error) {
	for _, s := range r.servers() {
		if s.ended() {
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
		if !s.ended() {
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
	return r.await(ctx, func() error { return s.tell("DBSIZE") })
}

// restartOrderly restarts a server when its append-only file is complete.
func (r *round) restartOrderly(ctx context.Context, s *server) error {
	if err := r.await(ctx, func() error { return s.shows("aof_last_write_status:ok") }); err != nil {
		return err
	}
	return r.restart(ctx, s, syscall.SIGTERM)
}

// awaitReplica waits until the replica has the same data as its primary.
func (r *round) awaitReplica(ctx context.Context) error {
	return r.await(ctx, func() error {
		want, errPrimary := trial.Ask(r.primaries[0].Addr, "DEBUG", "DIGEST")
		got, errReplica := trial.Ask(r.replica.Addr, "DEBUG", "DIGEST")
		if err := errors.Join(errPrimary, errReplica); err != nil || got.Text == want.Text {
			return err
		}
		return errors.New("the replica's data differ from the primary's")
	})
}

func (s *server) ended() bool {
	select {
	case <-s.Ended():
		return true
	default:
		return false
	}
}

// tell sends a command on a new connection.
func (s *server) tell(args ...string) error {
	_, err := trial.Ask(s.Addr, args...)
	return err
}

// shows returns nil if INFO has a line.
func (s *server) shows(line string) error {
	info, err := trial.Ask(s.Addr, "INFO")
	if err == nil && !strings.Contains(info.Text, line) {
		return fmt.Errorf("INFO does not show %s", line)
	}
	return err
}
