package main

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/pflag"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/run"
	"slotbench/internal/app/run/system"
	"slotbench/workloads"
)

// TestUsageErrors runs invalid command lines. Each must be refused before
// anything begins.
func TestUsageErrors(t *testing.T) {
	for _, test := range []struct {
		args []string
		want string // text that the error must contain
	}{
		{[]string{"frobnicate"}, `"frobnicate"`},
		{[]string{"run", "extra"}, `"extra"`},
		{[]string{"run", "redis://h", "--target", "redis://g"}, "one system, not two"},
		{[]string{"reference", "reference", "--target", "reference"}, "name all systems as arguments"},
		{[]string{"version", "redis://h"}, "unknown command or argument"},
		{[]string{"capactiy"}, "did you mean capacity?"},
		{[]string{"run", "--durration", "3s"}, "unknown flag --durration: did you mean --duration? (see loadgen run --help-all)"},
		{[]string{"run", "--vs-flag", "--pipelin 3"}, "did you mean --pipeline?"},
		{[]string{"--nonsense"}, "--nonsense"},
		{[]string{"run", "--connections", "many"}, "--connections"},
		{[]string{"run", "--target", "memcached://x"}, "--target"},
		{[]string{"run", "--target", "redis://h", "--nodes", "3"}, "--nodes"},
		{[]string{"run", "--target", "127.0.0.1:1", "--nodes", "3"}, "existing server redis://127.0.0.1:1"},
		{[]string{"run", "--target", "redis://:a/b@h"}, "%2F"},
		{[]string{"capacity", "--target", "redis+sentinel://:a/b@h/main"}, "%2F"},
		{[]string{"migrate", "--target", "redis://:a,b@h"}, "want redis://"},
		{[]string{"migrate", "--target", "reference,b@h"}, "%2C"},
		{[]string{"run", "--target", "redis://h", "--server-cpus", "0"}, "--server-cpus"},
		{[]string{"run", "--binary", "/bin/redis"}, "--binary"},
		{[]string{"run", "--tls-ca", "x"}, "rediss://"},
		{[]string{"run", "--nodes", "0"}, `--nodes "0": want more than 0`},
		{[]string{"run", "--target", ""}, `--target "": want a value`},
		{[]string{"run", "--nodes", "1", "--migrate", "5"}, "no other node"},
		{[]string{"run", "--migrate", "-1"}, "migrate -1"},
		{[]string{"run", "--rate", "100", "--arrival", "closed"}, "--arrival closed"},
		{[]string{"run", "--rate", "0", "--arrival", "poisson"}, "--rate 0"},
		{[]string{"run", "--rate", "-1"}, "--rate -1"},
		{[]string{"run", "--rate", "-5"}, "--rate -5"},
		{[]string{"run", "--arrival", "sometimes"}, "sometimes"},
		{[]string{"run", "--connections", "0"}, `--connections "0": want more than 0`},
		{[]string{"run", "--threads", "0"}, `--threads "0": want more than 0`},
		{[]string{"run", "--resp", "4"}, "--resp 4"},
		{[]string{"run", "--strategy", "magic"}, "key-by-key, atomic, pushed"},
		{[]string{"run", "--strategy", "atomic", "--migrate", "0"}, "nothing migrates"},
		{[]string{"run", "--target", "local:dragonfly", "--replicas", "1"}, "--replicas is for"},
		{[]string{"run", "--target", "local:redis", "--replicas", "1", "--nodes", "1", "--read-from", "any"}, "'cluster-enabled yes'"},
		{[]string{"run", "--pipeline", "0"}, `--pipeline "0": want more than 0`},
		{[]string{"run", "--requests", "0"}, `--requests "0": want more than 0`},
		{[]string{"run", "--duration", "0s"}, "--duration"},
		{[]string{"run", "--duration", "10"}, "--duration"},
		{[]string{"run", "--timeout", "0s"}, "--timeout"},
		{[]string{"run", "--interval", "1ms"}, "interval 1ms"},
		{[]string{"run", "--warmup", "-1s"}, "warmup"},
		{[]string{"run", "--phase", "steady"}, "for: is missing"},
		{[]string{"run", "--phase", "warmup,for=1s,rate=9"}, "measure nothing"},
		{[]string{"run", "--phase", "steady,for=1s,rate=9", "--rate", "5"}, "--phase cannot be combined"},
		{[]string{"run", "--phase", "steady,for=1s,rate=9", "--duration", "5s"}, "--phase cannot be combined"},
		{[]string{"run", "--phase", "steady,for=1s,rate=9", "--arrival", "closed"}, "phases have rates"},
		{[]string{"run", "--keys", "0"}, `--keys "0": want more than 0`},
		{[]string{"run", "--keys", "1.2345k"}, "whole number"},
		{[]string{"run", "--rate", "fast"}, "20k"},
		{[]string{"run", "--slot", "16384"}, "--slot 16384"},
		{[]string{"run", "--slot", "5"}, "slot 5"},
		{[]string{"run", "--workload", "nonsense"}, "nonsense"},
		{[]string{"run", "--ratio", "x"}, "ratio"},
		{[]string{"run", "--value-size", "x"}, "size"},
		{[]string{"run", "--format", "xml"}, "xml"},
		{[]string{"run", "--driver", "carrier-pigeon"}, "carrier-pigeon"},
		{[]string{"run", "--driver", "go-redis", "--spin", "on"}, "--spin"},
		{[]string{"run", "--driver", "go-redis", "--threads", "2"}, "goroutines"},
		{[]string{"run", "--spin", "maybe"}, "--spin"},
		{[]string{"run", "--keep"}, "--keep"},
		{[]string{"run", "--allow-data"}, "--allow-data"},
		{[]string{"run", "--target", "redis://h", "--server-arg", "io-threads 4"}, "local servers"},
		{[]string{"run", "--read-from", "anywhere"}, "replica or any"},
		{[]string{"run", "--target", "local:redis", "--read-from", "any"}, "--replicas 1"},
		{[]string{"run", "--target", "local:dragonfly", "--read-from", "any"}, "local:dragonfly has none"},
		{[]string{"run", "--server-arg", "port 5"}, "--server-arg port"},
		{[]string{"run", "--server-arg", "--requirepass secret"}, "sets that itself"},
		{[]string{"run", "--server-arg", "io-threads"}, "needs a value"},
		{[]string{"run", "--server-arg", "save 'x"}, "in quotes"},
		{[]string{"run", "--server-cpus", "a"}, "--server-cpus"},
		{[]string{"run", "--client-cpus", "3-1"}, "--client-cpus"},
		{[]string{"run", "--client-cpus", "1023"}, "CPU 1023"},
		{[]string{"replay"}, "at least one trace"},
		{[]string{"replay", "no/such/trace"}, "no/such/trace"},
		{[]string{"replay", "usage_test.go"}, "is not recognised"},
		{[]string{"replay", "x", "--speed", "-1"}, "speed -1"},
		{[]string{"replay", "x", "--amplify", "9999"}, "amplify 9999"},
		{[]string{"replay", "x", "--rate", "5"}, "--rate does not apply"},
		{[]string{"replay", "x", "--phase", "steady,for=1s,rate=5"}, "--phase does not apply"},
		{[]string{"replay", "-", "--target", "redis://h"}, "can't be read again"},
		{[]string{"replay", "x", "--max-bad", "0"}, `--max-bad "0": want more than 0`},
		{[]string{"replay", "x", "--trace-format", "pcap"}, "pcap"},
		{[]string{"run", "--event", "at=1s kill node=0", "--runs", "1", "--vs", "redis://127.0.0.1:1"}, "use --event 'failover node=0'"},
		{[]string{"replay", "x", "--amplify", "0"}, `--amplify "0": want more than 0`},
		{[]string{"replay", "-", "--runs", "2"}, "several times"},
		{[]string{"capacity", "--vs", "local:redis"}, "--vs"},
		{[]string{"capacity", "--gate", "p99<1ms"}, "--gate"},
		{[]string{"calibrate", "--rate", "5"}, "--rate"},
		{[]string{"migrate", "--strategy", "carrier-pigeon"}, "carrier-pigeon"},
		{[]string{"up", "--target", "redis://h"}, "is already running"},
		{[]string{"migrate", "--sizes", ""}, "nothing to move"},
		{[]string{"up", "--format", "csv"}, "csv"},
		{[]string{"workloads", "show"}, "mixed"},
		{[]string{"workloads", "show", "nonsense"}, "nonsense"},
		{[]string{"workloads", "nonsense"}, "nonsense"},
		{[]string{"copy", "redis://h"}, "a source and a target"},
		{[]string{"copy", "no/such.rdb", "redis://h"}, "no such file"},
		{[]string{"copy", "redis://h", "dump.rdb"}, "running server"},
		{[]string{"copy", "h:1", "redis://h:1"}, "the same"},
		{[]string{"copy", "h:1", "h:2", "--max-rate", "fast"}, "50mb"},
		{[]string{"copy", "h:1", "h:2", "--on-conflict", "ask"}, `--on-conflict "ask": want fail, skip or replace`},
		{[]string{"copy", "h:1", "h:2", "--type", "table"}, "--type"},
		{[]string{"copy", "h:1", "h:2", "--slot", "99999"}, "--slot"},
		{[]string{"copy", "h:1", "h:2", "--max-lag", "1s"}, "require --switch"},
		{[]string{"copy", "h:1", "h:2", "--without", "users"}, "takes only databases"},
		{[]string{"copy", "h:1", "h:2", "--switch", "--without", "keys"}, "databases, functions, users"},
		{[]string{"copy", "h:1", "h:2", "--follow", "--dry-run"}, "cannot be combined with --follow"},
		{[]string{"copy", "usage_test.go", "h:2", "--switch"}, "require a running source"},
		{[]string{"report"}, "folders"},
		{[]string{"report", "no/such/run"}, "no/such/run"},
		{[]string{"version", "x"}, `"x"`},
	} {
		var stdout, stderr bytes.Buffer
		if code := execute(test.args, &stdout, &stderr); code != exitUsage {
			t.Errorf("%q: exit %d, want %d; %s", test.args, code, exitUsage, stderr.String())
		}
		if !strings.Contains(stderr.String(), test.want) || stdout.Len() > 0 {
			t.Errorf("%q: stderr %q, want %q in it; stdout %q", test.args, stderr.String(), test.want, stdout.String())
		}
	}
}

