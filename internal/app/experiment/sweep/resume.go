package sweep

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"slices"

	"slotbench/internal/app"
	"slotbench/internal/app/run"
	"slotbench/internal/app/run/agents"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/text/shell"
	"slotbench/results"
	"slotbench/workloads"
)

// A sweep resumes if the user asks for the same again. That is decided by the command line, in
// whichever spelling, and by what it refers to: the workload and its files, the slots, and the machine's CPUs.

// checkSame returns an error unless the folder's sweep, which has runs, is this one.
func (s *series) checkSame() error {
	for path, digest := range s.journal.Files {
		if now, used := s.plan.Files[path]; used && now != digest {
			return s.otherSweep("another version of " + path)
		}
	}
	isAsked := s.journal.Identity == s.plan.Identity
	for i, runs := range s.journal.Runs {
		if runs == 0 {
			continue
		}
		first, err := results.ReadBrief(s.runner.Path(runFolder(0, i)))
		if err != nil {
			return app.Usage(err)
		}
		isAsked = isAsked || s.isAskedBy(first.Command)
		if !isAsked || len(s.journal.Runs) != len(s.points) {
			return fmt.Errorf("%w, or repeat its command to go on\n  %s",
				s.otherSweep("other systems or flags"), shell.Join(first.Command))
		}
		if what := s.points[i].changeSince(&first.Config); what != "" {
			return s.otherSweep(what)
		}
	}
	return nil
}

func (s *series) otherSweep(with string) error {
	return app.Usagef("--out %s holds a sweep with %s: choose another folder", s.runner.Folder, with)
}

// fileDigests returns journal.Files. The size and the beginning stand for a file, which may be huge.
func (e *Experiment) fileDigests() map[string]string {
	const headBytes = 1 << 20
	digests := map[string]string{}
	for _, p := range e.points {
		for _, path := range slices.Concat(p.Options.Replay.Files, p.setup.Plan.Workload.Files()) {
			info, err := os.Stat(path)
			if err != nil || !info.Mode().IsRegular() {
				continue
			}
			digest := sha256.New()
			if file, err := os.Open(path); err == nil { // the run reports a file that it cannot read
				_, _ = io.CopyN(digest, file, headBytes)
				_ = file.Close()
			}
			digests[path] = fmt.Sprintf("%d:%.12x", info.Size(), digest.Sum(nil))
		}
	}
	return digests
}

// isAskedBy reports whether a stored command line describes this sweep. The digest of another
// release says nothing, so both lines are read by this one.
func (e *Experiment) isAskedBy(command []string) bool {
	identityOf := func(command []string) (string, error) {
		command, _, _ = run.HideEvents(command) // as a record has it
		described, err := e.Parse(command)
		if err != nil {
			return "", err
		}
		return described.identity()
	}
	stored, err := identityOf(command)
	own, ownErr := identityOf(e.points[0].setup.Plan.Command) // as it would be stored, without passwords
	return err == nil && ownErr == nil && stored == own
}

// identity returns a digest of what the user has asked for. It leaves out passwords and tokens,
// since the folder may be passed on.
func (e *Experiment) identity() (string, error) {
	if err := e.check(); err != nil {
		return "", err
	}
	asked := []any{e.Varied, e.Turn}
	grid := journal{Systems: e.Systems, Varied: e.Varied}
	for _, at := range grid.places() {
		o, err := e.Options(at.system, grid.values(at), false)
		if err != nil {
			return "", err
		}
		o.CommandLine = nil
		o.SystemFlags = nil
		o.System.Target = endpoint.Redacted(o.System.Target)
		o.Agents = agents.Options{Count: o.Agents.Count}
		o.System.TLS.Made = nil
		asked = append(asked, givenFields(reflect.ValueOf(o)))
	}
	text, err := json.Marshal(asked)
	sum := sha256.Sum256(text)
	return fmt.Sprintf("%x", sum[:12]), err
}

// givenFields returns the exported fields of a struct that are not zero, by their names. The
// field of a flag is zero until the user gives it, so a new flag does not change the result.
func givenFields(options reflect.Value) map[string]any {
	given := map[string]any{}
	for field, value := range options.Fields() {
		switch {
		case !field.IsExported() || value.IsZero():
		case value.Kind() != reflect.Struct:
			given[field.Name] = value.Interface()
		default:
			if inner := givenFields(value); len(inner) > 0 {
				given[field.Name] = inner
			}
		}
	}
	return given
}

// changeSince names what the same options mean otherwise than in a stored run, or returns "".
func (p *point) changeSince(stored *results.Config) string {
	if stored.ServerCPUs != p.setup.Plan.ServerCPUs || stored.ClientCPUs != p.setup.Plan.ClientCPUs {
		return "other CPUs"
	}
	if stored.LayoutDigest != p.setup.Plan.LayoutDigest {
		return "other slots than those in " + p.layoutSource()
	}
	if p.Options.Replays() {
		return ""
	}
	var spec workloads.Spec
	text, err := json.Marshal(stored.Workload)
	if errors.Join(err, json.Unmarshal(text, &spec)) != nil || !slices.Equal(loadOf(spec), loadOf(p.setup.Plan.Workload.Spec())) {
		return "another version of the workload " + p.setup.Plan.Name
	}
	return ""
}

// layoutSource returns the file that the point's slots come from.
func (p *point) layoutSource() string {
	if system := &p.Options.System; system.Layout != nil {
		return system.Topology
	}
	return p.setup.Workload
}

// loadOf returns the JSON of a workload without its prose, and without the prefix that a run chooses.
func loadOf(spec workloads.Spec) []byte {
	spec.Description = ""
	spec.Source = ""
	spec.Departs = ""
	spec.Doubts = nil
	spec.Prefix = ""
	text, _ := json.Marshal(spec.WithoutSecrets()) // it was read from YAML or JSON
	return text
}
