package main

import (
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/analyze/record"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/load/recording"
	"slotbench/internal/load/tap"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
)

const recordExamples = `  # record 30 seconds, and replay them on Redis and on Valkey
  analyze record redis://127.0.0.1:7000 --duration 30s --out shop
  loadgen versus local:redis local:valkey -w shop

  # add the source of a Lua script that the recording calls
  analyze record shop --script limiter.lua

  # its hot keys; a workload of the same shape, without its values
  analyze top shop --by ops
  analyze fit shop > shop.yaml`

const recordLong = `record saves the keys of a running server or cluster, and the commands that its
servers run next, in a folder. loadgen replays the folder, and the commands of
analyze that read files take it as their input.

It only reads, but each primary forks as for a new replica, and MONITOR can
saturate a server that is busy or takes large values. A log ends early if its
unsent lines would cost the server keys. The folder holds real keys and values
but no password of the server, and only its owner may read it. Ctrl-C ends the
logs early, and leaves a usable recording.

Redis does not reveal the source of a script that was loaded earlier, so record
names the scripts that it lacks. Give their files with --script: the recording
keeps those that its logs call, and no replay needs the flag. With the FOLDER of
a recording in place of URL, record adds them to that, and reads no server.

Exit status: 0 if the recording was saved; 1 if not, or if a failure cut it
short or left out keys; 2 for an invalid command line.`

func newRecord(p *program) *cobra.Command {
	o := record.Options{Say: p.say, Watch: p.progress.Watch}
	var connection connectionFlags
	var scripts []string
	choices := []string{record.Auto, record.All, record.Touched}
	cmd := &cobra.Command{
		Use:     "record URL|FOLDER",
		Short:   "Record the keys and the traffic of a server, for a replay",
		Long:    recordLong,
		Example: recordExamples,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkRecordArgs(args); err != nil {
				return err
			}
			sources, err := record.ReadSources(scripts)
			if err != nil {
				return app.Usagef("--script: %w", err)
			}
			if !keyset.IsLive(args[0]) {
				return p.addToRecording(cmd.LocalNonPersistentFlags(), args[0], sources)
			}
			f := &faults{}
			connection.validate(f, args)
			if o.Duration <= 0 || o.Duration > keyset.MaxMonitor {
				f.addf("--duration %s: want more than 0, and up to %s", o.Duration, keyset.MaxMonitor)
			}
			if !slices.Contains(choices, o.Keys) {
				f.addf("--keys %q: want %s", o.Keys, human.Enumerate(choices, "or"))
			}
			if err := f.err(); err != nil {
				return err
			}
			o.Cluster = inspect.Cluster{URL: args[0], Access: connection.access}
			o.Cluster.SayIfReplica(cmd.Context(), "record", p.saySentence)
			r, err := record.Record(cmd.Context(), o)
			if err != nil {
				return err
			}
			outcome, failed := record.Outcome(r, o.Duration, cmd.Context().Err() != nil)
			p.say(outcome)
			p.sayNotices(r.Notices...)
			if _, err = p.addSources(r, sources); failed {
				return errors.Join(err, errors.New("the recording is incomplete, but what it holds can be used"))
			}
			return err
		},
	}
	f := cmd.Flags()
	f.DurationVar(&o.Duration, "duration", 30*time.Second, "how long to record")
	f.StringVar(&o.Dir, "out", "recording", "new or empty `folder` for the recording")
	f.StringVar(&o.Keys, "keys", record.Auto, "which keys to save: all; touched (those in the log, read after it); or auto "+
		"(all, unless they use more than 1 GiB, a server is nearly full, or replication is forbidden)")
	f.StringArrayVar(&scripts, "script", nil, "`file` with Lua that the traffic calls, to keep in the recording; may be repeated")
	addAllowEviction(f, &o.AllowEviction)
	cli.SetChoices(f, "keys", choices...)
	connection.add(f)
	return cmd
}

