package results

import (
	"testing"

	"slotbench/internal/load/request"
)

// noisy reports the second half of every millisecond as disturbed. The test
// sets n.known, the instant up to which the results are final.
type noisy struct{ known int64 }

func (n *noisy) Known() int64            { return n.known }
func (n *noisy) Disturbed(at int64) bool { return at%1e6 >= 5e5 }

// TestUndisturbed checks that a request counts as undisturbed if it was due in
// undisturbed time. Neither the request's duration nor a late answer from
// Moments may change that.
func TestUndisturbed(t *testing.T) {
	for name, know := range map[string]func(n *noisy, i int64){
		"at once":    func(n *noisy, _ int64) { n.known = 1e18 },
		"later":      func(n *noisy, i int64) { n.known = 1e5*i - 2e6 },
		"at the end": func(*noisy, int64) {},
		"halfway":    func(n *noisy, i int64) { n.known = i / 2500 * 1e8 },
	} {
		moments := &noisy{}
		r := NewRecorder(RecorderOptions{Ops: []string{"GET"}, Moments: moments})
		const requests = 5000 // one every 100 µs; more than maxUndecided
		for i := range int64(requests) {
			service := int64(100)
			if i >= 1000 && i < 1100 { // the server stalls for 10 ms, which contain disturbed and undisturbed time
				service = 10_000 - 100*(i-1000)
			}
			know(moments, i)
			r.Record(0, ended(100*i, 5, 0, service, request.OK))
			if i%2500 == 1200 {
				r.EndPhase(request.Tally{}, 0)
			}
		}
		u := r.Result(request.Tally{End: 5e8}, 10_000).Undisturbed
		if u.Response.Count != requests/2 || u.Lag.Count != requests/2 || u.Lag.Max != 5 {
			t.Errorf("%s: %+v", name, u)
		}
		if u.Response.Max != 10_005 || u.Response.P99 < 4500 || u.Response.P50 > 106 {
			t.Errorf("%s: got %+v, want the stall to raise the maximum and p99 but not p50", name, u.Response)
		}
	}
}

// TestPrompt checks how many requests must be late before p99 changes.
func TestPrompt(t *testing.T) {
	for _, test := range []struct {
		late int64 // how many of the 1,000 requests are a millisecond late
		want bool
	}{{0, true}, {9, true}, {20, false}} {
		r := NewRecorder(RecorderOptions{Ops: []string{"GET"}, Moments: &noisy{known: 1e18}})
		for i := range int64(1000) {
			lag := int64(5)
			if i < test.late {
				lag = 1000
			}
			r.Record(0, ended(1000*i, lag, 0, 200, request.OK))
		}
		u := r.Result(request.Tally{End: 1e9}, 1000).Undisturbed
		if u.Prompt() != test.want || u.PromptP99US < 200 || u.PromptP99US > 202 {
			t.Errorf("%d late requests: %+v", test.late, u)
		}
	}
}

func TestSuffices(t *testing.T) {
	for _, test := range []struct {
		u    *Undisturbed
		want bool
	}{
		{nil, false},
		{&Undisturbed{Share: 0.5, Response: Latency{Count: 1000}}, true},
		{&Undisturbed{Share: 0.49, Response: Latency{Count: 1e6}}, false},
		{&Undisturbed{Share: 1, Response: Latency{Count: 999}}, false},
	} {
		if test.u.Suffices() != test.want {
			t.Errorf("Suffices() of %+v = %v, want %v", test.u, !test.want, test.want)
		}
	}
}

// A server that gets no CPU answers late, but that does not make it a distant server.
func TestAStarvedServerFeelsTheNoise(t *testing.T) {
	for _, c := range []struct {
		waitShare, serviceMicros float64
		want                     bool
	}{
		{1.6, 900_000, true},
		{0.8, 20_000, true},
		{0.2, 200_000, false},
	} {
		rec := &Record{
			Environment: Environment{OthersShare: 0.9, PressureShare: 0.9, OwnCPUs: 0.03, Waits: &CPUWaits{OthersShare: c.waitShare}, NoWakers: NoWakersHighRate},
			Pacing:      &Pacing{},
			Totals:      Totals{Response: Latency{P50: 7e6, P99: 14e6}, Service: Latency{P50: c.serviceMicros}},
		}
		if got := rec.MostlyDisturbed(); got != c.want {
			t.Errorf("%+v: mostly disturbed: %t", c, got)
		}
	}
}

func TestDisturber(t *testing.T) {
	idle := &Record{Environment: Environment{OthersShare: 0.004, LateShare: 0.1}} // the host does not report the CPU time that it takes
	if got := idle.Disturber(); got != "" {
		t.Errorf("Disturber() = %q for an idle machine, want none", got)
	}
	for want, env := range map[string]Environment{
		"":                {CPUs: 2, StealShare: 0.004, OthersShare: 0.8, LateShare: 0.01, ThrottledSeconds: 0.08},
		DisturbedByHost:   {CPUs: 2, StealShare: 0.08, OthersShare: 0.8, LateShare: 0.1},
		DisturbedByOthers: {CPUs: 2, StealShare: 0.02, OthersShare: 0.1, LateShare: 0.1},
		DisturbedByQuota:  {CPUs: 2, StealShare: 0.02, OthersShare: 0.4, LateShare: 0.1, ThrottledSeconds: 1.6},
	} {
		rec := &Record{Environment: env, Totals: Totals{Seconds: 10}}
		if got := rec.Disturber(); got != want {
			t.Errorf("%+v: %q, want %q", env, got, want)
		}
	}
}
