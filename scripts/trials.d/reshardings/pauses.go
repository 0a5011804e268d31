package reshardings

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"slotbench/internal/base/await"
	"slotbench/scripts/trials.d/trial"
)

const (
	probeEvery     = 10 * time.Millisecond // a pause seems shorter by up to this time
	slowlogEntries = 10_000
	lockKeys       = 1 // a mover may write so many keys before it moves any
)

// span is a time in which a node did not answer, or executed a command.
type span struct {
	end    time.Time
	length time.Duration
}

func byLength(a, b span) int { return cmp.Compare(a.length, b.length) }

// probes asks each node for its number of keys again and again. Read its results after
// Stop.
type probes struct {
	*trial.Workers
	longest  []span      // by node: the longest wait for a reply
	arrivals []time.Time // by node: when it first had more keys; zero if never
}

func startProbes(ctx context.Context, addrs []string) *probes {
	p := &probes{longest: make([]span, len(addrs)), arrivals: make([]time.Time, len(addrs))}
	p.Workers = trial.Go(ctx, len(addrs), func(ctx context.Context, node int) error { return p.watch(ctx, node, addrs[node]) })
	return p
}

func (p *probes) watch(ctx context.Context, node int, addr string) error {
	nodes := connections{}
	defer nodes.close()
	probe := []string{"DBSIZE"}
	first, err := nodes.sum(addr, probe)
	if err != nil {
		return err
	}
	for await.Pause(ctx, probeEvery) == nil {
		sent := time.Now()
		keys, err := nodes.sum(addr, probe)
		if err != nil {
			return err
		}
		now := time.Now()
		if wait := now.Sub(sent); wait > p.longest[node].length {
			p.longest[node] = span{now, wait}
		}
		if keys > first+lockKeys && p.arrivals[node].IsZero() {
			p.arrivals[node] = now
		}
	}
	return nil
}

func (p *probes) longestPause() span { return slices.MaxFunc(p.longest, byLength) }

// firstArrival returns when keys first arrived at any node, and latest if none did.
func (p *probes) firstArrival(latest time.Time) time.Time {
	return slices.MinFunc(append(slices.DeleteFunc(slices.Clone(p.arrivals), time.Time.IsZero), latest), time.Time.Compare)
}

// slowCommand is an entry of SLOWLOG. Its end is rounded down to a whole second.
type slowCommand struct {
	span
	args []string
}

// slowCommands returns the SLOWLOG of all nodes. Err returns its error.
func (c *cluster) slowCommands() (all []slowCommand) {
	for _, log := range c.AskAll("SLOWLOG", "GET", strconv.Itoa(slowlogEntries)) {
		for _, entry := range log.Elems {
			seconds, _ := entry.Elems[1].Int()
			micros, _ := entry.Elems[2].Int()
			took := span{time.Unix(seconds, 0), time.Duration(micros) * time.Microsecond}
			all = append(all, slowCommand{took, trial.Texts(entry.Elems[3])})
		}
	}
	return all
}

// causeOf returns the big key that caused a pause, or "" if no command on a big key
// explains it. SLOWLOG cuts off the keys of a long MIGRATE, so the name may have to come
// from the RESTORE that the destination executed meanwhile.
func causeOf(pause span, log []slowCommand, bigKeys []bigKey) string {
	from := pause.end.Add(-pause.length).Truncate(time.Second)
	during := slices.DeleteFunc(slices.Clone(log), func(c slowCommand) bool { return c.end.Before(from) || c.end.After(pause.end) })
	slices.SortFunc(during, func(a, b slowCommand) int { return byLength(b.span, a.span) })
	if len(during) == 0 || during[0].length < pause.length/2 {
		return ""
	}
	for _, c := range during {
		for _, k := range bigKeys {
			if slices.Contains(c.args, k.name) {
				return k.name
			}
		}
	}
	return ""
}