func TestPasswordsAreNotShown(t *testing.T) {
	o := &system.Options{Target: "redis://user:secret@example.test:1234"}
	if got := o.Redacted(); strings.Contains(got, "secret") || !strings.Contains(got, "example.test:1234") {
		t.Errorf("target shown as %q; want the address without the password", got)
	}
	o.Target = "redis://user:se%cret@example.test"
	if got := o.Redacted(); strings.Contains(got, "cret") {
		t.Errorf("malformed target shown as %q; want the password hidden", got)
	}
	for _, args := range [][]string{
		{"run", "redis://:secret@h", "redis://:secret@g --nonsense"}, {"run", "--target", "redis//:secret@h"}, {"run", "--target", ":secret@h:1"},
		{"run", "--vs", "redis://:secret@h --nonsense"}, {"run", "--vs-flag", "redis://:secret@h"},
		{"migrate", "--target", "redis://:secret@h:x"}, {"up", "--target", "redis://:secret@h"}, {"copy", "redis://:secret@h", "redis://:secret@h"}, {"--connections", "redis://:secret@h"},
	} {
		var stdout, stderr bytes.Buffer
		if code := execute(args, &stdout, &stderr); code != exitUsage || strings.Contains(stderr.String(), "secret") {
			t.Errorf("%q: exit %d, %s", args, code, stderr.String())
		}
	}
	line := strings.Join(run.HidePasswords([]string{"run", "--target", "redis://:secret@h", "--target=redis://:secret@h"}, "redis://:secret@h", "redis://h"), " ")
	if line != "run --target redis://h --target=redis://h" {
		t.Errorf("command line = %q; want it without passwords", line)
	}
}

