package main

import (
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"slotbench/internal/app"
	"slotbench/internal/app/analyze/cache"
	"slotbench/internal/app/connflags"
	"slotbench/internal/base/size"
	"slotbench/internal/keys/hitcurve"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/human"
)

// cacheOptions holds the flags of analyze cache.
type cacheOptions struct {
	slots                   slotUse
	reading                 readingOptions // for the dumps and the topology
	sizes, policies         []string
	hits, warmUp            string
	server, base, valueSize string
	nodes                   int
	nodesSet                bool // the user has set --nodes
	baseSet, policySet      bool // and --empty-server, --policy
	output                  outputFlags
	recorded                rdb.Info        // the product whose keys were read
	configured              *cache.Counters // of the recorded servers; nil: unknown

	report cache.Options
}

// Limits of the flags of analyze cache.
const (
	maxCacheNodes   = 1000
	maxCacheSizes   = 50
	maxEvictSamples = 64 // as in Redis
	maxWarmUp       = 0.95
)

func (o *cacheOptions) add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringSliceVar(&o.sizes, "maxmemory", nil, "`sizes` of a node to ask about, such as 8GB (powers of 1000) or 4GiB,8GiB (of 1024)")
	f.StringVar(&o.hits, "hits", "", "find the smallest maxmemory that gives this `share` of hits, such as 95%")
	f.StringSliceVar(&o.policies, "policy", []string{string(hitcurve.AllKeysLRU), string(hitcurve.AllKeysLFU)},
		"`values` of maxmemory-policy to compare; the answer is for the first. With --monitor, the server's own precedes the default")
	cli.SetChoices(f, "policy", hitcurve.Policies()...)
	f.IntVar(&o.nodes, "nodes", 1, "number of nodes, over which the slots are divided evenly")
	f.StringVar(&o.reading.topology, "topology", "",
		"instead of --nodes, the owners of the slots: a file as for analyze keys, or a redis:// URL")
	f.StringVar(&o.warmUp, "warmup", "50%", "`share` of the traffic that only fills the cache; with 0%, the cache starts cold")
	f.StringVar(&o.valueSize, "value-size", "", "`bytes` of the values whose size no input shows")
	f.StringVar(&o.server, "server", "",
		"`product` whose memory is counted, such as redis-8.2 or valkey-9 (default: that of the RDB file, or redis-7.0)")
	f.StringVar(&o.base, "empty-server", defaultEmptyServer, "`memory` that a node uses without keys, with the buffers of its clients; "+
		"an RDB file or a running server replaces the default")
	f.IntSliceVar(&o.reading.filters.dbs, "db", nil, "only the keys of the databases with these `numbers`, as if they had the memory to themselves (-1: all)")
	o.reading.filters.addPatterns(f)
	f.IntVar(&o.report.Model.Samples, "maxmemory-samples", hitcurve.DefaultSamples,
		"number of keys that a server looks at for each eviction")
	o.output.add(cmd, "curve", "misses", "patterns", "nodes")
	addDetails(f)
	o.reading.addMonitor(f)
	connflags.RegisterCredentials(f, &o.reading.live.access.Credentials)
	connflags.RegisterMap(f, &o.reading.live.maps, "a cluster")
	connflags.RegisterTLS(f, &o.reading.live.tls)
}

func (o *cacheOptions) validate(cmd *cobra.Command, args []string) error {
	switch {
	case len(args) == 0:
		return app.Usagef("no TRAFFIC: name a MONITOR log or a trace, or - for standard input (see %s --help)", cmd.CommandPath())
	case keyset.IsLive(args[0]) && o.reading.monitor == 0:
		return app.Usagef("cache needs the traffic of this server: add --monitor 1m, or give it a folder that analyze record has written")
	}
	f := &faults{}
	o.reading.input = "auto"
	o.reading.checksum = "auto"
	o.reading.live.sample = keyset.DefaultSample
	o.baseSet = cmd.Flags().Changed("empty-server")
	o.policySet = cmd.Flags().Changed("policy")
	o.reading.validate(f, args)
	o.report.Filter = o.reading.filters.text()
	f.add(keyset.RefuseRepeats(args))
	o.validateModel(f)
	o.validateQuestion(f)
	f.checkRange("--nodes", o.nodes, 1, maxCacheNodes)
	o.nodesSet = cmd.Flags().Changed("nodes")
	if o.nodesSet && o.reading.topology != "" {
		f.addf("--nodes and --topology both say who owns the slots: give one")
	}
	o.output.validate(f)
	return f.err()
}

func (o *cacheOptions) validateModel(f *faults) {
	model := &o.report.Model
	var err error
	if model.WarmUp, err = parseShare(o.warmUp, maxWarmUp); err != nil {
		f.addf("--warmup %q: want 0%% to %g%%", o.warmUp, 100*maxWarmUp)
	}
	if model.Server.BaseBytes, err = size.Whole(o.base); err != nil {
		f.addf("--empty-server %q: %w", o.base, err)
	}
	o.report.UsualBaseBytes, _ = size.Whole(defaultEmptyServer) // a valid constant
	if o.valueSize != "" {
		if model.Server.ValueBytes, err = size.Whole(o.valueSize); err != nil || model.Server.ValueBytes == 0 {
			f.addf("--value-size %q: want bytes above 0, such as 500 or 2kB", o.valueSize)
		}
	}
	f.checkRange("--maxmemory-samples", model.Samples, 1, maxEvictSamples)
	if o.server != "" {
		model.Server.Info = f.server(o.server)
	}
}

func (o *cacheOptions) validateQuestion(f *faults) {
	for _, name := range o.policies {
		if policy, err := hitcurve.ParsePolicy(name); err != nil {
			f.addf("--policy %q: %w", name, err)
		} else if !slices.Contains(o.report.Policies, policy) {
			o.report.Policies = append(o.report.Policies, policy)
		}
	}
	if len(o.policies) == 0 {
		f.addf("--policy: want at least one of %s", strings.Join(hitcurve.Policies(), ", "))
	}
	if len(o.sizes) > maxCacheSizes {
		f.addf("--maxmemory: want at most %d sizes", maxCacheSizes)
	}
	for _, text := range o.sizes {
		bytes, err := size.Whole(text)
		if err != nil {
			f.addf("--maxmemory %q: %w", text, err)
			bytes = math.MaxInt64 // so that it is named only once
		}
		o.report.Sizes = append(o.report.Sizes, bytes)
	}
	if o.baseSet {
		o.checkSizes(f, o.report.Model.Server.BaseBytes)
	} else { // the inputs may show less than the default
		o.checkSizes(f, cache.MinBaseBytes)
	}
	if o.hits == "" {
		return
	}
	var err error
	if o.report.Hits, err = parseShare(o.hits, 1); err != nil || o.report.Hits == 0 {
		f.addf("--hits %q: want a share above 0, such as 95%% or 0.95", o.hits)
	}
	if len(o.sizes) > 0 {
		f.addf("--hits asks for a size, and --maxmemory gives one: use one of them")
	}
}

// checkSizes refuses the values of --maxmemory that leave no room for keys.
func (o *cacheOptions) checkSizes(f *faults, baseBytes int64) {
	for i, bytes := range o.report.Sizes {
		if bytes <= baseBytes {
			f.addf("--maxmemory %s is %s, which the empty server (%s) uses up: want a unit, as in 8GB, or a smaller --empty-server",
				o.sizes[i], human.Bytes(bytes), human.Bytes(baseBytes))
		}
	}
}
