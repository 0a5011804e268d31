package main

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/analyze/groups"
	"slotbench/internal/app/analyze/keys"
	"slotbench/internal/app/analyze/patterns"
	"slotbench/internal/app/analyze/templates"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/human"
)

const keysExamples = `  # how evenly are the keys spread over slots and nodes, and why not?
  redis-cli --scan > keys.txt
  analyze keys keys.txt --nodes 6

  # the same for several sizes of a cluster, from one reading
  analyze keys keys.txt --nodes 3,6,12

  # what fills the memory? as a table, and as a page with a chart of all slots
  analyze keys dump.rdb
  analyze keys dump.rdb --format html > keys.html

  # for a spreadsheet: the table of nodes, and every slot with its node
  analyze keys dump.rdb --format csv-table > nodes.csv
  analyze keys dump.rdb --format csv-slots > slots.csv

  # 12 nodes, three slot counts, as JSON
  analyze keys keys.txt.zst --nodes 12 --slots 1024,4096,16384 --format json

  # keys with sizes and operations: which are the hottest?
  printf 'key,bytes,ops\ncart:{u1}:7,120,9000\nuser:2,80,3\n' |
    analyze keys - --by ops

  # which node and which slots are the largest, from one RDB file of each shard?
  analyze keys dump-*.rdb --by bytes

  # a running cluster, without an RDB file
  analyze keys redis://127.0.0.1:7000

  # which patterns fill each node? how large are my own prefixes?
  analyze keys redis://127.0.0.1:7000 --group-by node
  analyze keys dump.rdb --group-by 'session:*' --group-by 'cart:*'

  # for cron: exit status 3 unless both limits hold
  analyze keys redis://HOST:PORT --gate 'skew < 1.2' --gate 'no-ttl < 5%'

  # which slots get the operations of the next minute?
  timeout 60 redis-cli monitor | analyze keys - --by ops

  # how much CPU time does each slot take in a minute?
  redis-cli cluster slot-stats slotsrange 0 16383 > first.txt; sleep 60
  redis-cli cluster slot-stats slotsrange 0 16383 |
    analyze keys - --since first.txt --by ops

  # keys that contain line ends
  my-dumper --print0 | analyze keys - --input nul`

