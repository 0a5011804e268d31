package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"slotbench/internal/app/run"
	"slotbench/internal/text/shell"
	"slotbench/results"
	"slotbench/results/facets"
)

func TestTheRecordHasTheGivenFlags(t *testing.T) {
	onOneCPU(t)
	got := fmt.Sprint(witnessRun(t, "-P4 --fill-misses --warmup=2s 'reference -c 7'").Flags)
	want := "{pipeline 4 [-P4] false} {fill-misses true [--fill-misses] false} {warmup 2s [--warmup=2s] false}"
	if !strings.Contains(got, want) || !strings.HasSuffix(got, "{connections 7 [-c 7] true}]") {
		t.Errorf("got %s, want %s, and the system's own -c last", got, want)
	}
}

func TestGivenFlagsHaveNoSecrets(t *testing.T) {
	f := newRun(newProgram(nil, nil)).Flags()
	for _, line := range []string{
		"--token sesame", "--token=sesame", "--join nats://sesame@host:4222", "--join=tls://me:sesame@host",
		"--target redis://me:sesame@host", "--target=redis://host?password=sesame",
		"--vs 'redis://:sesame@host -P 2'", "--vs-flag '--token sesame'", `--vs 'local:redis --server-arg "masterauth sesame"'`,
		"--server-arg 'requirepass sesame'", "--server-arg=--requirepass=sesame", "--driver-option password=sesame",
	} {
		words, _ := shell.Split(line + " -c 7")
		if got := fmt.Sprint(givenFlags(f, words, false)); strings.Contains(got, "sesame") || !strings.Contains(got, "connections 7") {
			t.Errorf("%s: got %s", line, got)
		}
	}
}

// comparedAs lists the flags that change a facet of another name.
var comparedAs = map[string]string{
	"workload":                "value-size ratio popularity ttl slot phase command command-weight command-clients preload value-file value-lines",
	"version":                 "binary",
	"mode":                    "emulated address-only",
	"slot layout":             "topology",
	"server options":          "server-arg",
	"library":                 "driver-option",
	"rate":                    "speed",
	"warm-up":                 "warmup",
	"events":                  "event",
	"slots to migrate":        "migrate",
	"reads from":              "read-from",
	"replicas waited for":     "wait-replicas",
	"wait for replicas":       "wait-limit",
	"wait for replies":        "timeout",
	"requests per connection": "reconnect-every",
	"ramp of connections":     "connect-ramp",
}

// notCompared lists the flags that leave runs alike, by the reason.
var notCompared = map[string]string{
	"it says how to reach the servers":     "user password-file map admin-port-offset tls-ca tls-cert tls-key tls-server-name tls-skip-verify",
	"it says how to reach the agents":      "join listen token link-ca link-cert link-key",
	"it says how to read a recording":      "script trace-format max-bad",
	"it says when to give up":              "connect-timeout outage-limit",
	"it gives consent":                     "allow-data overwrite allow-eviction allow-lost-writes",
	"it acts outside the measurement":      "preload-rate keep reuse",
	"it chooses what is observed or kept":  "no-wakers no-diagnosis key-names interval label calibration metrics",
	"assess says which metrics it changes": "key-prefix",
}

func TestComparisonsSeeEachFlag(t *testing.T) {
	seen := strings.Fields(strings.Join(slices.Collect(maps.Values(notCompared)), " "))
	for _, f := range facets.Of(&results.Record{Config: results.Config{MigrateSlots: 1, LayoutDigest: "1"}, Migrations: []results.Migration{{}}}) {
		seen = append(seen, strings.ReplaceAll(strings.ToLower(strings.TrimPrefix(f.Path, "--")), " ", "-"))
		seen = append(seen, strings.Fields(comparedAs[f.Path])...)
	}
	ownFlags(&run.Options{Replay: run.Replay{Files: []string{"trace"}}}).VisitAll(func(f *pflag.Flag) {
		if !slices.Contains(seen, f.Name) {
			t.Errorf("compare and trend take runs with and without --%s for alike: give it a row in results/facets/flags.go, "+
				"or list it in comparedAs or notCompared", f.Name)
		}
	})
}

// Each side of a comparison registers the flags anew on a copy of the run's options.
// A flag that is registered outside withZeroDefaults would then lose its value.
func TestComparisonsKeepTheValueOfEachFlag(t *testing.T) {
	file := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(file, []byte("sesame"), 0o600); err != nil {
		t.Fatal(err)
	}
	// Some flags exist only in a replay, and some must follow --command.
	base := func() *run.Options {
		o := &run.Options{Replay: run.Replay{Files: []string{"trace"}}}
		if err := change(o, []string{"--command", "PING"}); err != nil {
			t.Fatal(err)
		}
		return o
	}
	// given returns new options in which the flag has the first value that changes them.
	given := func(name string) *run.Options {
		for _, value := range []string{"7", "7s", "true", "false", "0.7", "7%", "3:7", "a=b", "even", file} {
			o := base()
			if ownFlags(o).Set(name, value) == nil && !reflect.DeepEqual(o, base()) {
				return o
			}
		}
		return nil
	}
	ownFlags(base()).VisitAll(func(f *pflag.Flag) {
		common := given(f.Name)
		if common == nil {
			t.Errorf("--%s accepts none of this test's values: add one", f.Name)
			return
		}
		side := *common
		if err := change(&side, nil); err != nil || !reflect.DeepEqual(side, *common) {
			t.Errorf("a comparison changes the value of --%s (error: %v): register it within withZeroDefaults", f.Name, err)
		}
	})
}