// parsed parses a command line as the run command does.
func parsed(t *testing.T, args ...string) *runCommand {
	t.Helper()
	o := &runCommand{program: newProgram(nil, nil)}
	f := pflag.NewFlagSet("run", pflag.ContinueOnError)
	o.register(f)
	if err := f.Parse(args); err != nil {
		t.Fatal(err)
	}
	return o
}

// resolved parses args as the run command does and returns the resulting setup.
func resolved(t *testing.T, args ...string) *run.Setup {
	t.Helper()
	o := parsed(t, args...)
	s, err := o.runner.Resolve(o.options)
	if err != nil {
		t.Fatalf("%q: %v", args, err)
	}
	return s
}

func TestResolvedRuns(t *testing.T) {
	for _, test := range []struct {
		args  []string
		check func(c *engine.Config) bool
	}{
		{nil, func(c *engine.Config) bool {
			return c.Rate == engine.RateProbe && c.Arrival == workloads.Poisson && c.Migrate == 100 && c.Connections == 50
		}},
		{[]string{"--arrival", "constant"}, func(c *engine.Config) bool { return c.Rate == engine.RateProbe && c.Arrival == workloads.Constant }},
		{[]string{"--rate", "0"}, func(c *engine.Config) bool { return c.Closed() && c.Arrival == workloads.Closed }},
		{[]string{"--arrival", "closed"}, func(c *engine.Config) bool { return c.Closed() }},
		{[]string{"--rate", "500"}, func(c *engine.Config) bool { return c.Rate == 500 && c.Arrival == workloads.Poisson }},
		{[]string{"--rate", "20k"}, func(c *engine.Config) bool { return c.Rate == 20_000 }},
		{[]string{"--rate", "1.5M", "-n", "2M"}, func(c *engine.Config) bool { return c.Rate == 1_500_000 && c.Requests == 2_000_000 }},
		{[]string{"--rate", "2e4", "-n", "1_000"}, func(c *engine.Config) bool { return c.Rate == 20_000 && c.Requests == 1000 }},
		{[]string{"-n", "1000"}, func(c *engine.Config) bool { return c.Requests == 1000 && c.Duration == 0 }},
		{[]string{"-n", "1000", "--duration", "3s"}, func(c *engine.Config) bool { return c.Requests == 1000 && c.Duration.Seconds() == 3 }},
		{[]string{"-c", "7", "-P", "9"}, func(c *engine.Config) bool { return c.Connections == 7 && c.Pipeline == 9 }},
		{[]string{"--nodes", "1"}, func(c *engine.Config) bool { return c.Migrate == 0 }},
		{[]string{"--target", "redis://h"}, func(c *engine.Config) bool { return c.Migrate == 0 }},
		{[]string{"--target", "redis://h", "--migrate", "5"}, func(c *engine.Config) bool { return c.Migrate == 5 }},
		{[]string{"-w", "seed-write"}, func(c *engine.Config) bool {
			return c.Closed() && c.Requests == 1_000_000 && c.Duration == 0 && c.Connections == 50 && c.Warmup == 0
		}},
		{[]string{"--phase", "ramp,for=3s,from=1,to=2", "--phase", "steady,for=4s,rate=50%"}, func(c *engine.Config) bool {
			return c.Rate == engine.RateProbe && c.Duration.Seconds() == 7 && c.Phases[1].Name == "steady"
		}},
		{[]string{"-w", "seed-write", "--phase", "ramp,for=3s,from=1,to=2"}, func(c *engine.Config) bool {
			return c.Rate > 0 && c.Requests == 0 && c.Arrival == workloads.Poisson
		}},
		{[]string{"-w", "seed-write", "--duration", "5s"}, func(c *engine.Config) bool { return c.Requests == 0 && c.Duration.Seconds() == 5 }},
		{[]string{"-w", "seed-write", "--rate", "100"}, func(c *engine.Config) bool { return c.Rate == 100 && c.Arrival == workloads.Poisson }},
		{[]string{"-w", "seed-write", "-n", "10", "-c", "2"}, func(c *engine.Config) bool { return c.Requests == 10 && c.Connections == 2 }},
	} {
		if s := resolved(t, test.args...); !test.check(&s.Plan.Config) {
			t.Errorf("%q: %+v", test.args, s.Plan.Config)
		}
	}
}

