package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/run"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/human"
	"slotbench/targets/products"
)

// This file lets --target take a system with flags of its own, as in --target 'local:redis --nodes 4'.

// systemWords returns the target of a system, and then its flags. A target without flags stays
// whole, since the path of a socket may have spaces.
func systemWords(text string) []string {
	if isSystemWithFlags(text) {
		return run.Words(text)
	}
	return []string{text}
}

// separateTarget treats a --target with flags as an argument, and leaves only its target in the options.
func (o *runCommand) separateTarget() {
	if text := o.options.System.Target; isSystemWithFlags(text) {
		o.systems = []string{text}
		o.options.System.Target = endpoint.AddScheme(systemWords(text)[0])
	}
}

// applyOwnFlags moves the flags of a single run's system into the options. In a comparison they
// stay apart, since the options are common to all systems.
func (o *runCommand) applyOwnFlags(given func(string) bool) (err error) {
	if !o.several(given) {
		o.options, err = o.firstOptions()
		o.systems = nil
	}
	return err
}

// firstOptions returns the options with the flags of the first system.
func (o *runCommand) firstOptions() (run.Options, error) {
	if len(o.systems) == 0 {
		return o.options, nil
	}
	first, err := parseSystems(o.options, o.systems[:1], nil)
	if err != nil {
		return o.options, err
	}
	return first[0].options, nil
}

// withOwnFlags extends the form of a command that has no settings for each system. A sole system may
// have some of the command's flags, which then replace or add to those outside the quotes.
func withOwnFlags(form targetForm, names ...string) targetForm {
	return func(cmd *cobra.Command, args []string) ([]string, error) {
		rest, err := form(cmd, args)
		if err != nil {
			return nil, err
		}
		target := cmd.Flags().Lookup("target").Value
		systems, replace := []string{target.String()}, target.Set
		if list, ok := target.(pflag.SliceValue); ok {
			systems = list.GetSlice()
			replace = func(text string) error { return list.Replace([]string{text}) }
		}
		i := slices.IndexFunc(systems, isSystemWithFlags)
		if i < 0 {
			return rest, nil
		}
		words := run.Words(systems[i])
		name := typedName(words[0], words[1:])
		if len(systems) > 1 {
			return nil, app.Usagef("%s: %s gives all its systems the same settings: put the flags outside the quotes, or name this system alone",
				name, cmd.Name())
		}
		if err := parseOwnFlags(cmd, names, words[1:]); err != nil {
			return nil, app.Usagef("%s: %w", name, err)
		}
		return rest, replace(words[0])
	}
}

// parseOwnFlags sets those of a command's flags that have some names.
func parseOwnFlags(cmd *cobra.Command, names, words []string) error {
	own := pflag.NewFlagSet("system", pflag.ContinueOnError)
	own.Usage = func() {}
	for _, name := range names {
		own.AddFlag(cmd.Flags().Lookup(name))
	}
	if i := slices.IndexFunc(words, func(word string) bool { return isForeign(own, word) }); i >= 0 {
		allowed := lists.Map(names, func(name string) string { return "--" + name })
		return app.Usagef("--%s is not a flag of a system in %s, which may have %s",
			system.OptionName(words[i]), cmd.Name(), human.Enumerate(allowed, "and"))
	}
	if err := own.Parse(words); err != nil {
		return cli.FlagError(own, err)
	}
	if rest := own.Args(); len(rest) > 0 {
		return app.Usagef("%q is not a flag", rest[0])
	}
	return nil
}

// systemFlagNames returns the names of the flags that describe a system, apart from --target itself.
func systemFlagNames() (names []string) {
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	registerSystem(f, new(system.Options))
	f.VisitAll(func(flag *pflag.Flag) {
		if flag.Name != "target" {
			names = append(names, flag.Name)
		}
	})
	return names
}

// systemList is the value of a --target that takes several systems. The lists of pflag are
// CSV, which refuses the quotes within a system's flags, and splits these at their commas.
type systemList struct {
	systems *[]string
	given   bool // otherwise the list holds the default
}

// newSystemList returns a value that fills a list, which it sets to the built-in server.
func newSystemList(systems *[]string) *systemList {
	*systems = []string{products.Reference}
	return &systemList{systems: systems}
}

// Set adds the systems of a list with commas. After a system's flags, only a comma before a local system
// or a URL ends it.
func (v *systemList) Set(text string) error {
	if !v.given {
		*v.systems = nil
		v.given = true
	}
	parts := strings.Split(text, ",")
	systems := []string{parts[0]}
	for _, part := range parts[1:] {
		last := &systems[len(systems)-1]
		target := systemWords(part)[0]
		if isSystemWithFlags(*last) && !isLocal(target) && !strings.Contains(target, "://") {
			*last += "," + part
		} else {
			systems = append(systems, part)
		}
	}
	*v.systems = append(*v.systems, systems...)
	return nil
}

// Append implements pflag.SliceValue.
func (v *systemList) Append(text string) error { return v.Replace(append(*v.systems, text)) }

// Replace implements pflag.SliceValue.
func (v *systemList) Replace(systems []string) error {
	*v.systems = systems
	return nil
}

// GetSlice implements pflag.SliceValue.
func (v *systemList) GetSlice() []string { return *v.systems }

func (v *systemList) String() string { return "[" + strings.Join(*v.systems, ",") + "]" }

// Type returns the name of pflag's own type, so that the help treats the flag as a list.
func (v *systemList) Type() string { return "stringSlice" }
