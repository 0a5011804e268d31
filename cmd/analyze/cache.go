package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"

	"slotbench/internal/app"
	"slotbench/internal/app/analyze/cache"
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/unpack"
	"slotbench/internal/keys/accesses"
	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/keys/hitcurve"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/load/recording"
	"slotbench/internal/redis/clustermap"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/internal/text/live"
	"slotbench/internal/text/shell"
)

const cacheExamples = `  # how much memory does this cache need? An RDB file has the sizes of its keys
  redis-cli bgsave    # then fetch the server's dump.rdb
  timeout 600 redis-cli monitor > monitor.log
  analyze cache monitor.log dump.rdb

  # a running server: its keys, one minute of its traffic, and its counters
  analyze cache redis://127.0.0.1:7000 --monitor 1m

  # what do 8 GB give? How much gives 95 % hits, on each of 6 nodes?
  analyze cache monitor.log dump.rdb --maxmemory 8gb
  analyze cache node-*.log node-*.rdb --hits 95% --nodes 6

  # how much would the sessions need on a server of their own?
  analyze cache monitor.log dump.rdb --db 1 --match 'session:*'

  # a published trace, with three policies, as a page
  analyze cache cluster52.sort.zst --format html \
    --policy allkeys-lru,allkeys-lfu,volatile-ttl > cache.html`

var cacheLong = `cache computes the hit ratio that recorded traffic would have at each maxmemory.
It reads the traffic once, in bounded memory, and plays a sample of the keys
through caches that count memory, expire and evict as Redis does.

TRAFFIC is the output of MONITOR, a cache trace of Twitter, Meta or libCacheSim
(CSV or oracleGeneral), or a trace with one key a line, also compressed; - is
standard input. Several files are merged by their times. KEYSPACE is a keyspace
with sizes, as for analyze keys, from when the traffic began. It tells which
keys existed, and their sizes.

With --monitor, the only input is the URL of a running server or cluster. cache
reads its keys, and then records its traffic and its counters.

cache first predicts the recorded server, as far as an RDB file or --monitor
shows its memory and its hit ratio. If the model disagrees, the report says
so, and its hit ratios are marked as unconfirmed.

The first half of the traffic fills the caches, and the second is counted. For a
size that the traffic cannot fill, there are bounds instead of one number. The
report ends with all its assumptions.

"` + shell.Program("analyze") + ` help sizing" has more.

Exit status: 0 if the inputs were read; 1 if an input failed, had bad lines, or
shows too few reads or sizes; 2 for an invalid command line.`

func newCache(p *program) *cobra.Command {
	o := &cacheOptions{}
	cmd := &cobra.Command{
		Use:     "cache TRAFFIC... [KEYSPACE...]",
		Short:   "Compute the hit ratio of recorded traffic for each maxmemory",
		Long:    cacheLong,
		Example: cacheExamples,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.validate(cmd, args); err != nil {
				return err
			}
			return p.cache(cmd.Context(), o, args)
		},
	}
	o.add(cmd)
	return cmd
}

