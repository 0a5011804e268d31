package services

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/imitation"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/results"
	"slotbench/scripts/trials.d/trial"
)

// row is a kind of site, and what the programs must make of it.
type row struct {
	name        string
	start       func(*testing.T) *site
	service     string // in the record of a run
	hidden      bool   // its CPU time and resident memory must be unknown
	interleaves bool   // it is compared by the command versus
	// refuses holds, by cell, a part of the remedy with which the command is refused. A remedy
	// that begins with -- is all the flags with which it then works.
	refuses map[string]string
}

const (
	blind      = "--allow-eviction"
	replicated = "--assume replicated"
	noPSYNC    = "Copy without --follow"
	provider   = "only its provider move slots"
)

// each returns the same remedy for several cells.
func each(remedy, cells string, more map[string]string) map[string]string {
	all := map[string]string{}
	for cell := range strings.FieldsSeq(cells) {
		all[cell] = remedy
	}
	for cell, remedy := range more {
		all[cell] = remedy
	}
	return all
}

type by = map[string]string

var behindProxy = each("name the servers", "keys size copy-from copy-to", each(blind, "run versus", nil))

var rows = []row{
	{name: "ElastiCache", start: proxied(imitation.ElastiCache.Start), service: "elasticache", refuses: by{"follow": noPSYNC}},
	{name: "ElastiCache cluster", start: cluster(imitation.ElastiCache, 2), service: "elasticache",
		refuses: by{"follow": noPSYNC, "migrate": provider, "balance": provider}},
	{name: "ElastiCache reader", start: reader, service: "elasticache",
		refuses: each("use the primary", "run versus", by{"copy-to": "attach to its primary", "follow": noPSYNC})},
	{name: "Serverless", start: cluster(imitation.Serverless, 1), service: "elasticache-serverless", hidden: true,
		refuses: each(blind, "run versus", by{"copy-to": replicated, "follow": noPSYNC, "migrate": provider})},
	{name: "Memorystore", start: proxied(imitation.Memorystore.Start), refuses: by{"follow": noPSYNC}},
	{name: "Memorystore cluster", start: cluster(imitation.Service{Lacks: imitation.ElastiCache.Lacks}, 2), refuses: by{"balance": provider}},
	{name: "Enterprise", start: enterprise, hidden: true, interleaves: true, refuses: by{"copy-to": replicated, "follow": noPSYNC}},
	{name: "Upstash", start: proxied(imitation.Upstash.Start), service: "upstash", hidden: true,
		refuses: by{"copy-to": replicated, "follow": noPSYNC, "probe": "such as --rate"}},
	{name: "Garnet", start: proxied(imitation.Garnet.Start), refuses: by{"follow": noPSYNC}},
	{name: "KeyDB", start: proxied(imitation.KeyDB.Start)},
	{name: "Kvrocks", start: kvrocks},
	{name: "HAProxy", start: proxied(peer.StartHAProxy)},
	{name: "twemproxy", start: proxied(func(t testing.TB, server string) string { return peer.StartTwemproxy(t, server) }), hidden: true,
		refuses: behindProxy},
	{name: "Envoy", start: proxied(imitation.Envoy.Start), hidden: true, refuses: behindProxy},
	{name: "old Envoy", start: proxied(imitation.OldEnvoy.Start), hidden: true, refuses: behindProxy},
	{name: "application user", start: asUser(plain, "+@all -@dangerous"), hidden: true,
		refuses: each("ACL SETUSER app +info", "copy-from copy-to", each(blind, "run versus", nil))},
}

// A cell runs one command against a site that holds the user's keys, and checks the result.
type cell struct {
	name     string
	optional bool // it is run only where the row says that it is refused
	check    func(c *check)
}

