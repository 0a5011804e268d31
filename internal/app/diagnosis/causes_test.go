package diagnosis

import (
	"encoding/json"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/stalls"
	"slotbench/internal/redis/inspect"
	"slotbench/results"
)

var (
	keysBlock   = block{length: 300 * ms, cpu: 1, logged: inspect.LogEntry{Command: "KEYS", Key: "user:alice*", ClientAddr: "10.0.0.9:5"}}
	freesMemory = map[string]int64{"used_memory": -40 << 20}
	busyIO      = map[string]int64{"io_threaded_reads_processed": 1000, "other threads ms": 900}
	aofOn       = map[string]int64{"aof_enabled": 1}
)

func repeated(b block) func(*rand.Rand) *model {
	return func(random *rand.Rand) *model { return &model{blocks: every(random, 1300*ms, b)} }
}

// shortCalls plants calls that no slow log has, which use a share of their time on the CPU.
func shortCalls(command string, length, period time.Duration, cpu float64) func(*rand.Rand) *model {
	return func(random *rand.Rand) *model {
		return &model{blocks: every(random, period, block{length: length, cpu: cpu, logged: inspect.LogEntry{Command: command}})}
	}
}

func steady(m model) func(*rand.Rand) *model { return func(*rand.Rand) *model { return new(m) } }

// with changes the models that a function plants.
func with(plant func(*rand.Rand) *model, change func(*model)) func(*rand.Rand) *model {
	return func(random *rand.Rand) *model {
		m := plant(random)
		change(m)
		return m
	}
}

