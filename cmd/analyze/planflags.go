package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // --window can name a time zone, and some machines lack the zone database

	"slotbench/internal/app"
	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/base/size"
	"slotbench/internal/base/typed"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
)

// Upper bounds on flag values.
const (
	maxPlanNodes  = 1024
	maxWhatIf     = 200 // the largest number of cluster sizes to compare
	maxRunBytes   = 64 << 20
	maxContiguity = 1.0
	maxTolerance  = 10.0
)

// validate parses the flags. The error lists every problem found.
func (o *planOptions) validate(inputs []string, now time.Time) error {
	f := &faults{}
	if err := slot.Count(o.plan.Slots).Validate(); err != nil {
		return app.Usagef("--slots: %w", err)
	}
	o.validateNodes(f)
	o.validateMeasures(f)
	o.validateTimes(f, now)
	var err error
	if o.plan.Tolerance, err = parseShare(o.plan.ToleranceText, maxTolerance); err != nil {
		f.addf("--tolerance %q: %w", o.plan.ToleranceText, err)
	}
	if o.plan.Contiguity, err = parseShare(o.contiguity, maxContiguity); err != nil {
		f.addf("--contiguity %q: %w", o.contiguity, err)
	}
	if o.plan.Pinned, err = slot.ParseRanges(o.pin, slot.Count(o.plan.Slots)); err != nil {
		f.addf("--pin: %w", err)
	}
	o.reading.validate(f, inputs, o.topology)
	o.output.validate(f)
	if o.emit != "" && rebalance.Emitters[o.emit] == nil {
		f.addf("--emit %q: want %s", o.emit, strings.Join(rebalance.EmitNames(), ", "))
	}
	if o.emit != "" && o.emit != "plan" && len(o.plan.Addrs) == 0 {
		f.addf("--emit %s: a script needs --addrs HOST:PORT,... of every node", o.emit)
	}
	if o.emit != "" && o.whatIf != "" {
		f.addf("--emit cannot be combined with --what-if: only a single plan can be emitted")
	}
	return f.err()
}

// readTopology reads the current owners of the slots from --topology, a file or
// a running cluster. Without that flag it does nothing, and the plan assumes
// that the slots are divided evenly.
func (o *planOptions) readTopology(ctx context.Context, nodesGiven bool) error {
	if o.topology == "" {
		return nil
	}
	if nodesGiven || o.plan.Slots != int(slot.DefaultCount) {
		return app.Usagef("--topology says how many nodes and slots there are: leave out --nodes and --slots")
	}
	t, err := topologyFrom(ctx, o.topology, 0, &o.reading.live)
	if err == nil {
		o.plan.SetTopology(t)
	}
	return err
}

func (o *planOptions) validateNodes(f *faults) {
	all := o.plan.Nodes + o.plan.Add
	f.checkRange("--nodes", o.plan.Nodes, 1, maxPlanNodes)
	if o.plan.Add < 0 || all > maxPlanNodes {
		f.addf("--add %d: want 0 or more, and at most %d nodes in all", o.plan.Add, maxPlanNodes)
	}
	o.validateNames(f)
	for name, list := range map[string][]string{"addrs": o.plan.Addrs, "ids": o.plan.IDs} {
		if len(list) > 0 && len(list) != all {
			f.addf("--%s: %d given for %d nodes", name, len(list), all)
		}
	}
	for _, addr := range o.plan.Addrs {
		if _, err := plan.SplitAddr(addr); err != nil {
			f.addf("--addrs %q: want HOST:PORT", addr)
		}
	}
	if o.whatIf != "" {
		o.validateWhatIf(f)
	}
}

func (o *planOptions) validateWhatIf(f *faults) {
	first, last, isRange := strings.Cut(o.whatIf, "..")
	if !isRange {
		last = first
	}
	from, errFrom := strconv.Atoi(first)
	to, errTo := strconv.Atoi(last)
	if errFrom != nil || errTo != nil || from < 1 || to < from || to > maxPlanNodes || to-from >= maxWhatIf {
		f.addf("--what-if %q: want FROM..TO within 1 to %d, at most %d cluster sizes", o.whatIf, maxPlanNodes, maxWhatIf)
	}
	if o.plan.Add > 0 || len(o.plan.Remove) > 0 || len(o.plan.Weights) > 0 {
		f.addf("--what-if compares cluster sizes with equal nodes: leave out --add, --remove and --weights")
	}
	o.whatIfNodes = [2]int{from, to}
}

