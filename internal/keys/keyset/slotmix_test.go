package keyset

import (
	"testing"

	"slotbench/internal/keys/effort"
)

func TestMixedNodes(t *testing.T) {
	gets := effort.Command{Name: "GET", Calls: 850, Micros: 500}
	for _, test := range []struct {
		name    string
		other   effort.Command
		bytesIn float64
		want    bool
	}{
		{"slow but small SETs", effort.Command{Name: "SET", Calls: 150, Micros: 900}, 50_000, false},
		{"large but quick SETs", effort.Command{Name: "SET", Calls: 150, Micros: 300}, 600_000, false},
		{"MGETs of 100 keys", effort.Command{Name: "MGET", Calls: 150, Micros: 6000}, 320_000, true},
		{"scripts", effort.Command{Name: "EVALSHA", Calls: 50, Micros: 700}, 30_000, true},
		{"one script", effort.Command{Name: "EVALSHA", Calls: 1, Micros: 14}, 30_000, false},
	} {
		if got := isMixed([]effort.Command{gets, test.other}, test.bytesIn); got != test.want {
			t.Errorf("GETs and %s: mixed is %t, want %t", test.name, got, test.want)
		}
	}
}