// plantings holds causes, and the kind that a diagnosis must name, and no other. "" means
// that the node cannot show the cause.
var plantings = map[string]struct {
	plant func(*rand.Rand) *model
	want  string
}{
	"KEYS":                  {repeated(keysBlock), results.CauseCommand},
	"KEYS, clock off":       {with(repeated(keysBlock), func(m *model) { m.clock = -time.Hour }), results.CauseCommand},
	"KEYS, no slow log":     {with(repeated(keysBlock), func(m *model) { m.lacks = []string{"slowlog"} }), results.CauseCommand},
	"KEYS, only a slow log": {with(repeated(keysBlock), func(m *model) { m.lacks = []string{""} }), results.CauseCommand},
	"KEYS, nothing to read": {with(repeated(keysBlock), func(m *model) { m.lacks = []string{"", "slowlog"} }), ""},
	"KEYS on half a CPU":    {repeated(block{length: 300 * ms, cpu: 0.5, logged: keysBlock.logged}), "command frozen"},
	"KEYS under a quota":    {repeated(block{length: 300 * ms, cpu: 0.25, logged: keysBlock.logged}), "command frozen"},
	"KEYS, renamed":         {with(repeated(keysBlock), func(m *model) { m.renames = true }), results.CauseCommand},
	"SET over a big key":    {repeated(block{length: 150 * ms, cpu: 1, logged: inspect.LogEntry{Command: "SET", Key: "big"}, grows: freesMemory}), results.CauseDelete},
	"SET of a huge value": {repeated(block{length: 150 * ms, cpu: 1, logged: inspect.LogEntry{Command: "SET", Key: "big"},
		grows: map[string]int64{"total_net_input_bytes": 200 << 20}}), results.CauseCommand},
	"EXISTS of a big expired key": {repeated(block{length: 150 * ms, cpu: 1, logged: inspect.LogEntry{Command: "EXISTS", Key: "big"},
		grows: map[string]int64{"expired_keys": 1, "used_memory": -40 << 20}}), results.CauseExpiry},
	"CLIENT PAUSE": {repeated(block{length: 300 * ms, grows: map[string]int64{"pauses": 1}}), results.CauseClientPause},
	"DEBUG SLEEP":  {repeated(block{length: 300 * ms, logged: inspect.LogEntry{Command: "DEBUG SLEEP"}}), results.CauseCommand},
	"script":       {repeated(block{length: 200 * ms, cpu: 1, logged: inspect.LogEntry{Command: "EVALSHA"}}), results.CauseScript},
	"big key":      {repeated(block{length: 150 * ms, cpu: 1, logged: inspect.LogEntry{Command: "DEL", Key: "big"}}), results.CauseDelete},
	"fork": {repeated(block{length: 90 * ms, cpu: 1, logged: inspect.LogEntry{Command: "BGSAVE"},
		grows: map[string]int64{"total_forks": 1, "rdb_saves": 1}, sets: map[string]int64{"latest_fork_usec": 90_000}}), results.CauseFork},
	"fsync, monitored": {with(repeated(block{length: 200 * ms, event: "aof-fsync-always"}), func(m *model) { m.info, m.monitor = aofOn, 10 }), results.CauseFsync},
	"fsync, timed": {with(repeated(block{length: 200 * ms, grows: map[string]int64{"eventloop_duration_aof_sum": 200_000}}),
		func(m *model) { m.info = map[string]int64{"aof_enabled": 1, "eventloop_duration_aof_sum": 0} }), results.CauseFsync},
	"fsync, unseen": {with(repeated(block{length: 200 * ms}), func(m *model) { m.info = aofOn }), ""},
	"expiry": {func(random *rand.Rand) *model {
		cycle := block{length: 25 * ms, cpu: 1, grows: map[string]int64{"expired_keys": 20_000, "expire_cycle_cpu_milliseconds": 25}}
		return &model{blocks: every(random, 100*ms, cycle)[20:70]}
	}, results.CauseExpiry},
	"eviction":        {repeated(block{length: 150 * ms, cpu: 1, grows: map[string]int64{"evicted_keys": 100_000}}), results.CauseEviction},
	"large reply":     {repeated(block{length: 120 * ms, cpu: 1, grows: map[string]int64{"total_net_output_bytes": 100 << 20}}), results.CauseTransfer},
	"defrag":          {with(repeated(block{length: 120 * ms, cpu: 1, event: "active-defrag-cycle"}), func(m *model) { m.monitor = 10 }), results.CauseServerTask},
	"pipeline":        {repeated(block{length: 200 * ms, cpu: 1, calls: 600, logged: inspect.LogEntry{Command: "LPOS"}}), results.CauseSaturation},
	"neighbour":       {func(*rand.Rand) *model { return &model{share: 0.88, perSec: map[string]int64{"LRANGE": 3000}} }, results.CauseSaturation},
	"frozen":          {repeated(block{length: 300 * ms}), results.CauseFrozen},
	"proxy":           {func(*rand.Rand) *model { return &model{delay: 20 * ms} }, results.CauseNetwork},
	"proxy, everysec": {func(*rand.Rand) *model { return &model{delay: 20 * ms, info: aofOn, everysec: true} }, results.CauseNetwork},
	"proxy or disk":   {func(*rand.Rand) *model { return &model{delay: 20 * ms, info: aofOn} }, results.CauseSlowNode},
	"proxy, blind":    {func(*rand.Rand) *model { return &model{delay: 20 * ms, lacks: []string{""}} }, results.CauseSlowNode},

	"connection storm": {steady(model{share: 0.88, rates: map[string]int64{"total_connections_received": 200}}), results.CauseConnections},
	"MONITOR":          {steady(model{share: 0.88, monitors: 2, rates: map[string]int64{"total_net_input_bytes": 20 << 20}}), results.CauseMonitor},
	"maxclients":       {steady(model{rates: map[string]int64{"rejected_connections": 1}}), results.CauseRefusal},
	"OOM":              {steady(model{rates: map[string]int64{"OOM": 5}}), results.CauseRefusal},
	"writes paused":    {repeated(block{grows: map[string]int64{"pauses": 1}}), results.CauseClientPause},
	"huge MULTI":       {repeated(block{length: 200 * ms, cpu: 1, logged: inspect.LogEntry{Command: "EXEC"}, inner: "SET", innerCalls: 200_000}), results.CauseCommand},
	"CPU limit":        {func(random *rand.Rand) *model { return &model{blocks: every(random, 100*ms, block{length: 35 * ms})} }, results.CauseFrozen},
	"frequent KEYS, no slow log": {func(random *rand.Rand) *model {
		return &model{blocks: every(random, 100*ms, block{length: 30 * ms, cpu: 1, logged: keysBlock.logged}), lacks: []string{"slowlog"}}
	}, results.CauseCommand},
	"LREM below the slow log": {shortCalls("LREM", 3*ms, 12*ms, 1), results.CauseCommand},
	"longer LREMs":            {shortCalls("LREM", 8*ms, 50*ms, 1), results.CauseCommand},
	"short scripts":           {shortCalls("EVALSHA", 2*ms, 9*ms, 1), results.CauseScript},
	"many shorter LREMs":      {shortCalls("LREM", ms/2, 2*ms, 1), results.CauseCommand},
	"harmless LREMs":          {shortCalls("LREM", ms/4, 2*ms, 1), ""},
	"rare LREMs":              {shortCalls("LREM", 3*ms, 200*ms, 1), ""},
	"stopped inside LREMs":    {shortCalls("LREM", 3*ms, 12*ms, 0), ""},

	"several busy threads": {steady(model{share: 0.4, info: map[string]int64{"dragonfly_version": 1}}), ""},
	"one short pause":      {steady(model{blocks: []block{{at: time.Second, length: 60 * ms}}}), ""},

	"slow SET": {repeated(block{length: 150 * ms, cpu: 1, logged: inspect.LogEntry{Command: "SET", Key: "k"}}), results.CauseCommand},
	"EXPIRE 0": {repeated(block{length: 150 * ms, cpu: 1, logged: inspect.LogEntry{Command: "EXPIRE", Key: "k"}, grows: freesMemory}), results.CauseDelete},
	"IOERR":    {repeated(block{length: 300 * ms, logged: inspect.LogEntry{Command: "MIGRATE"}, grows: map[string]int64{"IOERR": 1}}), results.CauseCommand},
	"LOADING":  {steady(model{rates: map[string]int64{"LOADING": 5}}), results.CauseRefusal},
	"rewrite begins": {repeated(block{length: 300 * ms, logged: inspect.LogEntry{Command: "BGREWRITEAOF"},
		grows: map[string]int64{"total_forks": 1}, sets: map[string]int64{"latest_fork_usec": 900}}), results.CauseCommand},
	"rewrite ends": {repeated(block{length: 300 * ms, sets: map[string]int64{"aof_rewrite_in_progress": 1}}), results.CauseFrozen},
	"I/O threads":  {with(repeated(block{length: 300 * ms}), func(m *model) { m.rates = busyIO }), results.CauseSaturation},
	"frozen with I/O threads": {with(repeated(block{length: 300 * ms, grows: map[string]int64{"other threads ms": -270}}),
		func(m *model) { m.rates = busyIO }), results.CauseFrozen},
	"long WAIT":     {steady(model{info: map[string]int64{"blocked_clients": 1, "cmdstat_wait": 1}}), results.CauseCommand},
	"quick WAITs":   {steady(model{info: map[string]int64{"blocked_clients": 1}, perSec: map[string]int64{"WAIT": 100}}), ""},
	"idle workers":  {steady(model{info: map[string]int64{"blocked_clients": 1, "cmdstat_wait": 1, "total_blocking_keys": 1}}), ""},
	"steady defrag": {steady(model{share: 0.2, rates: map[string]int64{"total_active_defrag_time": 1000}}), results.CauseServerTask},
	"housekeeping":  {steady(model{rates: map[string]int64{"total_active_defrag_time": 500, "expired_subkeys": 500}}), ""},

	// Evidence that is there, but does not fit.
	"frozen inside GET":  {repeated(block{length: 300 * ms, logged: inspect.LogEntry{Command: "GET", Key: "own:1"}}), results.CauseFrozen},
	"frozen inside KEYS": {repeated(block{length: 300 * ms, cpu: 0.12, logged: keysBlock.logged}), results.CauseFrozen},
	"frozen inside GET, no CPU time": {with(repeated(block{length: 300 * ms, logged: inspect.LogEntry{Command: "GET", Key: "own:1"}}),
		func(m *model) { m.lacks = []string{"used_cpu"} }), results.CauseCommand},
	"frozen while the clock is set": {with(repeated(block{length: 300 * ms}), func(m *model) { m.stepAt = 1500 * ms }), results.CauseFrozen},
	"one slow call among many, no slow log": {with(repeated(block{length: 300 * ms, cpu: 1, logged: inspect.LogEntry{Command: "EVAL"}}), func(m *model) {
		m.perSec = map[string]int64{"EVAL": 500}
		m.lacks = []string{"slowlog"}
	}), results.CauseScript},
	"frozen after a quick fork": {repeated(block{length: 300 * ms, grows: map[string]int64{"total_forks": 1}, sets: map[string]int64{"latest_fork_usec": 900}}), results.CauseFrozen},
	"frozen while keys expire":  {repeated(block{length: 300 * ms, grows: map[string]int64{"expired_keys": 5, "expire_cycle_cpu_milliseconds": 300}}), results.CauseFrozen},
	"busy, old entries": {with(repeated(block{length: 300 * ms, cpu: 1}), func(m *model) {
		m.old = []inspect.LogEntry{{Command: "KEYS", Amount: 300_000, Second: 1_700_000_001}}
	}), results.CauseSaturation},
	"busy while a few keys are evicted": {repeated(block{length: 300 * ms, cpu: 1, grows: map[string]int64{"evicted_keys": 10, "used_memory": -40 << 20}}), results.CauseSaturation},
	"one short stall": {func(*rand.Rand) *model {
		return &model{blocks: []block{{at: time.Second, length: 15 * ms, cpu: 1, logged: keysBlock.logged}}}
	}, ""},
	"nothing": {func(*rand.Rand) *model { return &model{} }, ""},
}

