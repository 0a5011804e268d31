package engine

import (
	"slices"

	"slotbench/internal/base/notice"
)

// Refusals returns the notices that the target has not taken a run's connections. An
// experiment passes them on from its pilots, since its later runs stay below the limit.
func Refusals(notices notice.List) notice.List { return notices.Of(connectionsRefused) }

// The notices of a run as a whole.
var (
	hitsWithheld           = notice.Define("hits_withheld", notice.Warning, "hits")
	hitsDisputed           = notice.Define("hits_disputed", notice.Warning, "hits")
	requestsDisputed       = notice.Define("requests_disputed", notice.Warning, "throughput", "achieved-rate", "capacity", "cpu")
	otherClients           = notice.Define("other_clients", notice.Warning, "cpu")
	requestsPostponed      = notice.Define("requests_postponed", notice.Note, notice.Response...)
	loadEndedEarly         = notice.Define("load_ended_early", notice.Warning, notice.Response...)
	proxyClosedConnections = notice.DefineProminent("proxy_closed_connections")
	deliveryClockOffset    = notice.Define("delivery_clock_offset", notice.Note, notice.Delivery...)
	libraryCostUnknown     = notice.Define("library_cost_unknown", notice.Note)
	peakProbeErrors        = notice.Define("peak_probe_errors", notice.Warning, "capacity")
	connectionsRefused     = notice.DefineProminent("connections_refused")
	serversUnobserved      = notice.Define("servers_unobserved", notice.Warning, slices.Concat(notice.Memory, []string{"cpu", "memory.key"})...)
	busProxied             = notice.Define("bus_proxied", notice.Note)
	failedWritesApplied    = notice.Define("failed_writes_applied", notice.Note, "errors")
	readbackIncomplete     = notice.Define("readback_incomplete", notice.Note)
	counterDisagrees       = notice.DefineProminent("counter_disagrees")
	workloadDoubt          = notice.DefineProminent("workload_doubt")
	keysNotReset           = notice.DefineProminent("keys_not_reset")
	keysUnwritten          = notice.DefineProminent("keys_unwritten")
	fixedKeysPrefixed      = notice.DefineProminent("fixed_keys_prefixed")
	cacheCold              = notice.Define("cache_cold", notice.Warning, "hits")
	cacheUnsettled         = notice.Define("cache_unsettled", notice.Warning, "hits")
	cacheNotWarmed         = notice.Define("cache_not_warmed", notice.Warning, "hits")
	proxyBypassed          = notice.DefineProminent("proxy_bypassed")
	pausedAfterWarmup      = notice.DefineProminent("paused_after_warmup")
	queueEmpty             = notice.DefineProminent("queue_empty")
)
