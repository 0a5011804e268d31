package plan

import (
	"fmt"
	"math"
	"time"

	"slotbench/internal/base/notice"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/product"
)

// A replica that has just stood for election cannot take over again until its back-off has ended.
// This file predicts which failovers that makes late.

// failoverTakes is the time that the plan allows for an orderly failover.
const failoverTakes = time.Second

// lateFailovers returns when those failovers are expected to begin that must wait for a back-off,
// or behind one that does. The elections of one shard alternate between two servers, whether
// a failover or a fault causes them.
func (t *Plan) lateFailovers(steps []*Step) map[*Step]time.Duration {
	about := t.target.About
	timeout := NodeTimeout(about)
	backoff := product.Named(about.Product).ElectionBackoff(about.Version, timeout)
	voters, knows := t.target.Cluster.(electorate)
	if backoff == 0 || timeout == 0 || !t.target.IsCluster() || (knows && voters.ReplicasVote()) {
		return nil
	}
	late := map[*Step]time.Duration{}
	begins := map[string][]time.Duration{} // by node
	var earliest time.Duration
	for _, s := range steps {
		at, timed := s.Due(t.duration)
		outlastsTimeout := s.Kind.Has(timeline.Silences) && (s.For == 0 || s.For >= timeout)
		if hitsPrimary := (s.Replica == 0) == (len(begins[s.Node])%2 == 0); timed && outlastsTimeout && hitsPrimary {
			begins[s.Node] = append(begins[s.Node], at+latestTakeover(timeout))
		}
		if s.Kind != timeline.Failover || !timed {
			continue
		}
		if earlier := begins[s.Node]; len(earlier) >= 2 {
			earliest = max(earliest, earlier[len(earlier)-2]+failoverTakes+backoff)
		}
		if earliest > at {
			late[s] = earliest
			at = earliest
			earliest += failoverTakes
		}
		begins[s.Node] = append(begins[s.Node], at)
	}
	return late
}

// durationForBackoffs returns how long a measurement must last to cover its late failovers, or 0.
func (t *Plan) durationForBackoffs(steps []*Step) (needed time.Duration) {
	for _, at := range t.lateFailovers(steps) {
		needed = max(needed, (at + afterEvent).Round(time.Second))
	}
	return needed
}

// Delays returns a warning for each failover that is expected to be late. A run reports the real delays instead.
func (t *Plan) Delays() (warnings notice.List) {
	late := t.lateFailovers(t.Steps)
	for _, s := range t.Steps {
		if at, isLate := late[s]; isLate {
			warnings.Add(EventLate.Newf("event %q may wait until about %.0f s, when the replica can stand for election again%s",
				s.Text, at.Seconds(), t.LengthAdvice(at)).About(s.Text))
		}
	}
	return warnings
}

// LengthAdvice names the duration for a failover that begins at some time, if the measurement ends before that.
func (t *Plan) LengthAdvice(begins time.Duration) string {
	if begins < t.duration {
		return ""
	}
	needed := max(begins+afterEvent, t.durationForBackoffs(t.Steps))
	return fmt.Sprintf("; make --duration %.0fs or longer", math.Ceil(needed.Seconds()))
}
