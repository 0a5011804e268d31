// Package roundtrip tests analyze fit. It fits workloads to keysets of known
// shapes, loads a cluster with them, and reads the keys back. Then it measures
// how much these keys differ from the keysets. The difference must not be
// larger than analyze fit has predicted.
package roundtrip

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"

	"slotbench/scripts/trials.d/trial"
	"slotbench/targets/redis"
)

const roundtripUsage = `Generates keysets of known shapes, fits a workload to each, loads a cluster with it,
reads the keys back, and prints how much they differ from the keyset: half the sum of
the differences of the shares by slot, by hash tag (the 100 heaviest), by template, and
by size (in octaves). The difference that analyze fit predicted follows in brackets.

  scripts/trials roundtrip                           the reference cluster
  scripts/trials roundtrip -target local:redis       three redis-server processes
  scripts/trials roundtrip -keys 1000000 -seed 7

It fails if keys are missing, or if a difference exceeds the predicted one by more than
one percentage point.

`

// tolerance is the amount by which a measured difference may exceed the
// predicted one.
const tolerance = 0.01

// roundtripProducts maps the values of -target to products.
var roundtripProducts = map[string]string{"reference": trial.Reference, "local:redis": "redis7", "local:valkey": "valkey"}

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	var (
		target = flags.String("target", "reference", "cluster to load: reference, local:redis or local:valkey")
		keys   = flags.Int("keys", 100_000, "number of keys in each keyset")
		seed   = flags.Uint64("seed", 1, "seed for the keysets")
	)
	return trial.New(roundtripUsage, func(ctx context.Context) error {
		if *keys < 1000 || roundtripProducts[*target] == "" {
			return trial.ErrUsage
		}
		return roundtripRounds(ctx, *target, *keys, *seed)
	})
}

// roundtripRounds runs one round for each shape, and prints the results.
func roundtripRounds(ctx context.Context, target string, keys int, seed uint64) error {
	dir := trial.Folder()
	fmt.Printf("fit, load %s, read back: seed %d\n", target, seed)
	table := trial.NewTable("keyset\tkeys\tmissing\tslots\theaviest tags\ttemplates\tsizes\tmean size\tfullest slot")
	defer table.Print()
	var faults []error
	for i, s := range roundtripShapes {
		fmt.Fprintln(os.Stderr, "scripts/trials roundtrip:", s.name)
		r, err := roundtripRound(ctx, dir, target, s.make(rand.New(rand.NewPCG(seed, uint64(i))), keys))
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		table.Row("%s\t%d\t%d\t%s\t%s\t%s\t%s\t%+.2f %%\t%.4g× for %.4g×", s.name, r.keys, r.missing, r.slots, r.tags, r.templates, r.sizes,
			100*r.meanSize, r.fullestFound, r.fullestFitted)
		if r.missing != 0 {
			faults = append(faults, fmt.Errorf("%s: %d keys are missing", s.name, r.missing))
		}
		for _, d := range []divergence{r.slots, r.tags, r.templates, r.sizes} {
			if d.measured > d.stated+tolerance {
				faults = append(faults, fmt.Errorf("%s: the difference is %s, which is more than predicted", s.name, d))
			}
		}
	}
	return errors.Join(faults...)
}

// roundtripRound fits a workload to a keyset, loads a cluster with it, and
// compares the keys of the cluster with the keyset.
func roundtripRound(ctx context.Context, dir, target string, keys []roundtripKey) (*roundtripResult, error) {
	var csv bytes.Buffer
	csv.WriteString("key,bytes\n")
	for _, k := range keys {
		fmt.Fprintf(&csv, "%s,%d\n", k.text, k.bytes)
	}
	input, file, out := filepath.Join(dir, "keys.csv"), filepath.Join(dir, "fitted.yaml"), filepath.Join(dir, "run")
	if err := os.WriteFile(input, csv.Bytes(), 0o600); err != nil {
		return nil, err
	}
	fit, err := trial.Run(ctx, trial.Program("analyze"), "fit", input, "-o", file)
	if err != nil {
		return nil, err
	}
	cluster, err := trial.Launch(ctx, trial.Server(roundtripProducts[target]), redis.LaunchOptions{Nodes: 3})
	if err != nil {
		return nil, err
	}
	defer cluster.End()
	defer os.RemoveAll(out)
	_, err = trial.Run(ctx, trial.Program("loadgen"), "run", "-w", file, "--target", cluster.URL(),
		"--keep", "--key-prefix=", "--rate", "0", "--requests", "1000", "--warmup", "0s", "--files=false", "--quiet", "--out", out)
	if err != nil {
		return nil, err
	}
	var found []roundtripKey
	for _, key := range trial.Texts(cluster.Ask("KEYS", "*")) {
		length, _ := cluster.Ask("STRLEN", key).Int()
		found = append(found, roundtripKey{key, int(length)})
	}
	return roundtripCompare(keys, found, string(fit.Stdout)+string(fit.Stderr)), cluster.Err()
}