// cache reads the traffic and the dumps, and prints the curve.
func (p *program) cache(ctx context.Context, o *cacheOptions, args []string) error {
	p.filter = o.report.Filter
	running := o.reading.monitor > 0
	if o.reading.topology == "" && !o.nodesSet {
		o.reading.topology = topologyOf(args[:1])
	}
	args, err := p.expandRecordings(args, (*recording.Recording).Inputs)
	if err != nil {
		return err
	}
	files, err := p.takeInventory(ctx, args, backupfiles.Options{Traffic: !running, Literal: o.reading.format().Literal(), Complete: p.areRecorded(args)})
	if err != nil {
		return err
	}
	owners, err := o.cluster(ctx, files.Whole())
	if err != nil {
		return err
	}
	if o.reading.topology == "" {
		p.noteAssumed(o.nodes)
	}
	paths := files.Paths
	if paths[0] != args[0] { // a folder or an archive
		paths = files.TrafficFirst()
	}
	logs, dumps := splitTraffic(ctx, paths)
	recorder := hitcurve.NewRecorder(owners, hitcurve.Limits{})
	var flaws error
	if running {
		flaws = p.watchServers(ctx, o, args[0], recorder)
	} else {
		flaws = files.Error(p.readTraffic(ctx, o, logs, interruptibleReader(ctx, p.stdin), recorder))
	}
	for i := range o.report.Inputs {
		o.report.Inputs[i].Name = files.Name(o.report.Inputs[i].Name)
	}
	files.Rename(p.notices)
	if o.report.Inputs == nil {
		if errors.Is(flaws, accesses.ErrNoTraffic) && len(logs) > 1 {
			flaws = fmt.Errorf("%w\nTRAFFIC comes before KEYSPACE: name %s first", flaws, logs[1])
		}
		return flaws
	}
	if err := accesses.RefuseCopies(o.report.Inputs); err != nil {
		return app.Usage(err)
	}
	for _, in := range o.report.Inputs {
		p.noteInputs([]keyset.Note{{Name: in.Name}})
	}
	if ctx.Err() != nil { // what was read is still simulated; a second signal ends the program
		ctx = context.WithoutCancel(ctx)
	}
	if len(dumps) > 0 {
		if err := p.readDumps(ctx, o, lists.Map(dumps, files.Name), files.Only(dumps), recorder.AddDumped); err != nil {
			return errors.Join(flaws, err)
		}
	}
	if o.report.Unmodelled = report.Unmodelled(p.inputs); o.report.Unmodelled != "" {
		o.report.Observed = nil // its memory can neither test nor adjust the model
	}
	o.useRecordings(p.recorded)
	p.doubtTraffic(o, owners != nil)
	sample, err := o.finish(recorder)
	if err != nil {
		return errors.Join(flaws, err)
	}
	simulator := hitcurve.NewSimulator(sample)
	simulated := p.progress.Watch(func() live.Status {
		return live.Status{Step: "simulating caches", Count: human.Count(simulator.Done.Load()) + " so far"}
	})
	r, err := cache.New(ctx, sample, simulator, o.report)
	simulated()
	if err != nil {
		return errors.Join(flaws, fmt.Errorf("%w during the simulations, so there is no curve", errInterrupted))
	}
	return errors.Join(flaws, p.print(o.output, r))
}

// finish returns the sample of everything that was read.
func (o *cacheOptions) finish(recorder *hitcurve.Recorder) (*hitcurve.Sample, error) {
	advice := "add an RDB file of the server (BGSAVE writes one), or give a size with --value-size"
	if len(o.report.Dumps) > 0 {
		recorder.UseDump()
		advice = "KEYSPACE lacks them too, so give a size with --value-size"
	}
	o.adoptServers(recorder)
	f := &faults{}
	o.checkSizes(f, o.report.Model.Server.BaseBytes)
	if err := f.err(); err != nil {
		return nil, err
	}
	sample, err := recorder.Finish(o.report.Model)
	switch {
	case errors.Is(err, hitcurve.ErrUnsized):
		err = fmt.Errorf("%w: %s", err, advice)
	case errors.Is(err, hitcurve.ErrFewReads) && o.report.Filter != "":
		err = fmt.Errorf("with %s: %w", o.report.Filter, err)
	}
	return sample, err
}

// picking returns a function that calls add with the accesses that the filters select.
func (o *cacheOptions) picking(add func(*accesses.Access)) func(*accesses.Access) {
	if o.report.Filter == "" {
		return add
	}
	f := &o.reading.filters
	return func(a *accesses.Access) {
		if (f.dbs == nil || slices.Contains(f.dbs, a.DB)) && f.filter.PicksName(a.Key) {
			add(a)
		}
	}
}

// splitTraffic tells traffic from dumps. The first input is traffic, so that a fault in
// it is reported as such.
func splitTraffic(ctx context.Context, args []string) (logs, dumps []string) {
	for i, name := range args {
		if i == 0 || !keyset.IsLive(name) && accesses.IsTraffic(ctx, name) {
			logs = append(logs, name)
		} else {
			dumps = append(dumps, name)
		}
	}
	return logs, dumps
}