func TestEveryPresetCompiles(t *testing.T) {
	for _, name := range workloads.Names() {
		if s := resolved(t, "-w", name); s.Compile() != nil {
			t.Errorf("%s: %v", name, s.Compile())
		}
	}
}

func TestHelpText(t *testing.T) {
	for _, test := range []struct {
		args  string
		lines int // largest number of lines
		wants []string
	}{
		{"--help", 45, []string{"loadgen redis://HOST:PORT", "versus local:redis local:valkey", "Studies: ", "workloads", "report", "up, ", "--help-all"}},
		{"run --help", 92, []string{"System:", "--rate", "--runs", "--gate", "--help-all"}},
		{"capacity --help", 90, []string{"Options:", "--target"}},
		{"copy --help", 80, []string{"csv-summary", "A repeated copy deletes"}},
		{"--help-all", 500, []string{"totals", "gossip  ", "--tls-ca"}},
		{"run --help-all", 500, []string{"Exit codes", "--client-cpus"}},
	} {
		var stdout, stderr bytes.Buffer
		if code := execute(strings.Fields(test.args), &stdout, &stderr); code != exitOK {
			t.Fatalf("exit %d: %s", code, stderr.String())
		}
		if n := strings.Count(stdout.String(), "\n"); n > test.lines {
			t.Errorf("%s has %d lines; want at most %d", test.args, n, test.lines)
		}
		for _, want := range test.wants {
			if !strings.Contains(stdout.String(), want) {
				t.Errorf("output of %s lacks %q:\n%s", test.args, want, stdout.String())
			}
		}
		for line := range strings.Lines(stdout.String()) {
			if n := utf8.RuneCountInString(line); n > 81 {
				t.Errorf("%s: line is too wide (%d columns): %s", test.args, n, line)
			}
		}
	}
}