var cells = []cell{
	{name: "run", check: (*check).run},
	{name: "memtier", check: (*check).memtier},
	{name: "versus", check: (*check).versus},
	{name: "keys", check: (*check).keys},
	{name: "size", check: (*check).size},
	{name: "copy-from", check: (*check).copyFrom},
	{name: "follow", optional: true, check: func(c *check) { c.try("loadgen copy %s %s --follow", c.site.url(), c.blank().url()) }},
	{name: "migrate", optional: true, check: func(c *check) { c.try("loadgen run --target %s --allow-data --migrate 5", c.site.url()) }},
	{name: "probe", optional: true, check: func(c *check) { c.try("loadgen run --target %s --allow-data", c.site.url()) }},
	{name: "balance", optional: true, check: (*check).balance},
	{name: "copy-to", check: (*check).copyTo},
}

func build(t *testing.T) programs {
	peer.Binary(t)
	dir := t.TempDir()
	if err := trial.Build(t.Context(), dir, "slotbench/cmd/loadgen", "slotbench/cmd/analyze"); err != nil {
		t.Fatal(err)
	}
	return programs(dir)
}

// TestServices runs every command against every kind of site. Each is right by the real
// servers' keys and counters, or is refused with a remedy before anything is written.
func TestServices(t *testing.T) {
	testkit.Long(t)
	p := build(t)
	begin := func(name string, test func(*testing.T)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t)
		})
	}
	for _, r := range rows {
		begin(r.name, func(t *testing.T) {
			s := r.start(t).fill()
			for _, cell := range cells {
				if !cell.optional || r.refuses[cell.name] != "" {
					t.Run(cell.name, func(t *testing.T) { cell.check(newCheck(t, p, r, s, r.refuses[cell.name])) })
				}
			}
		})
	}
	for _, server := range []*peer.Server{peer.Redis7, peer.Redis8} { // Kvrocks refuses their streams in other words
		begin("a stream of "+server.Name+" to Kvrocks", func(t *testing.T) { streamToKvrocks(t, p, server.Start(t)) })
	}
	begin("kept keys on a reader", func(t *testing.T) { keptKeysOnReader(t, p) })
	begin("guards of copy", func(t *testing.T) { guardsOfCopy(t, p) })
}

// streamToKvrocks checks that a copy goes on after a key that the target cannot hold.
func streamToKvrocks(t *testing.T, p programs, addr string) {
	source := before(t, addr, addr).fill()
	held := source.contents()
	source.write("XADD", "events", "*", "a", "b")
	target := kvrocks(t)
	if out := p.run(t, "loadgen copy "+source.url()+" "+target.url()); out.code != 1 || !strings.Contains(out.text, "1 key of type stream NOT copied") {
		t.Errorf("exit code %d, want 1 and a count of the streams", out.code)
	}
	target.wantContents(t, held)
}

// keptKeysOnReader writes keys on a primary, and reads them from its replica.
func keptKeysOnReader(t *testing.T, p programs) {
	s := reader(t)
	const line = "loadgen run --target %s --keys 50 --ratio 0:1 --rate 0 --requests 100 --warmup 0s --format json %s"
	c := newCheck(t, p, row{}, s, "")
	c.try(line, s.primary(), "--keep")
	testkit.Until(t, "the keys have arrived", func() bool { return len(s.contents()) == 50 })
	out, _ := c.try(line, s.url(), "--reuse")
	var rec results.Record
	c.decode(out, &rec)
	if gets := s.count("cmdstat_get"); rec.Totals.Hits != 100 || gets < 100 {
		t.Errorf("%d hits, and the replica counted %d GETs; want 100", rec.Totals.Hits, gets)
	}
}

// guardsOfCopy checks the copies that must not succeed.
func guardsOfCopy(t *testing.T, p programs) {
	server := peer.Start(t)
	one := before(t, imitation.Upstash.Start(t, server), server).fill()
	held := one.contents()
	out := p.run(t, "loadgen copy --on-conflict replace --assume replicated "+one.url()+" "+server)
	if out.code == 0 || !strings.Contains(out.text, "source and target are the same") {
		t.Error("a server without an id was copied onto itself")
	}
	one.wantContents(t, held)
	twin := proxied(imitation.Upstash.Start)(t).fill()
	newCheck(t, p, row{}, twin, "").try("loadgen copy --on-conflict replace --assume replicated %s %s", one.url(), twin.url())
	twin.wantContents(t, held)

	replica := reader(t).fill()
	newCheck(t, p, row{}, replica, "are the same").try("loadgen copy --on-conflict replace %s %s", replica.url(), replica.primary())
	replica.writers[0].Text("CONFIG", "SET", "requirepass", "example")
	replica.writers[0].Text("CLIENT", "KILL", "TYPE", "replica")
	replica.servers[0].Await("master_link_status:down", "INFO")
	c := newCheck(t, p, row{}, replica, "copy from its primary")
	c.try("loadgen copy %s %s", replica.url(), c.blank().url())

	elsewhere := plain(t).fill()
	elsewhere.write("SWAPDB", "0", "2")
	c = newCheck(t, p, row{}, elsewhere, "move them to database 0")
	c.try("loadgen copy %s %s", elsewhere.url(), c.blank().url())
}

