package report

import (
	"reflect"

	"slotbench/internal/text/gate"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/tables"
)

// recordColumns says how records and their parts become rows of CSV.
var recordColumns = &output.Columns{
	Omit:   []string{"_hdr"}, // whole histograms
	First:  []reflect.Type{reflect.TypeFor[[]results.Migration](), reflect.TypeFor[[]results.Event](), reflect.TypeFor[[]results.Delivery]()},
	Joined: []string{"verdict.reasons"},
	Custom: map[string]func(any) output.Cells{
		"gates": func(all any) output.Cells {
			names, texts := gate.Columns(all.([]gate.Result))
			return output.Cells{{Name: names[0], Text: texts[0]}, {Name: names[1], Text: texts[1]}}
		},
		"labels": func(labels any) output.Cells {
			return output.Cells{{Name: "labels", Text: sheetText(tables.Labels(labels.(map[string]string)))}}
		},
	},
	Last: addedColumns,
}

// addedColumns lists, for each type of row, the columns that came after its
// first release. They follow the others in this order, wherever their fields
// stand, because scripts read columns by position. Only append to these lists.
var addedColumns = map[reflect.Type][]string{
	reflect.TypeFor[results.Record](): {
		"environment.no_wakers",
		"preload.low_per_sec", "preload.high_per_sec", "probe.low_per_sec", "probe.high_per_sec",
		"totals.undecided",
		"events.0.outage.unfinished",
		"counters.commands", "counters.hits", "counters.misses", "counters.expired",
		"turns.forks", "turns.lengthened", "turns.too_short",
		"counters.not_compared",
		"environment.own_cpus",
		"config.reconnect_every", "config.connect_ramp_seconds", "counters.connections", "client.connects_without_port",
		"client.connect_us.count", "client.connect_us.min", "client.connect_us.mean", "client.connect_us.p50", "client.connect_us.p90",
		"client.connect_us.p95", "client.connect_us.p99", "client.connect_us.p999", "client.connect_us.p9999", "client.connect_us.max",
		"evicted_keys",
		"totals.window_seconds", "totals.late", "calibration.contradicted",
		"environment.wait_share", "target.nice",
		"dropped_stall_millis",
		"events.0.outage.name_changed_seconds",
		"target.service",
		"pacing.postponed",
		"config.start_connections", "config.max_connections", "config.max_threads",
		"environment.machine.cpu_model", "environment.machine.cpu_quota", "environment.machine.memory_bytes",
		"environment.machine.memory_limit_bytes", "environment.machine.assumed",
		"preload.limited_by", "probe.limited_by", "totals.limited_by",
		"gate_outcome", "gates", "labels",
		"replay.blocking",
	},
	reflect.TypeFor[results.Operation](): {"bytes_out", "bytes_in"},
	reflect.TypeFor[results.Event]():     {"outage.unfinished", "outage.name_changed_seconds"},
	reflect.TypeFor[results.Node]():      {"growth.keys", "growth.bytes"},
}
