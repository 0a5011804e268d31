package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/size"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/results/report"
	"slotbench/targets"
	"slotbench/targets/redis"
	"slotbench/workloads"
)

// Load settings and size limits of the migrate command.
const (
	migratedSlot   = 1234
	backgroundKeys = 10_000
	slotWeight     = 10 // percentage of the requests that use keys in the moving slots
	// If a slot has fewer bytes than quickBytes and fewer keys than
	// quickKeys, it moves too fast to measure a p99 during one move. It
	// then moves back and forth until there are enough requests.
	quickBytes       = 100_000_000
	quickKeys        = 50_000
	repeatAt         = 4 * time.Second
	defaultMoveRate  = 5000.0
	migrateEventAt   = 2 * time.Second
	maxMigratedBytes = 4 << 30
	maxMigratedKeys  = 10_000_000
)

// migrateOptions holds the flags of the migrate command.
type migrateOptions struct {
	*program
	targets       []string
	strategies    []string
	sizes         []string
	bytes         []string
	valueBytes    int
	slots         int
	rate          float64
	nodes         int
	binary        string
	adminOffset   int
	out           string
	format        string
	allowData     bool
	allowEviction bool
}

func newMigrate(p *program) *cobra.Command {
	o := &migrateOptions{program: p}
	cmd := &cobra.Command{
		Use:   "migrate",
		Short: "Measure how long it takes to move slots",
		Long: `migrate fills one slot, or --slots, with keys, sends a steady load to these and
other slots, and moves them to another node. It prints a row for each size,
strategy and target with the duration, the pause of a slot, and the p99 before,
during and after.

Each row is a run, whose folder contains the workload file and the record.`,
		Example: `  loadgen migrate
  loadgen migrate --target reference,local:redis --sizes 100,10k --bytes 100mb
  loadgen migrate --target local:valkey --strategy key-by-key,atomic
  loadgen migrate --bytes 1gb --sizes "" --slots 100`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd.Context()) },
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.StringSliceVar(&o.targets, "target", []string{targetReference}, "`systems` under test, as in loadgen run, separated by commas")
	f.StringSliceVar(&o.strategies, "strategy", nil, "how slots move, separated by commas (default: every strategy of the target)")
	f.StringSliceVar(&o.sizes, "sizes", []string{"100", "1k", "10k", "100k"}, "numbers of `keys` in the slot, such as 100 or 10k")
	f.StringSliceVar(&o.bytes, "bytes", nil, "total `bytes` of the slot's values, such as 10mb or 1gb; may be combined with --sizes")
	f.IntVar(&o.valueBytes, "value-size", 1024, "`bytes` of a value")
	f.IntVar(&o.slots, "slots", 1, "number of slots that hold the keys and move")
	rateVar(f, &o.rate, "rate", defaultMoveRate, "requests per second while the slot moves, a tenth of them to the keys that move")
	f.IntVar(&o.nodes, "nodes", 3, "number of nodes to launch")
	f.StringVar(&o.binary, "binary", "", "`path` of the server to launch, if there is only one local target")
	registerAdminOffset(f, &o.adminOffset)
	f.StringVar(&o.out, "out", "", "`folder` of the records (default: runs/TIME-migrate)")
	f.StringVar(&o.format, "format", formatTable, "format of the table on stdout: table, csv or json")
	p.progress.register(f)
	f.BoolVar(&o.allowData, "allow-data", false, "run although the target holds keys; the run does not touch them")
	registerAllowEviction(f, &o.allowEviction)
	return cmd
}

// run measures every row. If a row fails, run reports the error and continues
// with the next row.
func (o *migrateOptions) run(ctx context.Context) error {
	sizes, err := o.check()
	if err != nil {
		return err
	}
	out := folderOf(o.out, time.Now(), "migrate")
	release, err := claimFolder(out)
	if err != nil {
		return err
	}
	defer release()
	var rows []report.MigrationRow
	var failure error
	for _, target := range o.targets {
		strategies, err := o.strategiesOf(ctx, target)
		if err != nil {
			return errors.Join(fmt.Errorf("target %s: %w", endpoint.Redacted(target), err), o.print(rows, out))
		}
		for _, keys := range sizes {
			for _, strategy := range strategies {
				if ctx.Err() != nil {
					break
				}
				row := report.MigrationRow{Target: endpoint.Redacted(target), Strategy: strategy, Keys: keys, ValueBytes: o.valueBytes, Slots: o.slots}
				if err := o.measure(ctx, target, &row, out); err != nil {
					row.Error = err.Error()
					failure = errors.Join(failure, fmt.Errorf("%s, %s, %d keys: %w", row.Target, strategy, keys, err))
				}
				rows = append(rows, row)
			}
		}
	}
	o.progress.end()
	return errors.Join(cmp.Or(context.Cause(ctx), failure), o.print(rows, out))
}

