package main

import (
	"cmp"
	"context"
	"strings"
	"unicode"

	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/app/run"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/text/shell"
	"slotbench/results/compare"
	"slotbench/targets/products"
)

// namedSystem is a system that an argument of a command describes.
type namedSystem struct {
	name    string
	options run.Options
	flags   []string // its own, which follow the target
}

// parseSystems returns the systems that arguments describe: each is a target, and
// may have flags of its own that add to the common ones. Without arguments, the
// common options are the only system. names replaces the names of the first systems.
func parseSystems(common run.Options, args, names []string) ([]namedSystem, error) {
	described, err := splitEach(args)
	if err != nil {
		return nil, err
	}
	if len(described) == 0 {
		described = [][]string{targetOf(common)}
	}
	all, err := systemsOf(common, described)
	if err != nil {
		return nil, err
	}
	return all, rename(all, names)
}

// chooseTarget lets the traffic choose the target, unless arguments name the systems.
func (o *runCommand) chooseTarget(ctx context.Context, systems []string) error {
	if len(systems) > 0 {
		return nil
	}
	return o.runner.ChooseTarget(ctx, &o.options)
}

// splitEach returns the words of each system: its target, and then its flags.
func splitEach(args []string) (described [][]string, err error) {
	for _, text := range args {
		words := run.Words(text)
		if len(words) == 0 || strings.HasPrefix(words[0], "-") {
			return nil, app.Usagef("%q: want a system first, such as local:redis", endpoint.RemoveSecrets(text, words))
		}
		described = append(described, words)
	}
	return described, nil
}

// targetOf returns the words of the system that --target names.
func targetOf(o run.Options) []string { return []string{cmp.Or(o.System.Target, products.Reference)} }

// systemsOf gives each system those of the common options that suit it, and its own flags.
func systemsOf(common run.Options, described [][]string) (all []namedSystem, err error) {
	targets := lists.Map(described, func(words []string) string { return endpoint.AddScheme(words[0]) })
	common.System.Target = targets[0]
	for _, words := range described {
		s := namedSystem{options: common.WithTarget(words[0]), flags: words[1:]}
		for _, other := range described {
			s.options = s.options.Beside(other[0])
		}
		s.options.SystemFlags = s.flags
		s.options.System.ShareServerArgs(targets)
		err := change(&s.options, s.flags)
		s.name = typedName(s.options.System.Target, s.flags)
		if err != nil {
			return nil, app.Usagef("%s: %w", s.name, err)
		}
		all = append(all, s)
	}
	return all, nil
}

// typedName returns a target with its flags, without passwords.
func typedName(target string, flags []string) string {
	return endpoint.RemoveSecrets(strings.Join(append([]string{endpoint.Redacted(target)}, shell.WithoutSecrets(flags)...), " "), append([]string{target}, flags...))
}

// rename gives the systems distinct names, the first ones those that the user has chosen.
func rename(all []namedSystem, names []string) error {
	sides := versus.NumberSameNames(lists.Map(all, func(s namedSystem) compare.Side { return compare.Side{Name: s.name} }))
	if err := versus.RenameSides(sides, names); err != nil {
		return err
	}
	for i := range all {
		all[i].name = sides[i].Name
	}
	return nil
}

// isForeign reports whether a word is a flag that the command does not have.
func isForeign(f *pflag.FlagSet, word string) bool {
	if strings.HasPrefix(word, "--") {
		return !strings.Contains(word, " ") && f.Lookup(system.OptionName(word)) == nil
	}
	return len(word) > 1 && word[0] == '-' && unicode.IsLetter(rune(word[1])) && f.ShorthandLookup(word[1:2]) == nil
}
