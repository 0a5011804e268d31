package engine

import "slotbench/internal/base/notice"

// Refusals returns the notices that the target has not taken a run's connections. An
// experiment passes them on from its pilots, since its later runs stay below the limit.
func Refusals(notices notice.List) notice.List { return notices.Of(connectionsRefused) }

// The notices of a run as a whole.
var (
	hitsWithheld           = notice.Define("hits_withheld", notice.Warning, "hits")
	hitsDisputed           = notice.Define("hits_disputed", notice.Warning, "hits")
	requestsDisputed       = notice.Define("requests_disputed", notice.Warning)
	otherClients           = notice.Define("other_clients", notice.Warning, "cpu")
	requestsPostponed      = notice.Define("requests_postponed", notice.Note, notice.Response...)
	loadEndedEarly         = notice.Define("load_ended_early", notice.Warning)
	proxyClosedConnections = notice.Define("proxy_closed_connections", notice.Warning)
	deliveryClockOffset    = notice.Define("delivery_clock_offset", notice.Note, notice.Delivery...)
	libraryCostUnknown     = notice.Define("library_cost_unknown", notice.Note)
	finalStatsMissing      = notice.Define("final_stats_missing", notice.Warning)
	peakProbeErrors        = notice.Define("peak_probe_errors", notice.Warning, "capacity")
	connectionsRefused     = notice.Define("connections_refused", notice.Warning)
	serversUnobserved      = notice.Define("servers_unobserved", notice.Warning)
	busProxied             = notice.Define("bus_proxied", notice.Note)
	failedWritesApplied    = notice.Define("failed_writes_applied", notice.Note, "errors")
	readbackIncomplete     = notice.Define("readback_incomplete", notice.Note)
	counterDisagrees       = notice.Define("counter_disagrees", notice.Warning)
	workloadDoubt          = notice.Define("workload_doubt", notice.Warning)
	keysNotReset           = notice.Define("keys_not_reset", notice.Warning)
	keysUnwritten          = notice.Define("keys_unwritten", notice.Warning)
	fixedKeysPrefixed      = notice.Define("fixed_keys_prefixed", notice.Warning)
	cacheCold              = notice.Define("cache_cold", notice.Warning, "hits")
	proxyBypassed          = notice.Define("proxy_bypassed", notice.Warning)
	pausedAfterWarmup      = notice.Define("paused_after_warmup", notice.Warning)
	queueEmpty             = notice.Define("queue_empty", notice.Warning)
)