func TestListings(t *testing.T) {
	for _, test := range []struct {
		args []string
		want string
	}{
		{[]string{"version"}, "loadgen "},
		{[]string{"workloads"}, "ycsb-a-strings"},
		{[]string{"workloads", "list"}, "seed-slot"},
		{[]string{"workloads", "show", "mixed"}, "product:{"},
	} {
		var stdout, stderr bytes.Buffer
		if code := execute(test.args, &stdout, &stderr); code != exitOK || !strings.Contains(stdout.String(), test.want) {
			t.Errorf("%q: exit %d, %q, %q", test.args, code, stdout.String(), stderr.String())
		}
	}
}

func TestUsageErrorsOfSubcommands(t *testing.T) {
	for args, want := range map[string]string{
		"migrate --sizes 0":                                      "--sizes",
		"migrate --sizes 5x":                                     "--sizes",
		"migrate --bytes 9tb":                                    "--bytes",
		"migrate --bytes 100gb":                                  "--bytes",
		"migrate --server-arg port=1":                            "loadgen sets that itself",
		"migrate --target redis://127.0.0.1:1 --server-arg hz=5": "CONFIG SET",
		"migrate --nodes 1":                                      "another node",
		"migrate --target mysql":                                 "want reference",
		"migrate --format hgrm":                                  "--format",
		"migrate --admin-port-offset 10000":                      "existing Dragonfly",
		"capacity --slo p99>1ms":                                 "--slo",
		"capacity --during failover":                             "--during",
		"capacity --wait-time 1s":                                "--vary connections",
		"capacity --rate 5":                                      "does not apply to capacity",
		"capacity --migrate 5":                                   "--during migrate",
		"capacity --resolution 2":                                "resolution 2",
		"capacity --searches 0":                                  "0 searches",
		"calibrate --target local:redis":                         "does not apply to calibrate",
		"calibrate --driver go-redis":                            "only the default driver",
		"run --event x":                                          "unknown kind",
		"run --calibration /nowhere":                             "no such file",
		"run --event at=1s,kill":                                 "want [at=WHEN] KIND",
		"run --migrate 0 --strategy atomic":                      "nothing migrates",
		"run --nodes 3 --event at=90s\u00a0stop":                 "want [at=WHEN] KIND",
		"capacity --during migrate --migrate 0 --slo p99<1ms":    "1 or more slots",
	} {
		var stdout, stderr bytes.Buffer
		if code := execute(strings.Split(args, " "), &stdout, &stderr); code != exitUsage || !strings.Contains(stderr.String(), want) {
			t.Errorf("%s: exit %d, %q, want %q", args, code, stderr.String(), want)
		}
	}
}

func TestServerArgsAreInThePlan(t *testing.T) {
	given := []string{"io-threads 4"}
	if s := resolved(t, "--server-arg", given[0]); !slices.Equal(s.Plan.ServerArgs, given) {
		t.Errorf("ServerArgs = %q; want the value of --server-arg", s.Plan.ServerArgs)
	}
}
