package run

import (
	"context"
	"errors"
	"slices"
	"strings"

	"slotbench/internal/app/engine"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/workloads"
)

// A command such as GET big would time only misses, so the run preloads its key. The user has
// not asked for that write, so the run goes without it wherever it would be refused.

// fixedKeysChoice says whether the runs of a command preload their fixed keys.
type fixedKeysChoice int

const (
	eachRunChooses fixedKeysChoice = iota
	allRunsPreload
	noRunPreloads
)

// addFixedKeys adds a last stage to the preload of --command, if that reads fixed string keys.
func (s *Setup) addFixedKeys() {
	if len(s.Preload) > 0 || s.KeyPrefix != nil || s.Reuse || s.runner.fixedKeys == noRunPreloads {
		return
	}
	stage := workloads.Stage{Keys: 1}
	keys := fixedStringKeys(s.Commands)
	for _, key := range keys {
		stage.Send = append(stage.Send, workloads.Line{Command: workloads.JoinLine([]string{"SET", key, "{value}"})})
	}
	if len(stage.Send) == 0 || len(stage.Send) > workloads.MaxLines || len(s.Spec.Preload) == workloads.MaxStages {
		return
	}
	s.Spec.Preload = append(s.Spec.Preload, stage)
	s.Plan.FixedKeys = keys
}

// fixedStringKeys returns the constant keys that one valid line reads as strings, and no other
// line uses. Another line may need another value there, as INCR does.
func fixedStringKeys(lines []workloads.Line) (names []string) {
	for i, line := range lines {
		args, _ := resp.SplitWords([]byte(line.Command), nil)
		known := keyspec.Find(args)
		if known == nil || known.Writes() || known.Name == "PFCOUNT" { // not every string is a HyperLogLog
			continue
		}
		others := slices.Concat(lines[:i], lines[i+1:])
		keys, _ := known.Keys(nil, args)
		for _, key := range keys {
			name := string(args[key.Arg])
			if key.Kind != rdb.String || slices.Contains(names, name) || !isConstant(name) {
				continue
			}
			if !slices.ContainsFunc(others, func(other workloads.Line) bool { return mayUse(other.Command, name) }) {
				names = append(names, name)
			}
		}
	}
	return names
}

// mayUse reports whether a command names a constant key, or may write it.
func mayUse(command, key string) bool {
	args, _ := resp.SplitWords([]byte(command), nil)
	w, err := compileAlone(command)
	if err != nil || slices.ContainsFunc(args[1:], func(arg []byte) bool { return string(arg) == key }) {
		return true
	}
	reach := w.Reach()
	return len(reach.Doubts) > 0 || slices.ContainsFunc(reach.Beginnings, func(text string) bool { return strings.HasPrefix(key, text) })
}

// AgreeOnFixedKeys gives the setups of an experiment, and all later runs, the same load: if one
// setup goes without its fixed keys, all do. Call it before Part.
func (r *Runner) AgreeOnFixedKeys(ctx context.Context, setups []*Setup, inquiry engine.Inquiry) (err error) {
	preloading := lists.Where(setups, (*Setup).preloadsFixedKeys)
	if len(preloading) == 0 {
		return nil
	}
	if !slices.ContainsFunc(setups, func(s *Setup) bool { return s.omitsFixedKeys(ctx, inquiry) }) {
		r.fixedKeys = allRunsPreload
		return nil
	}
	r.fixedKeys = noRunPreloads
	for _, s := range preloading {
		err = errors.Join(err, s.dropFixedKeys())
	}
	return err
}

// omitsFixedKeys reports whether a single run would go without its fixed keys, although the user has
// not chosen its preload. It leaves a target that does not open for the run to report.
func (s *Setup) omitsFixedKeys(ctx context.Context, inquiry engine.Inquiry) bool {
	if !s.preloadsFixedKeys() {
		return len(s.Preload) == 0 && len(fixedStringKeys(s.Commands)) > 0
	}
	trial := *s
	cluster, err := trial.openLikeRecorded(ctx, inquiry.Session)
	if err != nil {
		return false
	}
	defer func() { _ = cluster.Close(context.WithoutCancel(ctx)) }() // the answer holds anyway
	trial.connect(cluster)
	return !inquiry.Admits(ctx, trial.Plan)
}

// fitFixedKeys takes the fixed keys out of the preload if the target of the plan would refuse
// the run with them. If other runs preload them, the run fails instead.
func (s *Setup) fitFixedKeys(ctx context.Context, inquiry engine.Inquiry) error {
	isAgreed := s.runner.fixedKeys == allRunsPreload
	if isAgreed && !s.Plan.AllowEviction && !s.Plan.Overwrite {
		return nil // the run's own checks are as strict, and give the reason
	}
	if !s.preloadsFixedKeys() || s.Plan.Dataset != nil || inquiry.Admits(ctx, s.Plan) {
		return nil
	}
	if isAgreed {
		return errors.New("the fixed keys can no longer be preloaded safely, and all runs must get the same load: " + s.preloadAdvice())
	}
	return s.dropFixedKeys()
}

// dropFixedKeys undoes addFixedKeys.
func (s *Setup) dropFixedKeys() (err error) {
	s.Plan.FixedKeys = nil
	s.Spec = new(*s.Spec) // a dry run shares it with the real one
	s.Spec.Preload = s.Spec.Preload[:len(s.Spec.Preload)-1]
	s.Plan.Workload, err = s.compileUnder(s.Plan.Prefix)
	return err
}

// preloadsFixedKeys reports whether the last stage of the preload is that of addFixedKeys.
func (s *Setup) preloadsFixedKeys() bool { return len(s.Plan.FixedKeys) > 0 }

// preloadsOnlyFixedKeys reports whether it depends on the target whether the run has a preload.
func (s *Setup) preloadsOnlyFixedKeys() bool {
	return s.preloadsFixedKeys() && len(s.Spec.Preload) == 1
}

// preloadAdvice returns engine.Plan.PreloadAdvice.
func (s *Setup) preloadAdvice() string {
	isChosen := s.Given != nil || s.Verbatim() || s.Reuse || s.Spec.StartEmpty || slices.Contains(s.Preload, NoPreload)
	switch {
	case isChosen:
		return ""
	case len(s.Commands) == 0:
		return "create them under `preload`, a file's form of --preload, or add `start_empty: true` to measure misses"
	}
	return "add a --preload command that creates them, or --preload " + NoPreload + " to measure misses"
}
