package originals

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"slotbench/internal/app/compat/compattest"
	"slotbench/scripts/trials.d/trial"
	"slotbench/targets/redis"
)

// outputLines holds the cases that are not drawn, and longLines those that take over ten seconds.
var (
	outputLines = []string{
		"redis-benchmark -n 50 -c 2 -t ping,set,get,incr,lpush,rpush,lpop,rpop,sadd,hset,spop,zadd,zpopmin,lrange,mset",
		"redis-benchmark --cluster -n 90 -c 3 -t set,get",
		"redis-benchmark --cluster -n 90 -c 3 -t set,get --csv",
		"valkey-benchmark --cluster -n 90 -c 3 -t set",
		"valkey-benchmark -n 50 -c 2 -q -t mset,mget,xadd",
		"valkey-benchmark -t set --rps 400 --duration 1 -c 2",
		"valkey-benchmark -t set --rps 400 -n 100 -c 2 --csv",
		"valkey-benchmark -t set --rps 400 -n 100 -c 2 -q",
		"valkey-benchmark -n 60 -c 2 set a __data__ ; 2 get a",
		"memtier_benchmark --cluster-mode -t 1 -c 2 -n 300 --json-out-file all.json --client-stats client",
		"memtier_benchmark -t 1 -c 1 -n 40 --ratio 1:1 --wait-ratio 1:1 --num-slaves 0-1 --wait-timeout 1-2 --client-stats client",
	}
	longLines = []string{
		"memtier_benchmark -t 1 -c 2 --rate-limiting 200 --test-time 12 --json-out-file all.json --client-stats client --hdr-file-prefix hdr",
		"valkey-benchmark -t get --rps 400 --duration 11 -c 2",
	}
)

// compareOutputs runs fixed lines, and some drawn ones for each program, and compares
// the shapes of all that the original and loadgen write.
func compareOutputs(ctx context.Context, loadgen, dir string, draw int, seed uint64, long bool) error {
	var lines [][]string
	for _, line := range outputLines {
		lines = append(lines, strings.Fields(line))
	}
	for _, line := range longLines {
		if long {
			lines = append(lines, strings.Fields(line))
		}
	}
	random := rand.New(rand.NewPCG(seed, 0))
	for _, program := range []string{"memtier_benchmark", "redis-benchmark", "valkey-benchmark"} {
		for range draw {
			lines = append(lines, append([]string{program}, compattest.Line(program, random)...))
		}
	}
	addrs := map[bool]string{}
	for cluster, nodes := range map[bool]int{false: 1, true: 3} {
		system, err := trial.Launch(ctx, trial.Find("redis-server"), redis.LaunchOptions{Nodes: nodes})
		if err != nil {
			return err
		}
		defer system.End()
		addrs[cluster] = system.Addrs[0]
	}
	failed := 0
	for _, words := range lines {
		line := strings.Join(words, " ")
		if trial.Find(words[0]) == nil {
			fmt.Printf("skipped  %.70s\n", line)
			continue
		}
		host, port, _ := net.SplitHostPort(addrs[strings.Contains(line, "--cluster")])
		difference, err := compareOutput(ctx, loadgen, dir, words[0], append([]string{"-h", host, "-p", port}, words[1:]...))
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil:
			difference = fmt.Sprintf("%.600v", err)
		case difference == "":
			fmt.Printf("agrees   %s\n", line)
			continue
		}
		failed++
		fmt.Printf("DIFFERS  %s\n         %s\n", line, difference)
	}
	if failed > 0 {
		return fmt.Errorf("the output of %d of %d lines differs", failed, len(lines))
	}
	return nil
}

// compareOutput returns the first difference between the outputs for a line, or "".
func compareOutput(ctx context.Context, loadgen, dir, program string, args []string) (string, error) {
	theirs, _, err := written(ctx, dir, slices.Concat(trial.Find(program), args))
	if err != nil {
		return "", fmt.Errorf("the original: %w", err)
	}
	ours, stderr, err := written(ctx, dir, slices.Concat([]string{loadgen, program}, args, []string{"--", "--allow-data", "--overwrite"}))
	if err != nil {
		return "", err
	}
	if stderr != "" {
		return "loadgen wrote on stderr: " + stderr, nil
	}
	want, got := slices.Sorted(maps.Keys(theirs)), slices.Sorted(maps.Keys(ours))
	if !slices.Equal(want, got) {
		return fmt.Sprintf("the original wrote %q, and loadgen %q", want, got), nil
	}
	for _, name := range want {
		if difference := compattest.Difference(theirs[name], ours[name]); difference != "" {
			return name + ": " + difference, nil
		}
	}
	return "", nil
}

// written runs a command in a new folder. It returns the standard output and the files
// by name, and the standard error.
func written(ctx context.Context, parent string, command []string) (texts map[string]string, stderr string, err error) {
	dir, err := os.MkdirTemp(parent, "line")
	if err != nil {
		return nil, "", err
	}
	defer os.RemoveAll(dir)
	var out, errOut bytes.Buffer
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir = dir
	cmd.Stdout = &out
	cmd.Stderr = &errOut
	if err := cmd.Run(); err != nil {
		return nil, "", fmt.Errorf("%w: %s", err, &errOut)
	}
	texts = map[string]string{"stdout": out.String()}
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if entry.IsDir() { // loadgen's records
			continue
		}
		text, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		if err != nil {
			return nil, "", err
		}
		texts[entry.Name()] = string(text)
	}
	return texts, errOut.String(), err
}
