package run

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/compat"
	"slotbench/internal/app/engine"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/targets/admin"
	"slotbench/workloads"
)

var settingsIgnored = notice.DefineProminent("server_settings_ignored")

// setWorkload applies the options that change the workload.
func (s *Setup) setWorkload() error {
	if err := s.overrideSpec(); err != nil {
		return err
	}
	s.options = workloads.Options{Seed: lists.ValueOr(s.Seed, DefaultSeed), Keys: s.Keys, ValueSize: s.ValueSize, Ratio: s.Ratio, Content: s.Content}
	s.options.Clock = engine.WallClock{}
	s.options.FillMisses = s.FillMisses
	s.options.FreshPrefix = s.KeyPrefix == nil && !s.Reuse
	if s.Content != "" && s.ValueSize != "" {
		return app.Usagef("--value-size: the values come from a file, which has their sizes")
	}
	if s.Keys < 0 {
		return app.Usagef("--keys %d: want 1 or more", s.Keys)
	}
	if s.Slot == nil {
		return nil
	}
	if *s.Slot < 0 || *s.Slot >= int(slot.DefaultCount) {
		return app.Usagef("--slot %d: want 0 to %d", *s.Slot, slot.DefaultCount-1)
	}
	s.options.Slot = new(slot.Slot(*s.Slot))
	return nil
}

// overrideSpec applies --popularity and --ttl.
func (s *Setup) overrideSpec() (err error) {
	if s.Popularity != "" {
		if s.Spec, err = s.Spec.WithPopularity(s.Popularity); err != nil {
			return app.Usagef("--popularity %q: %w", s.Popularity, err)
		}
	}
	if s.TTL != "" {
		if s.Spec, err = s.Spec.WithTTL(s.TTL); err != nil {
			return app.Usagef("--ttl %q: %w", s.TTL, err)
		}
	}
	return nil
}

// loadSpec loads the workload that --workload names. If the run replays a
// trace, it uses a placeholder instead, whose requests are never sent. The user
// can name a trace as an argument of replay or with --workload.
func (s *Setup) loadSpec() (err error) {
	own := s.Given != nil || len(s.Commands) > 0
	switch {
	case own && (s.Workload != "" || len(s.Replay.Files) > 0), s.Given != nil && len(s.Commands) > 0:
		return app.Usagef("the load is described twice: --command, --workload and the line of another program exclude each other")
	case len(s.Preload) > 0 && len(s.Commands) == 0:
		return app.Usagef("--preload is for --command: a workload has its own preload")
	case s.Given != nil:
		s.Spec = new(*s.Given)
		s.Workload = s.Spec.Name
		return nil
	case own:
		if s.Spec, err = s.commandSpec(); err == nil {
			s.addFixedKeys()
		}
		return err
	}
	s.Workload = cmp.Or(s.Workload, workloads.Default)
	if len(s.Replay.Files) == 0 && s.Replays() {
		s.Replay.Files = []string{s.Workload}
	}
	if len(s.Replay.Files) == 0 {
		if s.Spec, err = compat.Load(s.Workload); err != nil {
			return app.Usage(err)
		}
		return nil
	}
	s.System.Private = true
	name := filepath.Base(s.Replay.Files[0])
	if s.Replay.Files[0] == "-" {
		name = "stdin"
	}
	s.Spec = &workloads.Spec{
		Name: "replay-" + name, Keys: 1, StartEmpty: true,
		Families:   []workloads.Family{{Name: "trace", Key: "trace:%d"}},
		Operations: []workloads.Mix{{Command: "GET"}},
	}
	return s.openRecording()
}

func isYAML(name string) bool {
	return strings.HasSuffix(name, ".yaml") || strings.HasSuffix(name, ".yml")
}

// Compile compiles the workload for the number of streams in the plan.
func (s *Setup) Compile() error {
	var err error
	if s.Plan.Workload, err = s.compileUnder(s.Plan.Prefix); err != nil {
		return app.Usage(err)
	}
	s.Plan.Notices = slices.Concat(s.unreachedKeys(), s.coresNotices(), s.flowNotices(), s.drainNotices())
	s.SkipDefaultWarmup()
	if foreign := s.System.ForeignArgs; len(foreign) > 0 {
		names := human.Enumerate(lists.Map(foreign, system.OptionName), "and")
		s.Plan.Notices.Add(settingsIgnored.Newf("it runs without --server-arg %s, which only other products take", names).About(names))
	}
	s.Plan.PreloadAdvice = s.preloadAdvice()
	s.Plan.LibraryPool = s.libraryPool()
	s.Plan.Unprefixed = nil
	if s.prefersNoPrefix() {
		s.Plan.Unprefixed = func() (*workloads.Workload, error) { return s.compileUnder("") }
	}
	if s.Client.External() && slices.Contains(s.Plan.Workload.Commands(), "EXEC") {
		return app.Usagef("workload %s has transactions, which only --driver wire and go-redis send", s.Plan.Name)
	}
	return s.checkFlowDriver()
}

// compileUnder returns the workload with a prefix before its keys.
func (s *Setup) compileUnder(prefix string) (*workloads.Workload, error) {
	options := s.options
	options.Prefix = prefix
	options.Streams = s.Plan.Streams()
	return s.Spec.Compile(options)
}

// prefersNoPrefix reports whether the workload imitates a recording, whose bytes a prefix can
// double, and whether nobody will have to find its keys by their prefix.
func (s *Setup) prefersNoPrefix() bool {
	w := s.Plan.Workload
	needed := s.Plan.GivenPrefix || s.Keep || s.Reuse || s.AllowData || s.Agents.Shared() || w.HasCommands() || w.Reach().Hidden
	return s.Spec.Original != nil && s.Plan.Prefix != "" && !needed
}

// ownPrefix returns the prefix for a run's keys on an attached target. If the
// target is empty, the prefix depends only on the seed, so that the same seed
// sends the same bytes. If the target holds other data, the prefix is unique,
// because the data may come from another run.
func ownPrefix(seed uint64, besideOthers bool, started time.Time) string {
	if !besideOthers {
		return admin.NewRunPrefix(fmt.Sprint(seed))
	}
	return admin.NewRunPrefix(fmt.Sprintf("%s-%04x", started.Format("20060102-150405"), rand.N(1<<16)))
}