func (o *planOptions) validateMeasures(f *faults) {
	if o.countFor <= 0 {
		f.addf("--count-for %s: want a time such as 10s", o.countFor)
	}
	if o.reading.monitor > 0 && len(o.by) == 0 {
		o.by = []string{"ops"}
	}
	f.add(o.plan.SetMeasures(o.by))
}

func (o *planOptions) validateTimes(f *faults, now time.Time) {
	var err error
	if o.rate != "" {
		if o.plan.Speed, err = parseSpeed(o.rate); err != nil {
			f.addf("--rate %q: %w", o.rate, err)
		}
	}
	if o.runFile != "" {
		if o.rate != "" {
			f.addf("--rate cannot be combined with --run: both set the migration rate")
		} else if o.plan.Speed, err = speedOfRun(o.runFile); err != nil {
			f.addf("--run: %w", err)
		}
	}
	o.plan.Windows = parseWindows(f, o.windows)
	if len(o.windows) > 0 && o.rate == "" && o.runFile == "" {
		f.addf("--window: a schedule needs a --rate, or a --run to take it from")
	}
	o.plan.Begin = now
	if o.start != "" {
		if o.plan.Begin, err = time.Parse(time.RFC3339, o.start); err != nil {
			f.addf("--start %q: want a time such as 2026-01-31T02:00:00Z", o.start)
		}
	}
}

// parseWindows parses the values of --window.
func parseWindows(f *faults, texts []string) (windows []rebalance.Window) {
	for _, text := range texts {
		w, err := rebalance.ParseWindow(text, time.Local)
		if err != nil {
			f.addf("--window: %w", err)
		}
		windows = append(windows, w)
	}
	return windows
}

// parseShare parses a share such as "1%" or "0.01".
func parseShare(text string, most float64) (float64, error) {
	number, isPercent := strings.CutSuffix(strings.TrimSpace(text), "%")
	x, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	if isPercent {
		x /= 100
	}
	if err != nil || !(x >= 0) || x > most {
		return 0, fmt.Errorf("want a share from 0 to %v, such as 1%% or 0.01", most)
	}
	return x, nil
}

// parseSpeed parses bytes or keys a second.
func parseSpeed(text string) (plan.Speed, error) {
	if bytes, err := size.PerSecond(text); err == nil {
		return plan.Speed{PerSecond: bytes, Unit: plan.Bytes, From: "given"}, nil
	}
	number, inKeys := strings.CutSuffix(strings.TrimSuffix(strings.TrimSpace(text), "/s"), "keys")
	keys, ok := typed.Number(number)
	if !inKeys || !ok || !(keys > 0) || math.IsInf(keys, 1) {
		return plan.Speed{}, errors.New("want a number with a unit, such as 50MB/s, 8MiB/s or 20000keys/s")
	}
	return plan.Speed{PerSecond: keys, Unit: plan.Keys, From: "given"}, nil
}

// speedOfRun returns the speed of the migrations in a run record of loadgen.
func speedOfRun(path string) (plan.Speed, error) {
	data, err := readFileStart(path, maxRunBytes+1)
	if err != nil {
		return plan.Speed{}, err
	}
	if len(data) > maxRunBytes {
		return plan.Speed{}, fmt.Errorf("%s: larger than %d bytes", path, maxRunBytes)
	}
	var record struct {
		Migrations []struct {
			Keys    float64 `json:"keys"`
			Bytes   float64 `json:"bytes"`
			Seconds float64 `json:"seconds"`
		} `json:"migrations"`
	}
	if err := json.Unmarshal(data, &record); err != nil {
		return plan.Speed{}, fmt.Errorf("%s: not a loadgen run record: %w", path, err)
	}
	keys := 0.0
	bytes := 0.0
	seconds := 0.0
	hasBytes := true
	for _, m := range record.Migrations {
		if m.Keys < 0 { // the run has only observed it
			continue
		}
		keys = keys + m.Keys
		bytes = bytes + m.Bytes
		seconds = seconds + m.Seconds
		hasBytes = hasBytes && m.Bytes >= 0
	}
	switch {
	case !(seconds > 0) || !(keys > 0):
		return plan.Speed{}, fmt.Errorf("%s: the run has no migration of keys: run loadgen with --migrate", path)
	case hasBytes:
		return plan.Speed{PerSecond: bytes / seconds, Unit: plan.Bytes, From: path}, nil
	}
	return plan.Speed{PerSecond: keys / seconds, Unit: plan.Keys, From: path}, nil
}
