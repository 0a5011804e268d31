package run_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/engine"
	"slotbench/internal/app/engine/runconfig"
	"slotbench/internal/app/run"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/endpoint"
	"slotbench/targets"
	"slotbench/targets/admin"
	"slotbench/workloads"
)

// existing is the address of a server. Prepare does not connect to it.
const existing = "redis://127.0.0.1:1"

// option changes the options of a run, as a flag does.
type option func(*run.Options)

func with(all ...option) (o run.Options) {
	for _, one := range all {
		one(&o)
	}
	return o
}

func target(url string) option       { return func(o *run.Options) { o.System.Target = url } }
func workload(name string) option    { return func(o *run.Options) { o.Workload = name } }
func rate(perSec float64) option     { return func(o *run.Options) { o.Rate = &perSec } }
func arrival(name string) option     { return func(o *run.Options) { o.Arrival = name } }
func phase(texts ...string) option   { return func(o *run.Options) { o.Phases = texts } }
func event(texts ...string) option   { return func(o *run.Options) { o.EventTexts = texts } }
func driver(name string) option      { return func(o *run.Options) { o.Client.Driver = name } }
func migrate(slots int) option       { return func(o *run.Options) { o.Migrate = &slots } }
func nodes(n int) option             { return func(o *run.Options) { o.System.Nodes = n } }
func keyPrefix(text string) option   { return func(o *run.Options) { o.KeyPrefix = &text } }
func preload(lines ...string) option { return func(o *run.Options) { o.Preload = lines } }
func trace(path string) option       { return func(o *run.Options) { o.Replay.Files = []string{path} } }
func keep(o *run.Options)            { o.Keep = true }
func allowData(o *run.Options)       { o.AllowData = true }
func listen(o *run.Options)          { o.Agents.Listen = "127.0.0.1:0" }

func command(lines ...string) option {
	return func(o *run.Options) {
		for _, line := range lines {
			o.Commands = append(o.Commands, workloads.Line{Command: line})
		}
	}
}

// verbatim chooses a workload that counts under a name without any prefix.
func verbatim(o *run.Options) {
	o.Given = &workloads.Spec{Name: "v", Keys: 5, Commands: &workloads.Commands{Verbatim: true, Send: []workloads.Line{{Command: "INCR counter"}}}}
}