// checkRecordArgs returns a usage error unless the arguments are one server or one recording.
func checkRecordArgs(args []string) error {
	want := "want the URL of one running server or cluster, such as redis://127.0.0.1:6379, " +
		"or the folder of a recording to add scripts to (see " + shell.Program("analyze") + " record --help)"
	if len(args) == 1 && (keyset.IsLive(args[0]) || recording.Is(args[0])) {
		return nil
	}
	if len(args) != 1 || strings.Contains(args[0], "@") { // a mistyped URL may hold a password
		return app.Usagef("%s", want)
	}
	if _, err := os.Stat(args[0]); err != nil {
		return app.Usagef("%w; %s", err, want)
	}
	return app.Usagef("%s has no %s; %s", args[0], recording.ManifestName, want)
}

// addToRecording adds sources to an existing recording.
func (p *program) addToRecording(flags *pflag.FlagSet, dir string, sources []record.Source) error {
	f := &faults{}
	flags.VisitAll(func(flag *pflag.Flag) {
		if flag.Changed && flag.Name != "script" {
			f.addf("--%s is for a new recording, but %s exists: leave it out, or give the URL of a server", flag.Name, dir)
		}
	})
	if err := f.err(); err != nil {
		return err
	}
	r, err := recording.Open(dir)
	if err != nil {
		return err
	}
	complete, err := p.addSources(r, sources)
	if complete {
		p.say(dir + " has the source of every script that it calls")
	}
	return err
}

// addSources adds sources to a recording, and says which it lacks. It reports whether it has all.
func (p *program) addSources(r *recording.Recording, sources []record.Source) (complete bool, err error) {
	found, err := record.AddSources(r, sources)
	if err != nil {
		return false, err
	}
	for _, message := range found.Messages() {
		p.say(message)
	}
	return len(found.Lacking) == 0, nil
}

// topologyOf returns where the only input has the owners of its slots, or "".
func topologyOf(inputs []string) string {
	if len(inputs) != 1 {
		return ""
	}
	if keyset.IsLive(inputs[0]) {
		return inputs[0]
	}
	if r, err := recording.Open(inputs[0]); err == nil && r.Topology != "" { // reading the input reports an error
		return r.Path(r.Topology)
	}
	return ""
}

// areRecorded reports whether all files come from recordings, which tell themselves what they lack.
func (p *program) areRecorded(files []string) bool {
	return !slices.ContainsFunc(files, func(name string) bool { return p.recorded[name] == nil })
}

// unwatchedIn takes back the notices on replicas that the recordings of some files lack. The summary
// of these files has them instead, and so does a summary file.
func (p *program) unwatchedIn(files []string) (found notice.List) {
	for _, name := range files {
		if r := p.recorded[name]; r != nil {
			found = notice.Merge(found, r.Notices.Of(tap.ReadsMissing, tap.Unwatched))
		}
	}
	p.notices = p.notices.Where(func(n notice.Notice) bool { return !slices.Contains(found.Texts(), n.Text) })
	return found
}

// noteInputs keeps inputs for the report. It gives those of a recording their product, which
// a log or an RDB file that was made with DUMP does not name.
func (p *program) noteInputs(inputs []keyset.Note) {
	for i := range inputs {
		if in := &inputs[i]; p.recorded[in.Name] != nil {
			in.Product, in.Version = serverinfo.Parse(p.recorded[in.Name].Info()).Product()
		}
	}
	p.inputs = append(p.inputs, inputs...)
}

// expandRecordings replaces each recording by its files, and keeps its notices for the report.
func (p *program) expandRecordings(inputs []string, files func(*recording.Recording) []string) (expanded []string, err error) {
	for _, name := range inputs {
		if !recording.Is(name) {
			expanded = append(expanded, name)
			continue
		}
		r, err := recording.Open(name)
		if err != nil {
			return nil, err
		}
		if err := p.protectInputs(r.Paths()); err != nil {
			return nil, err
		}
		p.notices.Add(r.Notices.Serious()...)
		expanded = append(expanded, files(r)...)
		if p.recorded == nil {
			p.recorded = map[string]*recording.Recording{}
		}
		for _, file := range files(r) {
			p.recorded[file] = r
		}
	}
	return expanded, nil
}