func kindsOf(d *results.Diagnosis) []string {
	return lists.Map(d.Causes, func(c results.LatencyCause) string { return c.Kind })
}

// TestPlantedCausesAreNamed plants each cause on one of two nodes, under a load and under
// ten PINGs a second.
func TestPlantedCausesAreNamed(t *testing.T) {
	for _, name := range slices.Sorted(maps.Keys(plantings)) {
		for seed := range uint64(3) {
			for _, perSec := range []float64{300, 10} {
				random := rand.New(rand.NewPCG(seed, 0))
				p := plantings[name]
				d := scenario{nodes: []*model{{}, p.plant(random)}, perSec: perSec, sparse: perSec == 10}.diagnose(random)
				if got := strings.Join(kindsOf(d), " "); got != p.want || got != "" && (d.Causes[0].Node != "node1" || (d.SlowRequests > 0 && d.Causes[0].Share < 0.9)) {
					t.Errorf("%s, seed %d, %.0f requests a second: causes %+v, want %q on node1", name, seed, perSec, d.Causes, p.want)
				}
			}
		}
	}
}

func TestAForkBetweenTwoRequestsIsNamed(t *testing.T) {
	fork := block{at: 2150 * ms, length: 30 * ms, cpu: 1, grows: map[string]int64{"total_forks": 1}, sets: map[string]int64{"latest_fork_usec": 30_000}}
	d := scenario{nodes: []*model{{blocks: []block{fork}}}, perSec: 2}.diagnose(rand.New(rand.NewPCG(1, 1)))
	if d.StallCount > 0 || !slices.Equal(kindsOf(d), []string{results.CauseFork}) || !strings.Contains(d.Causes[0].Text, "up to 30") {
		t.Fatalf("%d stalls, causes %+v; want only the fork", d.StallCount, d.Causes)
	}
	if label := d.Causes[0].Label; !strings.Contains(label, "fork") {
		t.Errorf("the label %q does not name the fork", label)
	}
}

