package main

import (
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/run"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/text/cli"
	"slotbench/targets/products"
	"slotbench/targets/redis"
)

// A targetForm lets a command take its systems both as arguments and as --target. It moves
// them to where the command reads them, and returns the command's arguments.
type targetForm func(cmd *cobra.Command, args []string) ([]string, error)

// targetForms holds the form of each command that has a --target. Those that parse another
// program's line call oneTarget themselves.
var targetForms = map[string]targetForm{
	"loadgen":  targetOrSystems,
	"run":      targetOrSystems,
	"gossip":   withOwnFlags(oneTarget, "binary"),
	"up":       withOwnFlags(oneTarget, systemFlagNames()...),
	"replay":   targetAmongFiles,
	"migrate":  targetList,
	"operate":  withOwnFlags(targetList, "nodes", "replicas", "control", "node-timeout", "upgrade-to"),
	"versus":   targetsInOrder,
	"sweep":    targetsInOrder,
	"capacity": targetOrArguments,
	"rehearse": withOwnFlags(sourceAndTarget, "binary", "server-arg", "replicas"),
}

// acceptTargets lets the commands take a system in all ways.
func acceptTargets(root *cobra.Command) {
	for _, cmd := range append([]*cobra.Command{root}, root.Commands()...) {
		form, ok := targetForms[cmd.Name()]
		if !ok {
			continue
		}
		check, run := cmd.Args, cmd.RunE
		var rest []string
		cmd.Args = func(cmd *cobra.Command, args []string) (err error) {
			if rest, err = form(cmd, args); err != nil || check == nil {
				return err
			}
			return check(cmd, rest)
		}
		cmd.RunE = func(cmd *cobra.Command, _ []string) error { return run(cmd, rest) }
	}
	acceptHostAndPort(root)
}

func isSystem(word string) bool { return isLocal(word) || isAddress(word) }

func isLocal(word string) bool {
	return word == products.Reference || strings.HasPrefix(word, "local:")
}

func isAddress(word string) bool { return redis.IsURL(endpoint.AddScheme(word)) }

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// splitSystems splits a list with commas. Those in a URL or in a system's flags stay.
func splitSystems(text string) []string {
	parts := strings.Split(text, ",")
	if slices.ContainsFunc(parts, func(part string) bool { return !isSystem(part) || strings.Contains(part, " ") }) {
		return []string{text}
	}
	return parts
}

// takeTarget makes the one argument for which is returns true the --target, and returns the others.
func takeTarget(cmd *cobra.Command, args []string, is func(string) bool) (rest []string, err error) {
	f := cmd.Flags()
	for _, word := range args {
		if !is(word) {
			rest = append(rest, word)
			continue
		}
		if f.Changed("target") {
			advice := "leave out one"
			if f.Lookup("vs") != nil {
				advice = "to compare them, put --vs before the second"
			}
			return nil, app.Usagef("%s takes one system, not two; %s", cmd.CommandPath(), advice)
		}
		if err := f.Set("target", word); err != nil {
			return nil, err
		}
	}
	return rest, nil
}

func oneTarget(cmd *cobra.Command, args []string) ([]string, error) {
	return takeTarget(cmd, args, describesSystem)
}

// targetOrSystems leaves the arguments if they name several systems, or one with its own flags.
func targetOrSystems(cmd *cobra.Command, args []string) ([]string, error) {
	if len(args) < 2 && !slices.ContainsFunc(args, isSystemWithFlags) {
		return oneTarget(cmd, args)
	}
	if cmd.Flags().Changed("target") && len(otherThanSystems(args)) == 0 {
		return nil, app.Usagef("both a flag and the arguments name a system: name all systems as arguments")
	}
	return args, nil
}

func isSystemWithFlags(arg string) bool {
	words := run.Words(arg)
	return len(words) > 1 && isSystem(words[0]) && strings.HasPrefix(words[1], "-")
}

// describesSystem reports whether an argument is a system, with or without flags.
func describesSystem(arg string) bool { return isSystem(arg) || isSystemWithFlags(arg) }

// otherThanSystems returns the arguments that are no systems.
func otherThanSystems(args []string) []string {
	return slices.DeleteFunc(slices.Clone(args), describesSystem)
}