// file writes a file, and returns its path.
func file(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func traceFile(t *testing.T) string {
	return file(t, "monitor.txt", `1700000000.000001 [0 127.0.0.1:1] "SET" "a" "1"`+"\n"+`1700000000.010001 [0 127.0.0.1:1] "GET" "a"`+"\n")
}

func prepare(o run.Options) (*run.Setup, error) {
	return run.NewRunner(new(silent)).Prepare(o, time.Now())
}

func mustPrepare(t *testing.T, o run.Options) *run.Setup {
	t.Helper()
	s, err := prepare(o)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestResolvedConfig checks the whole configuration that options lead to. Each case
// states how it differs from that of a run without options.
func TestResolvedConfig(t *testing.T) {
	closed := func(c *engine.Config) {
		c.Rate = 0
		c.Arrival = workloads.Closed
	}
	suggesting := file(t, "w.yaml", `name: w
keys: 10
families: [{name: f, key: "f:%d"}]
operations: [{command: GET}]
run: {rate: 700, connections: 7, pipeline: 3, duration: 4s, warmup: 1s, reconnect_every: 9}
`)
	suggested := func(c *engine.Config) {
		c.Rate = 700
		c.Connections = 7
		c.Pipeline = 3
		c.Duration = 4 * time.Second
		c.Extends = false
		c.Warmup = time.Second
		c.ReconnectEvery = 9
	}
	for name, c := range map[string]struct {
		options run.Options
		differs func(*engine.Config)
	}{
		"no options":         {with(), func(*engine.Config) {}},
		"a rate":             {with(rate(500)), func(c *engine.Config) { c.Rate, c.RateLimit = 500, 500 }},
		"a rate of 0":        {with(rate(0)), closed},
		"a closed arrival":   {with(arrival("closed")), closed},
		"a constant arrival": {with(arrival("constant")), func(c *engine.Config) { c.Arrival = workloads.Constant }},
		"requests": {with(func(o *run.Options) { o.Requests = 9 }), func(c *engine.Config) {
			c.Requests = 9
			c.Duration = 0
			c.Extends = false
		}},
		"the workload's suggestions": {with(workload(suggesting)), suggested},
		"options before suggestions": {with(workload(suggesting), rate(5), func(o *run.Options) { o.Connections, o.Warmup = 2, new(time.Duration) }), func(c *engine.Config) {
			suggested(c)
			c.Rate = 5
			c.RateLimit = 5
			c.Connections = 2
			c.Warmup = 0
		}},
		"one node migrates nothing":         {with(nodes(1)), func(c *engine.Config) { c.Migrate = 0 }},
		"an existing server is not changed": {with(target(existing)), func(c *engine.Config) { c.Migrate = 0 }},
		"unless the user asks":              {with(target(existing), migrate(5)), func(c *engine.Config) { c.Migrate = 5 }},
		"reused keys are kept": {with(target(existing), func(o *run.Options) { o.Reuse = true }), func(c *engine.Config) {
			c.Migrate = 0
			c.Reuse = true
			c.Keep = true
		}},
		"no pause probes": {with(func(o *run.Options) { o.PauseProbes = "off" }), func(c *engine.Config) { c.PauseProbe = engine.NoPauseProbes }},
		"a strategy":      {with(func(o *run.Options) { o.Strategy = "atomic" }), func(c *engine.Config) { c.Strategy = targets.Atomic }},
		"an event replaces the migration": {with(event("at=3s kill node=1 for=2s")), func(c *engine.Config) {
			kill, _ := timeline.Parse("at=3s kill node=1 for=2s")
			c.Events = []timeline.Event{kill}
			c.Migrate = 0
		}},
		"phases": {with(phase("ramp,for=3s,from=10,to=90", "steady,for=4s,rate=50")), func(c *engine.Config) {
			ramp, _ := workloads.ParsePhase("ramp,for=3s,from=10,to=90")
			steady, _ := workloads.ParsePhase("steady,for=4s,rate=50")
			c.Phases = workloads.NamePhases([]workloads.Phase{ramp, steady})
			c.Duration = 7 * time.Second
			c.Rate = 1
			c.RateLimit = 90
		}},
		"a trace ends by itself": {with(workload(traceFile(t))), func(c *engine.Config) {
			c.Extends = false
			c.SelfTimed = true
			c.Rate = 1
			c.Duration = 0
			c.Warmup = 0
			c.Migrate = 0
		}},
	} {
		t.Run(name, func(t *testing.T) {
			got := mustPrepare(t, c.options).Plan.Config
			want := engine.DefaultConfig(got.Threads)
			want.Extends = true
			want.Migrate = engine.DefaultMigrate
			want.Seed = run.DefaultSeed
			c.differs(&want)
			for field, value := range reflect.ValueOf(got).Fields() {
				wanted := reflect.ValueOf(want).FieldByIndex(field.Index)
				if a, b := fmt.Sprintf("%+v", value), fmt.Sprintf("%+v", wanted); a != b {
					t.Errorf("%s is %s, want %s", field.Name, a, b)
				}
			}
		})
	}
}

// TestEverySettingReachesTheEngine gives each field of Settings a value, so that it also
// covers those that are added later.
func TestEverySettingReachesTheEngine(t *testing.T) {
	var settings runconfig.Settings
	for _, field := range reflect.ValueOf(&settings).Elem().Fields() {
		switch value := field.Addr().Interface().(type) {
		case *bool:
			*value = true
		case *int:
			*value = 3
		case *int64:
			*value = 3
		case *float64:
			*value = 0.3
		case **float64:
			*value = new(0.3)
		case *time.Duration:
			*value = 3 * time.Second
		}
	}
	o := with(target(existing), migrate(1), func(o *run.Options) { o.Settings = settings })
	if got := mustPrepare(t, o).Plan.Settings; !reflect.DeepEqual(got, settings) {
		t.Errorf("\n got %+v\nwant %+v", got, settings)
	}
}

// TestContradictions checks that wrong options are a usage error that names the flag.
func TestContradictions(t *testing.T) {
	recorded := trace(traceFile(t))
	steady := phase("steady,for=1s,rate=5")
	for _, c := range []struct {
		names   string
		options run.Options
	}{
		{"--rate", with(rate(-1))},
		{"--arrival", with(arrival("sometimes"))},
		{"--arrival", with(rate(0), arrival("poisson"))},
		{"--arrival", with(rate(5), arrival("closed"))},
		{"--phase", with(phase("nonsense"))},
		{"--phase", with(steady, rate(5))},
		{"--phase", with(steady, arrival("closed"))},
		{"--preload-rate", with(func(o *run.Options) { o.PreloadRate = new(-1.0) })},
		{"--timeout", with(func(o *run.Options) { o.Client.Timeout = -1 })},
		{"connections", with(func(o *run.Options) { o.Connections = -1 })},
		{"--connect-ramp", with(func(o *run.Options) { o.ConnectRamp = time.Hour })},
		{"--keys", with(func(o *run.Options) { o.Keys = -1 })},
		{"--slot", with(func(o *run.Options) { o.Slot = new(16384) })},
		{"--label", with(func(o *run.Options) { o.Labels = []string{"no value"} })},
		{"--calibration", with(func(o *run.Options) { o.Calibration = file(t, "c.json", "[]") })},
		{"no-such-preset", with(workload("no-such-preset"))},

		{"--keep", with(keep)},
		{"--allow-data", with(allowData)},
		{"--overwrite", with(func(o *run.Options) { o.Overwrite = true })},
		{"--allow-eviction", with(func(o *run.Options) { o.AllowEviction = true })},
		{"--reuse", with(func(o *run.Options) { o.Reuse = true })},
		{"--key-prefix", with(target(existing), keyPrefix("app:"))}, // the run would delete keys under it
		{"kill", with(target(existing), event("at=1s kill node=0"))},
		{"--keep", with(target(existing), trace("-"))},

		{"--event", with(event("nonsense"))},
		{"--migrate", with(nodes(1), migrate(5))},
		{"--strategy", with(migrate(0), func(o *run.Options) { o.Strategy = "atomic" })},
		{"--strategy", with(func(o *run.Options) { o.Strategy = "magic" })},
		{"--pause-probes", with(func(o *run.Options) { o.PauseProbes = "1h" })},

		{"--driver", with(driver("no-such-library"))},
		{"--driver", with(driver("exec:"))},
		{"--driver-option", with(func(o *run.Options) { o.Client.Args = []string{"a=1"} })},
		{"--read-from", with(func(o *run.Options) { o.ReadFrom = "nowhere" })},
		{"--read-from", with(func(o *run.Options) { o.ReadFrom = "replica" })},
		{"--wait-replicas", with(func(o *run.Options) { o.WaitReplicas = 1 })},
		{"--wait-replicas", with(target(existing), driver("go-redis"), func(o *run.Options) { o.WaitReplicas = 1 })},
		{"--wait-replicas", with(target(existing), driver("exec:mine"), func(o *run.Options) { o.WaitReplicas = 1 })},
		{"--wait-limit", with(func(o *run.Options) { o.WaitLimit = time.Second })},
		{"--reconnect-every", with(driver("go-redis"), func(o *run.Options) { o.ReconnectEvery = 5 })},
		{"--spin", with(func(o *run.Options) { o.Client.Spin = "fast" })},
		{"--spin", with(driver("go-redis"), func(o *run.Options) { o.Client.Spin = "on" })},
		{"--threads", with(driver("go-redis"), func(o *run.Options) { o.Client.Threads = 2 })},
		{"--resp", with(func(o *run.Options) { o.Client.RESP = 4 })},

		{"--agents", with(func(o *run.Options) { o.Agents.Count = 2 })},
		{"--agents", with(listen, func(o *run.Options) { o.Agents.Count = 1000 })},
		{"--agents", with(listen, func(o *run.Options) { o.Agents.Count, o.Connections = 3, 2 })},
		{"--listen", with(listen, driver("exec:mine"))},

		{"--command", with(command("GET {key}"), workload("uniform"))},
		{"--command", with(command(`GET "a`))},
		{"__key__", with(command("GET __key__"))},
		{"--preload", with(preload("SET {key} 1"))},
		{"--preload", with(command("GET {key}"), preload(`SET "a 1`))},
		{"--preload", with(command("GET {key}"), preload("none", "SET {key} 1"))},
		{"--preload", with(command("HGET {key} field"))}, // every read would miss

		{"--rate", with(recorded, rate(5))},
		{"--speed", with(recorded, arrival("closed"))},
		{"--fill", with(recorded, func(o *run.Options) { o.FillMisses = true })},
		{"--max-bad", with(recorded, func(o *run.Options) { o.Replay.MaxBad = -1 })},
	} {
		if _, err := prepare(c.options); !errors.As(err, new(app.UsageError)) || !strings.Contains(err.Error(), c.names) {
			t.Errorf("got %v, want a usage error that names %s", err, c.names)
		}
	}
}

// TestPrefixOfTheKeys checks under which names a run writes.
func TestPrefixOfTheKeys(t *testing.T) {
	const unique = "a run's prefix that no other run has"
	for name, c := range map[string]struct {
		options run.Options
		want    string
		kept    bool
	}{
		"a local server":    {with(), "", false},
		"an empty server":   {with(target(existing)), "slotbench:1:0iin:", false},
		"keys of others":    {with(target(existing), allowData), unique, false},
		"reused keys":       {with(target(existing), allowData, func(o *run.Options) { o.Reuse = true }), "slotbench:1:0iin:", true},
		"the user's choice": {with(target(existing), keep, keyPrefix("app:")), "app:", true},
		"verbatim keys":     {with(target(existing), verbatim), "", true},
	} {
		plan := mustPrepare(t, c.options).Plan
		got := plan.Prefix
		if admin.IsRunPrefix(got) && got != "slotbench:1:0iin:" {
			got = unique
		}
		if got != c.want || plan.Keep != c.kept || plan.Workload.Reach().Prefix != plan.Prefix {
			t.Errorf("%s: prefix %q, in the workload %q, kept: %t; want %q, %t", name, plan.Prefix, plan.Workload.Reach().Prefix, plan.Keep, c.want, c.kept)
		}
	}
}

// TestGuessedPreload checks which keys are created for --command. Under names that may be
// the user's, a run must not write what nobody has asked for.
func TestGuessedPreload(t *testing.T) {
	for name, c := range map[string]struct {
		options run.Options
		want    []string
	}{
		"only writes":         {with(command("SET {key} {value}")), nil},
		"reads of strings":    {with(command("GET {key}", "GET {key}")), []string{"SET {key} {value}"}},
		"reads and writes":    {with(command("HGET {key} f", "HSET {key} f 1")), []string{"HSET {key} f 1"}},
		"the user's preload":  {with(command("GET {key}"), preload("SET {key} 1")), []string{"SET {key} 1"}},
		"none is wanted":      {with(command("GET {key}"), preload(run.NoPreload)), nil},
		"the user's own keys": {with(command("GET {key}"), target(existing), keep, keyPrefix("")), nil},
		"keys to overwrite":   {with(command("GET {key}"), target(existing), keep, keyPrefix("app:"), func(o *run.Options) { o.Overwrite = true }), nil},
	} {
		var got []string
		for _, stage := range mustPrepare(t, c.options).Spec.Preload {
			got = append(got, stage.Send[0].Command)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the preload is %q, want %q", name, got, c.want)
		}
	}
}

// TestDerivedOptionsAreValid derives options as comparisons do.
func TestDerivedOptionsAreValid(t *testing.T) {
	local := with(nodes(4), event("at=1s migrate slots=5"), func(o *run.Options) { o.System.ServerArgs = []string{"hz 20"} })
	attached := with(target(existing), allowData, keep, keyPrefix("app:"), rate(5), func(o *run.Options) {
		o.System.Credentials = endpoint.Credentials{User: "me"}
		o.Overwrite, o.AllowEviction, o.Reuse = true, true, true
	})
	for name, o := range map[string]run.Options{
		"local to existing": local.WithTarget(existing),
		"existing to local": attached.WithTarget("reference"),
		"the same target":   attached.WithTarget(existing),
	} {
		if _, err := prepare(o); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		closed := mustPrepare(t, o.ClosedLoop(time.Second, 0))
		if c := closed.Plan.Config; !c.Closed() || closed.ProbesRate() || c.Duration != time.Second || c.Migrate+len(c.Events) > 0 {
			t.Errorf("%s, as a closed loop: %+v", name, c)
		}
	}
}

func TestPlanHasNoPassword(t *testing.T) {
	const url = "redis://me:secret@127.0.0.1:1"
	plan := mustPrepare(t, with(target(url), func(o *run.Options) { o.CommandLine = []string{"loadgen", "--target=" + url} })).Plan
	if shown := plan.Target + strings.Join(plan.Command, " "); strings.Contains(shown, "secret") || !strings.Contains(shown, "127.0.0.1:1") {
		t.Errorf("the record would show %q", shown)
	}
}

func TestOneNodeGrowsOnlyByItsEvents(t *testing.T) {
	for text, want := range map[string]bool{"at=1s add-node": true, "at=1s kill node=0": false} {
		if got := mustPrepare(t, with(target("local:dragonfly"), nodes(1), event(text))).System.Grows; got != want {
			t.Errorf("%s: Grows is %t", text, got)
		}
	}
}
