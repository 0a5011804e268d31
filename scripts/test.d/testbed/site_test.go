package testbed

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/peer/staging"
	"slotbench/results"
)

// site is where a row runs: a cluster, and the folder in which the user types.
type site struct {
	*staging.Cluster
	t        *testing.T
	options  staging.Options
	variant  variant
	programs string
	dir      string

	before    staging.State     // a row that plants something reads it again
	announced string            // what the dry runs have printed
	counts    map[string]string // must be the same on a bare system
}

func newSite(t *testing.T, programs string, o staging.Options, v variant) *site {
	return &site{Cluster: staging.Start(t, o), t: t, options: o, variant: v, programs: programs, dir: t.TempDir(), counts: map[string]string{}}
}

// other starts an empty server on loopback, which knows the same login.
func (s *site) other() (url string, server *peer.Conn) {
	addr := s.options.Server.Start(s.t, "--enable-debug-command", "yes")
	server = peer.Dial(s.t, addr)
	server.Text("ACL", "SETUSER", staging.User, "on", ">"+staging.Password, "~*", "&*", "+@all")
	return "redis://" + addr, server
}

// count notes values that must be the same on a bare system.
func (s *site) count(name string, values ...any) { s.counts[name] += fmt.Sprintln(values...) }

// countFields counts fields of the JSON that a command has printed.
func (s *site) countFields(out outcome, paths ...string) {
	s.t.Helper()
	for _, path := range paths {
		s.count(path, s.field(out, path)...)
	}
}

// field returns the values at a path such as "nodes.keys", which leads through all elements of lists.
func (s *site) field(out outcome, path string) []any {
	s.t.Helper()
	values := []any{nil}
	if err := json.Unmarshal([]byte(out.stdout), &values[0]); err != nil {
		s.t.Fatal(err)
	}
	for name := range strings.SplitSeq(path, ".") {
		var next []any
		for _, value := range values {
			switch child := value.(map[string]any)[name].(type) {
			case nil:
			case []any:
				next = append(next, child...)
			default:
				next = append(next, child)
			}
		}
		values = next
	}
	if len(values) == 0 {
		s.t.Fatalf("the output has no %s", path)
	}
	return values
}

// want compares a value with a truth, as they are printed.
func (s *site) want(name string, got, truth any) {
	s.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(truth) {
		s.t.Errorf("%s: got %v, want %v", name, got, truth)
	}
}

// says demands some texts in an output. One that begins with ! must be absent.
func (s *site) says(out outcome, texts ...string) {
	s.t.Helper()
	for _, text := range texts {
		if text, absent := strings.CutPrefix(text, "!"); strings.Contains(out.text, text) == absent {
			s.t.Errorf("the output has %q: %t", text, absent)
		}
	}
}

// records returns the records of all runs in the user's folder, in the order of their paths.
func (s *site) records() (all []*results.Record) {
	s.t.Helper()
	err := filepath.WalkDir(s.dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Base(path) != "run.json" {
			return err
		}
		rec, err := results.ReadRun(path)
		all = append(all, rec)
		return err
	})
	if err != nil || len(all) == 0 {
		s.t.Fatalf("%d records: %v", len(all), err)
	}
	return all
}

// succeeded returns the records, and demands that no request of theirs has failed.
func (s *site) succeeded() []*results.Record {
	s.t.Helper()
	all := s.records()
	for _, rec := range all {
		if rec.Totals.Errors > 0 || rec.Partial != "" || len(rec.Harm) > 0 {
			s.t.Errorf("%s: errors %v %s; partial: %q; harm: %q", rec.Name, rec.Totals.ErrorKinds, rec.ErrorExamples, rec.Partial, rec.Harm)
		}
	}
	return all
}

// countRuns counts what each run has sent, and where.
func (s *site) countRuns() {
	s.t.Helper()
	for _, rec := range s.succeeded() {
		for _, op := range rec.Operations {
			s.count("requests by operation", op.Name, op.Requests)
		}
		for _, node := range rec.Nodes {
			s.count("requests by node", node.Ops)
		}
	}
}

// keys returns the number of keys on the primaries.
func (s *site) keys() (sum int64) {
	for _, node := range s.Primaries() {
		n, _ := node.Value("DBSIZE").Int()
		sum += n
	}
	return sum
}

func (s *site) read(name string) string {
	s.t.Helper()
	text, err := os.ReadFile(s.dir + "/" + name)
	if err != nil {
		s.t.Fatal(err)
	}
	return string(text)
}

func (s *site) write(name, text string) {
	s.t.Helper()
	if err := os.WriteFile(s.dir+"/"+name, []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
}
