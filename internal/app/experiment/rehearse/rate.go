package rehearse

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
	"slotbench/targets/nodes"
)

// A script or a transaction is one request, but the servers count each command in it. Their
// counters therefore give the rate of requests only while neither runs. Otherwise it takes MONITOR.

// The rate of a rehearsal, unless the user sets it.
const (
	assumedRate = 5_000
	leastRate   = 1_000  // fewer requests show no p99
	mostRate    = 50_000 // one machine cannot send and serve many more
)

// counters holds the sums of the primaries' counters. Each is -1 if a node does not tell it.
type counters struct {
	commands int64
	batches  int64 // scripts and transactions
}

func readCounters(ctx context.Context, n *nodes.Nodes) counters {
	c := counters{commands: -1}
	stats, err := n.Stats(ctx)
	if err == nil && !slices.ContainsFunc(stats, func(s serverinfo.Stats) bool { return s.Commands < 0 }) {
		c.commands = lists.SumOf(stats, func(s serverinfo.Stats) int64 { return s.Commands })
	}
	for i := range n.List() {
		info, err := n.Info(ctx, i, "commandstats")
		calls := batchCalls(info)
		if err != nil || calls < 0 {
			c.batches = -1
			break
		}
		c.batches += calls
	}
	return c
}

// batchCalls returns the scripts and transactions in INFO commandstats, or -1 if that lists no command.
func batchCalls(info serverinfo.Info) (calls int64) {
	listed := false
	for field := range info {
		name, isCommand := strings.CutPrefix(field, "cmdstat_")
		if !isCommand {
			continue
		}
		listed = true
		if command := keyspec.Named(strings.ToUpper(name)); command != nil && (command.Script() || command.Name == "EXEC") {
			calls += info.Subfields(field).Int("calls")
		}
	}
	if !listed {
		return -1
	}
	return calls
}

// readRate watches the counters of the primaries for a second.
func (s *Source) readRate(ctx context.Context, n *nodes.Nodes) {
	before := readCounters(ctx, n)
	began := time.Now()
	_ = await.Pause(ctx, time.Second) // the caller looks at ctx
	after := readCounters(ctx, n)
	s.setRate(before, after, time.Since(began))
}

// setRate sets the rates that follow from two readings.
func (s *Source) setRate(before, after counters, between time.Duration) {
	if before.commands < 0 || after.commands < before.commands {
		return
	}
	s.CommandsPerSec = new(float64(after.commands-before.commands) / between.Seconds())
	if before.batches >= 0 && after.batches == before.batches {
		s.OpsPerSec = s.CommandsPerSec
	}
}

// chooseRate returns the rate of the load, and where it comes from.
func chooseRate(given float64, from *Source) (rate float64, origin string) {
	requests, commands := from.OpsPerSec, from.CommandsPerSec
	switch {
	case given > 0:
		return given, "as given"
	case requests == nil && commands == nil:
		return assumedRate, "assumed; --rate sets it"
	case requests == nil:
		return math.Round(min(max(*commands, leastRate), mostRate)),
			"assumed, since the source also counts the commands inside scripts and transactions; --monitor counts its requests"
	case *requests < leastRate:
		return leastRate, "more than the source has, to measure a p99"
	case *requests > mostRate:
		return mostRate, fmt.Sprintf("the source has %s; --rate sets more", human.Ops(*requests))
	}
	return math.Round(*requests), "as on the source"
}
