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
	clientsNotConnected  = notice.Define("clients_not_connected", notice.Warning)
	nameSwitched         = notice.Define("name_switched", notice.Note)
	replicaTookOver      = notice.Define("replica_took_over", notice.Warning)
	sentinelPromoted     = notice.Define("sentinel_promoted", notice.Note)
	nameNotFollowed      = notice.Define("name_not_followed", notice.Warning)
	preloadSlotsDiffer   = notice.Define("preload_slots_differ", notice.Warning)
	traceReaderLate      = notice.Define("trace_reader_late", notice.Warning, notice.Response...)
	traceBadLines        = notice.Define("trace_bad_lines", notice.Warning)
	traceOutOfOrder      = notice.Define("trace_out_of_order", notice.Warning)
	traceBursts          = notice.Define("trace_bursts", notice.Warning, notice.Latency...)
	traceSkipped         = notice.Define("trace_skipped", notice.Warning)
	traceScriptsMissing  = notice.Define("trace_scripts_missing", notice.Warning)
	traceScriptsReplaced = notice.Define("trace_scripts_replaced", notice.Warning)
	traceAltered         = notice.Define("trace_altered", notice.Warning)
	traceFewClients      = notice.Define("trace_few_clients", notice.Warning, "throughput", "capacity")
	traceAborts          = notice.Define("trace_aborts", notice.Warning)
	traceUnserved        = notice.Define("trace_unserved", notice.Warning)
	tracePrefixMisses    = notice.Define("trace_prefix_misses", notice.Warning)
	traceColdStart       = notice.Define("trace_cold_start", notice.Note, "hits")
	imitationDiffers     = notice.Define("imitation_differs", notice.Warning, slices.Concat(notice.Latency, []string{"throughput", "capacity", "cpu"})...)
	serverForked         = notice.Define("server_forked", notice.Warning)
	serverEvicted        = notice.Define("server_evicted", notice.Warning)
	serverFullSync       = notice.Define("server_full_sync", notice.Warning)
	serverRewroteAOF     = notice.Define("server_rewrote_aof", notice.Warning)
	connectionsRejected  = notice.Define("connections_rejected", notice.Warning)
	preloadCountDiffers  = notice.Define("preload_count_differs", notice.Warning)
	preloadEvicted       = notice.Define("preload_evicted", notice.Warning)
	cacheEvicted         = notice.Define("cache_evicted", notice.Note, "hits")
	cacheCountDiffers    = notice.Define("cache_count_differs", notice.Note, "hits")
)
