package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment/migrate"
	"slotbench/internal/app/run"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/recording"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
	"slotbench/results"
	"slotbench/targets/products"
	"slotbench/workloads"
)

var errCapacityWithWaitTime = errors.New("--wait-time does not apply to capacity, which searches for a rate. " +
	"To find how many users a system can serve, vary their number:\n" +
	"  loadgen sweep SYSTEM --wait-time 1s --vary connections=100,300,1000")

// flagError says what to type instead of a wrong flag or value.
func (p *program) flagError(cmd *cobra.Command, err error) error {
	if hint := cli.HintForFlag(cmd, err); hint != nil {
		return hint
	}
	root := cmd.Root()
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if ok && unknown.GetSpecifiedName() == "gate" && cmd.Flags().Lookup("slo") != nil {
		return fmt.Errorf("--gate does not apply to %s, which has no exit code for a limit: give its latency limit as --slo", cmd.Name())
	}
	if ok && unknown.GetSpecifiedName() == "wait-time" && cmd.Name() == "capacity" {
		return errCapacityWithWaitTime
	}
	if ok && unknown.GetSpecifiedName() == "baseline" {
		return fmt.Errorf("%w. The baseline is the system, or the folder of runs, that you name first:\n"+
			"  loadgen versus OLD NEW --gate 'cpu < +15%%'\n"+
			"  loadgen compare runs/old runs/new --gate 'cpu < +15%%'", err)
	}
	if ok && cmd.Name() == "migrate" {
		if line := p.withFlagsInSystems(cmd); line != nil {
			return cli.Suggest("migrate takes the flags of a run only in a system's quotes", "give them to each system", line)
		}
	}
	if ok && root.Flags().Lookup(unknown.GetSpecifiedName()) != nil {
		return fmt.Errorf("--%s does not apply to %s: leave it out", unknown.GetSpecifiedName(), cmd.Name())
	}
	if hint := foreignHint(cmd, err); hint != "" {
		return fmt.Errorf("%w. %s", err, hint)
	}
	fault := cli.FlagError(cmd.Flags(), err)
	name, list, isList := cli.RefusedList(err)
	sweeps := slices.Contains([]string{root.Name(), "run", "versus", "sweep"}, cmd.Name())
	if isList && sweeps && change(new(run.Options), []string{"--" + name, strings.Split(list, ",")[0]}) == nil {
		line := cli.Redirect(p.shownLine, cmd, cli.Sibling(cmd, "sweep"), nil).Without("--" + name)
		if short := cmd.Flags().Lookup(name).Shorthand; short != "" {
			line = line.Without("-" + short)
		}
		return cli.Suggest(fault.Error(), "get a row for each", append(line, "--vary", name+"="+list))
	}
	return cli.SeeHelp(cmd, fault)
}

// withFlagsInSystems returns the user's line of migrate with the flags of a run moved into each
// system, or nil if they do not work there.
func (p *program) withFlagsInSystems(cmd *cobra.Command) shell.Line {
	rest, flags := cli.SplitForeign(p.shownLine, cmd)
	var options run.Options
	if len(flags) == 0 || change(&options, flags) != nil || migrate.SetsWorkload(&options) || options.Duration != 0 {
		return nil
	}
	var words shell.Line
	named := false
	for _, word := range rest {
		if word = strings.TrimPrefix(word, "--target="); word == "--target" {
			continue // its value becomes an argument
		}
		words = append(words, splitSystems(word)...)
		if name, _, _ := strings.Cut(word, "="); slices.Contains([]string{"-h", "-p", "--host", "--port"}, name) {
			return nil // such a system has no quotes
		}
	}
	own := " " + shell.Join(flags)
	line := cli.Redirect(words, cmd, cmd, func(system string) string {
		named = true
		return system + own
	})
	if !named {
		line = append(line, products.Reference+own)
	}
	return line
}

// onlySystems is noArgs for a command that takes systems. It knows products without "local:".
func (p *program) onlySystems(cmd *cobra.Command, args []string) error {
	asLocal := func(arg string) string {
		if products.Find("local:" + arg).Installed() {
			return "local:" + arg
		}
		return arg
	}
	others := otherThanSystems(args)
	if len(others) > 0 && len(otherThanSystems(lists.Map(args, asLocal))) == 0 {
		line := cli.Redirect(p.shownLine, cmd, cmd, asLocal)
		return app.Usage(cli.Suggest(fmt.Sprintf("unknown system %q", others[0]), "start servers from PATH", line))
	}
	return noArgs(cmd, others)
}

// refuseSystems returns an error if a command that reads stored runs has got systems instead.
func (p *program) refuseSystems(cmd *cobra.Command, args []string) error {
	if len(args) < 2 || len(otherThanSystems(args)) > 0 || slices.ContainsFunc(args, exists) {
		return nil
	}
	line := cli.Redirect(p.shownLine, cmd, cli.Sibling(cmd, "versus"), nil)
	return app.Usage(cli.Suggest(cmd.Name()+" reads stored runs", "measure and compare systems", line))
}

// hintAtFile says how to get a file, if --out has made a folder with a name such as results.csv.
func (p *program) hintAtFile(cmd *cobra.Command, _ []string) {
	if folder, format, ok := cli.FileMeant(cmd); ok && !p.dryRun {
		ending := filepath.Ext(folder)
		file := strings.TrimSuffix(folder, ending) + "-report" + ending // the folder has taken the name
		fmt.Fprintf(p.stderr, "loadgen: --out has made a folder. For a file, write --format %[1]s > FILE instead, or now:\n"+
			"  loadgen report %[2]s --format %[1]s > %[3]s\n", format, shell.Path(folder), shell.Path(file))
	}
}

// warnOfWorkloads says that only the last --workload counts, if there are different ones, and if it hides a file.
func (p *program) warnOfWorkloads(given []results.Flag) {
	flags := lists.Where(given, func(f results.Flag) bool { return f.Name == "workload" })
	names := slices.Compact(lists.Map(flags, func(f results.Flag) string { return f.Value }))
	if len(names) > 1 {
		p.progress.Note(human.Clean(fmt.Sprintf("warning: only the last --workload runs, %s. To compare several: loadgen sweep SYSTEM --vary %s",
			names[len(names)-1], shell.Quote("workload="+strings.Join(names, ",")))))
	}
	if len(names) > 0 {
		p.warnOfHiddenFile(names[len(names)-1])
	}
}

// warnOfHiddenFile says that a name stands for a preset, if the working folder has a file or a recording of that name.
func (p *program) warnOfHiddenFile(name string) {
	if !slices.Contains(workloads.Names(), name) {
		return
	}
	if info, err := os.Stat(name); err == nil && (!info.IsDir() || recording.Is(name)) {
		p.progress.Note(fmt.Sprintf("warning: %s is the preset of that name. For your file, write ./%[1]s", name))
	}
}
