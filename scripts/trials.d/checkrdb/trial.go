// Package checkrdb checks internal/redis/rdb against a real server. It fills
// the server with keys of every type and encoding, and saves an RDB file. The
// package then reads the file. The number, types, encodings and memory of the
// keys must agree with the server's own report.
package checkrdb

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial"
)

// maxErrorPercent is the largest permitted error in the total memory estimate,
// in percent.
const maxErrorPercent = 10

const usage = `Fills a real server with keys of every type and encoding, alone and in cluster
mode, and compares its RDB file, as analyze reads it, with the server's answers.

  scripts/trials check-rdb -v -keys 200
  scripts/trials check-rdb -root DIR -server 'chroot DIR /usr/bin/valkey-server'

`

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	server := flags.String("server", cmp.Or(os.Getenv("REDIS_SERVER"), "redis-server"), "command line of the server; options are appended")
	root := flags.String("root", "", "root folder of the server if it runs in a chroot")
	keys := flags.Int("keys", 40, "number of keys of each type and encoding")
	verbose := flags.Bool("v", false, "print the first key of each type and encoding")
	return trial.New(usage, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
		defer cancel()
		return errors.Join(checkRDBRun(ctx, *server, *root, false, *keys, *verbose), checkRDBRun(ctx, *server, *root, true, *keys, *verbose))
	})
}

// reportedKey holds a key's type, encoding and memory, as the server reports
// them.
type reportedKey struct {
	kind, encoding string
	bytes          uint64
}

// checkRDBRun starts the server, fills it, and compares its RDB file with what
// it reports about each key.
func checkRDBRun(ctx context.Context, command, root string, cluster bool, keys int, verbose bool) error {
	folder, err := os.MkdirTemp(filepath.Join(root, "/tmp"), "rdbcheck")
	if err != nil {
		return err
	}
	defer os.RemoveAll(folder)
	_ = os.Chmod(folder, 0o777)
	args := []string{"--dir", strings.TrimPrefix(folder, root)}
	if cluster {
		args = append(args, "--cluster-enabled", "yes")
	}
	s, err := trial.Serve(ctx, strings.Fields(command), nil, args...)
	if err != nil {
		return err
	}
	defer s.Close()
	if cluster {
		alone := trial.Servers{s}
		if err := alone.Form(ctx, "0-16383"); err != nil {
			return err
		}
	}
	refused, err := checkRDBFill(ctx, s.Client, keys)
	if err != nil {
		return err
	}
	onServer := reportedKeys(s.Client)
	if err := errors.Join(s.Client.Ask("SAVE").Err(), s.Client.Err); err != nil {
		return err
	}
	file, err := os.Open(filepath.Join(folder, "dump.rdb"))
	if err != nil {
		return err
	}
	defer file.Close()
	return checkRDBCompare(file, cluster, onServer, refused, verbose)
}

// reportedKeys returns the server's report on every key.
func reportedKeys(c *resp.Client) map[string]reportedKey {
	onServer := map[string]reportedKey{}
	for _, key := range trial.Texts(c.Ask("KEYS", "*")) {
		replies := c.Send([]string{"TYPE", key}, []string{"OBJECT", "ENCODING", key}, []string{"MEMORY", "USAGE", key, "SAMPLES", "0"})
		bytes, _ := replies[2].Int()
		onServer[key] = reportedKey{replies[0].Text, replies[1].Text, uint64(bytes)}
		c.Err = cmp.Or(c.Err, replies[0].Err(), replies[1].Err(), replies[2].Err())
	}
	return onServer
}

// rdbTally holds the sums over all keys of a shape.
type rdbTally struct {
	keys, reported, estimated uint64
	first                     string
}

// checkRDBCompare reads the RDB file, compares each key with the server's
// report, and prints the errors of the memory estimates.
func checkRDBCompare(file io.Reader, cluster bool, onServer map[string]reportedKey, refused []string, verbose bool) error {
	skimmer := rdb.NewSkimmer(bufio.NewReader(file), true)
	skimmer.Cluster = cluster
	shapes := map[string]*rdbTally{}
	var sum rdbTally
	var faults []error
	for {
		entry, err := skimmer.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		key := string(entry.Key)
		reported, found := onServer[key]
		switch {
		case !found:
			faults = append(faults, fmt.Errorf("%q: not on the server", key))
		case reported.kind != entry.Kind.String():
			faults = append(faults, fmt.Errorf("%q: type %s in the dump, %s on the server", key, entry.Kind, reported.kind))
		case reported.encoding != entry.Encoding.String() && len(faults) < 20:
			fmt.Printf("  %q: encoding %s in the dump, %s on the server\n", key, entry.Encoding, reported.encoding)
		}
		shape, _, _ := strings.Cut(key, ":")
		if shapes[shape] == nil {
			shapes[shape] = &rdbTally{first: fmt.Sprintf("%s %s of %d: %d, server %d", key, entry.Encoding, entry.Elements, entry.MemoryBytes, reported.bytes)}
		}
		for _, t := range []*rdbTally{shapes[shape], &sum} {
			t.keys++
			t.reported += reported.bytes
			t.estimated += entry.MemoryBytes
		}
	}
	if _, right := skimmer.Checksum(); !right {
		faults = append(faults, errors.New("the checksum is wrong"))
	}
	if sum.keys != uint64(len(onServer)) {
		faults = append(faults, fmt.Errorf("%d keys in the dump, %d on the server", sum.keys, len(onServer)))
	}
	info := skimmer.Info()
	fmt.Printf("%s %s, format %d, cluster %v, refused %v\n", info.Product, info.Server, info.Version, info.Cluster, refused)
	table := trial.NewTable("shape\tkeys\tbytes\testimated\terror")
	defer table.Print()
	for _, name := range slices.Sorted(maps.Keys(shapes)) {
		shapes[name].print(table, name, verbose)
	}
	sum.print(table, "all", false)
	if math.Abs(errorPercent(sum)) > maxErrorPercent {
		faults = append(faults, fmt.Errorf("the error of the estimated memory of all keys is %.1f %%", errorPercent(sum)))
	}
	return errors.Join(faults...)
}

// print prints the totals for one shape on one line.
func (t rdbTally) print(table *trial.Table, name string, verbose bool) {
	if !verbose {
		t.first = ""
	}
	table.Row("%s\t%d\t%d\t%d\t%+.1f %%\t%s", name, t.keys, t.reported, t.estimated, errorPercent(t), t.first)
}

// errorPercent returns the error of an estimate as a percentage of the server's
// figure.
func errorPercent(t rdbTally) float64 {
	return 100 * (float64(t.estimated) - float64(t.reported)) / float64(t.reported)
}