func TestNoLabelIsACode(t *testing.T) {
	settings := []string{"maxmemory-clients", "client-output-buffer-limit"}
	for kind := range remedies {
		if label := (&finding{kind: kind}).label(); strings.Contains(label, "-") && !slices.Contains(settings, label) {
			t.Errorf("a summary would print %q", label)
		}
	}
}

// TestSharesAgreeWithThePlantedStalls has stalls of the same length with three causes.
func TestSharesAgreeWithThePlantedStalls(t *testing.T) {
	m := &model{}
	for i, b := range []block{keysBlock, keysBlock, {length: 300 * ms}, keysBlock, {length: 300 * ms, cpu: 1}} {
		b.at = time.Second + time.Duration(i)*1700*ms
		m.blocks = append(m.blocks, b)
	}
	for _, thin := range []bool{false, true} {
		d := scenario{nodes: []*model{m}, perSec: 2000, thin: thin}.diagnose(rand.New(rand.NewPCG(1, 1)))
		if got := slices.Sorted(slices.Values(kindsOf(d))); !slices.Equal(got, []string{results.CauseCommand, results.CauseFrozen, results.CauseSaturation}) {
			t.Fatalf("causes %+v", d.Causes)
		}
		for i, share := range []float64{d.Causes[0].Share - 0.6, d.Causes[1].Share - 0.2, d.Causes[2].Share - 0.2} {
			if math.Abs(share) > 0.05 {
				t.Errorf("share %d is off by %.2f", i, share)
			}
		}
		if want := "3 stalls of the server, about 300 ms each, while another client ran KEYS user:*"; d.Causes[0].Text != want {
			t.Errorf("text %q, want %q", d.Causes[0].Text, want)
		}
		if len(d.Stalls) != 5 || math.Abs(d.Stalls[2].AtSeconds-4.4) > 0.002 || d.Stalls[4].Label != "outside commands" {
			t.Errorf("stalls %+v, unexplained %q", d.Stalls, d.Unexplained)
		}
		if !slices.Contains(d.RuledOut, "forks") || slices.Contains(d.RuledOut, "slow commands") {
			t.Errorf("ruled out: %q", d.RuledOut)
		}
	}
}

