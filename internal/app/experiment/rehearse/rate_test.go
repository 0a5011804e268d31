package rehearse

import (
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/targets/redis"
)

const fortyCommands = `for i = 1, 40 do redis.call("INCR", KEYS[1]) end`

// Each request is sent once between two readings of a real server's counters.
func TestCountersTellOnlyPlainRequests(t *testing.T) {
	peer.Each(t, peer.Servers, func(t *testing.T, server *peer.Server) {
		addr := server.Start(t)
		client := peer.DialCluster(t, addr)[0]
		n, err := redis.Connect(t.Context(), "redis://"+addr, redis.AttachOptions{})
		if err != nil {
			t.Fatal(err)
		}
		defer n.Close()
		for _, test := range []struct {
			request [][]string
			tells   bool
		}{
			{[][]string{{"EVAL", fortyCommands, "1", "n"}}, false},
			{[][]string{{"MULTI"}, {"INCR", "n"}, {"EXEC"}}, false},
			{[][]string{{"INCR", "n"}}, true}, // the earlier scripts do not matter
		} {
			before := readCounters(t.Context(), n)
			for _, command := range test.request {
				client.Text(command...)
			}
			var s Source
			s.setRate(before, readCounters(t.Context(), n), time.Second)
			if s.CommandsPerSec == nil || (s.OpsPerSec != nil) != test.tells {
				t.Errorf("%s: got %+v; want a rate of commands, and one of requests: %t", test.request[0][0], s, test.tells)
			}
		}
	})
}

func TestOnlyAKnownRateIsTheSources(t *testing.T) {
	for _, test := range []struct {
		from   Source
		rate   float64
		origin string
	}{
		{Source{OpsPerSec: new(4100.0), CommandsPerSec: new(4100.0)}, 4100, "as on the source"},
		{Source{OpsPerSec: new(100.0), CommandsPerSec: new(4100.0)}, leastRate, "more than the source has"},
		{Source{CommandsPerSec: new(4100.0)}, 4100, "assumed, since"},
		{Source{CommandsPerSec: new(1e6)}, mostRate, "assumed, since"},
		{Source{}, assumedRate, "assumed;"},
	} {
		if rate, origin := chooseRate(0, &test.from); rate != test.rate || !strings.HasPrefix(origin, test.origin) {
			t.Errorf("got %v (%s), want %v (%s)", rate, origin, test.rate, test.origin)
		}
	}
}

// An application sends only scripts of forty commands, while a plan by requests counts them.
func TestARecordedScriptIsOneRequest(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addr := peer.Redis7.Start(t)
	client := peer.DialCluster(t, addr)[0]
	send := func() { client.Text("EVAL", fortyCommands, "1", "n") }
	send()
	e := &Experiment{Inputs: []string{"redis://" + addr}, From: 3, By: []string{"ops"}, CountFor: time.Second}
	var from *source
	ended := make(chan error, 1)
	go func() {
		var err error
		from, err = e.readSource(t.Context(), silent{})
		ended <- err
	}()
	sent := uint64(1)
	for ; len(ended) == 0; sent++ {
		send()
	}
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	recorded := from.summary.Ops
	if recorded == 0 || recorded > sent || from.OpsPerSec == nil {
		t.Fatalf("%d requests were recorded of %d scripts, and the rate is %v", recorded, sent, from.OpsPerSec)
	}
	if seconds := float64(recorded) / *from.OpsPerSec; seconds < 0.99*from.summary.Monitored.Seconds() {
		t.Errorf("the rate is %.0f, but %d scripts were recorded in %s", *from.OpsPerSec, recorded, from.summary.Monitored)
	}
}