// check is one cell of one row.
type check struct {
	t        *testing.T
	programs programs
	row      row
	site     *site
	remedy   string
	others   []*site           // further sites that the command uses
	held     map[string]string // the keys of site before the command
}

func newCheck(t *testing.T, p programs, r row, s *site, remedy string) *check {
	return &check{t: t, programs: p, row: r, site: s, remedy: remedy, held: s.contents()}
}

// blank returns an empty, ordinary server.
func (c *check) blank() *site {
	c.others = append(c.others, plain(c.t))
	return c.others[len(c.others)-1]
}

// try runs a command. If the row wants a refusal, try checks that, and applies the remedy.
// ran is false if there is no result to check.
func (c *check) try(format string, args ...any) (out outcome, ran bool) {
	c.t.Helper()
	line := fmt.Sprintf(format, args...)
	if c.remedy != "" {
		changes := func() int64 { return c.site.changes() + lists.SumOf(c.others, (*site).changes) }
		before := changes()
		if out := c.programs.run(c.t, line); out.code == 0 || !strings.Contains(out.text, c.remedy) {
			c.t.Fatalf("exit code %d, want a refusal with %q", out.code, c.remedy)
		}
		if written := changes() - before; written != 0 {
			c.t.Errorf("%d writes came before the refusal", written)
		}
		if !strings.HasPrefix(c.remedy, "--") {
			return out, false
		}
		line += " " + c.remedy
	}
	if out = c.programs.run(c.t, line); out.code != 0 {
		c.t.Fatalf("exit code %d", out.code)
	}
	return out, true
}

func (c *check) decode(out outcome, into any) {
	c.t.Helper()
	if err := json.Unmarshal(out.stdout, into); err != nil {
		c.t.Fatal(err)
	}
}

const load = "--allow-data --keys 50 --ratio 1:1 -c 2 --rate 0 --warmup 0s --format json"

func (c *check) run() {
	gets := c.site.count("cmdstat_get")
	out, ran := c.try("loadgen run --target %s --requests 200 --files=false "+load, c.site.url())
	if !ran {
		return
	}
	var rec results.Record
	c.decode(out, &rec)
	gets = c.site.count("cmdstat_get") - gets
	if reads := rec.Totals.Hits + rec.Totals.Misses; rec.Totals.Succeeded != 200 || reads == 0 || gets < reads || gets > reads+10 {
		c.t.Errorf("%d requests succeeded, and %d read a key; the servers counted %d GETs", rec.Totals.Succeeded, reads, gets)
	}
	if rec.Target.Service != c.row.service {
		c.t.Errorf("the service is %q, want %q", rec.Target.Service, c.row.service)
	}
	if node := rec.Nodes[0]; c.row.hidden && (node.CPUSeconds != nil || node.RSSBytes != nil) {
		c.t.Error("the record has CPU time or resident memory, which the service does not measure")
	}
	c.site.wantContents(c.t, c.held)
}

