// Package sizes tests analyze size. It dumps a keyset from a single server, asks how
// many nodes hold it, loads a real cluster of that size and one with a node fewer,
// and compares their used_memory with the reserve.
package sizes

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"slotbench/internal/app/analyze/size"
	"slotbench/internal/text/human"
	"slotbench/scripts/trials.d/trial"
)

const usage = `Loads real clusters of the size that analyze size proposes, and of one node fewer, with
three keysets of about 50 MB: even, skewed by hash tags, and with one giant tag.

  scripts/trials sizes                    redis-server and valkey-server; about a minute
  scripts/trials sizes -products redis8
  scripts/trials sizes -dumps FOLDER      instead, runs the commands that analyze size prints for
                                          each RDB file, on the proposed cluster with maxmemory

It fails unless the fullest node of the proposed cluster keeps the reserve, that of the
smaller one does not, and both are within 8 % of the prediction. For the giant tag,
analyze must say that no size helps, and twice the nodes must not keep the reserve.

` + trial.ServerHelp

// tolerance is the share by which a node's used_memory may differ from the prediction.
const tolerance = 0.08

// nodeMemory is the memory of a node. It has room for 11 to 12 MB of keys.
const nodeMemory = "20MB"

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	products := flags.String("products", "redis7,valkey", "servers to test, separated by commas")
	dumps := flags.String("dumps", "", "folder of RDB files for which the printed commands are tested")
	return trial.New(usage, func(ctx context.Context) error {
		table := trial.LiveTable("server\tkeyset          \tnodes\tanalyze says \tpredicted\tmeasured\tlimit")
		var faults []error
		for product := range strings.SplitSeq(*products, ",") {
			r := round{table, product, trial.Server(product)}
			if r.server == nil {
				return fmt.Errorf("%s is not installed: see scripts/trials sizes -help", product)
			}
			if *dumps != "" {
				faults = append(faults, r.tryDumps(ctx, *dumps))
				continue
			}
			for _, k := range keysets {
				if err := r.try(ctx, k); err != nil {
					faults = append(faults, fmt.Errorf("%s, %s: %w", product, k.name, err))
				}
			}
		}
		return errors.Join(faults...)
	})
}

// round tests one product.
type round struct {
	table   *trial.Table
	product string
	server  []string
}

// try tests the answer for one keyset.
func (r round) try(ctx context.Context, k keyset) error {
	answer, err := r.ask(ctx, k)
	if err != nil {
		return err
	}
	sizes := []*size.Size{answer.Size(answer.Nodes), answer.Size(answer.Nodes - 1)}
	switch {
	case k.giant != "" && (answer.Nodes > 0 || len(answer.Giants) != 1 || answer.Giants[0].Tag != k.giant):
		return fmt.Errorf("%d nodes and the giants %+v, want no size because of {%s}", answer.Nodes, answer.Giants, k.giant)
	case k.giant != "":
		sizes = []*size.Size{&answer.Sizes[len(answer.Sizes)-1]}
	case answer.Nodes < 3:
		return fmt.Errorf("%d nodes, want a cluster", answer.Nodes)
	}
	var faults []error
	for _, size := range sizes {
		used, err := fullestNode(ctx, r.server, size.Ranges, k)
		if err != nil {
			return err
		}
		says := "too small"
		if size.Nodes == answer.Nodes {
			says = "the answer"
		} else if k.giant != "" {
			says = "no size helps"
		}
		r.table.Cells(r.product, k.name, strconv.Itoa(size.Nodes), says, human.Bytes(size.UsedBytes), human.Bytes(used), human.Bytes(answer.LimitBytes))
		if (used <= answer.LimitBytes) != (size.Nodes == answer.Nodes) || math.Abs(used/size.UsedBytes-1) > tolerance {
			faults = append(faults, fmt.Errorf("the fullest of %d nodes uses %.0f bytes: %.0f were predicted, and the limit is %.0f",
				size.Nodes, used, size.UsedBytes, answer.LimitBytes))
		}
	}
	return errors.Join(faults...)
}

// ask dumps the keyset from a single server, and returns what analyze says about it.
func (r round) ask(ctx context.Context, k keyset) (*size.Report, error) {
	dir, err := os.MkdirTemp("", "sizes")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	s, err := trial.Serve(ctx, r.server, nil, "--dir", dir)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	if err := load(s, k, func(string) bool { return true }); err != nil {
		return nil, err
	}
	if _, err := trial.Ask(s.Addr, "SAVE"); err != nil {
		return nil, err
	}
	// An empty server is a tenth of so small a node, and differs between products.
	empty, err := trial.Serve(ctx, r.server, nil, "--cluster-enabled", "yes")
	if err != nil {
		return nil, err
	}
	defer empty.Close()
	result, err := trial.Run(ctx, trial.Program("analyze"), "size", filepath.Join(dir, "dump.rdb"), "--format", "json",
		"--node-memory", nodeMemory, "--empty-server", empty.Client.Info("used_memory"))
	answer := &size.Report{}
	if json.Unmarshal(result.Stdout, answer) != nil { // the exit code is 1 if no size helps
		return nil, errors.Join(errors.New("analyze has no answer"), err)
	}
	return answer, nil
}
