package main

import (
	"testing"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/targets"
)

// The targets of the table. A line without one measures sysA.
const (
	sysA     = "reference"
	sysB     = "local:redis"
	valkey   = "local:valkey"
	existing = "redis://cluster.invalid"
)

// The loads with which a line can be crossed.
var (
	openLoop     = loads{"--rate 400"}
	pipelined    = loads{"--rate 0 -c 2 -P 8"}
	replicaReads = loads{"--rate 0 -c 16 --nodes 3 --replicas 1 --read-from replica"}
	closedLoops  = loads{pipelined[0], replicaReads[0]} // each has 16 requests in flight
	allLoads     = loads{openLoop[0], pipelined[0], replicaReads[0]}
)

// The commands, each as short as it can be. A comparison costs as much as twelve runs.
const (
	fewKeys     = " -w uniform --keys 300 "
	visits      = " -w testdata/visits.yaml "
	jobs        = " -w testdata/jobs.yaml "
	runLine     = "run --duration 2s --warmup 200ms --migrate 0 --files=false" + fewKeys
	versusLine  = "versus " + sysA + " " + sysB + " --duration 5s" + fewKeys
	sweepLine   = "sweep --runs 1 --duration 2s" + fewKeys
	coresLine   = "sweep --runs 5 --duration 1s -c 8 --vary cores=1,2,4,8" + fewKeys
	fromTwoLine = "sweep --runs 5 --duration 1s --turns 0 --warmup 0s -c 8 --vary cores=2,4,8 "
	shardsLine  = "sweep --runs 5 --duration 3s --turns 0 -c 24 --keys 5000 "
	threadsLine = sweepLine + valkey + " --server-arg io-threads=4 --duration 1s -c 8 --vary value-size=50,100 "
	searchLine  = "capacity --searches 1 --curve 0 --trial 1s --hold 0 --resolution 0.1 --arrival constant" + fewKeys
)

// ofA holds the cells that say what was measured.
const ofA = "target=reference product=fake version=1 workload=uniform "

// ofTwoShards holds the cells that describe sysA with two primaries and a replica for each.
const ofTwoShards = "system=fake+1+(2+nodes,+2+replicas) nodes=2 replicas=2 "

// ofFewKeys holds the cells that say what fewKeys sends.
const ofFewKeys = "keys=300 value_bytes=100 mix=90+%+GET,+10+%+SET popularity=uniform " + plainClients

// plainClients holds the cells of clients without options.
const plainClients = "wait_time_s=0 reconnect_every=0 fill_misses=false wait_replicas=0 driver=wire "

// noIterationsDuring holds the cells that stay empty without an event, or without iterations.
const noIterationsDuring = "iteration_p99_during_us= iteration_max_during_us= "

// sourcePeak holds the memory of a node that has a third of 20,000 keys, each of 200 bytes. Of three
// such nodes, the fullest has little more.
const sourcePeak = "source_peak_memory_bytes=1.3e6..1.37e6 node_peak_memory_bytes=1.33e6..1.4e6"

