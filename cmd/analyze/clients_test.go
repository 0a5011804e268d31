package main

import (
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

func TestMonitorCountsOnlyTheConnectionsOfOthers(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addr := peer.Start(t)
	s := dialServer(t, addr)
	s.Text("SET", "a", "b")
	for range 6 {
		peer.Dial(t, addr).Text("PING")
	}
	for format, want := range map[string]string{
		"json":        `"clients_by_node":[{"addr":"` + addr + `","connections":7,"reads":0,"reads_share":null}]`,
		"csv-clients": "\n" + addr + ",,7,0,,",
		"markdown":    "Connections and reads by node",
	} {
		if got, _ := analyzeOK(t, "", "keys", s.url, "--monitor", "1s", "--format", format); !strings.Contains(got, want) {
			t.Errorf("%s lacks %q:\n%.2000s", format, want, got)
		}
	}
}
