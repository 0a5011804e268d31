package sizes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/app/analyze/size"
	"slotbench/internal/text/human"
	"slotbench/scripts/trials.d/trial"
)

// The nodes on which the commands run. The base leaves room for the buffers of the
// clients, which a real node's reserve holds many times.
const (
	nodeBaseBytes = 4 << 20
	dumpsPerNode  = 0.4 // the keys need about three nodes
)

// shortSearch makes loadgen capacity brief, and independent of the machine's speed.
var shortSearch = []string{"--slo", "p99<1s", "--searches", "1", "--resolution", "0.5", "--trial", "200ms", "--hold", "0", "-c", "4"}

// tryDumps tests the commands that analyze size prints for each RDB file in a folder.
func (r round) tryDumps(ctx context.Context, folder string) error {
	dumps, err := filepath.Glob(filepath.Join(folder, "*.rdb"))
	if len(dumps) == 0 {
		return errors.Join(fmt.Errorf("%s has no RDB files", folder), err)
	}
	var faults []error
	for _, dump := range dumps {
		if err := r.tryCommands(ctx, dump); err != nil {
			faults = append(faults, fmt.Errorf("%s, %s: %w", r.product, filepath.Base(dump), err))
		}
	}
	return errors.Join(faults...)
}

// tryCommands launches the cluster that analyze size proposes for a dump, with the
// memory of a node as maxmemory, and runs the printed commands on it.
func (r round) tryCommands(ctx context.Context, dump string) error {
	answer, memory, err := r.propose(ctx, dump)
	if err != nil {
		return err
	}
	size := answer.Size(answer.Nodes)
	nodes, err := launchCluster(ctx, r.server, size.Ranges, "--maxmemory", memory)
	if err != nil {
		return err
	}
	defer nodes.Close()
	dir, err := os.MkdirTemp("", "sizes")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	complete := strings.NewReplacer("HOST:PORT", nodes[0].Addr, "sized.", filepath.Join(dir, "sized."))
	for _, command := range answer.Commands {
		words := strings.Fields(complete.Replace(command))
		if words[0] == "loadgen" {
			words = slices.Concat(words, shortSearch, []string{"--out", filepath.Join(dir, "run")})
		}
		words[0] = trial.Program(words[0])
		if _, err := trial.Run(ctx, words...); err != nil {
			return err
		}
	}
	used, err := mostUsed(nodes)
	if err != nil {
		return err
	}
	name := strings.TrimSuffix(filepath.Base(dump), ".rdb")
	r.table.Cells(r.product, name, strconv.Itoa(size.Nodes), "the answer", human.Bytes(size.UsedBytes), human.Bytes(used), human.Bytes(answer.LimitBytes))
	for _, s := range nodes {
		if s.Client.Info("errorstat_OOM") != "" {
			return fmt.Errorf("%s has refused writes for lack of memory", s.Addr)
		}
	}
	return nil
}

// propose returns the answer of analyze size for nodes that hold a part of the keys,
// and their memory.
func (r round) propose(ctx context.Context, dump string) (answer *size.Report, memory string, err error) {
	var keys struct {
		Bytes float64 `json:"bytes"`
	}
	if _, err := trial.RunJSON(ctx, &keys, trial.Program("analyze"), "keys", dump, "--format", "json"); err != nil {
		return nil, "", err
	}
	for share := dumpsPerNode; share < 4; share *= 1.5 { // a big key or hash tag needs a larger node
		answer = &size.Report{}
		memory = strconv.Itoa(int(1.5 * (nodeBaseBytes + share*keys.Bytes)))
		_, err = trial.RunJSON(ctx, answer, trial.Program("analyze"), "size", dump, "--format", "json", "--node-memory", memory,
			"--empty-server", strconv.Itoa(nodeBaseBytes), "--headroom", "33%")
		if err == nil {
			break
		}
	}
	return answer, memory, err
}