// cluster returns the nodes that own slots, or nil for one server. all holds those that the files tell, or nil.
func (o *cacheOptions) cluster(ctx context.Context, all *slot.Topology) (_ *slot.Topology, err error) {
	if all == nil || o.nodesSet || o.reading.topology != "" {
		if o.reading.topology == "" && o.nodes == 1 {
			return nil, nil
		}
		if all, err = topologyFrom(ctx, o.reading.topology, o.nodes, &o.reading.live); err != nil {
			return nil, err
		}
		o.reading.slotOwners = all
	}
	if len(all.Nodes) == 1 && o.reading.monitor > 0 {
		return nil, nil
	}
	var serving []slot.Node
	var places []int
	for i, node := range all.Serving() {
		serving = append(serving, node)
		places = append(places, i)
		name := node.Addr()
		if o.reading.topology == "" {
			name = cmp.Or(clustermap.NodeName(node), fmt.Sprint(i))
		}
		o.report.NodeNames = append(o.report.NodeNames, name)
	}
	owners := slot.NewTopology(all.Count(), serving)
	for s := range int(all.Count()) {
		at, owned := slices.BinarySearch(places, all.Owner(slot.Slot(s)))
		if !owned {
			return nil, fmt.Errorf("--topology: slot %d has no owner, so its keys would have no cache", s)
		}
		owners.SetOwner(slot.Slot(s), at)
	}
	return owners, nil
}

// readTraffic reads the logs into the recorder, and notes them for the report unless
// they could not be opened.
func (p *program) readTraffic(ctx context.Context, o *cacheOptions, logs []string, stdin io.Reader, into *hitcurve.Recorder) error {
	var read atomic.Int64
	status := live.Reading("reading", &read, keyset.TotalBytes(logs))
	if o.reading.monitor > 0 {
		status = live.Timed("recording the requests", o.reading.monitor)
	}
	end := p.progress.Watch(status)
	set := keyset.CheckLogs(ctx, logs)
	p.notices.Add(set.Coverage()...)
	inputs, err := accesses.ReadSelected(ctx, logs, unpack.Options{Stdin: stdin, Progress: &read}, set, o.picking(o.slots.noting(into.Add)))
	end()
	o.report.Inputs = inputs
	o.report.Partial = err != nil
	for _, in := range inputs {
		o.report.Model.Untimed = !in.Timed
		if in.BadLines > 0 {
			bad := human.Counted(in.BadLines, "bad line")
			err = errors.Join(err, fmt.Errorf("%s: %s left out; the first is %s", in.Name, bad, in.FirstBad))
		}
	}
	return err
}

// readDumps calls visit with the keys of the keysets. Each must be whole, since a key that
// it lacks counts as missing. files is their inventory, or nil.
func (p *program) readDumps(ctx context.Context, o *cacheOptions, dumps []string, files *backupfiles.Inventory, visit func(*keyset.Key)) error {
	cluster := len(o.report.NodeNames) > 0
	reading := o.reading
	reading.monitor = 0
	s, err := p.read(ctx, &reading, dumps, keyset.Options{Visit: serialized(visit), ClusterMode: cluster, Inventory: files})
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf("%w while the RDB file was read, so there is no curve", errInterrupted)
	case err != nil:
		return err
	case s.Keys > 0 && (!s.HasBytes || s.SlotsOnly):
		return fmt.Errorf("%s: KEYSPACE must have keys with their sizes: want an RDB file, a running server, or CSV with a column bytes",
			strings.Join(lists.Map(dumps, keyset.Redacted), ", "))
	}
	o.report.Covered = s.Covered(keyset.Keys)
	o.slots.keys = s.Bins.BySlot(keyset.Keys, slot.DefaultCount)
	if o.report.Filter == "" {
		o.report.Observed = observedIn(s)
	}
	for _, in := range s.Inputs {
		o.report.Dumps = append(o.report.Dumps, in.Name)
		o.useProduct(in.Dump)
		o.report.Refusals = cmp.Or(o.report.Refusals, likelyRefusals(in.Servers))
		if len(o.report.Inputs) > 0 {
			o.dateDump(&in, &o.report.Inputs[0])
		}
	}
	return nil
}

// dateDump notes when a keyset was made, relative to a log that was read before it.
func (o *cacheOptions) dateDump(dump *keyset.Note, log *accesses.Input) {
	switch {
	case dump.Format == keyset.Live:
		o.report.Scanned = true
		o.report.Model.Dumped = hitcurve.DumpedAfter
	case dump.Dump.CreatedUnix > 0 && log.Format == accesses.Monitor:
		lag := dump.Dump.CreatedUnix - log.FirstNanos/1e9
		o.report.DumpLag = float64(lag)
		if lag <= 0 {
			o.report.Model.Dumped = hitcurve.DumpedBefore
		} else if 2*lag > (log.LastNanos-log.FirstNanos)/1e9 {
			o.report.Model.Dumped = hitcurve.DumpedAfter
		}
	}
}
