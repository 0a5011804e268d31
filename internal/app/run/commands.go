package run

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/app/engine"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
	"slotbench/workloads"
)

// NoPreload is the value of --preload that turns the preload off.
const NoPreload = "none"

// CommandKeys is the default number of keys for --command.
const CommandKeys = 100_000

// drawsKey matches a text with a placeholder for a key or its number.
var drawsKey = regexp.MustCompile(`\{(key(:\d)?|n)\}`)

// otherPlaceholder matches the placeholders of other programs.
var otherPlaceholder = regexp.MustCompile(`__(key|data|rand_int)__|\{(KEY|VALUE)\}`)

// commandSpec returns the workload that --command and --preload describe.
func (o *Options) commandSpec() (*workloads.Spec, error) {
	spec := &workloads.Spec{Name: "command", Keys: CommandKeys, Commands: &workloads.Commands{Send: slices.Clone(o.Commands)}}
	texts := lists.Map(o.Commands, func(l workloads.Line) string { return l.Command })
	for _, text := range slices.Concat(texts, o.Preload) {
		if found := otherPlaceholder.FindString(text); found != "" {
			return nil, app.Usagef("%s has %s: write {key} for a key, and {value} for a value", shell.Quote(text), found)
		}
	}
	nameLines(spec.Commands.Send)
	if spec.Commands.OwnClients() > 0 {
		spec.Run.Rate = new(float64)
		if !slices.ContainsFunc(o.Commands, func(l workloads.Line) bool { return l.Clients == 0 }) {
			spec.Run.Connections = spec.Commands.OwnClients()
		}
	}
	preload := o.Preload
	if slices.Contains(preload, NoPreload) {
		if len(preload) > 1 {
			return nil, app.Usagef("--preload %s with another --preload: leave one of them out", NoPreload)
		}
		preload = nil
	} else if len(preload) == 0 && (o.KeyPrefix == nil || (*o.KeyPrefix != "" && !o.Overwrite)) { // otherwise the keys may be the user's
		var err error
		if preload, err = guessPreload(texts); err != nil && !o.Reuse {
			return nil, cmp.Or(commandFaults(spec, texts, nil), err) // no preload helps a faulty command
		}
	}
	for _, text := range preload {
		stage := workloads.Stage{Once: !drawsKey.MatchString(text)}
		stage.Send = []workloads.Line{{Command: text}}
		spec.Preload = append(spec.Preload, stage)
	}
	return spec, commandFaults(spec, texts, preload)
}

var (
	keysUnreached = notice.DefineProminent("keys_unreached")
	keyIsConstant = notice.Define("key_is_constant", notice.Note)
)

// guessedPlaceholder matches a part of a key that was probably meant to vary, as in user:{id}:cart or user:%d.
var guessedPlaceholder = regexp.MustCompile(`:\{\w+\}|%\d*d`)

// unreachedKeys warns if the keys of --command cannot vary as much as the user seems to expect.
func (s *Setup) unreachedKeys() (found notice.List) {
	const advice = "For more, write {key} or {n} into the key, as in user:{n}; other text, such as {id} or %d, is sent as it is"
	reached := s.Plan.Workload.ReachableKeys()
	isFew := 0 < reached && reached < s.Plan.Workload.Keys()
	for _, line := range s.Commands {
		switch key := constantKey(line); {
		case key == "":
		case guessedPlaceholder.MatchString(key):
			found.Add(keysUnreached.Newf("--command %.80s always uses the same key. %s", shell.Quote(line.Command), advice).About(key))
		case !isFew: // the load line has the keys of the other commands
			found.Add(keyIsConstant.Newf("--command %.80s always uses the same key", shell.Quote(line.Command)).About(key))
		}
	}
	variesElsewhere := slices.ContainsFunc(s.Commands, func(l workloads.Line) bool { return drawsKey.MatchString(l.Command) })
	sizesPreload := slices.ContainsFunc(s.Preload, drawsKey.MatchString)
	if isFew && len(found) == 0 && len(s.Commands) > 0 && s.typed.Keys > 0 && !s.KeysAreDefault && !variesElsewhere && !sizesPreload {
		found.Addf(keysUnreached, "--command reaches only %s. %s", human.Counted(reached, "key"), advice)
	}
	return found
}

