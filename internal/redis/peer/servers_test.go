package peer

import (
	"strings"
	"testing"
)

func TestServersAreToldApart(t *testing.T) {
	for banner, want := range map[string]string{
		"Redis server v=6.2.14": "",
		"Redis server v=7.0.15": "any redis7",
		"Redis server v=7.2.4":  "any",
		"Redis server v=8.2.1":  "any",
		"Redis server v=8.12.0": "any redis8",
		"Server v=7.2.8":        "any", // the first Valkey
		"Valkey server v=8.4.0": "any",
		"Valkey server v=9.1.0": "any valkey",
		"dragonfly v1.40.0":     "",
	} {
		var names []string
		for _, s := range append([]*Server{Any}, Servers...) {
			if s.is(banner) {
				names = append(names, s.Name)
			}
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%s passes for %q, want %q", banner, got, want)
		}
	}
}
