package command

import (
	"fmt"
	"maps"
	"os"
	"runtime"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/buildinfo"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
)

// infoSections holds the sections of INFO in their order. An optional
// section appears only if the client names it, or requests "all" or
// "everything".
var infoSections = []struct {
	title    string
	optional bool
	write    func(*infoPage)
}{
	{"Server", false, infoServer},
	{"Clients", false, infoClients},
	{"Memory", false, infoMemory},
	{"Persistence", false, infoPersistence},
	{"Stats", false, infoStats},
	{"Replication", false, infoReplication},
	{"CPU", false, infoCPU},
	{"Modules", false, func(*infoPage) {}},
	{"Commandstats", true, infoCommandStats},
	{"Errorstats", false, infoErrorStats},
	{"Latencystats", true, infoLatencyStats},
	{"Cluster", false, infoCluster},
	{"Keyspace", false, infoKeyspace},
}

// infoPage holds the reply to INFO while the sections write their lines.
type infoPage struct {
	*Context
	text        []byte
	node        NodeInfo
	replication ReplicationState
}

// line writes the line "name:value".
func (p *infoPage) line(name string, value any) {
	text := append(append(p.text, name...), ':')
	switch value := value.(type) {
	case string:
		text = append(text, value...)
	case int:
		text = strconv.AppendInt(text, int64(value), 10)
	case int64:
		text = strconv.AppendInt(text, value, 10)
	default:
		text = fmt.Append(text, value)
	}
	p.text = append(text, "\r\n"...)
}

// infoBytes is the usual size of a reply to INFO.
const infoBytes = 8 << 10

func info(c *Context) {
	wanted := make(map[string]bool)
	for _, arg := range c.Args[1:] {
		wanted[strings.ToLower(string(arg))] = true
	}
	all := wanted["all"] || wanted["everything"]
	defaults := len(wanted) == 0 || wanted["default"]
	page := &infoPage{Context: c, text: make([]byte, 0, infoBytes), node: c.Node.Info(), replication: c.replicationState()}
	for _, section := range infoSections {
		if !all && !wanted[strings.ToLower(section.title)] && (section.optional || !defaults) {
			continue
		}
		if len(page.text) > 0 {
			page.text = append(page.text, "\r\n"...)
		}
		page.text = append(page.text, "# "+section.title+"\r\n"...)
		section.write(page)
	}
	c.Verbatim(string(page.text))
}

// lines writes several lines "name:value". The arguments alternate between
// names and values.
func (p *infoPage) lines(namesAndValues ...any) {
	for i := 0; i < len(namesAndValues); i += 2 {
		p.line(namesAndValues[i].(string), namesAndValues[i+1])
	}
}

var ownExecutable = sync.OnceValues(os.Executable)

func infoServer(p *infoPage) {
	mode := "standalone"
	if p.node.ClusterEnabled {
		mode = "cluster"
	}
	uptime := (p.NowMillis - p.node.StartedMillis) / 1000
	hz, _ := p.Node.Settings().Get("hz")
	executable, _ := ownExecutable() // the path is only informational, so ignore the error
	p.lines(
		"redis_version", Version,
		"server_name", "slotbench",
		"redis_git_sha1", "00000000",
		"redis_git_dirty", 0,
		"redis_build_id", buildinfo.Version(),
		"redis_mode", mode,
		"os", runtime.GOOS+" "+runtime.GOARCH,
		"arch_bits", strconv.IntSize,
		"multiplexing_api", p.node.Engine,
		"monotonic_clock", "POSIX clock_gettime",
		"go_version", runtime.Version(),
		"process_id", os.Getpid(),
		"process_supervised", "no",
		"run_id", p.node.RunID,
		"tcp_port", p.node.Port,
		"server_time_usec", p.NowMillis*1000,
		"uptime_in_seconds", uptime,
		"uptime_in_days", uptime/86400,
		"hz", hz,
		"configured_hz", hz,
		"lru_clock", p.NowMillis/1000&maxLRUClock,
		"executable", executable,
		"config_file", p.node.ConfigFile,
		"event_loops", p.node.Loops,
		"active_event_loops", p.node.ActiveLoops,
		"io_threads_active", handler.BoolToInt(p.node.ActiveLoops > 1),
	)
}