const keysLong = `keys shows how keys, bytes and requests are spread over hash slots and nodes,
which node is the fullest (slot skew), and which key or hash tag causes that. It
also shows which key patterns take the memory or get the requests. INPUT is a
file, - for standard input, a folder, a tar or zip archive, or a server's URL.

Of a backup, analyze reads the latest data of each server, and says what it has
left out. Files with disjoint slots are the nodes of a cluster; a nodes.conf or
nodes.json among them adds the addresses. An archive of several files is
unpacked into TMPDIR.

analyze recognises an input by its signature or header. Other text is a list of
keys, or a table if the file is named *.csv or *.tsv. --input names the format:
  lines       one key per line, as redis-cli --scan prints. Blank lines are
              skipped, and a carriage return before the line end is dropped.
              Lines in double quotes are unquoted ("a\x00b"), as redis-cli
              quotes keys on a terminal; without --input, only if all lines have
              quotes, or if these enclose a backslash. Keys may have 512 MB;
              quoted lines and lines of the formats below 1 MB
  raw         one key per line, with every byte of the line
  nul         a zero byte after each key; empty keys are skipped. Needs --input
  resp        bulk strings of the Redis protocol
  numbered    redis-cli's numbered answers: 1) "key"
  csv, tsv    key[,bytes[,ops]], or columns named by a header: key, bytes (or
              size, size_in_bytes, memory), ops (or hits), type, encoding,
              num_elements, ttl, expiry. Titles may stand above the header, and
              ; or | or blanks may separate its columns. Without a header, a
              pipe needs --input. A missing number counts as 0. Excess commas
              belong to the key
  json        one object per line: {"key":"a","bytes":10,"ops":3,"type":"hash",
              "ttl":60}, or with the names that CSV may have. Objects that have
              none of these fields but the key need --input, or a name *.jsonl
  json-list   a list of such objects, or of keys (redis-cli --json); objects
              over several lines, as jq prints them. Several lists of one line
              each need --input
  rdb         an RDB file of Redis (to 8.12) or Valkey (to 10), with types,
              encodings and times to live. A model of the server's memory gives
              the bytes. Also a snapshot of Dragonfly: its folder, or its
              NAME-summary.dfs
  aof         an append-only file or its folder: the keys that remain after its
              commands, with types, and bytes from the same model. Commands
              count as operations
  monitor     operations from redis-cli MONITOR, also as kubectl logs and
              docker compose logs print them
  inline      one typed command per line, as for redis-cli --pipe. Needs --input
  answers     quoted keys between commas, from redis-cli --csv
  counted     output of uniq -c, a number and a key: the numbers are operations
  findings    the keys that redis-cli --bigkeys, --memkeys or --hotkeys names
  twitter     operations from the cache traces of Twitter and Meta
  slot-stats  output of CLUSTER SLOT-STATS or DFLYCLUSTER GETSLOTINFO, as text,
              JSON or in the Redis protocol, of one or several shards. Counts
              begin at a server's start; --since FIRST.txt subtracts an earlier
              output
  part        a summary file that analyze keys --partial wrote. Several are
              added up; they must have the same filters, --db and --sample
  redis://…   a running server or cluster. analyze reads all shards and
              databases (one with --db 3 or redis://HOST:PORT/3) with SCAN,
              measures each key, and holds the sum against the server's INFO.
              Types and times are read for a sample of similar keys, and for all
              once they differ (--exact: all). --monitor 10s reads its commands,
              to find hot keys. With --replication it reads the RDB files that
              replicas get, from all shards at once; each server forks for that.
              The slots are those of the cluster. A replica's URL reads one
              replica of each shard, without idle times and LFU counters. What
              needs these, or the requests, reads the primaries, and says so

Inputs may be compressed with gzip, zstd, lz4, bzip2 or xz, be tar or zip
archives, or be text in UTF-16 with a byte order mark. If a list looks like
something else, such as an error page, a file is refused and a pipe gets a
warning, unless --input names the format.

The report has the slot skew, the largest key patterns (* stands for an id),
suggested improvements, and a bar for each node. --prefix shop:cart: shows the
patterns below a prefix, --format html draws all slots and the patterns, and
--details adds the hottest slots, hash tags, types and times to live. A terminal
gets a summary, unless --details, --format or --top is given. If several
databases hold keys, the report names the largest patterns of each.

It compares the fullest node with the mean, and shows next to it ("by chance")
the band in which random hashing stays 95 % of the time. For that band, nodes
have equal slots, keys keep their weights, and those of a hash tag fall on a
slot together. A key, a hash tag or the number of slots is named as the cause
only if at least half of that node's excess goes without it; the band then
leaves out the keys and tags that stand out. Without such a cause, a node above
the band is shown with its largest key or tag.

--details splits the excess of the fullest node into its parts: more than its
share of the slots, the keys and hash tags that stand out from the others, and
everything else (hash noise). For each part, it shows how full the fullest node
would be if that load were spread evenly.

Hash tags are counted in bounded memory. If there are too many, the counts are
lower bounds, and the report gives the error. Keys that occur twice count twice,
but a MONITOR log together with an RDB file or another list of keys adds only
operations.
` + filterHelp + `
` + questionHelp + `

Exit status: 0 if all input was read; 1 if an input failed or had bad lines
(which are left out and reported), or if reading was interrupted (the report is
then marked as partial); 2 for an invalid command line; 3 if a --gate did not
pass.`

