package main

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"slotbench/internal/app/connflags"
	"slotbench/internal/app/run"
	"slotbench/workloads"
)

// registerCommands adds the flags that describe a load without a workload.
func registerCommands(f *pflag.FlagSet, o *run.Options) {
	// change applies a flag to the last --command. Sides of a comparison share
	// the list, so it is copied.
	change := func(set func(*workloads.Line, string) error) func(string) error {
		return func(text string) error {
			if len(o.Commands) == 0 {
				return errors.New("it belongs to a --command before it")
			}
			o.Commands = slices.Clone(o.Commands)
			return set(&o.Commands[len(o.Commands)-1], text)
		}
	}
	own := false
	f.Func("command", "`command` to send in place of a workload, such as 'HSET {key} f {value}'; may be repeated (see loadgen help load-generation)",
		func(text string) error {
			if !own { // the commands of a side replace those of the comparison
				o.Commands = nil
				own = true
			}
			o.Commands = append(o.Commands, workloads.Line{Command: text})
			return nil
		})
	f.Func("command-weight", "`weight` of the --command before it among the others (default 1)",
		change(func(line *workloads.Line, text string) error {
			weight, err := workloads.ParseNumber(text)
			line.Weight = &weight
			return err
		}))
	f.Func("command-clients", "`number` of clients that send only the --command before it, such as the consumers of a queue",
		change(func(line *workloads.Line, text string) (err error) {
			if line.Clients, err = strconv.Atoi(text); err != nil || line.Clients < 1 {
				return errors.New("want a whole number above 0")
			}
			return nil
		}))
	f.StringArrayVar(&o.Preload, "preload", o.Preload, "with --command, a `command` to send first: for each key if it has {key} or {n}, "+
		"otherwise once; may be repeated; none for no preload (default: the commands that create keys, or SET)")
	content := func(kind string) func(string) error {
		return func(path string) error {
			o.Content = kind + ":" + path
			return nil
		}
	}
	f.Func("value-file", "`file` whose content is every value", content("file"))
	f.Func("value-lines", "`file` with a value on each line, such as JSON documents; each write draws one", content("lines"))
}

// inputFiles returns what the flags of a run name as its inputs. Not each need be a file.
func inputFiles(f *pflag.FlagSet, o *run.Options) []string {
	_, values, _ := strings.Cut(o.Content, ":")
	return append(connflags.Files(f), o.Workload, values, o.Calibration)
}