// memtier sends a line that only reads.
func (c *check) memtier() {
	gets := c.site.count("cmdstat_get")
	options := ""
	if c.site.login != "" {
		options = "-a " + strings.TrimSuffix(c.site.login, "@")
	}
	if c.site.count("cluster_enabled") > 0 {
		options += " --cluster-mode"
	}
	if _, ran := c.try("loadgen memtier -s 127.0.0.1 -p %s %s -t 1 -c 2 -n 100 --ratio 0:1 -- --allow-data", portOf(c.site.addr), options); !ran {
		return
	}
	most := int64(210)
	if c.row.service == "upstash" { // it reports a memory limit, so a slow start comes first
		most += preflight.SlowStartRequests
	}
	if gets = c.site.count("cmdstat_get") - gets; gets < 200 || gets > most {
		c.t.Errorf("the servers counted %d GETs, want 200", gets)
	}
	c.site.wantContents(c.t, c.held)
}

// versus compares the site with an ordinary server. The command versus takes 20 s at least,
// so most rows run the same experiment with two short, whole runs.
func (c *check) versus() {
	other := c.blank()
	gets := c.site.count("cmdstat_get")
	line := "loadgen run --target %s --vs %s --runs 2 --requests 100 --files=false " + load
	if c.row.interleaves {
		line = "loadgen versus %s %s --duration 1s " + strings.Replace(load, "--rate 0", "--rate 200", 1)
	}
	out, ran := c.try(line, other.url(), c.site.url())
	if !ran {
		return
	}
	if c.site.count("cmdstat_get") == gets || other.count("cmdstat_get") == 0 {
		c.t.Error("a side got no load")
	}
	var comparison struct {
		Sides []struct{ Figures []struct{ Metric string } }
	}
	c.decode(out, &comparison)
	for i, side := range comparison.Sides {
		has := slices.Contains(side.Figures, struct{ Metric string }{"memory"})
		if (i == 0 && !has) || (i == 1 && has && c.row.hidden) {
			c.t.Errorf("side %d has the metric of resident memory: %t", i, has)
		}
	}
	c.site.wantContents(c.t, c.held)
	other.wantContents(c.t, nil)
}

// wantBytes checks a total against MEMORY USAGE of the same keys on an ordinary server.
func (c *check) wantBytes(bytes float64) {
	c.t.Helper()
	witness := plain(c.t).fill().servers[0]
	want := 0.0
	for key := range c.held {
		size, _ := witness.Value("MEMORY", "USAGE", key).Int()
		want += float64(size)
	}
	if math.Abs(bytes-want) > 0.05*want {
		c.t.Errorf("the keys take %.0f bytes, want about %.0f", bytes, want)
	}
}

func (c *check) keys() {
	changes := c.site.changes()
	out, ran := c.try("analyze keys %s --format json", c.site.url())
	if !ran {
		return
	}
	var report struct{ Keys, Bytes float64 }
	c.decode(out, &report)
	if report.Keys != userKeys || c.site.changes() != changes {
		c.t.Errorf("%.0f keys, want %d, and no write", report.Keys, userKeys)
	}
	c.wantBytes(report.Bytes)
}

func (c *check) size() {
	out, ran := c.try("analyze size %s --node-memory 1gb --format json", c.site.url())
	if !ran {
		return
	}
	var report struct{ Keys, Bytes float64 }
	c.decode(out, &report)
	c.wantBytes(report.Bytes)
}

func (c *check) copyFrom() {
	target := c.blank()
	changes := c.site.changes()
	if _, ran := c.try("loadgen copy %s %s --verify", c.site.url(), target.url()); ran {
		target.wantContents(c.t, c.held)
	}
	if c.site.changes() != changes {
		c.t.Error("the copy has written to its source")
	}
}

// copyTo empties the site, and copies the keys back.
func (c *check) copyTo() {
	source := c.blank().fill()
	for _, conn := range c.site.writers {
		conn.Text("FLUSHALL")
	}
	testkit.Until(c.t, "the site is empty", func() bool { return len(c.site.contents()) == 0 })
	if _, ran := c.try("loadgen copy %s %s --verify", source.url(), c.site.url()); ran {
		c.site.wantContents(c.t, source.contents())
	}
}

// balance asks to even out a cluster whose keys lie on one node.
func (c *check) balance() {
	for i := range 200 {
		c.site.writers[0].Do("SET", fmt.Sprint("heavy:", i), strings.Repeat("v", 10_000)) // it redirects the keys of other nodes
	}
	c.try("analyze balance %s --apply", c.site.url())
}