// keysOptions holds the flags of analyze keys.
type keysOptions struct {
	reading   readingOptions
	nodes     nodeCounts
	slots     []int
	top       int
	by        string
	output    outputFlags
	topology  string
	since     []string
	templates bool
	partial   bool // write a part instead of a report
	noNames   bool
	details   bool
	prefix    string
	dragonfly threadFlags
	asked     questionFlags

	nodesSet   bool // the user has set --nodes
	topSet     bool // the user has set --top
	bySet      bool // the user has set --by
	slotOwners *slot.Topology
	measure    keyset.Measure
	counts     []slot.Count
}

// Upper bounds on flag values.
const (
	maxTop     = 10_000
	maxThreads = 1024
)

func newKeys(p *program) *cobra.Command {
	o := &keysOptions{nodes: nodeCounts{3}}
	cmd := &cobra.Command{
		Use:     "keys INPUT...",
		Short:   "Show slot skew and its cause, and memory by key pattern",
		Long:    keysLong,
		Example: keysExamples,
		Args:    requireInput,
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		o.nodesSet = cmd.Flags().Changed("nodes")
		o.topSet = cmd.Flags().Changed("top")
		o.bySet = cmd.Flags().Changed("by")
		if o.reading.monitor > 0 && !o.bySet {
			o.by, o.bySet = "ops", true
		}
		if err := o.validate(args); err != nil {
			return err
		}
		return p.keys(cmd.Context(), o, args)
	}
	flags := cmd.Flags()
	flags.Var(&o.nodes, "nodes", "assume this many nodes with equal slots, even if the inputs tell the real ones; 3,6,12 compares several sizes")
	flags.IntSliceVar(&o.slots, "slots", []int{int(slot.DefaultCount)},
		"numbers of slots to report on, powers of two from 1024 to 32768")
	flags.IntVar(&o.top, "top", 10, "number of key patterns, slots and hash tags to list; without it, csv-slots has every slot")
	flags.StringVar(&o.by, "by", "keys", "rank slots and hash tags by keys, bytes or ops; without it, only CSV and JSON use the default, and tables follow the slot skew")
	cli.SetChoices(flags, "by", "keys", "bytes", "ops")
	flags.StringVar(&o.prefix, "prefix", "", "show the key patterns below this prefix, such as shop:cart: or 'user:*:'")
	flags.BoolVar(&o.details, "details", false, "show the whole report, with slots, nodes, hash tags, types and TTLs")
	o.output.add(cmd, "table", "skew", "nodes", "causes", "spread", "slots", "tags", "types", "ttls", "memory", "commands", "threads", "thread-skew", "actual", "databases", "clients",
		"groups", "group-patterns", "gates")
	o.asked.add(flags)
	o.dragonfly.add(flags)
	o.reading.add(flags)
	addSince(flags, &o.since)
	o.reading.addMonitor(flags)
	flags.StringVar(&o.topology, "topology", "",
		"owners of the slots: a file with the output of CLUSTER NODES, SLOTS or SHARDS, a nodes.conf, a nodes.json, Dragonfly's JSON, "+
			"or that of ElastiCache or MemoryDB; or the redis:// URL of a cluster")
	flags.BoolVar(&o.templates, "templates", false,
		"also name the key patterns that load the fullest node, and how many slots they can reach; several times slower "+
			"on plain keys")
	flags.BoolVar(&o.partial, "partial", false, "instead of a report, write a small summary file, which analyze reads like the keys themselves")
	flags.BoolVar(&o.noNames, "no-names", false, "with --partial, leave out all text of keys and hash tags")
	return cmd
}

// addSince adds the flag --since to a command that reads slot statistics.
func addSince(f *pflag.FlagSet, since *[]string) {
	f.StringSliceVar(since, "since", nil,
		"earlier slot statistics of the same servers (files, separated by commas), to count only the operations since then")
}

