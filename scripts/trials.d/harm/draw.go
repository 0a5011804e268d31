package harm

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"slotbench/internal/base/lists"
)

// trait is something that the draw or the oracle must know about an action.
type trait uint

const (
	task     trait = 1 << iota // starts a program of slotbench, so it can be the first action
	copies                     // needs a target
	moves                      // the owners of slots may differ afterwards
	fronted                    // needs the programs to connect through fronts
	sided                      // happens to the cluster or to the target of a copy
	foreign                    // redis-cli moves slots, and with them only database 0
	loses                      // a server loses keys
	evicts                     // makes a cache of the cluster, so other actions could cause evictions
	outside                    // leaves the servers alone
	promotes                   // needs replicas
	sickens                    // a server stops accepting writes, at a moment when an atomic migration would abort it
	groups                     // has several slots open at once
)

// action is a part of a round, such as a copy, a failover or a signal to a
// program.
type action struct {
	name   string
	traits trait
	do     func(*round, context.Context) error
}

func (a action) is(t trait) bool { return a.traits&t != 0 }

// The conditions that can hold from the start of a round.
const (
	forbid    = "forbid"
	hide      = "hide"
	database  = "database"
	misrouted = "misrouted"
	unsaved   = "unsaved"
)

// choice is what a round is drawn from.
type choice struct {
	actions    []action
	conditions []string
}

func everything() choice {
	all := []action{
		{"copy", task | copies, (*round).copy},
		{"switch", task | copies | fronted, (*round).copyAndSwitch},
		{"balance", task | moves, (*round).balance},
		{"gather", task | moves | groups, (*round).gather},
		{"run", task, (*round).migrate},
		{"crowd", task | evicts, (*round).crowd},
		{"grow", task | evicts, (*round).grow},
		{"command", task, (*round).command},
		{"function", task, (*round).function},
		{"keep", task, (*round).keep},
		{"reuse", task, (*round).reuse},
		{"memtier", task, (*round).memtier},
		{"benchmark", task, (*round).benchmark},
		{"repair", task, (*round).repair},
		{"reshard", moves | foreign, (*round).reshard},
		{"rebalance", moves | foreign, (*round).rebalance},
		{"failover", moves | sided | promotes, (*round).failover},
		{"kill", sided, (*round).kill},
		{"stop", sided, (*round).stop},
		{"full", sided, (*round).full},
		{"cut", sided | fronted | outside, (*round).cut},
		{"misroute", sided | fronted | outside, (*round).misroute},
		{"failsave", sided | sickens, (*round).failSave},
		{"empty", sided | loses, (*round).restartEmpty},
		{"older", sided | loses, (*round).restartOlder},
		{"flush", sided | loses, (*round).flush},
	}
	for _, s := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGKILL} {
		all = append(all, action{unix.SignalName(s), outside, func(r *round, _ context.Context) error {
			r.signal(r.last(), s)
			return nil
		}})
	}
	return choice{all, []string{forbid, hide, database, misrouted, unsaved}}
}

func (c choice) names() []string {
	return append(lists.Map(c.actions, func(a action) string { return a.name }), c.conditions...)
}

// choose returns the actions and conditions with the given names, or all if
// only is "".
func choose(only string) (choice, error) {
	c := everything()
	if only == "" {
		return c, nil
	}
	wanted := strings.Split(only, ",")
	c.actions = slices.DeleteFunc(c.actions, func(a action) bool { return !slices.Contains(wanted, a.name) })
	c.conditions = slices.DeleteFunc(c.conditions, func(name string) bool { return !slices.Contains(wanted, name) })
	if len(c.names()) != len(wanted) {
		return c, fmt.Errorf("-only %s: choose from %s", only, strings.Join(everything().names(), ", "))
	}
	if len(c.situations("")) == 0 {
		return c, fmt.Errorf("-only %s: name a task, and a fault or task that can follow it", only)
	}
	return c, nil
}

// situation is what happens in a round.
type situation struct {
	first, second action
	replicas      int    // of each primary
	onTarget      bool   // the second action happens to the target of the copy
	condition     string // "" if there is none
}

// has reports whether one of the actions has a trait.
func (s situation) has(t trait) bool { return s.first.is(t) || s.second.is(t) }

// clusterLoses reports whether the cluster loses keys by itself.
func (s situation) clusterLoses() bool { return s.second.is(loses) && !s.onTarget }

// possible reports whether the actions can happen together, and the oracle can
// tell what must be left after them.
func (s situation) possible() bool {
	switch {
	case !s.first.is(task), s.second.is(evicts):
		return false
	case s.first.is(copies) && s.second.is(copies): // they would share a log
		return false
	case s.first.is(evicts) && !s.second.is(outside):
		return false
	case s.onTarget && !(s.first.is(copies) && s.second.is(sided)):
		return false
	case s.second.is(promotes) && s.replicas == 0:
		return false
	case s.second.name == "flush" && !s.onTarget: // a copy that follows must repeat it
		return false
	case s.clusterLoses() && s.replicas > 0: // a replica loses the keys too, but at an unknown moment
		return false
	case s.second.is(sickens) && s.first.name == "balance": // no check can come between the two
		return false
	case s.condition == unsaved && !s.second.is(task|outside): // a restart would cure the server
		return false
	case s.condition == database && s.has(foreign):
		return false
	}
	return true
}

// situations returns all possible situations with a condition.
func (c choice) situations(condition string) (all []situation) {
	for _, first := range c.actions {
		for _, second := range c.actions {
			for replicas := range 2 {
				all = append(all,
					situation{first, second, replicas, false, condition},
					situation{first, second, replicas, true, condition})
			}
		}
	}
	return slices.DeleteFunc(all, func(s situation) bool { return !s.possible() })
}

// drawn is a round before it begins.
type drawn struct {
	situation
	product string
	random  *rand.Rand // for the moments and nodes
}

// draw chooses the situation of a round. The same seed, number and product
// always give the same one.
func (c choice) draw(seed uint64, number int, product string) drawn {
	random := rand.New(rand.NewPCG(seed, uint64(number)))
	from := c.situations("")
	if len(c.conditions) > 0 && random.IntN(2) == 0 {
		condition := pick(random, c.conditions)
		if with := c.situations(condition); len(with) > 0 && (condition != database || product == "valkey") {
			from = with
		}
	}
	return drawn{pick(random, from), product, random}
}

func (d drawn) title() string {
	title := fmt.Sprintf("%s with %d replicas: %s, %s", d.product, d.replicas, d.first.name, d.second.name)
	if d.onTarget {
		title += " on the target"
	}
	if d.condition != "" {
		title += " (" + d.condition + ")"
	}
	return title
}

func pick[T any](random *rand.Rand, from []T) T { return from[random.IntN(len(from))] }
