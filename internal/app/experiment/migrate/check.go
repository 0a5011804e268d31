package migrate

import (
	"math"
	"slices"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/app/run"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/size"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/targets/redis"
	"slotbench/workloads"
)

// The limits of what one run moves.
const (
	maxMigratedBytes = 4 << 30
	maxMigratedKeys  = 10_000_000
)

// check parses and checks the options. It returns what to move for each size.
func (e *Experiment) check() (shapes []shape, err error) {
	valueBytes, err := size.Whole(e.ValueSize)
	switch {
	case err != nil || valueBytes < 1:
		return nil, app.Usagef("--value-size %q: want 1 or more bytes, such as 100 or 16kb", e.ValueSize)
	case e.Nodes < 2:
		return nil, app.Usagef("--nodes %d: want 2 or more, so that there is another node to migrate to", e.Nodes)
	case e.Slots < 1 || e.Slots > int(slot.DefaultCount)/e.Nodes:
		return nil, app.Usagef("--slots %d: want 1 to %d, the slots of one of %d nodes", e.Slots, int(slot.DefaultCount)/e.Nodes, e.Nodes)
	}
	all := lists.Map(e.Systems, func(s System) string { return s.Target })
	if e.AdminOffset != 0 && !slices.ContainsFunc(all, redis.IsURL) {
		return nil, app.Usagef("--admin-port-offset is for an existing Dragonfly cluster (--target redis://host:port)")
	}
	for _, strategy := range e.Strategies {
		if !slices.Contains(run.Strategies, strategy) {
			return nil, app.Usagef("--strategy %q: want %s", strategy, human.Enumerate(run.Strategies, "or"))
		}
	}
	for _, s := range e.Systems {
		if !redis.IsURL(s.Target) && strings.Contains(s.Target, "@") {
			return nil, app.Usagef("--target: a URL must begin with a scheme, as in redis://user:password@host:port; " +
				"a comma in a password is %%2C")
		}
		if err := s.Change(&run.Options{}); err != nil {
			return nil, app.Usagef("%s: %w", s.Name, err)
		}
		options := e.options(s, "")
		if options.System.Topology != "" {
			return nil, app.Usagef("%s: migrate fills and moves the first slots of equal ranges; with another --topology, use loadgen run --migrate N", s.Name)
		}
		if SetsWorkload(&options) {
			return nil, app.Usagef("%s: migrate makes its own workload, the same for all systems; to move the slots of another, use loadgen run --migrate N", s.Name)
		}
		if err := options.System.Check(); err != nil {
			return nil, err
		}
	}
	launches := func(target string) bool { return !redis.IsURL(target) }
	if len(e.ServerArgs) > 0 && !slices.ContainsFunc(all, launches) {
		return nil, app.Usagef("--server-arg is for servers that loadgen launches; change an existing one with CONFIG SET")
	}
	if e.Replicas != 0 && !slices.ContainsFunc(all, launches) {
		return nil, app.Usagef("--replicas is for servers that loadgen launches; an existing cluster has its own")
	}
	if err := e.Credentials.Check(all...); err != nil {
		return nil, app.Usage(err)
	}
	var sizes []int64
	for _, text := range e.Sizes {
		n, err := workloads.ParseNumber(strings.TrimSpace(text))
		if err != nil || !(n >= 1 && n <= maxMigratedKeys) {
			return nil, app.Usagef("--sizes %q: want keys from 1 to %d, such as 100 or 10k", text, maxMigratedKeys)
		}
		sizes = append(sizes, int64(math.Round(n)))
	}
	if e.DefaultSizes && len(sizes) > 0 {
		sizes = slices.DeleteFunc(sizes, func(n int64) bool { return n < int64(e.Slots) || n > maxMigratedBytes/valueBytes })
		if len(sizes) == 0 {
			sizes = []int64{int64(e.Slots)}
		}
	}
	for _, text := range e.Bytes {
		n, err := size.Whole(text)
		if err != nil || n < 1 || n > maxMigratedBytes {
			return nil, app.Usagef("--bytes %q: want bytes from 1 to %d, such as 10mb or 1gb", text, int64(maxMigratedBytes))
		}
		sizes = append(sizes, max(1, n/valueBytes))
	}
	if len(sizes) == 0 {
		return nil, app.Usagef("there is nothing to move: give --sizes or --bytes")
	}
	for _, n := range sizes {
		if n < int64(e.Slots) {
			return nil, app.Usagef("%d keys are fewer than --slots %d: each slot needs at least one key", n, e.Slots)
		}
		if n > maxMigratedBytes/valueBytes {
			return nil, app.Usagef("%d keys of %d bytes exceed the limit of %d bytes", n, valueBytes, int64(maxMigratedBytes))
		}
		if next := (shape{keys: n, valueBytes: int(valueBytes), slots: e.Slots}); !slices.Contains(shapes, next) {
			shapes = append(shapes, next)
		}
	}
	return shapes, nil
}

// SetsWorkload reports whether options describe a workload, which no system of an Experiment may do.
func SetsWorkload(o *run.Options) bool {
	return o.Workload != "" || o.Keys != 0 || o.ValueSize != "" || o.Migrate != nil || o.Commands != nil
}