// validate parses the flags. The error lists every problem found.
func (o *keysOptions) validate(inputs []string) error {
	f := &faults{}
	o.reading.validate(f, inputs, o.topology)
	for _, n := range o.nodes {
		f.checkRange("--nodes", n, 1, int(slot.DefaultCount))
	}
	if len(o.nodes) > 1 && (o.topology != "" || len(o.reading.filters.nodes) > 0 || o.dragonfly.threads > 0) {
		f.addf("--nodes %s: --topology, --node and --dragonfly-threads are about one cluster; leave them out, or give one number", &o.nodes)
	}
	for _, n := range o.slots {
		if err := slot.Count(n).Validate(); err != nil {
			f.addf("--slots: %w", err)
		} else if !slices.Contains(o.counts, slot.Count(n)) {
			o.counts = append(o.counts, slot.Count(n))
		}
	}
	if len(o.slots) == 0 {
		f.addf("--slots: want at least one slot count")
	}
	f.checkRange("--top", o.top, 0, int(slot.DefaultCount))
	var err error
	if o.measure, err = keyset.ParseMeasure(o.by); err != nil {
		f.addf("--by: %w", err)
	}
	if o.partial && o.output.folder != "" {
		f.addf("--partial writes no report for --out: redirect the output, as in > node.part")
	}
	o.asked.validate(f)
	if flag := o.asked.needingNodes(); flag != "" && len(o.nodes) > 1 {
		f.addf("--nodes %s: %s is about one cluster; give one number", &o.nodes, flag)
	}
	if o.partial && len(o.asked.groupBy)+len(o.asked.gateFlags.Texts) > 0 {
		f.addf("--partial writes no report for --group-by or --gate: leave them out")
	}
	o.output.validate(f)
	o.dragonfly.validate(f)
	if o.noNames && !o.partial {
		f.addf("--no-names needs --partial; reports on such a summary file then contain no names")
	}
	if o.partial && o.templates {
		f.addf("--partial cannot be combined with --templates; run analyze templates on the summary file instead")
	}
	return f.err()
}

// wantsAllSlots reports whether csv-slots is written, and --top does not limit it.
func (o *keysOptions) wantsAllSlots() bool {
	written := o.output.format == "csv-slots" || o.output.folder != ""
	return written && (!o.topSet || o.top == int(slot.DefaultCount))
}

// keys reads the inputs and prints the report.
func (p *program) keys(ctx context.Context, o *keysOptions, inputs []string) error {
	if o.partial && human.IsTerminal(p.stdout) {
		return app.Usagef("--partial writes a binary file: redirect the output, as in > node.part")
	}
	o.reading.byOps = o.measure == keyset.Ops
	o.reading.traffic = o.partial
	actual, clusterMode, err := p.findOwners(ctx, o, inputs)
	if err != nil {
		return err
	}
	o.reading.slotOwners = o.slotOwners
	o.reading.byLength = true
	o.reading.monitorOnly = o.reading.monitor > 0 && o.measure != keyset.Bytes
	o.reading.lengths = o.partial && !o.noNames
	o.reading.encodings = o.reading.lengths
	read := keyset.Options{
		Since:       o.since,
		RankTags:    o.measure,
		TagCounters: max(keyset.DefaultTagCounters, 2*o.top),
		ClusterMode: clusterMode,
		Owners:      actual,
	}
	if read.ByThread, err = o.dragonfly.counter(inputs, o.slotOwners); err != nil {
		return err
	}
	found := &patterns.Counter{Prefix: o.prefix}
	read.Survey = found.Survey
	read.VisitPart = found.VisitPart
	mined := &templates.Miners{Configure: templates.CountByNode(o.slotOwners)}
	if o.templates {
		read.Visit = mined.Visit
		read.VisitPart = refusePart
	}
	if o.partial {
		return p.writePart(ctx, o, inputs, read)
	}
	var grouped *keys.GroupCounter
	if o.asked.rule != nil {
		grouped = keys.NewGroupCounter(o.asked.rule, found)
		read.Visit = visitAll(read.Visit, grouped.Visit)
		read.Survey = nil
	}
	if err := p.tellNodes(ctx, o, inputs, actual); err != nil {
		return err
	}
	if err := o.asked.prepare(&o.reading, inputs, &read); err != nil {
		return err
	}
	summary, err := p.read(ctx, &o.reading, inputs, read)
	if summary == nil {
		return err
	}
	if missing := missingMeasure(o.measure, summary); missing != nil {
		return errors.Join(err, missing)
	}
	briefPatterns := 4 // their groups take rows too
	if (o.nodesSet || actual != nil) && len(o.slotOwners.Nodes) > 1 {
		briefPatterns-- // for the bars of the nodes
	}
	o.top = p.listed(o.output, o.top, briefPatterns)
	shown := o.reportOptions(inputs, actual)
	shown.Groups = grouped
	shown.Brief = p.summarises(o.output)
	if grouped != nil {
		if untold := grouped.Check(summary, shown.Focus(summary)); untold != nil {
			return errors.Join(err, untold)
		}
	}
	r := keys.New(summary, shown, mined.Templates(), found)
	r.Gates = o.asked.judge(&o.reading, summary, shown.Focus(summary))
	return o.asked.outcome(errors.Join(err, p.print(o.output, r)), r.Gates)
}

