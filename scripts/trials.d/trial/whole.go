package trial

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/redis/slot"
)

// ErrOpenSlots is among the reasons why a cluster is not whole. Unlike the
// others, it does not pass by itself.
var ErrOpenSlots = errors.New("open slots")

// Whole returns nil if the cluster is whole: every node serves requests, all
// nodes agree on the owner of each slot, and no slot is open.
func (s *System) Whole() error { return Whole(s.Addrs) }

// Whole works like System.Whole, for the servers at the given addresses.
func Whole(addrs []string) error {
	var first []string
	for _, addr := range addrs {
		info, err := Ask(addr, "CLUSTER", "INFO")
		if err != nil {
			return err
		}
		if !strings.Contains(info.Text, "cluster_state:ok") {
			return fmt.Errorf("%s does not serve", addr)
		}
		owners, err := Owners(addr)
		if err != nil {
			return err
		}
		if first == nil {
			first = owners
		}
		for at, owner := range owners {
			if owner != first[at] {
				return fmt.Errorf("%s and %s do not agree on who owns slot %d", addrs[0], addr, at)
			}
		}
	}
	return nil
}

// Owners returns the id of each slot's owner according to one server. It
// returns an error if a slot is open or has no owner.
func Owners(addr string) ([]string, error) {
	view, err := View(addr)
	if err != nil {
		return nil, err
	}
	for s := range view.Open {
		return nil, fmt.Errorf("%s has %d %w, such as %d", addr, len(view.Open), ErrOpenSlots, s)
	}
	owners := make([]string, slot.DefaultCount)
	for _, p := range view.Primaries {
		for s := range slot.In(p.Owned) {
			owners[s] = p.ID
		}
	}
	if s := slices.Index(owners, ""); s >= 0 {
		return nil, fmt.Errorf("%s does not know the owner of slot %d", addr, s)
	}
	return owners, nil
}

// Key is a key that a primary holds.
type Key struct {
	Name   string
	Holder string // address of the primary
	Stray  bool   // another server owns its slot
}

// Keys returns the keys of all primaries in the cluster that addr belongs to.
func Keys(addr string) (all []Key, err error) {
	view, err := View(addr)
	if err != nil {
		return nil, err
	}
	for _, p := range view.Primaries {
		keys, err := Ask(p.Addr(), "KEYS", "*")
		if err != nil {
			return nil, err
		}
		for _, key := range keys.Elems {
			all = append(all, Key{key.Text, p.Addr(), view.Owner(slot.Of([]byte(key.Text))) != p.ID})
		}
	}
	return all, nil
}
