package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // --window can name a time zone, and some machines lack the zone database

	"slotbench/internal/base/size"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
)

// measure is a quantity that a plan can balance: a keyset.Measure, or the
// number of slots.
type measure int

const (
	byKeys  = measure(keyset.Keys)
	byBytes = measure(keyset.Bytes)
	byOps   = measure(keyset.Ops)
	bySlots = byOps + 1
)

var measureNames = []string{"keys", "bytes", "ops", "slots"}

func (m measure) String() string { return measureNames[m] }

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
	if err := slot.Count(o.slots).Validate(); err != nil {
		return misusef("--slots: %w", err)
	}
	o.validateNodes(f)
	o.validateMeasures(f)
	o.validateTimes(f, now)
	var err error
	if o.toleranceShare, err = parseShare(o.tolerance, maxTolerance); err != nil {
		f.addf("--tolerance %q: %w", o.tolerance, err)
	}
	if o.contiguityShare, err = parseShare(o.contiguity, maxContiguity); err != nil {
		f.addf("--contiguity %q: %w", o.contiguity, err)
	}
	if o.pinned, err = slot.ParseRanges(o.pin, slot.Count(o.slots)); err != nil {
		f.addf("--pin: %w", err)
	}
	o.reading.validate(f, inputs, o.topology)
	checkFormat(f, o.format)
	if o.emit != "" && rebalance.Emitters[o.emit] == nil {
		f.addf("--emit %q: want %s", o.emit, strings.Join(rebalance.EmitNames(), ", "))
	}
	if o.emit != "" && o.emit != "plan" && len(o.addrs) == 0 {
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
	if nodesGiven || o.slots != int(slot.DefaultCount) {
		return misusef("--topology says how many nodes and slots there are: leave out --nodes and --slots")
	}
	var err error
	if o.current, err = topologyFrom(ctx, o.topology, 0, &o.reading.live); err != nil {
		return err
	}
	o.current = renumber(o.current, o.order)
	o.order = o.current.Nodes
	o.nodes = len(o.current.Nodes)
	if len(o.addrs) == o.add {
		known := make([]string, 0, o.nodes+o.add)
		for _, node := range o.current.Nodes {
			if node.Host == "" {
				return nil // the topology contains no addresses
			}
			known = append(known, node.Addr())
		}
		o.addrs = append(known, o.addrs...)
	}
	return nil
}

func (o *planOptions) validateNodes(f *faults) {
	all := o.nodes + o.add
	f.checkRange("--nodes", o.nodes, 1, maxPlanNodes)
	if o.add < 0 || all > maxPlanNodes {
		f.addf("--add %d: want 0 or more, and at most %d nodes in all", o.add, maxPlanNodes)
	}
	o.validateNames(f)
	for name, list := range map[string][]string{"addrs": o.addrs, "ids": o.ids} {
		if len(list) > 0 && len(list) != all {
			f.addf("--%s: %d given for %d nodes", name, len(list), all)
		}
	}
	for _, addr := range o.addrs {
		if _, err := splitAddr(addr); err != nil {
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
	if o.add > 0 || len(o.remove) > 0 || len(o.weights) > 0 {
		f.addf("--what-if compares cluster sizes with equal nodes: leave out --add, --remove and --weights")
	}
	o.whatIfNodes = [2]int{from, to}
}

func splitAddr(addr string) (slot.Node, error) {
	host, portText, err := net.SplitHostPort(addr)
	if err != nil {
		return slot.Node{}, err
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil || host == "" {
		return slot.Node{}, errors.New("want HOST:PORT")
	}
	return slot.Node{Host: host, Port: int(port)}, nil
}

func (o *planOptions) validateMeasures(f *faults) {
	for _, name := range o.by {
		m := slices.Index(measureNames, name)
		switch {
		case name == "count" && len(o.by) == 1:
			o.byCount = true
		case name == "count":
			f.addf("--by count is valkey-cli's rule and cannot be combined; to balance slot counts together with other measures, use slots")
		case m < 0:
			f.addf("--by %q: want bytes, keys, ops, slots or count", name)
		case !slices.Contains(o.measures, measure(m)):
			o.measures = append(o.measures, measure(m))
		}
	}
}

func (o *planOptions) validateTimes(f *faults, now time.Time) {
	var err error
	if o.rate != "" {
		if o.speed, err = parseSpeed(o.rate); err != nil {
			f.addf("--rate %q: %w", o.rate, err)
		}
	}
	if o.runFile != "" {
		if o.rate != "" {
			f.addf("--rate cannot be combined with --run: both set the migration rate")
		} else if o.speed, err = speedOfRun(o.runFile); err != nil {
			f.addf("--run: %w", err)
		}
	}
	o.parsedWindows = parseWindows(f, o.windows)
	if len(o.windows) > 0 && o.rate == "" && o.runFile == "" {
		f.addf("--window: a schedule needs a --rate, or a --run to take it from")
	}
	o.begin = now
	if o.start != "" {
		if o.begin, err = time.Parse(time.RFC3339, o.start); err != nil {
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

// speed is the speed at which slots move.
type speed struct {
	perSecond float64 // 0: unknown
	unit      measure // byBytes or byKeys
	from      string  // the source of the figure
}

// parseSpeed parses bytes or keys a second.
func parseSpeed(text string) (speed, error) {
	if bytes, err := size.PerSecond(text); err == nil {
		return speed{bytes, byBytes, "given"}, nil
	}
	number, inKeys := strings.CutSuffix(strings.TrimSuffix(strings.TrimSpace(text), "/s"), "keys")
	keys, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	if !inKeys || err != nil || !(keys > 0) || math.IsInf(keys, 1) {
		return speed{}, errors.New("want a number with a unit, such as 50MB/s, 8MiB/s or 20000keys/s")
	}
	return speed{keys, byKeys, "given"}, nil
}

// speedOfRun returns the speed of the migrations in a run record of loadgen.
func speedOfRun(path string) (speed, error) {
	data, err := readFileStart(path, maxRunBytes+1)
	if err != nil {
		return speed{}, err
	}
	if len(data) > maxRunBytes {
		return speed{}, fmt.Errorf("%s: larger than %d bytes", path, maxRunBytes)
	}
	var record struct {
		Migrations []struct {
			Keys    float64 `json:"keys"`
			Bytes   float64 `json:"bytes"`
			Seconds float64 `json:"seconds"`
		} `json:"migrations"`
	}
	if err := json.Unmarshal(data, &record); err != nil {
		return speed{}, fmt.Errorf("%s: not a loadgen run record: %w", path, err)
	}
	keys, bytes, seconds, hasBytes := 0.0, 0.0, 0.0, true
	for _, m := range record.Migrations {
		keys, bytes, seconds = keys+m.Keys, bytes+m.Bytes, seconds+m.Seconds
		hasBytes = hasBytes && m.Bytes >= 0
	}
	switch {
	case !(seconds > 0) || !(keys > 0):
		return speed{}, fmt.Errorf("%s: the run has no migration of keys: run loadgen with --migrate", path)
	case hasBytes:
		return speed{bytes / seconds, byBytes, path}, nil
	}
	return speed{keys / seconds, byKeys, path}, nil
}

// rankTags returns the measure by which hash tags are ranked. The report can
// then name the tag that keeps the nodes unbalanced.
func (o *planOptions) rankTags() keyset.Measure {
	if len(o.measures) > 0 && o.measures[0] != bySlots {
		return keyset.Measure(o.measures[0])
	}
	return keyset.Bytes
}