// check parses and checks the flags. sizes holds the numbers of keys to
// measure.
func (o *migrateOptions) check() (sizes []int64, err error) {
	if err := checkTableFormat(o.format, formatTable, report.FormatCSV, formatJSON); err != nil {
		return nil, err
	}
	switch {
	case !(o.rate > 0):
		return nil, misusef("--rate %g: want more than 0", o.rate)
	case o.nodes < 2:
		return nil, misusef("--nodes %d: want 2 or more, so that there is another node to migrate to", o.nodes)
	case o.valueBytes < 1:
		return nil, misusef("--value-size %d: want 1 or more bytes", o.valueBytes)
	case o.slots < 1 || o.slots > int(slot.DefaultCount)/o.nodes:
		return nil, misusef("--slots %d: want 1 to %d, the slots of one of %d nodes", o.slots, int(slot.DefaultCount)/o.nodes, o.nodes)
	}
	if o.adminOffset != 0 && !slices.ContainsFunc(o.targets, redis.IsURL) {
		return nil, misusef("--admin-port-offset is for an attached Dragonfly cluster (--target redis://host:port)")
	}
	for _, strategy := range o.strategies {
		if !slices.Contains(strategies, strategy) {
			return nil, misusef("--strategy %q: want %s", strategy, joinOr(strategies))
		}
	}
	for i, target := range o.targets {
		o.targets[i] = endpoint.AddScheme(target)
		t := targetOptions{target: o.targets[i]}
		if !t.attached() && strings.Contains(target, "@") {
			return nil, misusef("--target: a URL must begin with a scheme, as in redis://user:password@host:port; a comma in a password is %%2C")
		}
		if err := t.check(); err != nil {
			return nil, err
		}
	}
	for _, text := range o.sizes {
		n, err := workloads.ParseNumber(strings.TrimSpace(text))
		if err != nil || !(n >= 1 && n <= maxMigratedKeys) {
			return nil, misusef("--sizes %q: want keys from 1 to %d, such as 100 or 10k", text, maxMigratedKeys)
		}
		sizes = append(sizes, int64(math.Round(n)))
	}
	for _, text := range o.bytes {
		n, err := size.Whole(text)
		if err != nil || n < 1 || n > maxMigratedBytes {
			return nil, misusef("--bytes %q: want bytes from 1 to %d, such as 10mb or 1gb", text, int64(maxMigratedBytes))
		}
		sizes = append(sizes, max(1, n/int64(o.valueBytes)))
	}
	for _, n := range sizes {
		if n < int64(o.slots) {
			return nil, misusef("%d keys are fewer than --slots %d: each slot needs at least one key", n, o.slots)
		}
		if n*int64(o.valueBytes) > maxMigratedBytes {
			return nil, misusef("%d keys of %d bytes exceed the limit of %d bytes", n, o.valueBytes, int64(maxMigratedBytes))
		}
	}
	return sizes, nil
}

// strategiesOf returns the migration strategies to measure on a target: those
// the user gave, or else all that the target supports. In the latter case it
// briefly opens the target to find out.
func (o *migrateOptions) strategiesOf(ctx context.Context, target string) (list []string, err error) {
	if len(o.strategies) > 0 {
		return o.strategies, nil
	}
	options := targetOptions{target: target, nodes: o.nodes, binary: o.binary}
	options.atomic = true // needed for the target to report whether it supports atomic migrations
	if options.attached() {
		options.adminOffset = o.adminOffset
	}
	cluster, err := options.open(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, cluster.Close(context.WithoutCancel(ctx))) }()
	about, err := cluster.Describe(ctx)
	if err != nil {
		return nil, err
	}
	list = lists.Map(about.Can.Strategies, func(s targets.Strategy) string { return string(s) })
	if !about.Can.Migrate || len(list) == 0 {
		return nil, fmt.Errorf("cannot migrate slots: %s %s: %w", about.Product, about.Mode, targets.ErrUnsupported)
	}
	return list, nil
}