func TestOwnFreezeIsNotTheServers(t *testing.T) {
	m := &model{delay: 2 * ms}
	d := scenario{nodes: []*model{m}, perSec: 2000, frozen: []stalls.Span{{From: time.Second, Until: 1400 * ms}}}.diagnose(rand.New(rand.NewPCG(1, 1)))
	if got := kindsOf(d); d.StallCount != 1 || !slices.Equal(got, []string{results.CauseLoadGenerator}) || len(d.TargetCauses()) > 0 {
		t.Errorf("%d stalls with the causes %q, want one of the load generator", d.StallCount, got)
	}
}

func TestScriptHidesTheCommandsThatItCalls(t *testing.T) {
	logged := []inspect.LogEntry{
		{ID: 1, Command: "DEL", Amount: 20_000, ClientAddr: "b"},
		{ID: 2, Command: "KEYS", Amount: 90_000, ClientAddr: "?:0"},
		{ID: 3, Command: "EVAL", Amount: 200_000, ClientAddr: "a"},
	}
	if got := lists.Map(piecesOf(logged, 0), func(p *piece) string { return p.Command }); !slices.Equal(got, []string{"EVAL", "DEL"}) {
		t.Errorf("entries %q, want EVAL and DEL", got)
	}
}

func TestKeyNamesOnlyOnRequest(t *testing.T) {
	for _, asked := range []bool{false, true} {
		random := rand.New(rand.NewPCG(1, 1))
		stored, err := json.Marshal(scenario{nodes: []*model{repeated(keysBlock)(random)}, perSec: 100, keyNames: asked}.diagnose(random))
		if err != nil || strings.Contains(string(stored), "alice") != asked {
			t.Errorf("names asked for: %v; error %v; diagnosis %s", asked, err, stored)
		}
	}
}