func infoClients(p *infoPage) {
	p.lines(
		"connected_clients", p.node.Clients-len(p.replication.Replicas),
		"cluster_connections", 0,
		"maxclients", p.node.MaxClients,
		"blocked_clients", p.node.WaitingClients+p.blocked.count(),
		"pubsub_clients", p.pubsub.clients(),
		"tracking_clients", 0,
		"clients_in_timeout_table", p.blocked.timed(),
		"client_recent_max_input_buffer", p.node.LongestInput,
		"client_recent_max_output_buffer", p.node.LongestOutput,
	)
}

func infoMemory(p *infoPage) {
	m := p.memory(p.node)
	sized := func(name string, bytes int64) {
		p.line(name, bytes)
		p.line(name+"_human", humanBytes(uint64(bytes)))
	}
	ratio := func(name, bytesName string, part, whole int64) {
		p.line(name, fmt.Sprintf("%.2f", share(part, whole)))
		p.line(bytesName, part-whole)
	}
	sized("used_memory", m.used)
	sized("used_memory_rss", m.rss)
	sized("used_memory_peak", m.peak)
	p.lines(
		"used_memory_peak_perc", percent(m.used, m.peak),
		"used_memory_overhead", m.overhead(),
		"used_memory_startup", m.startup,
		"used_memory_dataset", m.dataset,
		"used_memory_dataset_perc", percent(m.dataset, m.used-m.startup),
		"allocator_allocated", m.allocated,
		"allocator_active", m.active,
		"allocator_resident", m.resident,
		"gc_heap_goal", m.heapGoal,
		"runtime_overhead", m.runtime,
	)
	scripts, scriptBytes := p.scripting.engine.Cached()
	sized("used_memory_lua", scriptBytes)
	sized("used_memory_scripts", scriptBytes)
	sized("used_memory_vm_total", scriptBytes)
	p.lines("used_memory_vm_eval", scriptBytes, "used_memory_vm_functions", 0, "used_memory_functions", 0)
	p.lines("used_memory_scripts_eval", scriptBytes, "number_of_cached_scripts", scripts, "number_of_functions", 0, "number_of_libraries", 0)
	sized("total_system_memory", p.node.SystemBytes)
	sized("maxmemory", p.maxmemory.bytes.Load())
	p.line("maxmemory_policy", p.evictionPolicy().Policy)
	ratio("allocator_frag_ratio", "allocator_frag_bytes", m.active, m.allocated)
	ratio("allocator_rss_ratio", "allocator_rss_bytes", m.resident, m.active)
	ratio("rss_overhead_ratio", "rss_overhead_bytes", m.rss, m.resident)
	ratio("mem_fragmentation_ratio", "mem_fragmentation_bytes", m.rss, m.used)
	p.lines("mem_not_counted_for_evict", p.maxmemory.exempt.Load(), "mem_total_replication_buffers", p.replication.keptBytes(),
		"mem_replication_backlog", p.replication.keptBytes(), "mem_aof_buffer", p.appendOnlyState().BufferBytes,
		"mem_clients_normal", p.node.ClientBytes, "mem_clients_slaves", p.node.ReplicaBytes,
		"mem_allocator", "go", "active_defrag_running", 0)
	f := p.footprint()
	p.lines("lazyfree_pending_objects", f.Dead, "lazyfreed_objects", f.Freed-p.vitals.freed.Load()+p.vitals.unlinked.Load())
}

// percent formats part/whole as a percentage in the format of INFO: 12.50%.
func percent(part, whole int64) string { return fmt.Sprintf("%.2f%%", 100*share(part, whole)) }

// humanBytes formats a size in the short format of INFO: 1.50M.
func humanBytes(n uint64) string {
	if n < 1<<10 {
		return fmt.Sprintf("%dB", n)
	}
	size, unit := float64(n)/(1<<10), 0
	for size >= 1<<10 && unit < 3 {
		size, unit = size/(1<<10), unit+1
	}
	return fmt.Sprintf("%.2f%c", size, "KMGT"[unit])
}