// findOwners sets the nodes that the report shows. It returns those that the inputs really have, or nil,
// and whether their servers run in cluster mode.
func (p *program) findOwners(ctx context.Context, o *keysOptions, inputs []string) (actual *slot.Topology, clusterMode bool, err error) {
	if o.topology == "" && !o.nodesSet {
		o.topology = topologyOf(inputs)
	}
	if o.dragonfly.threads > 0 && !o.nodesSet {
		o.nodes = nodeCounts{1}
	}
	if o.slotOwners, err = topologyFrom(ctx, o.topology, o.nodes[0], &o.reading.live); err != nil {
		return nil, false, err
	}
	if o.topology != "" {
		return o.slotOwners, len(o.slotOwners.Nodes) > 1, nil
	}
	files, err := p.inventoryWithNodes(ctx, &o.reading, inputs)
	if err != nil {
		return nil, false, err
	}
	o.reading.slotsGuessed = files.SlotsGuessed()
	actual = files.Owners()
	if actual != nil && !o.nodesSet && o.dragonfly.threads == 0 {
		o.slotOwners = actual
	}
	return actual, files.SavedByCluster(), nil
}

// reportOptions returns what the flags ask of the report.
func (o *keysOptions) reportOptions(inputs []string, actual *slot.Topology) *keys.Options {
	return &keys.Options{
		Owners:     o.slotOwners,
		SlotCounts: o.counts,
		Top:        o.top,
		TopGiven:   o.topSet,
		AllSlots:   o.wantsAllSlots(),
		By:         o.measure,
		ByGiven:    o.bySet,
		NodesGiven: o.nodesSet || actual != nil,
		Assumed:    actual != o.slotOwners,
		Actual:     actual,
		Guessed:    o.reading.slotsGuessed,
		MoreNodes:  o.nodes[1:],
		WhatIf:     o.dragonfly.words(),
		Narrowed:   slices.ContainsFunc(inputs, keyset.NamesDB),
		Arguments:  lists.Map(inputs, keyset.Redacted),
		Selection:  flagWords(o.reading.live.flags, append([]string{"db", "input"}, filterNames...)),
		Layout:     flagWords(o.reading.live.flags, []string{"nodes", "topology"}),
		Access:     o.reading.live.accessFlags(),
		Monitor:    o.reading.monitor,
		Details:    o.details,
	}
}

// tellNodes tells the groups and gates their nodes: those that --nodes assumes, or else the actual
// ones, which may be nil. The three nodes that a report assumes by default are nobody's.
func (p *program) tellNodes(ctx context.Context, o *keysOptions, inputs []string, actual *slot.Topology) error {
	if o.asked.needingNodes() == "" {
		return nil
	}
	if o.nodesSet && actual != o.slotOwners {
		return o.asked.setNodes(groups.AssumedNodes(o.slotOwners))
	}
	files, err := p.inventoryOf(ctx, &o.reading, inputs)
	if err != nil {
		return err
	}
	return o.asked.setNodes(groups.RealNodes(actual, files))
}