// targetAmongFiles is for a command that reads files. A file may be named like a system.
func targetAmongFiles(cmd *cobra.Command, args []string) ([]string, error) {
	return takeTarget(cmd, args, func(word string) bool { return describesSystem(word) && !exists(word) })
}

// sourceAndTarget is for rehearse, which reads an existing cluster, and loads a local one.
// Next to a source, an existing --target would be the one to load, which rehearse refuses.
func sourceAndTarget(cmd *cobra.Command, args []string) ([]string, error) {
	if target := cmd.Flags().Lookup("target").Value; len(args) == 0 && isAddress(target.String()) {
		source := target.String()
		return []string{source}, target.Set("")
	}
	return takeTarget(cmd, args, func(word string) bool {
		target := systemWords(word)[0]
		return isLocal(target) && !isAddress(target) && !exists(word)
	})
}

// targetList is for a command whose --target is a list.
func targetList(cmd *cobra.Command, args []string) (rest []string, err error) {
	flag := cmd.Flags().Lookup("target")
	list := flag.Value.(pflag.SliceValue)
	var systems []string
	if flag.Changed {
		systems = list.GetSlice()
	}
	for _, word := range args {
		if named := splitSystems(word); isSystem(named[0]) || isSystemWithFlags(word) {
			systems = append(systems, named...)
		} else {
			rest = append(rest, word)
		}
	}
	if len(systems) == 0 {
		return rest, nil
	}
	return rest, list.Replace(lists.Map(systems, endpoint.AddScheme))
}

// targetOrArguments is for a command that reads its systems from either place.
func targetOrArguments(cmd *cobra.Command, args []string) ([]string, error) {
	flag := cmd.Flags().Lookup("target")
	if flag.Changed && len(args) > 0 {
		return nil, app.Usagef("--target and %q both name a system: name all systems as arguments", endpoint.Redacted(args[0]))
	}
	if systems := splitSystems(flag.Value.String()); len(systems) > 1 || isSystemWithFlags(systems[0]) {
		return systems, nil
	}
	return args, nil
}

// targetsInOrder is for a command that has called registerTargets.
func targetsInOrder(cmd *cobra.Command, args []string) ([]string, error) {
	v := cmd.Flags().Lookup("target").Value.(*orderedTargets)
	return append(v.systems, args[v.taken:]...), nil
}

// registerTargets adds a --target that stands for an argument.
func registerTargets(f *pflag.FlagSet) {
	f.Var(&orderedTargets{flags: f}, "target", "a `system`, like an argument; may be repeated")
	cli.SetChoices(f, "target", products.Targets(products.Product.Known)...)
}

// orderedTargets collects systems in the order of the command line, whether they are
// flags or arguments, since the first is the baseline.
type orderedTargets struct {
	flags   *pflag.FlagSet
	systems []string
	taken   int // number of arguments among them
}

func (v *orderedTargets) Set(text string) error {
	before := v.flags.Args()
	v.systems = slices.Concat(v.systems, before[min(v.taken, len(before)):], splitSystems(text)) // completion parses a line twice
	v.taken = len(before)
	return nil
}

func (v *orderedTargets) String() string { return strings.Join(v.systems, ",") }

func (v *orderedTargets) Type() string { return "string" }

// acceptHostAndPort lets every command whose --target may be a running server take
// it as -h HOST -p PORT. In versus, that would not tell which system is the baseline.
func acceptHostAndPort(root *cobra.Command) {
	for _, cmd := range append([]*cobra.Command{root}, root.Commands()...) {
		f := cmd.Flags()
		if f.Lookup("target") == nil || f.Lookup("password-file") == nil || cmd.Name() == "up" || cmd.Name() == "versus" {
			continue
		}
		cli.AddHostAndPort(cmd, func(url string, args []string) ([]string, error) {
			if cmd.Name() == "rehearse" { // its running cluster is the source
				return append(args, url), nil
			}
			if f.Changed("target") {
				return nil, app.Usagef("-h and -p name a system, and so does --target: leave out one of them")
			}
			return args, f.Set("target", url)
		})
	}
}
