package causes

import (
	"context"
	"slices"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial"
)

const probeInterval = 5 * time.Millisecond

// span is the wait of a probe, or the time of a strike.
type span struct{ from, to time.Time }

func (s span) length() time.Duration { return s.to.Sub(s.from) }

func (s span) overlap(other span) time.Duration {
	return max(0, min(s.length(), other.length(), s.to.Sub(other.from), other.to.Sub(s.from)))
}

// probe sends PINGs on schedule for a time, and returns their waits from the scheduled
// send times. PINGs that become due during a stall are sent together after it.
func probe(ctx context.Context, addr string, length time.Duration) (waits []span, err error) {
	c, err := resp.Dial(addr)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	due := time.Now()
	for end := due.Add(length); due.Before(end); {
		if err := await.Pause(ctx, time.Until(due)); err != nil {
			return nil, err
		}
		pings := slices.Repeat([][]string{{"PING"}}, 1+int(time.Since(due)/probeInterval))
		if err := send(c, pings...); err != nil {
			return nil, err
		}
		for range pings {
			waits = append(waits, span{due, time.Now()})
			due = due.Add(probeInterval)
		}
	}
	return waits, nil
}

// tailLatency returns the p99 of requests that are spread evenly over several nodes,
// if the probed node is the slowest.
func tailLatency(waits []span, nodes int) time.Duration {
	return trial.Percentile(lists.Map(waits, span.length), float64(100-nodes))
}

// dominant returns the index of the plant that has caused most of the waits of at least
// tail. A wait belongs to the shortest strike that covers half of it, so that a stall
// counts before a plant that lasts.
func dominant(waits []span, tail time.Duration, strikes [][]span) int {
	counts := make([]int, len(strikes))
	for _, wait := range waits {
		if wait.length() < tail {
			continue
		}
		owner := -1
		var shortest time.Duration
		for i, ofPlant := range strikes {
			for _, strike := range ofPlant {
				if strike.overlap(wait) >= wait.length()/2 && (owner < 0 || strike.length() < shortest) {
					owner = i
					shortest = strike.length()
				}
			}
		}
		if owner >= 0 {
			counts[owner]++
		}
	}
	return slices.Index(counts, slices.Max(counts))
}

// longestUnplanted returns the longest wait that touches no strike. It shows the noise
// of the machine.
func longestUnplanted(waits []span, strikes [][]span) (longest time.Duration) {
	all := slices.Concat(strikes...)
	for _, wait := range waits {
		if !slices.ContainsFunc(all, func(strike span) bool { return strike.overlap(wait) > 0 }) {
			longest = max(longest, wait.length())
		}
	}
	return longest
}
