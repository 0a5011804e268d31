package plane

import (
	"strings"
	"testing"
)

func TestListeningHost(t *testing.T) {
	for bind, want := range map[string]string{
		"":                     "127.0.0.1",
		"* -::*":               "127.0.0.1",
		"0.0.0.0":              "127.0.0.1",
		"127.0.0.2 -127.0.0.1": "127.0.0.1",
		"127.0.0.2":            "127.0.0.2",
		"-192.0.2.1 ::1":       "192.0.2.1",
	} {
		if got := listeningHost(strings.Fields(bind), "127.0.0.1"); got != want {
			t.Errorf("listeningHost(%q, 127.0.0.1) = %s, want %s", bind, got, want)
		}
	}
}
