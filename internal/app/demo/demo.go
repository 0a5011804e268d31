// Package demo turns an empty cluster into a practice cluster: it writes the keys
// of the workload in demo.yaml, and sends that workload at a low rate. It measures
// nothing and takes no lock, so that analyze and loadgen can work on the cluster
// as on one in production.
package demo

import (
	"context"
	_ "embed"
	"errors"
	"fmt"

	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/app/engine/streamspec"
	"slotbench/internal/base/background"
	"slotbench/internal/load/request"
	"slotbench/results/assess"
	"slotbench/targets"
	"slotbench/targets/wire"
	"slotbench/workloads"
)

//go:embed demo.yaml
var workloadFile []byte

// OpsPerSec is the rate of the traffic. A few seconds of it show the hot key
// beyond doubt, and it leaves a laptop idle.
const OpsPerSec = 1000

const (
	seed         = 1
	clients      = 4
	fillPipeline = 32
)

// Keyspace describes what a practice cluster holds.
type Keyspace struct {
	Keys     int64     `json:"keys"`
	Problems []Problem `json:"problems"`
}

// Problem is something that was planted for analyze to find.
type Problem struct {
	Kind string `json:"kind"`
	Name string `json:"name"` // a key, a hash tag, a key pattern or a command
	Size string `json:"size"`
}

// problems describes the last four families of demo.yaml, and stall.go. A test of
// analyze holds it against the cluster.
var problems = []Problem{
	{"hot key", "config:flags", "25 % of the requests"},
	{"big key", "leaderboard:global", "a sorted set of 25,000 members"},
	{"heavy hash tag", "{acme}", "3,000 keys in one slot"},
	{"no TTL", "cache:page:*", "3,000 cache entries that never expire"},
	{"slow command", "DEBUG SLEEP", "stalls one node, only while it gets PINGs"},
}

// Run fills an empty cluster, calls ready, and sends traffic until ctx ends. The
// end of ctx is no error.
func Run(ctx context.Context, cluster targets.Cluster, ready func(Keyspace) error) (err error) {
	workload, err := compile()
	if err != nil {
		return err
	}
	topology, err := cluster.Topology(ctx)
	if err != nil {
		return err
	}
	driver, err := wire.New(cluster.Access(), topology, wire.Options{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, driver.Close()) }()
	s := sender{driver: driver, maker: streamspec.NewMaker(workload, 0, 0)}
	if cluster.Access().Cluster {
		s.slots = int(topology.Count())
	}

	filled, err := s.send(ctx, streamspec.Spec{Preload: true, Streams: clients}, fillPipeline)
	if err != nil || ctx.Err() != nil {
		return err
	}
	if writes, failed := filled.Sums(); failed > 0 {
		return fmt.Errorf("fill the practice cluster: %d of %d writes failed (%s)", failed, writes, assess.ErrorKinds(filled.ErrorKinds()))
	}
	if err := ready(Keyspace{Keys: workload.Keys(), Problems: problems}); err != nil {
		return err
	}
	stopStalls := background.Go(ctx, func(ctx context.Context) { stallWhilePinged(ctx, cluster.Access()) })
	defer stopStalls()
	// Failed requests do not end the traffic: the user may break the cluster on purpose.
	_, err = s.send(ctx, streamspec.Spec{Streams: clients, Measured: clients, Rate: OpsPerSec, Arrival: workloads.Poisson}, 1)
	return err
}

func compile() (*workloads.Workload, error) {
	spec, err := workloads.Parse("demo.yaml", workloadFile)
	if err != nil {
		return nil, err
	}
	return spec.Compile(workloads.Options{Seed: seed, Streams: clients})
}

// sender sends loads of one workload to one cluster.
type sender struct {
	driver request.Driver
	maker  *streamspec.Maker
	slots  int // 0 for a standalone server
}

// send sends the streams of a recipe until they or ctx end, and counts the requests.
func (s sender) send(ctx context.Context, recipe streamspec.Spec, pipeline int) (*sinks.Counter, error) {
	streams, err := s.maker.Streams(&recipe, 0, 1)
	if err != nil {
		return nil, err
	}
	count := sinks.NewCounter(s.driver.Workers())
	tally, err := s.driver.Run(ctx, request.Load{Streams: streams, Connections: clients, Pipeline: pipeline, Slots: s.slots, Sink: count})
	if err == nil && tally.TargetGone && ctx.Err() == nil {
		err = fmt.Errorf("the practice cluster is gone: %s", tally.Aborted)
	}
	return count, err
}