// moving returns three fragments of the workload file. The first is the range of
// moving slots, in event syntax. The other two are the top-level and per-family
// settings that place keys in those slots.
func (o *migrateOptions) moving(keys int64) (slots, aim, family string) {
	if o.slots == 1 {
		return fmt.Sprintf("%d-%d", migratedSlot, migratedSlot), fmt.Sprintf("slot: %d\n", migratedSlot), `key: "migrate:{%[slot]s}:%d"`
	}
	each := make([]string, o.slots)
	for i := range int64(o.slots) {
		each[i] = strconv.FormatInt((i+1)*keys/int64(o.slots)-i*keys/int64(o.slots), 10)
	}
	return fmt.Sprintf("0-%d", o.slots-1), "", fmt.Sprintf(`key: "migrate:%%d:%%[slot]s", slots: "%s"`, strings.Join(each, " "))
}

// workloadText returns the workload file for a row.
func (o *migrateOptions) workloadText(keys int64) string {
	slots, aim, family := o.moving(keys)
	return fmt.Sprintf(`name: migrate-%d-keys
description: %d keys of %d bytes in %d slots that move, beside a steady load on others.
source: synthetic
keys: %d
%spopularity: {kind: uniform}
value_size: "%d"
families:
  - {name: slot, %s, share: %d, weight: %d}
  - {name: background, key: "background:%%d", share: %d, weight: %d}
operations:
  - {command: GET, weight: 80}
  - {command: SET, weight: 20}
events:
  - at=%s migrate slots=%s
%s`, keys, keys, o.valueBytes, o.slots, keys+backgroundKeys, aim, o.valueBytes,
		family, keys, slotWeight, backgroundKeys, 100-slotWeight, migrateEventAt, slots, o.repeatEvent(keys, slots))
}

// repeatEvent returns an event that moves small slots back and forth, until
// there are enough requests for a p99. For large slots it returns "".
func (o *migrateOptions) repeatEvent(keys int64, slots string) string {
	if keys >= quickKeys || keys*int64(o.valueBytes) >= quickBytes {
		return ""
	}
	const spare = 1.5
	length := time.Duration(spare * results.MinWindowSamples / o.rate * float64(time.Second)).Round(time.Millisecond)
	return fmt.Sprintf("  - at=%s migrate slots=%s for=%s\n", repeatAt, slots, max(length, time.Millisecond))
}

// measure performs the run for a row, and fills the row with its results.
func (o *migrateOptions) measure(ctx context.Context, target string, row *report.MigrationRow, out string) error {
	dir := filepath.Join(out, fmt.Sprintf("%s-%s-%d", fileName(row.Target), row.Strategy, row.Keys))
	workload := filepath.Join(dir, "workload.yaml")
	if err := results.WriteFile(workload, []byte(o.workloadText(row.Keys))); err != nil {
		return err
	}
	run := runOptions{workload: workload, rate: &o.rate, strategy: row.Strategy}
	run.target, run.probes = target, "1ms"
	if run.attached() {
		run.adminOffset, run.allowData = o.adminOffset, o.allowData
		run.allowEviction = o.allowEviction
	} else {
		run.nodes = o.nodes
	}
	if strings.HasPrefix(target, "local:") {
		run.binary = o.binary
	}
	record, err := o.runUntilLastEvent(ctx, run, fmt.Sprintf("%s: %s, %d keys in %d slot(s)", row.Target, row.Strategy, row.Keys, o.slots), dir)
	if err != nil {
		return err
	}
	row.Fill(record)
	return errorOf(row.Error)
}

// errorOf returns an error with the given text, or nil if the text is empty.
func errorOf(text string) error {
	if text == "" {
		return nil
	}
	return errors.New(text)
}

// print prints the table.
func (o *migrateOptions) print(rows []report.MigrationRow, out string) error {
	o.printLeftBehind()
	if len(rows) == 0 {
		return nil
	}
	switch o.format {
	case formatJSON:
		return json.NewEncoder(o.stdout).Encode(rows)
	case report.FormatCSV:
		return report.MigrationsCSV(o.stdout, rows)
	}
	return report.Migrations(o.stdout, rows, reportOptions(o.stdout, out))
}