func TestUnreadEvidenceIsNotRuledOut(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	d := scenario{nodes: []*model{{}, plantings["fsync, unseen"].plant(random)}, perSec: 100}.diagnose(random)
	if slices.Contains(d.RuledOut, "waits for the disk") || len(d.NotRead) != 1 || !strings.Contains(d.NotRead[0], "latency-monitor-threshold (node1)") {
		t.Errorf("ruled out %q, not read %q", d.RuledOut, d.NotRead)
	}
}

func TestFewRequestsGiveTheLengthThatTheNodeMeasured(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	d := scenario{nodes: []*model{repeated(keysBlock)(random)}, perSec: 10}.diagnose(random)
	if len(d.Causes) != 1 || math.Abs(d.Causes[0].StallMillis-300) > 1 {
		t.Errorf("causes %+v, want stalls of 300 ms", d.Causes)
	}
}

func TestNothingIsRuledOutAcrossARestart(t *testing.T) {
	m := &model{blocks: []block{{at: 8 * time.Second, length: time.Second, sets: map[string]int64{"total_net_input_bytes": 1}, cpu: -0.7}}}
	d := scenario{nodes: []*model{m}, perSec: 100}.diagnose(rand.New(rand.NewPCG(1, 1)))
	if len(d.RuledOut) > 0 || !slices.Equal(kindsOf(d), []string{results.CauseRestart}) {
		t.Errorf("causes %+v, ruled out %q, unexplained %q", d.Causes, d.RuledOut, d.Unexplained)
	}
}

func TestRenamedCommandGetsItsRealName(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	d := scenario{nodes: []*model{plantings["KEYS, renamed"].plant(random)}, perSec: 100}.diagnose(random)
	if len(d.Causes) != 1 || d.Causes[0].Command != "KEYS" {
		t.Errorf("causes %+v, want KEYS", d.Causes)
	}
}

func TestReplicatedCommandIsThePrimarys(t *testing.T) {
	for client, want := range map[string]string{"10.0.0.1:6379": "it replicated its primary's DEL", "10.0.0.1:46379": "another client ran DEL"} {
		random := rand.New(rand.NewPCG(1, 1))
		m := repeated(block{length: 150 * ms, cpu: 1, logged: inspect.LogEntry{Command: "DEL", Key: "big", ClientAddr: client}})(random)
		m.info = map[string]int64{"master_port": 6379}
		d := scenario{nodes: []*model{m}, perSec: 100}.diagnose(random)
		if len(d.Causes) != 1 || !strings.Contains(d.Causes[0].Text, want) {
			t.Errorf("client %s: causes %+v, want %q", client, d.Causes, want)
		}
	}
}

func TestScriptThatSpendsItsTimeInKeys(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	m := repeated(block{length: 200 * ms, cpu: 1, logged: inspect.LogEntry{Command: "EVAL"}, inner: "KEYS"})(random)
	d := scenario{nodes: []*model{m}, perSec: 100}.diagnose(random)
	if len(d.Causes) != 1 || !strings.HasSuffix(d.Causes[0].Text, "of KEYS") || !strings.Contains(d.Causes[0].Remedy, "SCAN") {
		t.Errorf("causes %+v, want a script with the remedy for KEYS", d.Causes)
	}
}

func TestQuotaOfABusyNode(t *testing.T) {
	m := &model{share: 0.4, perSec: map[string]int64{"SET": 10_000}}
	for at := time.Second; at < 9*time.Second; at += 100 * ms {
		b := block{at: at, length: 70 * ms, cpu: 0.2}
		if at%(500*ms) == 0 { // a node spends most of a quick request's time outside the command
			b.logged = inspect.LogEntry{Command: "GET", Key: "own:" + at.String()}
		}
		m.blocks = append(m.blocks, b)
	}
	d := scenario{nodes: []*model{m}, perSec: 1000}.diagnose(rand.New(rand.NewPCG(1, 1)))
	if got := kindsOf(d); !slices.Equal(got, []string{results.CauseFrozen}) || d.Causes[0].Share < 0.9 {
		t.Errorf("causes %+v, want a paused process", d.Causes)
	}
}

