package main

import (
	"bytes"
	"strings"
	"testing"
)

func TestWarningAboutOtherUsers(t *testing.T) {
	for _, test := range []struct {
		found  inUse
		probes bool
		want   string
	}{
		{inUse{}, true, ""},
		{inUse{perSec: busyServer - 1}, true, ""},
		{inUse{keys: 3}, true, "x holds 3 keys, which the run will not touch."},
		{inUse{perSec: 1200}, false, "x gets about 1,200 requests a second from other clients, which will notice the load."},
		{inUse{keys: 1, perSec: 1200}, true, "x holds 1 key, which the run will not touch. x gets about 1,200 requests a second from other clients, which will notice the load: " +
			"for 3 seconds the probe takes all of the capacity, unless you give a --rate."},
	} {
		if got := test.found.warning("x", test.probes); got != test.want {
			t.Errorf("%+v: %q, want %q", test.found, got, test.want)
		}
	}
}

func TestConfirmed(t *testing.T) {
	for typed, want := range map[string]bool{"yes\n": true, " Y \n": true, "no\n": false, "": false, "what?\n\ny\n": true, "what?\n": false} {
		var out bytes.Buffer
		if got := confirmed(strings.NewReader(typed), &out, "A server holds keys."); got != want || !strings.HasPrefix(out.String(), "A server holds keys. Go on?") {
			t.Errorf("%q: %v, %q", typed, got, out.String())
		}
	}
}