// truths is the table of planted truths. Each expected figure follows from its plants by arithmetic.
var truths = []truth{
	{"throughput limit", systems{sysA: {limit(1000)}, sysB: {limit(500)}}, []reading{
		{line: runLine,
			want: "peak_ops_per_s=1000 target_rate_ops_per_s=500 duration_s=2 errors=0 hit_share=1 verdict=VALID notices= " +
				"bounds=throughput_ops_per_s:chosen+throughput_outside_ops_per_s:chosen verdict_reasons= connections=50 limited_by=server",
			gates: "900 < throughput < 1100, 900 < capacity < 1100, 950us < cpu < 1050us, 55kB < memory < 65kB, 190B < memory.key < 210B, " +
				"55kB < memory.used < 65kB"},
		{line: runLine + "--arrival constant --label k=v", loads: openLoop,
			want: ofA + "labels=k=v failure= throughput_ops_per_s=400 requests=800 p50_us=1000 max_us=1000 verdict=VALID " +
				ofFewKeys + "pipeline=1 mean_us=1000 cpu_per_op_us=1000 memory_bytes=60000 memory_used_bytes=60000",
			gates: "380 < throughput < 420, 790 < requests < 810, 0.9ms < mean < 1.1ms"},
		{line: runLine, loads: closedLoops,
			want:  "throughput_ops_per_s=1000 target_rate_ops_per_s= verdict=VALID notices=",
			gates: "950 < throughput < 1050"},
		{line: runLine + "--rate 400 --popularity hotspot:data=0.01,requests=0.99",
			want: "popularity=hotspot+(1+%+of+the+keys+get+99+%)"},
		{line: runLine + "--rate 1045 --duration 5s --arrival constant",
			want: "verdict=SHORT-OFFERED limited_by=server"},
		{line: runLine + "--rate 2000 --arrival constant", // the backlog grows by a second each second
			want: "throughput_ops_per_s=1000 p50_us=1e6 p99_us=1.98e6 errors=0 verdict=SHORT-OFFERED"},
		{line: versusLine + "--name old --name new --label k=v", loads: pipelined,
			want: "target=reference|local:redis product=fake version=1 workload=uniform name=old|new labels=k=v runs=5 notices= " +
				"p99_us=16000|32000 memory_bytes=60000 peak_ops_per_s= bounds= verdict_reasons= connections=2 limited_by=server gate_outcome=|broken " +
				"memory_used_bytes=60000 system=old|new nodes=1 replicas=0 method= moved_bytes= checked_keys= pause_ms= pause_resolution_ms= failure= hit_share=1 " +
				"p50_outside_us=12000|24000 p99_outside_us=16000|32000 p999_us=16000|32000 max_us=16000|32000 duration_s=2..2.2 requests=2000..11000 target_rate_ops_per_s= " +
				ofFewKeys + "pipeline=8 mean_us=12500|25000 cpu_per_op_us=1000|2000 " +
				"throughput_ops_per_s=1000|500 metric=throughput change_ratio=|0.5 outcome=|worse verdict=VALID",
			gates: "-55% < throughput < -45%, 1.9ms < cpu < 2.1ms"},
		{line: runLine + sysB + " --vs " + sysA + " --runs 1 --arrival constant --format csv-runs",
			want: "target_rate_ops_per_s=250 p50_us=2000|1000 verdict=VALID"},
		{line: sweepLine + sysA + " " + sysB + " --vary value-size=50,100", loads: replicaReads,
			want: "throughput_ops_per_s=1000|1000|500|500 change_ratio=||0.5|0.5 limited_by= verdict=VALID " +
				"hit_share=1 errors_share=0 thread_skew_ratio= p99_delivery_us= p99_undisturbed_us="},
		{line: sweepLine + sysA + " --nodes 2 --replicas 1 --arrival constant --label k=v --vary rate=200,400",
			want: "target_rate_ops_per_s=200|400 duration_s=2 requests=400|800 errors=0 verdict_reasons= labels=k=v " + ofTwoShards},
		{line: searchLine + sysA + " --nodes 2 --replicas 1 --trial 2s --slo p90<10ms", // evenly spaced requests meet no queue
			want: "target_rate_ops_per_s=900..1010 p50_us=1000 p99_us=1000 p999_us=1000 " + ofTwoShards},
		{line: searchLine + sysA + " " + sysB + " --slo p90<10ms",
			want: "peak_ops_per_s=1000|500 capacity_ops_per_s=900..1010|450..505 gate_outcome=held verdict=VALID"},
		{line: searchLine + sysB + " --slo p90<10ms --searches 2 --hold 2s --nodes 2 --during migrate --migrate 2",
			want: "migrating=false|true searches=2 confidence_share=0.5 notices= capacity_ops_per_s=450..505"},
	}},
	{"distance", systems{sysA: {distance(20 * ms)}, sysB: {distance(10 * ms)}}, []reading{
		{line: runLine, loads: allLoads,
			want:  "p50_us=20200 p99_us=20500 errors=0 verdict=VALID",
			gates: "19ms < p50 < 22ms, 19ms < service.p90 < 22ms"},
		{line: runLine + "-c 1 -P 32", loads: openLoop, // one request at a time would give 50 ops/s
			want: "p99_us=20200 verdict=VALID"},
		{line: versusLine + "--primary p50 --quiet=false", loads: openLoop, says: "repetition 2, about ",
			want:  "p50_us=20100|10100 metric=p50 unit=us value=20100|10100 change_ratio=|0.5 outcome=|better verdict=VALID",
			gates: "-55% < p50 < -45%"},
		{line: runLine + "--rate 0 -c 2 --vs-flag '-P 4' --runs 1",
			want: "throughput_ops_per_s=100|395"},
		{line: "versus '" + sysA + " --pipeline 4' " + sysB + " --duration 5s -c 2" + fewKeys, // a flag of one side only
			want: "p50_us=20100|10100 throughput_ops_per_s=370..410|185..205"},
		{line: sweepLine + "-c 2 --vary pipeline=1,4",
			want: ofA + "name=reference setting=pipeline setting_value=1|4 second_setting= second_value= unit=ops_per_s " +
				ofFewKeys + "pipeline=1|4 mean_us=20200 p999_us=20400 " +
				"throughput_ops_per_s=100|395 step_ratio=|4 memory_bytes=60000 memory_used_bytes=60000 verdict=VALID notices="},
		{line: sweepLine + "--vary value-size=10,20 --vary pipeline=1,3 --vary connections=1,2",
			want: "second_value=1|1|3|3|1|1|3|3 third_setting=connections third_value=1|1|1|1|2|2|2|2 " +
				"throughput_ops_per_s=50|50|149|149|99|99|297|297"},
		{line: searchLine + "-c 2 -P 8 --slo p90<25ms",
			want: ofA + "name=reference slo=p90<25ms connections=2 pipeline=8 " +
				"capacity_ops_per_s=700..800 limited_by=connections gate_outcome=held verdict=CLIENT-BOUND verdict_reasons=capacity_limited_by_connections"},
		{line: searchLine + "-c 2 -P 8 --slo p90<15ms",
			want: ofFewKeys + "capacity_ops_per_s=0 gate_outcome=broken"},
	}},
	{"iterations at a distance", systems{sysA: {distance(20 * ms)}, sysB: {distance(10 * ms)}}, []reading{
		{line: runLine + visits + "-c 37 --duration 6s", // each user needs 100 + 48 ms for one
			want: "iterations_per_s=250 throughput_ops_per_s=600 iteration_p50_us=40200 iteration_p99_us=80400 iteration_failed_share=0 " +
				"p99_us=20200 peak_ops_per_s= limited_by=wait_time verdict=VALID notices=",
			gates: "75ms < iteration.p99 < 85ms, 240 < iteration.rate < 260"},
		{line: runLine + visits + "--rate 1200 --arrival constant --quiet=false", says: "wait_time of 50ms-150ms does not apply",
			want: "iterations_per_s=500 throughput_ops_per_s=1200 iteration_p99_us=80400 verdict=VALID"},
		{line: runLine + visits + "-c 20 --format csv-iterations",
			want: "iteration=login|browse|buy p50_us=40200|40200|80400 failed=0"},
		{line: runLine + "-c 100 --wait-time 480ms",
			want: "throughput_ops_per_s=200 iterations_per_s= limited_by=wait_time verdict=VALID"},
		{line: runLine + visits + "-c 10 --wait-time 5ms",
			want: "limited_by=connections"},
		{line: runLine + "--duration 1m -c 200 -n 1000 --wait-time 1s-3s", // the clients finish one by one
			want: "requests=1000 wait_time_s=2 verdict=VALID"},
		{line: searchLine + visits + "--slo iteration.p99<30ms", concludes: "an iteration needs several",
			want: "capacity_ops_per_s=0"},
		{line: versusLine + visits + "-c 40 --wait-time 200ms --primary iteration.p50",
			want: "iteration_p50_us=40200|20200 iteration_p99_us=80400|40400 change_ratio=|0.5 outcome=|better " +
				"iterations_per_s=161|179 iteration_failed_share=0 " + noIterationsDuring},
		{line: sweepLine + visits + "-c 50 --duration 6s --vary wait-time=152ms,452ms",
			want: "wait_time_s=0.152|0.452 iterations_per_s=250|100 " +
				"iteration_p50_us=40200 iteration_p99_us=80400 iteration_failed_share=0 " + noIterationsDuring},
	}},
	{"iterations at a limit", systems{sysA: {limit(1000)}, sysB: {limit(500)}}, []reading{
		{line: runLine + visits + "--rate 200it --arrival constant", // 2.4 requests of 1 ms
			want: "cpu_per_iteration_us=2400", gates: "2.3ms < iteration.cpu < 2.5ms"},
		{line: versusLine + visits + "--rate 100it --primary iteration.cpu",
			want: "cpu_per_iteration_us=2400|4800 change_ratio=|2 outcome=|worse", gates: "+90% < iteration.cpu < +115%"},
		{line: sweepLine + visits + "--arrival constant --vary rate=300it,150it",
			want: "setting_value=150it|300it iterations_per_s=150|300 cpu_per_iteration_us=2400"},
		{line: runLine + visits + "--wait-time 10ms",
			want: "throughput_ops_per_s=1000 limited_by=server"},
		{line: runLine + visits + "--rate 1500 -c 4 --arrival constant",
			want: "throughput_ops_per_s=1000 verdict=SHORT-OFFERED"},
		{line: searchLine + visits + "--slo iteration.p90<50ms",
			want: "capacity_ops_per_s=880..1050 capacity_iterations_per_s=366..438 gate_outcome=held"},
		{line: searchLine + visits + "--slo iteration.p50<1.5ms", // which a single request meets
			want: "capacity_ops_per_s=0"},
	}},
	{"more users than a server can serve", systems{sysA: {limit(100)}}, []reading{
		// By Little's law, a request comes to take 300 / 100 - 2 = 1 s.
		{line: runLine + "-c 300 --wait-time 2s --gate p50<900ms --gate service.p50<900ms --cannot-tell-exit 4", exit: 4,
			want: "limited_by=server verdict=UNSTEADY verdict_reasons=queue_growing"},
		{line: runLine + "-c 300 --wait-time 2s --duration 20s",
			want: "limited_by=server p50_us=1e6", gates: "900ms < p50 < 1.1s"},
		{line: "sweep --runs 1 --wait-time 2s --vary connections=250,300" + fewKeys,
			want: "p50_us=500e3|1e6 limited_by="},
	}},
	{"three jobs added for each one taken", systems{sysA: {limit(1000)}, sysB: {limit(500)}}, []reading{
		{line: runLine + jobs + "--rate 400 --arrival constant", want: "jobs_added=600 jobs_taken=200 jobs_taken_per_s=100"},
		{line: runLine + jobs + "--rate 0 -c 4 --vs " + sysB + " --runs 1", want: "jobs_added=1500|750 jobs_taken=500|250 jobs_taken_per_s=250|125"},
		{line: sweepLine + jobs + "--arrival constant --vary rate=200,400", want: "jobs_added=300|600 jobs_taken=100|200 jobs_taken_per_s=50|100"},
	}},
	{"iterations while a slot moves", systems{sysA: {limit(20_000), blockingMoves(time.Second)}}, []reading{
		{line: runLine + visits + "--duration 4s --rate 2640 --arrival constant -c 10" + moveKey, // 1 % of them are due within 40 ms
			want:  "iteration_p99_during_us=991e3 iteration_max_during_us=1e6 iteration_p99_us=965e3",
			gates: "950ms < during.iteration.p99 < 1.03s"},
	}},
	{"distance and limit", systems{sysA: {limit(1000), distance(200 * ms)}, sysB: {limit(1000), distance(200 * ms)}}, []reading{
		{line: runLine + "--vs " + sysB + " --runs 1 --format csv-runs", // the default connections carry only 250 ops/s
			want: "target_rate_ops_per_s=400..510 p50_us=201000"},
	}},
	{"linear scaling, and a serial tenth", systems{sysA: {linear}, sysB: {serialTenth}}, []reading{
		{line: coresLine + sysA + " " + sysB,
			want:      "efficiency_ratio=|1|1|1||0.909|0.769|0.588 server_cpus=1|2|4|8|1|1.82|3.08|4.71 limited_by= ops_per_cpu_s=200 cpu_per_op_us=5000 seeds=5",
			concludes: "local:redis: throughput grows from cores 1 up to 8 (4.7"},
		{line: fromTwoLine + fewKeys + sysA + " " + sysB, want: "efficiency_ratio=|1|1||0.846|0.647 stopped_by="},
		{line: runLine + "--cores 4", loads: loads{"", "--rate 0 -c 8"},
			want: "cores=4 nodes=4 server_cpus=4 ops_per_cpu_s=200 thread_skew_ratio= verdict=VALID"},
		{line: runLine + sysA + " " + sysB + " '" + sysA + " --nodes 2' --cores 4",
			want: "cores=4 nodes=4|4|2 server_cpus=4|3.08|2 ops_per_cpu_s=200 thread_skew_ratio= peak_ops_per_s=800|615|400"},
		{line: sweepLine + "--runs 5 --duration 1s -c 32 --vary cores=8,16", // the machine has 16 CPUs
			want: "limited_by=|shared efficiency_ratio= step_ratio=", concludes: "the runs cannot tell how throughput depends on cores"},
		{line: runLine + "--cores 16 --rate 0 -c 32 --gate throughput>10k --cannot-tell-exit 4", exit: 4, want: "verdict_reasons=cores_shared"},
	}},
	{"scaling that the server or the client stops", systems{sysA: {upToTwo}, sysB: {upToTwo, busyClient}}, []reading{
		{line: coresLine + sysA, want: "cores=1|2|4|8 efficiency_ratio=|1|0.5|0.25 limited_by= stopped_by=server",
			concludes: "The server stopped the curve, not loadgen or the keys: it used 2.0 of its 8 CPUs"},
		{line: coresLine + sysB, want: "efficiency_ratio=|1|0.5|0.25 limited_by=||loadgen|loadgen stopped_by=loadgen",
			concludes: "loadgen stopped the curve, not the server"},
	}},
	{"perfect shards with a hot key", systems{sysA: {perfectShards}}, []reading{
		// The skew is (n+1)/2, and the busiest node's 200 ops/s are that many nths of all.
		{line: shardsLine + "--vary cores=1,2,4,8" + hotKey,
			want: "skew_ratio=|1.5|2.5|4.5 throughput_ops_per_s=200|267|320|356 ceiling_ops_per_s=|267|320|356 " +
				"efficiency_ratio=|0.667|0.4|0.222 ceiling_efficiency_ratio=|0.667|0.4|0.222 stopped_by=keys",
			concludes: "and slot skew limits it to 22 %. The keys stopped the curve"},
		{line: shardsLine + "--vary cores=2,4,8" + hotKey, // the first point is skewed too
			want: "ceiling_ops_per_s=267|320|356 efficiency_ratio=|0.6|0.333 ceiling_efficiency_ratio=1|0.6|0.333 stopped_by=keys"},
		{line: shardsLine + "--vary cores=2,4,8 --replicas 1 --read-from replica" + hotKey,
			want: "throughput_ops_per_s=267|320|356 ceiling_ops_per_s=267|320|356 stopped_by=keys"},
		{line: shardsLine + "--vary cores=2,4 --nodes 1" + hotKey, want: "skew_ratio= ceiling_ops_per_s= stopped_by=server"},
	}},
	{"a hot key, and a server that stops before it", systems{sysA: {upToTwo}}, []reading{
		{line: shardsLine + "--vary cores=2,4,8 -w mixed",
			want: "efficiency_ratio=|0.5|0.25 stopped_by=server"},
	}},
	{"threads that start after 1.3 s of load", systems{sysA: {limit(1000)}, valkey: {limit(1000), lazyThreads(1300 * ms)}}, []reading{
		{line: threadsLine, want: "limited_by= notices=", concludes: "starts its I/O threads only under a lasting load"},
		{line: threadsLine + "--turns 50ms", want: "limited_by=io-threads notices=io_threads_idle", concludes: "leave out --turns"},
		{line: threadsLine + "--warmup 100ms", want: "limited_by=io-threads notices=io_threads_idle", concludes: "or give it 1.32s"},
		{line: threadsLine + "--warmup 800ms", want: "limited_by=io-threads notices=io_threads_starting"},
		{line: threadsLine + "--turns 50ms --rate 20", want: "limited_by= notices="}, // they sleep rightly
		{line: "versus " + sysA + " '" + valkey + " --server-arg io-threads=4' -c 8 --duration 5s" + fewKeys, want: "notices="},
		{line: "versus " + sysA + " " + valkey + " -c 8 --duration 5s --turns 50ms" + fewKeys, want: "notices=|io_threads_idle"},
		{line: runLine + valkey + " --rate 0 -c 8 --duration 1s", want: "notices=io_threads_idle"},
		{line: runLine + valkey, want: "peak_ops_per_s=1000 notices="},
	}},
	{"threads that never start", systems{valkey: {limit(1000), lazyThreads(time.Hour)}}, []reading{
		{line: runLine + valkey, want: "notices=io_threads_idle", concludes: "did not work while the peak was measured"},
		{line: runLine + valkey + " --rate 0 -c 1", want: "limited_by=connections notices="},
	}},
	{"stall", systems{sysA: {limit(2000), stall(time.Second, 300*ms)}}, []reading{
		{line: runLine, loads: allLoads,
			want:  "max_us=304000 errors=0",
			gates: "280ms < max < 330ms"},
		{line: runLine + "--arrival constant -c 1", loads: openLoop, // no coordinated omission
			want:  "p50_us=500 p99_us=284000 p999_us=300000 verdict=UNSTEADY",
			gates: "120ms < p90 < 160ms, 0.4ms < service.p90 < 0.6ms"},
		{line: runLine + "--timeout 200ms", loads: replicaReads,
			want:  "errors=16 max_us=200000 verdict=ERRORS",
			gates: "10 < errors < 20"},
		{line: runLine + "--timeout 200ms --rate 0 -c 1 --gate errors<2", // a gate on errors may accept a few
			want: "errors=1 gate_outcome=held"},
		{line: runLine + "--timeout 200ms --rate 0 -c 1 --gate errors<2 --gate max<250ms --cannot-tell-exit 4", exit: 4,
			want: "max_us=200000 notices=closed_loop_stalled+tail_is_lower_bound"},
		{line: sweepLine + "--turns 0 --warmup 0s --arrival constant --vary rate=200,400",
			want: "metric=p99 value=284000 p50_us=500 p99_us=284000"},
	}},
	{"recurring stall", systems{sysB: {stalls(time.Second, 300*ms)}}, []reading{
		{line: versusLine + "--quiet=false", loads: openLoop, says: "using whole runs",
			want:  "p99_us=100..300|270000..300000 outcome=|worse",
			gates: "250ms < max < 330ms"},
		{line: searchLine + sysB + " -c 1 --slo p90<100ms",
			want: "capacity_ops_per_s=0 gate_outcome=broken"},
	}},
	{"stall beyond the end", systems{sysA: {limit(2000), stall(time.Second, 7*time.Second)}}, []reading{
		{line: runLine + "--timeout 2m", loads: allLoads,
			want: "max_us=7e6 errors=0"},
	}},
	{"hot node", systems{sysA: {limit(1000), hotNode}}, []reading{
		{line: runLine, loads: allLoads,
			want:  "skew_ratio=1.9..2.1 skew_after_ratio=1.9..2.1 verdict=VALID",
			gates: "1.8 < skew < 2.2, 1.8 < skew.keys < 2.2"},
		{line: runLine + "--format csv-nodes", loads: pipelined,
			want: "slots=10923|2730|2731 keys=190..210|40..60|40..60 ops=1250..1420|270..400|270..400"},
		{line: sweepLine + "--primary skew --vary pipeline=1,2 -c 4",
			want: "metric=skew skew_ratio=1.9..2.1 skew_after_ratio=1.9..2.1 value=1.9..2.1"},
	}},
	{"hot node of one system", systems{sysA: {limit(4000)}, sysB: {limit(4000), hotNode}}, []reading{
		{line: runLine + "--vs " + sysB + " --runs 1 --event 'at=500ms kill node=2 for=600ms'", loads: openLoop, want: "downtime_s=0.58..0.65"},
		{line: runLine + "--vs " + sysB + " --runs 1", loads: openLoop, want: "skew_ratio=1..1.15|1.85..2.15 skew_after_ratio=1..1.15|1.85..2.15"},
	}},
	{"slot that holds up a twentieth of the requests", systems{sysA: {limit(9000), slowSlot(400 * ms)}, sysB: {limit(9000), slowSlot(600 * ms)}}, []reading{
		// The slowest 1 % of all are the first fifth of those that wait.
		{line: runLine + "--keys 20 --rate 3000 -c 500" + moveKey, want: "p99_during_us=280e3..360e3"},
		{line: runLine + "--keys 20 --rate 3000 -c 500 --runs 1 --vs " + sysB + moveKey, want: "p99_during_us=280e3..360e3|420e3..540e3"},
	}},
	{"slow slot", systems{sysA: {limit(1000), slowSlot(400 * ms)}, sysB: {limit(1000), slowSlot(600 * ms)}}, []reading{
		{line: runLine + "--pause-probes 5ms" + moveKey, loads: allLoads,
			want:  "migration_s=0.4 pause_ms=405 pause_resolution_ms=10 lost_writes=0 errors=0 verdict=VALID",
			gates: "380ms < migration < 420ms, 380ms < pause < 430ms"},
		{line: runLine + "--keys 20 --pause-probes off --format csv-migrations" + moveKey, loads: openLoop,
			want: "moved_slots=1 moved_keys=1"},
		{line: runLine + "--migrate 5 --pause-probes 5ms", loads: openLoop, // other slots pause only between two probes
			want: "migration_s=0.01 pause_ms=2"},
		{line: sweepLine + "--nodes 3 --vary rate=200,400 --arrival constant" + moveKey,
			want: "method=key-by-key moved_slots=1 moved_keys=1 moved_bytes=10 checked_keys=1 " +
				"migration_s=0.4 p50_outside_us=1000 p99_outside_us=1000 pause_ms=390..420 p99_during_us= max_during_us=1000..410000 " +
				"throughput_outside_ops_per_s=200|400 throughput_during_ops_per_s=200|400 " + oneMove},
		{line: runLine + "--migrate 5 --strategy atomic", exit: exitUsage, says: "atomic"},
		{line: runLine + "--keys 20" + moveKey, loads: openLoop, // one request in twenty waits for the slot
			gates: "250ms < during.max < 410ms"},
		{line: runLine + "--vs " + sysB + " --runs 5 --primary migration" + moveKey, loads: replicaReads,
			want:  "migration_s=0.4|0.6 moved_slots=1 moved_keys=1 errors=0 lost_writes=0 change_ratio=|1.5 outcome=|worse",
			gates: "+45% < migration < +55%"},
	}},
	{"delay only while a slot moves", systems{sysA: {limit(9000), blockingMoves(400 * ms), slowChecks(300 * ms)}, sysB: {limit(9000)}}, []reading{
		{line: runLine + "--duration 3s --rate 3000 --arrival constant -c 500" + moveKey,
			want: "migration_s=0.4 p99_during_us=397e3 max_during_us=400e3 p50_outside_us=111 p99_outside_us=111 p99_us=340e3..400e3 " +
				"method=key-by-key moved_bytes=10 checked_keys=1 nodes=3 replicas=0 runs=1 system=fake+1+(3+nodes) " + oneMove +
				" throughput_during_ops_per_s=0..10 throughput_outside_ops_per_s=3461", // the other 2.6 s serve all 9,000 requests
			gates: "24B/s < migration.rate < 26B/s, 380ms < during.p99 < 410ms, 100us < outside.p99 < 125us, 100us < outside.p50 < 125us"},
		{line: runLine + "--duration 3s --rate 3000 --arrival constant -c 500 " + sysA + " " + sysB + moveKey,
			want: "p99_outside_us=111 max_during_us=400e3|111 method=key-by-key moved_bytes=10 checked_keys=1 nodes=3 " +
				"migration_median_of=1 migration_bytes_per_s=25|5000 redirects_moved=0 redirects_ask=0 redirects_tryagain=0 " +
				"throughput_during_ops_per_s=0..10|2900..3100 throughput_outside_ops_per_s=3461|3000"},
		{line: runLine + "--duration 5s --rate 3000 --arrival constant -c 500 --event 'at=1s migrate slots=1 for=2s'", // the checks between two moves are no part of them
			want: "migration_s=0.4 p99_outside_us=111 migration_median_of=3", gates: "250ms < during.p50 < 280ms"},
		{line: runLine + "--duration 1500ms --rate 9000 --arrival constant -c 500 --gate during.p99<1s --cannot-tell-exit 4" + moveKey, exit: 4,
			want: "notices=event_outlasted_load"},
	}},
	// Each of three nodes gets 1,000 requests a second, which take a ninth of a CPU in the first system.
	{"CPU time while a slot moves", systems{sysA: {limit(9000), slowSlot(time.Second)}, sysB: {limit(4500), slowSlot(time.Second)}}, []reading{
		{line: runLine + "--duration 3s --rate 3000 -c 500 --keys 20k --pause-probes off" + moveKey,
			want:  "busiest_cpus=0.1..0.125 source_cpus=0.1..0.125 destination_cpus=0.1..0.125 " + sourcePeak,
			gates: "0.09 < during.others.cpu < 0.13, 0.9 < slowdown.p50 < 1.1, 0.85 < slowdown.throughput < 1.15, 100us < during.source.p50 < 125us"},
		{line: runLine + "--duration 3s --rate 3000 -c 500 --keys 20k --pause-probes off " + sysA + " " + sysB + moveKey,
			want: "busiest_cpus=0.1..0.125|0.2..0.25 source_cpus=0.1..0.125|0.2..0.25 destination_cpus=0.1..0.125|0.2..0.25 " + sourcePeak},
		{line: sweepLine + "--duration 3s --nodes 3 --vary rate=3000,6000 -c 500 --keys 20k --pause-probes off" + moveKey,
			want: "busiest_cpus=0.1..0.125|0.2..0.25 source_cpus=0.1..0.125|0.2..0.25 destination_cpus=0.1..0.125|0.2..0.25 " + sourcePeak},
	}},
	{"first slot opens after the load", systems{sysA: {blockingMoves(300 * ms), slowChecks(3 * time.Second)}}, []reading{
		{line: runLine + "--rate 2000 --gate during.p99<250ms --cannot-tell-exit 4" + moveKey, exit: 4,
			want: "migration_s=0.3 p99_during_us= throughput_during_ops_per_s= gate_outcome=cannot+tell"},
		{line: runLine + "--rate 2000 --gate migration<1s --cannot-tell-exit 4" + moveKey, exit: 4, want: "gate_outcome=cannot+tell"},
	}},
	{"stall before the first slot opens", systems{sysA: {limit(9000), slowChecks(time.Second), stall(1400*ms, 300*ms), slowSlot(400 * ms)}}, []reading{
		{line: runLine + "--duration 4s --rate 3000 --arrival constant -c 2000 --keys 100k --warmup 0s" + moveKey,
			gates: "100us < during.p50 < 125us"},
	}},
	{"keys vanish outside the moved slots", systems{sysA: {losesKeys(2)}}, []reading{
		{line: runLine + "--rate 400 --ratio 0:1 --gate lost-writes<1 --cannot-tell-exit 4" + moveKey, exit: exitFailed, says: "keys are missing",
			want: "verdict_reasons=keys_vanished gate_outcome=cannot+tell"},
	}},
	{"keys are lost in a move, missed, and written again", systems{sysA: {losesKeys(20)}}, []reading{
		{line: runLine + "--rate 4000 --ratio 1:1 --gate lost-writes<1" + moveKey, exit: exitGate, says: "found no key where one must exist"},
	}},
	{"keys vanish in the warm-up", systems{sysA: {losesPreload}}, []reading{
		{line: runLine + "--rate 400 --ratio 0:1 --gate lost-writes<1 --cannot-tell-exit 4" + moveKey, exit: exitFailed, says: "keys are missing"},
	}},
	{"replicas on one side", systems{}, []reading{
		{line: runLine + sysB + " '" + sysB + " --replicas 1 --server-arg=hz=50'", loads: openLoop,
			want: "system=fake+1+(3+nodes)|fake+1+(3+nodes,+3+replicas,+hz=50) replicas=0|3"},
	}},
	{"system that dies", systems{sysB: {dies(2)}}, []reading{
		{line: runLine + sysB + " " + sysA + " '" + sysA + " --nodes 2' -c 2", loads: openLoop, exit: exitFailed, says: "connection refused",
			want: "runs=0|1|1 verdict=|VALID|VALID notices=system_failed||"},
		{line: runLine + sysB + " " + sysA, exit: exitFailed, says: "short trial run (" + sysB, want: "runs=0|1 peak_ops_per_s=|10000"},
		{line: versusLine + "'" + sysA + " -P 1' -c 2 --rate 400", exit: exitFailed, want: "runs=5|0|5"},
	}},
	{"lost write", systems{sysA: {limit(1000), lostWrite}}, []reading{
		{line: runLine + "--keys 20 --ratio 1:1" + moveKey, loads: allLoads, exit: exitFailed,
			want:  "lost_writes=1 errors=0 verdict=ERRORS",
			gates: "0 < lost-writes < 2"},
		{line: runLine + sysB + " --keys 20 --ratio 0:1 --gate lost-writes<1" + moveKey, loads: pipelined,
			want: "lost_writes=0 verdict=VALID gate_outcome=held"},
		// If the only moved key were lost, a write would make it again before any read in half of the runs.
		{line: runLine + sysB + " --keys 20 --ratio 1:1 --gate lost-writes<1 --cannot-tell-exit 4" + moveKey, loads: pipelined, exit: 4,
			says: "written again after the move", want: "verdict=VALID"},
		{line: runLine + sysB + " --vs " + sysA + " --runs 1 --keys 20 --ratio 1:1" + moveKey, loads: openLoop, exit: exitFailed,
			want:  "verdict=VALID|ERRORS",
			gates: "0 < lost-writes < 2"},
		{line: sweepLine + "--nodes 3 --keys 20 --vary ratio=0:1,1:1" + moveKey, loads: pipelined, exit: exitFailed,
			want: "verdict=VALID|ERRORS lost_writes=0|1"},
	}},
	{"duplicated key", systems{sysA: {duplicatedKey}}, []reading{
		{line: runLine + moveKey, loads: openLoop, exit: exitFailed,
			want:  "lost_writes=0 verdict=ERRORS",
			gates: "0 < duplicated-keys < 2"},
	}},
	{"full destination", systems{existing: {limit(1000), fullDestination}}, []reading{
		{line: runLine + existing + " --allow-data --migrate 5", exit: exitFailed, says: "is full",
			loads: loads{openLoop[0], pipelined[0], "--rate 400 --read-from replica"},
			want:  "errors=0 hit_share=1 verdict=ERRORS"},
		{line: runLine + existing + " --allow-data --migrate 5 --allow-eviction", loads: openLoop, says: "evicted",
			want: "migration_s=0.01 hit_share=0.75..0.9"},
		{line: runLine + existing, exit: exitUsage, says: "--allow-data"},
		{line: searchLine + existing + " --allow-data --slo p90<10ms --during migrate --read-from replica", exit: exitFailed, says: "is full"},
	}},
	{"failing reads", systems{sysA: {limit(1000), failingReads(10)}}, []reading{
		{line: runLine + "--ratio 0:1", loads: pipelined, exit: exitFailed,
			want: "throughput_ops_per_s= verdict=ERRORS"},
		{line: runLine + "--ratio 0:1 --gate errors<11%", loads: pipelined,
			want: "throughput_ops_per_s=900 bounds=", gates: "850 < throughput < 950"},
		{line: runLine + "--ratio 0:1", loads: pipelined,
			want:  "requests=2000 errors=200 verdict=ERRORS",
			gates: "9% < errors < 11%"},
		{line: runLine + "--ratio 0:1 --rate 400 --arrival constant --runs 3 --vs " + sysB, exit: exitFailed, // 80 in each run
			want: "runs=3 errors=240|0 verdict=ERRORS|VALID"},
		{line: searchLine + "--slo p90<10ms --max-errors 0.2",
			want: "capacity_ops_per_s=800..1010 gate_outcome=held"},
	}},
	{"short overload", systems{sysA: {distance(50 * ms)}, sysB: {limit(20)}}, []reading{
		{line: runLine + "--keys 5 --duration 4s --gate p99<1m --cannot-tell-exit 4", exit: 4,
			loads: loads{"-c 1 --rate 30", "-c 1 --rate 25 --duration 10s", sysB + " --rate 30"},
			want:  "verdict=SHORT-OFFERED verdict_reasons=fell_behind gate_outcome=cannot+tell"},
		{line: runLine + "--keys 5 --duration 4s -c 1 --rate 30 --arrival constant",
			want: "limited_by=connections", gates: "18 < throughput < 22"},
	}},
	{"freeze", systems{sysA: {limit(500), stall(3*time.Second, 1800*ms)}}, []reading{
		{line: runLine + "--duration 8s --rate 0 -c 4 --gate p99<300ms --cannot-tell-exit 4", exit: 4,
			want: "p99_us=8000 notices=closed_loop_stalled bounds=p99_us:at_least+p99_outside_us:at_least+mean_us:at_least"},
		{line: runLine + "--duration 8s --rate 0 -c 4", gates: "7ms < p50 < 9ms"},
	}},
	{"no pause", systems{}, []reading{
		{line: runLine + "--rate 100 --migrate 100 --gate pause<50ms",
			want: "max_us=100..1000 pause_ms=2 pause_resolution_ms=600 bounds=pause_ms:at_most+source_peak_memory_bytes:at_least+node_peak_memory_bytes:at_least"},
		{line: runLine + "--rate 100 --migrate 100 --vs-flag '--pause-probes 50ms' --runs 5 --primary pause",
			want: "change_ratio= outcome=|not+measured"},
	}},
	{"somebody's planned failover", systems{existing: {failover(2*time.Second, 0)}}, []reading{
		{line: runLine + existing + " --duration 4s --gate downtime<1s --gate lost-writes<1", loads: openLoop,
			want: "errors=0 downtime_s=0 lost_writes=0 verdict=VALID gate_outcome=held"},
	}},
	{"somebody's rough failover", systems{existing: {failover(2*time.Second, 600*ms)}}, []reading{
		{line: runLine + existing + " --duration 4s", loads: openLoop,
			want: "errors=60..100 verdict=VALID", gates: "550ms < downtime < 700ms"},
	}},
	{"node that is declared failed", systems{sysA: {nodeTimeout(200 * ms)}, sysB: {nodeTimeout(400 * ms)}}, []reading{
		{line: runLine + "--event 'at=500ms kill node=0 for=600ms'", loads: openLoop,
			want: "detection_s=0.18..0.22", gates: "150ms < detection < 250ms"},
		{line: runLine + "--vs " + sysB + " --runs 1 --event 'at=500ms kill node=0 for=600ms'", loads: openLoop,
			want: "detection_s=0.18..0.22|0.38..0.42"},
		{line: sweepLine + "--nodes 3 --vary rate=400,800 --primary detection --event 'at=500ms kill node=0 for=600ms'",
			want: "metric=detection value=0.18..0.22 detection_s=0.18..0.22"},
	}},
	{"dead node", systems{}, []reading{
		{line: runLine + "--event 'at=500ms kill node=0 for=600ms'", loads: openLoop,
			want:  "downtime_s=0.6..0.65 errors=60..100",
			gates: "550ms < downtime < 700ms"},
		{line: sweepLine + "--nodes 3 --vary rate=400,800 --event 'at=500ms kill node=0 for=600ms'", // a third of 0.6 s in 2 s
			want: "downtime_s=0.58..0.65 errors_share=0.07..0.13"},
	}},
}

func TestSlotsMoveByTheChosenStrategy(t *testing.T) {
	onOneCPU(t)
	for _, line := range []string{runLine + "--rate 100", searchLine + "--slo p90<10ms --during migrate"} {
		var cluster *fake.Cluster
		atomic := func(s *fake.System) {
			cluster = s.Cluster
			cluster.OtherStrategies = []targets.Strategy{targets.Atomic}
		}
		simulate(t, systems{sysA: {limit(200), atomic}}.open, line+" --nodes 2 --migrate 2 --strategy atomic").exits(exitOK)
		if used := cluster.MovedBy; len(used) == 0 || used[0] != targets.Atomic { // they move back by the default
			t.Errorf("%s: slots moved by %q", line, used)
		}
	}
}

// oneMove holds the cells of a single move of 10 bytes in 0.4 s. The simulated servers redirect nothing.
const oneMove = "migration_median_of=1 migration_bytes_per_s=25 redirects_moved=0 redirects_ask=0 redirects_tryagain=0"
