package trial

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// formLimit is the longest wait for nodes to agree, on a busy machine.
const formLimit = 2 * time.Minute

// Servers are instances that belong together. Form makes them a cluster that Launch
// cannot make: one of several products, or with given slots.
type Servers []*Instance

// Start works like Serve, and adds the server to the others.
func (all *Servers) Start(ctx context.Context, command []string, args ...string) (*Instance, error) {
	s, err := Serve(ctx, command, nil, args...)
	if err == nil {
		*all = append(*all, s)
	}
	return s, err
}

// Close stops and removes all servers, the last one first.
func (all *Servers) Close() {
	for _, s := range slices.Backward(*all) {
		s.Close()
	}
	*all = nil
}

// Addrs returns the addresses of the servers.
func (all *Servers) Addrs() []string {
	return lists.Map(*all, func(s *Instance) string { return s.Addr })
}

// Form joins new servers in cluster mode, and sets their Node.ID. Each of the first
// servers gets one list of slots, such as "0-99,200". The others become replicas of
// the first one. Form returns when the cluster is whole and the replicas are linked.
func (all *Servers) Form(ctx context.Context, slots ...string) error {
	for i, s := range *all {
		id, err := Ask(s.Addr, "CLUSTER", "MYID")
		s.Node.ID = id.Text
		if err == nil && i < len(slots) {
			err = s.claim(slots[i], i+1)
		}
		if err != nil {
			return err
		}
	}
	if err := Await(ctx, formLimit, all.meet); err != nil {
		return err
	}
	for _, s := range (*all)[len(slots):] {
		if err := s.Tell("CLUSTER", "REPLICATE", (*all)[0].Node.ID); err != nil {
			return err
		}
		if err := Await(ctx, formLimit, func() error { return s.Shows("master_link_status:up") }); err != nil {
			return err
		}
	}
	return Await(ctx, formLimit, func() error { return Whole(all.Addrs()) })
}

// claim gives a new node its slots and its epoch.
func (s *Instance) claim(slots string, epoch int) error {
	ranges, err := slot.ParseRanges(strings.ReplaceAll(slots, " ", ","), slot.DefaultCount)
	if err != nil {
		return err
	}
	add := []string{"CLUSTER", "ADDSLOTSRANGE"}
	for _, r := range ranges {
		add = append(add, strconv.Itoa(int(r.First)), strconv.Itoa(int(r.Last)))
	}
	return errors.Join(s.Tell("CLUSTER", "SET-CONFIG-EPOCH", strconv.Itoa(epoch)), s.Tell(add...))
}

// meet returns nil if all nodes know each other. Otherwise it sends MEET again, since
// a handshake that times out is never repeated.
func (all *Servers) meet() (missing error) {
	for _, s := range *all {
		known, err := Ask(s.Addr, "CLUSTER", "NODES")
		if err != nil {
			return err
		}
		for _, other := range *all {
			if !strings.Contains(known.Text, other.Node.ID) {
				err := s.Tell("CLUSTER", "MEET", Host, strconv.Itoa(other.Node.Port))
				missing = cmp.Or(err, fmt.Errorf("%s does not know %s", s.Addr, other.Addr))
			}
		}
	}
	return missing
}
