package main

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/targets"
)

func TestWarningAboutOtherUsers(t *testing.T) {
	for _, test := range []struct {
		found  inUse
		probes bool
		want   string
	}{
		{inUse{}, true, ""},
		{inUse{perSec: busyServer - 1}, true, ""},
		{inUse{keys: "holds 3 keys"}, true, "x holds 3 keys, which the run will not touch."},
		{inUse{perSec: 1200}, false, "x gets about 1,200 requests a second from other clients, which will notice the load."},
		{inUse{keys: "holds 1 key", perSec: 1200}, true, "x holds 1 key, which the run will not touch. x gets about 1,200 requests a second from other clients, which will notice the load: " +
			"for 3 seconds the probe takes all of the capacity, unless you give a --rate."},
	} {
		if got := test.found.warning("x", test.probes); got != test.want {
			t.Errorf("%+v: %q, want %q", test.found, got, test.want)
		}
	}
}

// lately is a primary with a replica. It reports the rate of a load that may
// have ended.
type lately struct {
	targets.Cluster
	began       time.Time
	perSec, own int64 // the rate of other clients now; the commands that asked it
}

func (l *lately) Command(context.Context, int, ...string) (string, error) {
	l.own++
	return "instantaneous_ops_per_sec:50000\r\n", nil
}

func (l *lately) Stats(context.Context) ([]targets.NodeStats, error) {
	l.own++
	commands := 1e6 + l.own + l.perSec*time.Since(l.began).Milliseconds()/1000
	return []targets.NodeStats{{Commands: commands}, {Commands: commands, Replica: true}}, nil
}

func TestPreviousRunIsNoOtherClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, perSec := range []int64{0, 2000} {
			if found, err := useOf(t.Context(), &lately{began: time.Now(), perSec: perSec}); err != nil || found.perSec != perSec {
				t.Errorf("other clients send %d requests a second, want %d; error %v", found.perSec, perSec, err)
			}
		}
	})
}

func TestConfirmed(t *testing.T) {
	for typed, want := range map[string]bool{"yes\n": true, " Y \n": true, "no\n": false, "": false, "what?\n\ny\n": true, "what?\n": false} {
		var out bytes.Buffer
		if got := confirmed(strings.NewReader(typed), &out, "A server holds keys."); got != want || !strings.HasPrefix(out.String(), "A server holds keys. Go on?") {
			t.Errorf("%q: %v, %q", typed, got, out.String())
		}
	}
}