func TestDistantServer(t *testing.T) {
	for share, want := range map[float64][]string{0: {results.CauseNetwork}, 0.45: {}} {
		d := scenario{nodes: []*model{{delay: 40 * ms, share: share}}, perSec: 10}.diagnose(rand.New(rand.NewPCG(1, 1)))
		if got := kindsOf(d); !slices.Equal(got, want) || len(got) > 0 && !strings.Contains(d.Causes[0].Text, "added 40.1 ms") {
			t.Errorf("a node that is busy for %v more: causes %+v, want %q", share, d.Causes, want)
		}
	}
}

func TestBlockedRequestsAreNoPause(t *testing.T) {
	s := scenario{nodes: []*model{{blocks: []block{{at: 9 * time.Second, length: 400 * ms}}}}, perSec: 300}
	for at := time.Second; at < 8*time.Second; at += 410 * ms {
		s.waits = append(s.waits, stalls.Span{From: at, Until: at + 120*ms})
	}
	d := s.diagnose(rand.New(rand.NewPCG(1, 1)))
	if len(d.Causes) != 1 || d.Causes[0].Stalls != 1 || !strings.Contains(d.Unexplained, "blocking commands") {
		t.Errorf("causes %+v, unexplained %q; want only the real pause named", d.Causes, d.Unexplained)
	}
}

func TestPauseWithinExpiryIsAPause(t *testing.T) {
	m := &model{}
	for at := time.Second; at < 9*time.Second; at += 100 * ms {
		b := block{at: at, length: 28 * ms, cpu: 1, grows: map[string]int64{"expired_keys": 20_000, "expire_cycle_cpu_milliseconds": 28}}
		if at%(1300*ms) == 0 {
			b = block{at: at, length: 280 * ms, cpu: 0.1, grows: map[string]int64{"expired_keys": 20_000, "expire_cycle_cpu_milliseconds": 280}}
			at += 200 * ms
		}
		m.blocks = append(m.blocks, b)
	}
	for _, s := range (scenario{nodes: []*model{m}, perSec: 1000}).diagnose(rand.New(rand.NewPCG(1, 1))).Stalls {
		if (s.Millis > 200) == (s.Cause == results.CauseExpiry) {
			t.Errorf("stall %+v; want only the short ones blamed on expiry", s)
		}
	}
}

// TestNeighbouringStallsKeepTheirCauses plants two stalls so closely that they share a window.
func TestNeighbouringStallsKeepTheirCauses(t *testing.T) {
	command := func(name string, length time.Duration, cpu float64, calls int64) block {
		return block{length: length, cpu: cpu, calls: calls, logged: inspect.LogEntry{Command: name, Key: "k"}}
	}
	for want, pair := range map[[2]string][2]block{
		{results.CauseScript, results.CauseDelete}:     {command("EVAL", 320*ms, 0.55, 0), command("DEL", 430*ms, 0.55, 0)},
		{results.CauseSaturation, results.CauseFrozen}: {command("LPOS", 150*ms, 1, 300), command("LPOS", 240*ms, 0, 0)},
	} {
		m := &model{}
		for at := time.Second; at < 8*time.Second; at += 1910 * ms {
			pair[0].at = at
			pair[1].at = at + pair[0].length + 10*ms
			m.blocks = append(m.blocks, pair[:]...)
		}
		for i, s := range (scenario{nodes: []*model{m}, perSec: 2000}).diagnose(rand.New(rand.NewPCG(1, 1))).Stalls {
			if s.Cause != want[i%2] {
				t.Errorf("stall %d is %+v, want %s", i, s, want[i%2])
			}
		}
	}
}

func TestManualHasTheTableOfCauses(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/latency-details.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range plantings {
		for kind := range strings.FieldsSeq(p.want) {
			if !strings.Contains(string(page), "`"+kind+"`") {
				t.Errorf("the manual lacks the cause %s", kind)
			}
		}
	}
}
