package metrics

import (
	"slices"

	"slotbench/internal/base/notice"
)

// The notices about what the servers, the connections and a trace did in a run.
var (
	slotCountsUnchecked  = notice.Define("slot_counts_unchecked", notice.Note, "skew")
	slotCountsDiffer     = notice.Define("slot_counts_differ", notice.Warning, "skew")
	serverThrottled      = notice.Define("server_throttled", notice.Warning, "throughput", "capacity") // each notice names those of its phase
	ioThreadsPoll        = notice.Define("io_threads_poll", notice.Warning, "cpu")
	connectRampIncluded  = notice.Define("connect_ramp_included", notice.Note)
	connectionsDropped   = notice.Define("connections_dropped", notice.Note)
	clientsNotConnected  = notice.Define("clients_not_connected", notice.Warning, slices.Concat(notice.Latency, notice.Memory)...)
	nameSwitched         = notice.Define("name_switched", notice.Note)
	replicaTookOver      = notice.DefineProminent("replica_took_over")
	sentinelPromoted     = notice.Define("sentinel_promoted", notice.Note)
	nameNotFollowed      = notice.DefineProminent("name_not_followed")
	preloadSlotsDiffer   = notice.DefineProminent("preload_slots_differ")
	traceReaderLate      = notice.Define("trace_reader_late", notice.Warning, notice.Response...)
	traceBadLines        = notice.Define("trace_bad_lines", notice.Warning, notice.Latency...)
	traceOutOfOrder      = notice.DefineProminent("trace_out_of_order")
	traceBursts          = notice.Define("trace_bursts", notice.Warning, notice.Latency...)
	traceSkipped         = notice.Define("trace_skipped", notice.Warning, notice.Latency...)
	traceScriptsMissing  = notice.DefineProminent("trace_scripts_missing")
	traceScriptsReplaced = notice.Define("trace_scripts_replaced", notice.Warning, "cpu")
	traceAltered         = notice.DefineProminent("trace_altered")
	traceFewClients      = notice.Define("trace_few_clients", notice.Warning, "throughput", "capacity")
	traceAborts          = notice.DefineProminent("trace_aborts")
	traceUnserved        = notice.DefineProminent("trace_unserved")
	tracePrefixMisses    = notice.Define("trace_prefix_misses", notice.Warning, "hits")
	traceColdStart       = notice.Define("trace_cold_start", notice.Note, "hits")
	imitationDiffers     = notice.Define("imitation_differs", notice.Warning, slices.Concat(notice.Latency, []string{"throughput", "capacity", "cpu"})...)
	serverForked         = notice.DefineProminent("server_forked")
	serverEvicted        = notice.DefineProminent("server_evicted")
	serverFullSync       = notice.DefineProminent("server_full_sync")
	serverRewroteAOF     = notice.DefineProminent("server_rewrote_aof")
	connectionsRejected  = notice.DefineProminent("connections_rejected")
	preloadCountDiffers  = notice.DefineProminent("preload_count_differs")
	preloadEvicted       = notice.DefineProminent("preload_evicted")
	cacheEvicted         = notice.Define("cache_evicted", notice.Note, "hits")
	cacheCountDiffers    = notice.Define("cache_count_differs", notice.Note, "hits")
)
