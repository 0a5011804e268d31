package size

import (
	"slices"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
)

var (
	filtered       = notice.Define("keys_filtered", notice.Warning)
	otherDatabases = notice.Define("other_databases", notice.Warning)
	sizesAsGiven   = notice.Define("sizes_as_given", notice.Warning, keyset.MetricMemory)
	sizesScaled    = notice.Define("sizes_exceed_used_memory", notice.Warning, keyset.MetricMemory)
	overheadRaised = notice.Define("key_overhead_raised", notice.Warning, keyset.MetricMemory)
	fewRequests    = notice.Define("few_requests_per_node", notice.Warning, keyset.MetricOps)
	needsMigration = notice.Define("needs_migration", notice.Warning)
	slotJustFits   = notice.Define("slot_just_fits", notice.Warning)
	keysEvicted    = notice.Define("evicted_keys_not_counted", notice.Warning, keyset.MetricMemory)
	nodesModelled  = notice.Define("sizes_modelled", notice.Note, keyset.MetricMemory)
	noFailover     = notice.Define("too_few_for_failover", notice.Warning)

	// OutsideKeys says that much of a server's memory is not keys.
	OutsideKeys = notice.Define("memory_outside_keys", notice.Warning, keyset.MetricMemory)
	// GrowthInDoubt passes on a doubt of the comparison or sample from which a Growth comes.
	GrowthInDoubt = notice.Define("growth_in_doubt", notice.Warning)
)

// addNotices adds all notices. findings are those of accountForUsage.
func (r *Report) addNotices(s *keyset.Summary, findings notice.List) {
	r.Notices = slices.Concat(productNotices(s), r.excessNotices(), findings, r.Assumed.Growth.Notices, r.inputNotices(s), r.layoutNotices(), report.NoticesOf(s))
	if s.HasModelledMemory() {
		r.Notices.Addf(nodesModelled, "A node's memory comes from a model of its keys and tables. It is mostly within 8 %% of used_memory in a cluster, "+
			"but up to 15 %% too high for small strings, and 25 %% for a standalone server.")
	}
}

// productNotices returns a notice if the keys come from a product that the model does not describe.
func productNotices(s *keyset.Summary) (found notice.List) {
	if product := report.Unmodelled(s.Inputs); product != "" {
		found.Addf(report.OtherModel, "This model is not %[1]s's: it counts the tables, slots and headroom of Redis and Valkey, so %[1]s may need "+
			"much less or more. To size %[1]s, read used_memory on one that holds the keys; loadgen copy fills one.", product)
	}
	return found
}

func (r *Report) excessNotices() notice.List {
	if r.Upgrade == nil || r.ExcessBytes == 0 {
		return ExcessNotices(r.usages)
	}
	return notice.List{sizesScaled.Newf("That may be far too much: today, the model of the keys exceeds used_memory by %s. "+
		"Load the RDB file into %s to be sure.", human.Bytes(r.ExcessBytes), r.Upgrade.To)}
}

// justFits is the share of a node's room from which a slot gets a warning.
const justFits = 0.8

// layoutNotices returns the drawbacks of the chosen cluster.
func (r *Report) layoutNotices() (found notice.List) {
	if r.Fits && r.covered == nil && !r.Size(r.chosen()).FitsUnplanned {
		found.Addf(needsMigration, "It fits only after a slot migration, since a new cluster divides its slots evenly. "+
			"--save-plan writes the moves for %s balance --plan.", shell.Program("analyze"))
	}
	for _, g := range firstOfEach(r.Bottlenecks) {
		if g.Fill >= justFits && !r.MemoryFound {
			found.Add(slotJustFits.Newf("Slot %d only just fits: if it grows by %s, no number of nodes helps.", g.Slot, human.Percent(1/g.Fill-1)).About(g.By))
		}
	}
	if r.chosen() == 2 {
		found.Addf(noFailover, "A cluster fails over by itself only with three primaries or more.")
	}
	return found
}

// fewOpsPerNode is the number of operations for each node below which chance moves
// the busiest node's share by a tenth.
const fewOpsPerNode = 1000

// inputNotices returns the reasons why the answer may be wrong for this keyset.
func (r *Report) inputNotices(s *keyset.Summary) (found notice.List) {
	if flags := s.Recipe().Flags; flags != "" {
		found.Addf(filtered, "Only the keys that %s picks are counted.", flags)
	}
	if report.HaveEvicted(s.Servers()) {
		found.Addf(keysEvicted, "This counts only the keys that were not evicted. For a cache, analyze cache finds the memory that a hit ratio needs.")
	}
	if outside := keysOutsideFirstDB(s); outside > 0 && r.Nodes != 1 {
		found.Addf(otherDatabases, "Outside database 0: %s. A cluster has only that database, except with Valkey 9 and cluster-databases.",
			human.Counted(outside, "key"))
	}
	if s.Measured == 0 && !s.HasModelledMemory() && s.TableBytes == 0 {
		found.Addf(sizesAsGiven, "The sizes of the input are taken as what MEMORY USAGE reports. If they are lengths of values, the keys need more.")
	}
	if r.Assumed.Traffic != nil && s.LoggedRequests > 0 && r.Nodes > 1 && s.Ops < fewOpsPerNode*uint64(r.Nodes) {
		found.Addf(fewRequests, "%s are too few to show how requests spread over %d nodes.", human.Counted(s.Ops, "request"), r.Nodes)
	}
	return found
}

func keysOutsideFirstDB(s *keyset.Summary) (keys int64) {
	for _, in := range s.Inputs {
		for _, db := range in.DBs {
			if db.DB != 0 {
				keys += db.Keys
			}
		}
	}
	return keys
}