// constantKey returns the key of a command line if it has one that never varies, and otherwise "".
func constantKey(line workloads.Line) string {
	args, _ := resp.SplitWords([]byte(line.Command), nil)
	if len(args) == 0 || keyspec.Find(args) == nil {
		return ""
	}
	keys, _ := keyspec.Find(args).Keys(nil, args)
	for _, key := range keys {
		if isConstant(string(args[key.Arg])) {
			return string(args[key.Arg])
		}
	}
	return ""
}

// isConstant reports whether a word of a command line always stands for the same key.
func isConstant(key string) bool {
	w, err := compileAlone(workloads.JoinLine([]string{"GET", key}))
	return err == nil && w.ReachableKeys() == 1
}

// compileAlone compiles a workload that has only one command line.
func compileAlone(command string) (*workloads.Workload, error) {
	alone := workloads.Spec{Name: "line", Keys: CommandKeys, Commands: &workloads.Commands{Send: []workloads.Line{{Command: command}}}}
	return alone.Compile(workloads.Options{Clock: engine.WallClock{}})
}

// nameLines gives lines of the same command names of their own, such as "GET 2".
func nameLines(lines []workloads.Line) {
	seen := map[string]int{}
	for i := range lines {
		if words := Words(lines[i].Command); len(words) > 0 {
			name := strings.ToUpper(words[0])
			if seen[name]++; seen[name] > 1 {
				lines[i].Name = fmt.Sprintf("%s %d", name, seen[name])
			}
		}
	}
}

// commandFaults returns the first fault of a spec, with the flag that caused it in
// place of a field of a file.
func commandFaults(spec *workloads.Spec, commands, preload []string) error {
	faults, _ := spec.Validate().(*workloads.Faults)
	if faults == nil {
		return nil
	}
	first := faults.List[0]
	var i int
	if _, err := fmt.Sscanf(first.Field, "commands.send[%d]", &i); err == nil {
		return app.Usagef("--command %.80s: %s", shell.Quote(commands[i]), first.Problem)
	}
	if _, err := fmt.Sscanf(first.Field, "preload[%d]", &i); err == nil {
		return app.Usagef("--preload %.80s: %s", shell.Quote(preload[i]), first.Problem)
	}
	return app.Usagef("--command: %s", first.Problem)
}

// guessPreload returns commands that create the keys which the given commands need.
// These are the given commands that create keys, or else a SET for strings. It
// returns an error if the commands would only meet missing keys.
func guessPreload(commands []string) (preload []string, err error) {
	var makers, strs []string
	needed := false
	for _, text := range commands {
		args, _ := resp.SplitWords([]byte(text), nil)
		if len(args) == 0 || keyspec.Find(args) == nil || keyspec.Find(args).Script() {
			continue
		}
		known := keyspec.Find(args)
		keys, _ := known.Keys(nil, args)
		needsNone := !slices.ContainsFunc(keys, func(k keyspec.Key) bool { return len(keys) > 1 && !k.Effect.Has(keyspec.Present) })
		if known.Makes() && needsNone && drawsKey.MatchString(text) {
			makers = append(makers, text)
		}
		for _, key := range keys {
			switch name := args[key.Arg]; {
			case key.Effect.Has(keyspec.Present) || known.Makes() && len(keys) == 1 || !drawsKey.Match(name):
			case key.Kind == rdb.String || key.Kind == rdb.None:
				needed = true
				strs = append(strs, workloads.JoinLine([]string{"SET", string(name), "{value}"}))
			default:
				needed = true
				err = app.Usagef("--command %.80s needs keys that no command creates: add a --preload that does, "+
					"such as 'HSET {key} field {value}', or --preload %s", shell.Quote(text), NoPreload)
			}
		}
	}
	switch {
	case !needed:
		return nil, nil
	case len(makers) > 0:
		return makers, nil
	}
	slices.Sort(strs)
	return slices.Compact(strs), err
}
