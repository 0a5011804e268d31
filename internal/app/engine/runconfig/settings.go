// Package runconfig declares the options of a run that reach the engine as the user
// has typed them. A flag writes into Settings, and the same struct is passed on to
// the engine and its packages, so no option is copied field by field.
//
// An option that must be parsed or derived first, such as the rate, is not here: it
// has one form in run.Options, and another in engine.Config.
//
// # Adding an option of a run
//
//  1. Add a field to Settings. Its default goes into WithDefaults, and its range into Validate.
//  2. Bind its flag in cmd/loadgen/flags_run.go, within withZeroDefaults, or else comparisons lose
//     its value. The commands that share these flags, --vs-flag and sweep then have it. Give it a
//     row in TestFlagsTakeEffect there.
//  3. Use it: e.Field in the engine, r.Field in preflight and metrics.
//  4. Give it a row in results/facets/flags.go, so that compare and trend tell its values apart.
//     TestComparisonsSeeEachFlag in cmd/loadgen fails until it has one, or a reason to have none.
//
// Records store each given flag. If reports need the value, add a field to results.Config too, and
// fill it in Recorded. Its row then belongs in facets.Of instead, under the name of the flag.
// If it changes the load, give it a trait in results/sent too, so that every report names it.
package runconfig

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"time"

	"slotbench/results"
)

// Settings holds options of a run. Zero means the default. Connections and Requests
// are totals for the whole run, not per thread or node.
type Settings struct {
	Connections int           // number of logical clients; each has at most one connection to each node
	Pipeline    int           // largest number of requests in flight on one connection
	Requests    int64         // end the load after this number of requests; 0: no limit
	Duration    time.Duration // end the load after this time; 0: no limit
	Interval    time.Duration // length of an interval in the time series

	// WaitReplicas makes every write wait until this number of replicas have
	// received it, but no longer than WaitLimit. 0 means that writes do not wait.
	WaitReplicas int
	WaitLimit    time.Duration
	// FillMisses makes clients SET a key after a GET that did not find it, like
	// an application that uses a cache.
	FillMisses bool
	// ReconnectEvery is the number of requests after which a client closes a
	// connection; 0 means never.
	ReconnectEvery int
	// ConnectRamp is the time at the start of the measurement over which the
	// clients begin; 0 means at once.
	ConnectRamp time.Duration
	// NoJitterProbes keeps an open loop from starting jitter probes.
	NoJitterProbes bool
	// NoDiagnosis keeps the run from reading the nodes during the load, and from explaining
	// slow requests. KeyNames lets the explanation name whole keys instead of patterns, and the
	// record of a replay its keys and hash tags.
	NoDiagnosis bool
	KeyNames    bool
	// ByClient adds the requests of each client to the record. The load must have a stream
	// for each client, and no agents. SettingsByNode adds each primary's own settings.
	ByClient       bool
	SettingsByNode bool

	// PreloadRate limits the commands a second outside the load: in checks, preload,
	// read-back and clean-up. 0 means no limit. If it is nil, the rate that the user
	// chose for the load is the limit, but only on a target that holds other keys.
	PreloadRate   *float64
	AllowData     bool // run even if the target already holds keys
	Overwrite     bool // change keys that are not proven to be the run's own
	AllowEviction bool // go on although nodes may evict keys that were there before
	Keep          bool // leave the run's keys on an attached target
	Reuse         bool // use the keys that an earlier run has kept, instead of a preload
	// AllowLostWrites lets slots move although the servers can lose writes to the keys of others.
	AllowLostWrites bool
	// PreloadSent says that the workload's preload stands for earlier tests of a line, which an
	// existing server has had already.
	PreloadSent bool
}

// SkipsPreload reports whether the target has the data of the workload's preload already.
func (s Settings) SkipsPreload() bool { return s.Reuse || s.PreloadSent }

// The defaults of Settings, and the limits of their values.
const (
	DefaultConnections = 50
	DefaultPipeline    = 1
	DefaultInterval    = 250 * time.Millisecond
	DefaultWaitLimit   = time.Second

	MaxConnections = 100_000
	MaxPipeline    = 10_000
	minInterval    = 10 * time.Millisecond
)

// MigrateAtShare is when the migration of --migrate starts, as a share of the measurement.
const MigrateAtShare = 0.5

// WithDefaults returns the settings with the default in place of each zero that is
// no valid value.
func (s Settings) WithDefaults() Settings {
	s.Connections = cmp.Or(s.Connections, DefaultConnections)
	s.Pipeline = cmp.Or(s.Pipeline, DefaultPipeline)
	s.Interval = cmp.Or(s.Interval, DefaultInterval)
	s.WaitLimit = cmp.Or(s.WaitLimit, DefaultWaitLimit)
	return s
}

// Validate returns an error that lists each value that is out of its range, or nil.
// It adds no defaults.
func (s Settings) Validate() error {
	var errs []error
	require := func(holds bool, format string, args ...any) {
		if !holds {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	require(s.Connections >= 1 && s.Connections <= MaxConnections, "connections %d: want 1 to %d", s.Connections, MaxConnections)
	require(s.Pipeline >= 1 && s.Pipeline <= MaxPipeline, "pipeline %d: want 1 to %d", s.Pipeline, MaxPipeline)
	require(s.Requests >= 0, "requests %d: want 0 (no limit) or more", s.Requests)
	require(s.Duration >= 0, "duration %s: want 0 or more", s.Duration)
	require(s.ReconnectEvery >= 0 && s.ReconnectEvery <= math.MaxInt32,
		"--reconnect-every %d: want 1 to %d requests", s.ReconnectEvery, math.MaxInt32)
	require(s.ConnectRamp >= 0, "--connect-ramp %s: want more than 0", s.ConnectRamp)
	require(s.Interval >= minInterval, "interval %s: want at least %s", s.Interval, minInterval)
	return errors.Join(errs...)
}

// Recorded returns the settings that a record stores, in its units.
func (s Settings) Recorded() results.Config {
	c := results.Config{
		Connections:     s.Connections,
		Pipeline:        s.Pipeline,
		Requests:        s.Requests,
		DurationSeconds: s.Duration.Seconds(),
		MigrateAtShare:  MigrateAtShare,
		WaitReplicas:    s.WaitReplicas,
		FillMisses:      s.FillMisses,
		ReconnectEvery:  s.ReconnectEvery,
		RampSeconds:     s.ConnectRamp.Seconds(),
	}
	if s.WaitReplicas > 0 {
		c.WaitSeconds = s.WaitLimit.Seconds()
	}
	return c
}