func infoStats(p *infoPage) {
	now := p.vitals.rates()
	exceeded, total := p.eviction.exceeded(p.NowMillis)
	kilobytes := func(bytes float64) string { return fmt.Sprintf("%.2f", bytes/1024) }
	p.lines(
		"total_connections_received", p.node.TotalConnections,
		"total_commands_processed", p.sum(commandsOf),
		"instantaneous_ops_per_sec", int64(now.commands),
		"total_net_input_bytes", p.node.NetInputBytes,
		"total_net_output_bytes", p.node.NetOutputBytes,
		"total_net_repl_input_bytes", p.received(),
		"total_net_repl_output_bytes", p.node.ReplicaOutputBytes,
		"total_reads_processed", p.node.Reads,
		"total_writes_processed", p.node.Writes,
		"instantaneous_input_kbps", kilobytes(now.bytesIn),
		"instantaneous_output_kbps", kilobytes(now.bytesOut),
		"instantaneous_input_repl_kbps", kilobytes(now.primaryIn),
		"instantaneous_output_repl_kbps", kilobytes(now.replicasOut),
		"rejected_connections", p.node.RejectedConnections,
		"sync_full", p.replication.FullSyncs,
		"sync_partial_ok", p.replication.PartialSyncs,
		"sync_partial_err", p.replication.PartialRefused,
		"expired_keys", p.Store.Expired(),
		"expired_time_cap_reached_count", p.node.CutSweeps,
		"expire_cycle_cpu_milliseconds", p.vitals.expiryNanos.Load()/int64(time.Millisecond),
		"evicted_keys", p.eviction.evicted(), "evicted_clients", 0, "total_eviction_exceeded_time", total, "current_eviction_exceeded_time", exceeded,
		"keyspace_hits", p.sum(func(s *Stats) *atomic.Int64 { return &s.Hits }),
		"keyspace_misses", p.sum(func(s *Stats) *atomic.Int64 { return &s.Misses }),
		"pubsub_channels", p.pubsub.channels(toChannel),
		"pubsub_patterns", p.pubsub.channels(toPattern),
		"pubsubshard_channels", p.pubsub.channels(toShard),
		"latest_fork_usec", 0, "total_forks", 0,
		"migrate_cached_sockets", p.MigrateLinks(),
		"slave_expires_tracked_keys", p.localKeys.len(),
		"active_defrag_hits", 0, "active_defrag_misses", 0, "active_defrag_key_hits", 0, "active_defrag_key_misses", 0,
		"total_active_defrag_time", 0, "current_active_defrag_time", 0,
		"tracking_total_keys", 0, "tracking_total_items", 0, "tracking_total_prefixes", 0,
		"unexpected_error_replies", 0, "dump_payload_sanitizations", 0,
		"io_threaded_reads_processed", 0, "io_threaded_writes_processed", 0,
		"total_error_replies", p.sum(func(s *Stats) *atomic.Int64 { return &s.Errors }),
		"client_query_buffer_limit_disconnections", p.node.QueryLimitDisconnections,
		"client_output_buffer_limit_disconnections", p.node.OutputLimitDisconnections,
	)
}

// received returns the number of bytes that this node has received from its
// primaries.
func (d *Dispatcher) received() int64 {
	if d.Following == nil {
		return 0
	}
	return d.Following.Received()
}

func infoCPU(p *infoPage) {
	seconds := func(s float64) string { return fmt.Sprintf("%.6f", s) }
	p.lines("used_cpu_sys", seconds(p.node.SystemSeconds), "used_cpu_user", seconds(p.node.UserSeconds),
		"used_cpu_sys_children", seconds(0), "used_cpu_user_children", seconds(0),
		"gc_cpu_seconds", seconds(gcSeconds()))
}

