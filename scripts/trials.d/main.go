// Command trials holds the long trials of the project. Most of them run
// slotbench together with real servers, and fail if data was lost or a result
// is wrong. Trials whose names begin with bench measure the speed of slotbench.
// Each trial is started by a script in the parent folder.
package main

import (
	"fmt"
	"maps"
	"os"
	"slices"

	"slotbench/targets/launch"
)

// trials maps the name of each trial to its main function. bench.go adds the
// trials that need Linux.
var trials = map[string]func(){
	"balance":           balanceMain,
	"bench-analyze":     analyzeMain,
	"bench-snapshot":    snapshotMain,
	"calibrate-compare": calibrateCompareMain,
	"calibrate-versus":  versusMain,
	"check-rdb":         checkRDBMain,
	"copy":              copyMain,
	"failover":          failoverMain,
	"histories":         historiesMain,
	"hits":              hitsMain,
	"libraries":         librariesMain,
	"manage":            manageMain,
	"moves":             movesMain,
	"noise":             noiseMain,
	"replication":       replicationMain,
	"roundtrip":         roundtripMain,
	"simulate":          simulateMain,
	"soak":              soakMain,
}

func main() {
	if len(os.Args) > 1 && os.Args[1] == launch.GuardArg {
		os.Exit(launch.Guard())
	}
	if len(os.Args) < 2 || trials[os.Args[1]] == nil {
		fmt.Fprintf(os.Stderr, "usage: trials %v [FLAGS]\n", slices.Sorted(maps.Keys(trials)))
		os.Exit(2)
	}
	trial := trials[os.Args[1]]
	os.Args = os.Args[1:] // the trial parses its own flags
	trial()
}
