package originals

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/shell"
	"slotbench/results"
	"slotbench/scripts/trials.d/trial"
)

// A specification is cut to these sizes. Its load ends after a number of requests
// instead of a time, so that keys, bytes and hits can be compared too.
const (
	mostKeys     = 10_000
	mostRequests = 40_000
)

// drawSpecifications returns cases for files that loadgen accepts. It reads the files
// by itself, and writes their cut forms into dir.
func drawSpecifications(folder, dir string, n int, seed uint64, ours program) (pairs []pair, err error) {
	files, _ := filepath.Glob(filepath.Join(folder, "*-*.yml"))
	if len(files) == 0 || trial.Find("memtier_benchmark") == nil {
		return nil, errors.New("want a folder with specifications, and memtier_benchmark")
	}
	rand.New(rand.NewPCG(seed, 0)).Shuffle(len(files), func(i, j int) { files[i], files[j] = files[j], files[i] })
	for _, file := range files {
		if _, err := trial.Run(context.Background(), ours.path, "workloads", "check", file); err != nil {
			continue
		}
		cut := filepath.Join(dir, filepath.Base(file))
		original, err := cutSpecification(file, cut)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		pairs = append(pairs, pair{name: filepath.Base(file), original: original, ours: func(ctx context.Context, host, port string) error {
			result, err := trial.Run(ctx, append([]string{ours.path, net.JoinHostPort(host, port), "-w", cut, "--timeout", "1m", "--format", "json"}, ours.flags...)...)
			if rec, _ := results.Unmarshal(result.Stdout); rec != nil && rec.Verdict.Status == results.Errors {
				return nil // a cut file may cause error replies, which the original gets too
			}
			return err
		}})
		if len(pairs) == n {
			break
		}
	}
	return pairs, nil
}

// cutSpecification writes the cut form of a file, and returns its load with the
// original.
func cutSpecification(file, cut string) (load, error) {
	text, err := os.ReadFile(file)
	var spec map[string]any
	if err := errors.Join(err, yaml.Unmarshal(text, &spec)); err != nil {
		return nil, err
	}
	database, _ := spec["dbconfig"].(map[string]any)
	var lines [2][]string
	for i, client := range []any{database["preload_tool"], spec["clientconfig"]} {
		if fields, has := client.(map[string]any); has {
			if lines[i], err = shell.Split(fmt.Sprint(fields["arguments"])); err != nil {
				return nil, err
			}
			lines[i] = cutArguments(lines[i])
			fields["arguments"] = strings.Join(lists.Map(lines[i], shell.Quote), " ")
		}
	}
	if text, err = yaml.Marshal(spec); err != nil {
		return nil, err
	}
	return func(ctx context.Context, host, port string) error {
		memtier := func(args []string) (err error) {
			if args != nil {
				_, err = trial.Run(ctx, slices.Concat(trial.Find("memtier_benchmark"), []string{"-h", host, "-p", port}, args)...)
			}
			return err
		}
		if err := memtier(lines[0]); err != nil {
			return err
		}
		for _, words := range initCommands(database) {
			if _, err := trial.Ask(net.JoinHostPort(host, port), words...); err != nil {
				return err
			}
		}
		return memtier(lines[1])
	}, os.WriteFile(cut, text, 0o666)
}

// cutArguments limits the keys and the requests of a line.
func cutArguments(args []string) (cut []string) {
	taken := map[string]string{"-c": "50", "-t": "4", "--key-minimum": "0", "--key-maximum": "10000000", "-n": "10000"}
	for i := 0; i < len(args); i++ {
		name, value, joined := strings.Cut(args[i], "=")
		if short, has := map[string]string{"--clients": "-c", "--threads": "-t", "--requests": "-n"}[name]; has {
			name = short
		}
		if _, has := taken[name]; !has && name != "--test-time" && name != "--run-count" {
			cut = append(cut, args[i])
			continue
		}
		if !joined {
			i++
			value = args[i]
		}
		taken[name] = value
	}
	number := func(name string) int {
		n, _ := strconv.Atoi(taken[name])
		return n
	}
	clients := number("-c") * number("-t")
	if n := number("-n"); n > 0 {
		taken["-n"] = strconv.Itoa(min(n, max(1, mostRequests/clients)))
	}
	taken["--key-maximum"] = strconv.Itoa(min(number("--key-maximum"), max(1, number("--key-minimum"))+mostKeys-1))
	for _, name := range []string{"-c", "-t", "-n", "--key-maximum"} {
		cut = append(cut, name, taken[name])
	}
	if number("--key-minimum") > 0 {
		cut = append(cut, "--key-minimum", taken["--key-minimum"])
	}
	return cut
}

// initCommands returns the commands that follow the preload.
func initCommands(database map[string]any) (commands [][]string) {
	entries := func(field any) []any {
		if list, isList := field.([]any); isList || field == nil {
			return list
		}
		return []any{field}
	}
	for _, entry := range entries(database["init_commands"]) {
		words, _ := shell.Split(fmt.Sprint(entry))
		if list, isList := entry.([]any); isList {
			words = lists.Map(list, func(word any) string { return fmt.Sprint(word) })
		}
		commands = append(commands, words)
	}
	for _, script := range entries(database["init_lua"]) {
		commands = append(commands, []string{"EVAL", fmt.Sprint(script), "0"})
	}
	return commands
}
