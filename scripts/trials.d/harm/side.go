package harm

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"slotbench/scripts/trials.d/trial"
	"slotbench/targets/redis"
)

const nodeTimeout = 5 * time.Second

// side is the cluster of a round, or the target of its copy.
type side struct {
	*trial.System
	name  string
	front *front            // nil if the programs connect directly
	older map[string]string // by address: a folder with earlier files of the server

	hasFunctions bool // the servers support FUNCTION LOAD
}

// launchSide starts a cluster whose nodes write append-only files.
func (r *round) launchSide(ctx context.Context, name string, primaries int) (*side, error) {
	args := []string{"--appendonly", "yes", "--cluster-node-timeout", fmt.Sprint(nodeTimeout.Milliseconds())}
	if r.condition == database {
		args = append(args, "--cluster-databases", "2")
	}
	system, err := trial.Launch(ctx, trial.Server(r.product), redis.LaunchOptions{Nodes: primaries, Replicas: r.replicas, Args: args})
	if err != nil {
		return nil, err
	}
	s := &side{System: system, name: name, hasFunctions: r.product != trial.Reference}
	if !r.has(fronted) && r.condition != forbid && r.condition != hide && r.condition != misrouted {
		return s, nil
	}
	note := func(format string, args ...any) { r.note("the "+name+": "+format, args...) }
	if s.front, err = newFront(system.Addrs, note); err != nil {
		system.End()
		return nil, err
	}
	return s, nil
}

// end stops the servers and their front.
func (s *side) end() {
	if s.front != nil {
		s.front.close()
	}
	s.End()
}

// url returns the URL at which the programs reach the side.
func (s *side) url() string { return "redis://" + s.addr() }

// addr returns the address in that URL.
func (s *side) addr() string {
	if s.front == nil {
		return s.Addrs[0]
	}
	return s.front.addr(s.Addrs[0])
}

// mapFlags returns the flags that make a program connect through the front.
func (s *side) mapFlags() (flags []string) {
	if s.front == nil {
		return nil
	}
	for _, addr := range s.Addrs {
		flags = append(flags, "--map", addr+"="+s.front.addr(addr))
	}
	return flags
}

// anyPrimary chooses a primary that owns slots, and returns its number and
// address.
func (s *side) anyPrimary(ctx context.Context, random *rand.Rand) (number int, addr string, err error) {
	now, err := s.Topology(ctx)
	if err != nil {
		return 0, "", err
	}
	var owners []int
	for i := range now.Nodes {
		if now.Slots(i) > 0 {
			owners = append(owners, i)
		}
	}
	if len(owners) == 0 {
		return 0, "", errors.New("no node has slots")
	}
	number = pick(random, owners)
	return number, now.Nodes[number].Addr(), nil
}