// gcSeconds returns the processor time that the garbage collector has used, up
// to the end of its last cycle. It does not include work on processors that
// were otherwise idle.
func gcSeconds() float64 {
	samples := []metrics.Sample{{Name: "/cpu/classes/gc/total:cpu-seconds"}, {Name: "/cpu/classes/gc/mark/idle:cpu-seconds"}}
	metrics.Read(samples)
	return samples[0].Value.Float64() - samples[1].Value.Float64()
}

func infoCommandStats(p *infoPage) {
	stats := p.allStats()
	for _, cmd := range p.all {
		var calls, nanos, rejected, failed int64
		for _, s := range stats {
			calls += s.calls[cmd.id].Calls.Load()
			nanos += s.calls[cmd.id].nanos()
			rejected += s.calls[cmd.id].Rejected.Load()
			failed += s.calls[cmd.id].Failed.Load()
		}
		if calls+rejected == 0 {
			continue
		}
		if calls > 0 {
			nanos = max(nanos, 1000) // show at least 1 µs, since no call takes zero time
		}
		p.line("cmdstat_"+cmd.full, fmt.Sprintf("calls=%d,usec=%d,usec_per_call=%.2f,rejected_calls=%d,failed_calls=%d",
			calls, nanos/1000, float64(nanos)/1000/float64(max(calls, 1)), rejected, failed))
	}
}

func infoErrorStats(p *infoPage) {
	codes := p.errorCodes()
	for _, code := range slices.Sorted(maps.Keys(codes)) {
		p.line("errorstat_"+code, fmt.Sprintf("count=%d", codes[code]))
	}
}

func infoLatencyStats(p *infoPage) {
	stats := p.allStats()
	for _, cmd := range p.all {
		timed := func(s *Stats) bool { return s.calls[cmd.id].durations.Load() != nil }
		if !slices.ContainsFunc(stats, timed) || p.latency.hidden.Load() {
			continue
		}
		counts, calls := p.durationsOf(cmd)
		if calls == 0 {
			continue
		}
		micros := func(percent float64) float64 { return float64(percentile(&counts, calls, percent/100)) / 1000 }
		p.line("latency_percentiles_usec_"+cmd.full, fmt.Sprintf("p50=%.3f,p99=%.3f,p99.9=%.3f", micros(50), micros(99), micros(99.9)))
	}
}

func infoCluster(p *infoPage) {
	p.line("cluster_enabled", handler.BoolToInt(p.node.ClusterEnabled))
}

func infoKeyspace(p *infoPage) {
	if keys, expiring := p.Store.KeyCounts(); keys > 0 {
		p.line("db0", fmt.Sprintf("keys=%d,expires=%d,avg_ttl=%d", keys, expiring, p.meanTTLMillis(expiring)))
	}
}

const (
	ttlSample     = 20   // how many expiring keys are sampled for the mean
	ttlSampleLook = 1024 // how many keys may be read to collect that sample
)

// meanTTLMillis returns the mean time to live of the keys that have an expiry.
// It is an estimate: it reads only some keys, beginning at a random slot.
func (c *Context) meanTTLMillis(expiring int64) int64 {
	slots := uint64(c.Store.Count())
	sum, seen, looked := int64(0), int64(0), 0
	for i, first := uint64(0), c.Random()%slots; i < slots && seen < min(expiring, ttlSample) && looked < ttlSampleLook; i++ {
		s := slot.Slot((first + i) % slots)
		if c.Store.Account(s).Expiring == 0 {
			continue
		}
		if locked, inTransaction := c.Store.(*heldSlots); inTransaction && locked.table(s) == nil {
			continue // a transaction can read only the slots that it has locked
		}
		c.Store.Lock(s, c.NowMillis).Scan(0, ttlSample, func(_ []byte, e store.Entry) {
			looked++
			if e.ExpireAtMillis != 0 {
				sum += e.ExpireAtMillis - c.NowMillis
				seen++
			}
		})
		c.Store.Unlock(s)
	}
	return sum / max(seen, 1)
}

// okUnless returns "err" if failed is true, and otherwise "ok".
func okUnless(failed bool) string {
	if failed {
		return "err"
	}
	return "ok"
}
