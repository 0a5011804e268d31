package run

import (
	"context"
	"slices"
	"strings"

	"slotbench/internal/app/engine"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/workloads"
)

// A command such as GET big would time only misses, so the run preloads its key. The user has
// not asked for that write, so the run goes without it wherever it would be refused.

// addFixedKeys adds a last stage to the preload of --command, if that reads fixed string keys.
func (s *Setup) addFixedKeys() {
	if len(s.Preload) > 0 || s.KeyPrefix != nil || s.Reuse {
		return
	}
	stage := workloads.Stage{Keys: 1}
	for _, key := range fixedStringKeys(s.Commands) {
		stage.Send = append(stage.Send, workloads.Line{Command: workloads.JoinLine([]string{"SET", key, "{value}"})})
	}
	if len(stage.Send) == 0 || len(stage.Send) > workloads.MaxLines || len(s.Spec.Preload) == workloads.MaxStages {
		return
	}
	s.Spec.Preload = append(s.Spec.Preload, stage)
	s.preloadsFixedKeys = true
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

// fitFixedKeys takes the fixed keys out of the preload if the target of the plan would refuse
// the run with them.
func (s *Setup) fitFixedKeys(ctx context.Context, inquiry engine.Inquiry) (err error) {
	if !s.preloadsFixedKeys || s.Plan.Dataset != nil || inquiry.Admits(ctx, s.Plan) {
		return nil
	}
	s.preloadsFixedKeys = false
	s.Spec = new(*s.Spec) // a dry run shares it with the real one
	s.Spec.Preload = s.Spec.Preload[:len(s.Spec.Preload)-1]
	s.Plan.Workload, err = s.compileUnder(s.Plan.Prefix)
	return err
}

// preloadsOnlyFixedKeys reports whether it depends on the target whether the run has a preload.
func (s *Setup) preloadsOnlyFixedKeys() bool { return s.preloadsFixedKeys && len(s.Spec.Preload) == 1 }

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
