package inspect

import (
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
)

// The measurement of a time scale.
const (
	maxScaleCalls = 32                     // of INFO in a pipeline
	scaleBudget   = 500 * time.Millisecond // after which no further pipeline is sent
	scaleMargin   = 1.05                   // allows for the server's estimate of its clock's frequency
	// Times count as true if the server's count covers this share of a pipeline's time, and the
	// round trip no more than the rest.
	coveredShare = 0.7
)

// measureTimeScale returns the factor by which a server overstates the times of commands, or 0 if
// it cannot tell, and the number of commands that it has sent.
//
// It compares what the server counts for ever longer pipelines of INFO with how long they took.
// Delays can only lower this ratio, and the factor is a power of two, so it is rounded up.
func measureTimeScale(ctx context.Context, client redisclient.Client) (factor int64, commands int) {
	ask := func(section string, times int) (statistics serverinfo.Info, took time.Duration) {
		var batch redisclient.Batch
		for range times {
			batch.Add("INFO", section)
		}
		commands += times
		sent := time.Now()
		_ = client.Send(ctx, batch) // a missing reply counts no calls
		took = time.Since(sent)
		text, _ := batch[0].Text()
		return serverinfo.Parse(text).Subfields("cmdstat_info"), took
	}
	began := time.Now()
	before, trip := ask("commandstats", 1) // a reply counts all earlier calls
	for calls := 1; calls <= maxScaleCalls && (calls == 1 || time.Since(began) < scaleBudget); calls *= 2 {
		_, took := ask("cpu", calls)
		after, nextTrip := ask("commandstats", 1)
		took += trip
		ratio := float64(after.Int("usec")-before.Int("usec")) / float64(max(1, took.Microseconds()))
		switch {
		case after.Int("calls")-before.Int("calls") != int64(calls)+1: // another client has asked too
		case ratio > scaleMargin:
			return int64(math.Exp2(math.Ceil(math.Log2(ratio / scaleMargin)))), commands
		case ratio >= coveredShare && float64(trip+nextTrip) <= (1-coveredShare)*float64(took):
			factor = 1
		}
		before = after
		trip = nextTrip
	}
	return factor, commands
}

// correctTimes divides the times of commands by the activity's TimeScale.
func (a *Activity) correctTimes() {
	if a.TimeScale <= 1 {
		return
	}
	for i := range a.Entries[SourceSlowLog] {
		a.Entries[SourceSlowLog][i].Amount /= a.TimeScale
	}
	for name := range a.Info {
		if strings.HasPrefix(name, "cmdstat_") {
			fields := a.Info.Subfields(name)
			a.Info[name] = fmt.Sprintf("calls=%d,usec=%d", fields.Int("calls"), fields.Int("usec")/a.TimeScale)
		}
	}
}
