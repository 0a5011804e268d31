package testbed

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/redis/peer/staging"
	"slotbench/workloads"
)

// Parts of command lines.
const (
	patient = " --timeout 2m --connect-timeout 2m" // for a machine that stalls
	small   = " CONSENT --keys 300 --rate 300 --warmup 0s" + patient
	counted = small + " -c 16 -n 300" // sends the same requests everywhere
)

// anyWorkload has the rules for the commands of all presets, and of the application.
const anyWorkload = "+@read +@write +@transaction +@scripting +@pubsub +ping +time &*"

var loadRows = []row{
	{name: "loadgen run", rights: "loadgen run", on: anywhere, ci: least, check: plainRun("")},
	{name: "loadgen run with go-redis", rights: "loadgen run", on: anywhere, ci: sentinel, check: plainRun("--driver go-redis")},
	{name: "loadgen run on replicas", rights: "loadgen run, --read-from", on: clusters, ci: tls, check: readFromReplicas},
	{name: "loadgen run with subscribers", rights: "loadgen run, +spublish +ssubscribe &*", on: anywhere, ci: cluster, check: subscribers},
	{name: "loadgen run with a migration", rights: "loadgen run, --migrate", on: clusters, ci: least, check: migration},
	{name: "loadgen run with iterations", rights: "loadgen run, --migrate", on: clusters, ci: cluster, check: iterations},
	{name: "loadgen run with a failover", rights: "loadgen run, failover", on: clusters, ci: least, check: failover},
	{name: "loadgen run spares writers", rights: "loadgen run, failover", on: only(sentinel), ci: sentinel, check: func(s *site) {
		s.says(s.start("loadgen run URL --event 'at=1s failover node=0'"+small).wait(2), "other clients write")
	}},
	{name: "loadgen run far away", rights: "loadgen run", on: only(cluster, sentinel), ci: sentinel, roundTrip: 200 * time.Millisecond, check: enoughConnections},
	{name: "loadgen run at a low rate", rights: "loadgen run", on: only(cluster), ci: cluster, check: lowRate},
	{name: "loadgen run interrupted", rights: "loadgen run", on: anywhere, ci: cluster, check: func(s *site) {
		s.says(s.endInPreload(os.Interrupt).wait(1), "interrupted", "!ERRORS", "!cause of the errors")
	}},
	{name: "loadgen run without a certificate", rights: "loadgen run", on: only(tls), ci: tls, check: func(s *site) {
		s.says(s.start("loadgen run --tls-skip-verify "+s.URL).wait(1), "--tls-cert")
		s.says(s.start("analyze keys --tls-skip-verify "+s.URL).wait(1), "--tls-cert")
	}},
	{name: "loadgen repair", rights: "loadgen run, loadgen repair", on: anywhere, ci: least, check: func(s *site) {
		s.endInPreload(os.Kill).wait(killed)
		s.run("loadgen repair run")
	}},
	{name: "loadgen repair with two passwords", rights: "loadgen run, loadgen repair", on: only(sentinel), ci: sentinel, check: func(s *site) {
		s.Sentinel.Text("ACL", "SETUSER", staging.User, "resetpass", ">another")
		s.URL += "?sentinel_password=another&sentinel_username=" + staging.User
		s.endInPreload(os.Kill).wait(killed)
		s.write("password", "another")
		s.run("loadgen repair run --sentinel-password-file password")
	}},
	{name: "loadgen replay", rights: "loadgen run, analyze keys, analyze record, " + anyWorkload, on: anywhere, ci: sentinel, check: replay},
	{name: "loadgen memtier", rights: "loadgen run, loadgen memtier", on: anywhere, ci: cluster, changes: "^key memtier-",
		check: original("memtier -t 1 -c 4 -n 40 --ratio 1:1 --key-maximum 100", "--cluster-mode")},
	{name: "loadgen redis-benchmark", rights: "loadgen run, loadgen memtier", on: anywhere, ci: tls, changes: "^key key[:{]",
		check: original("redis-benchmark -t set -c 1 -n 160 -r 100 --seed 1", "--cluster")},
	{name: "loadgen migrate", rights: "loadgen run, --migrate", on: clusters, check: func(s *site) {
		const line = "loadgen migrate SYSTEM CONSENT --sizes 100 --rate 300 --preload-rate 0"
		s.dryRun(line)
		s.run(line + " --strategy key-by-key")
		s.countMigrations()
	}},
}

func plainRun(flags string) func(*site) {
	return func(s *site) {
		s.run("loadgen run URL CONSENT --keys 300 --rate 300 --warmup 0s -c 16 -n 300 --timeout 2m " + flags)
		s.countRuns()
		totals := s.records()[0].Totals
		s.want("requests", totals.Succeeded, 300)
		s.count("hits and misses", totals.Hits, totals.Misses)
	}
}

func readFromReplicas(s *site) {
	s.run("loadgen run URL --read-from replica --ratio 0:1" + counted)
	s.want("requests", s.succeeded()[0].Totals.Succeeded, 300)
	s.App.Stop()
	s.want("reads on the replicas, without the application's", staging.Calls(s.Nodes[3:], "get")-s.App.Rounds(), 300)
}

// subscribers sends messages for longer than a login may take.
func subscribers(s *site) {
	const news = "name: news\nkeys: 5\npopularity: {kind: uniform}\nvalue_size: '128'\n" +
		"families: [{name: channel, key: 'news:{%d}', type: channel}]\n" +
		"operations: [{command: SPUBLISH}]\nsubscribers: [{command: SSUBSCRIBE, connections: 10}]\n"
	s.write("news.yaml", news)
	s.run("loadgen run URL CONSENT -w news.yaml --rate 50 -n 200 -c 4 --warmup 0s" + patient)
	delivery := s.succeeded()[0].Deliveries[0]
	s.want("messages received", delivery.Delivered, 400)
	s.want("subscribers that connected again", delivery.Reconnects, 0)
}

func migration(s *site) {
	const line = "loadgen run URL --duration 3s --event 'at=100ms migrate slots=0-39 to=1'" + small
	s.dryRun(line)
	s.run(line)
	s.countMigrations()
}

// iterations fails if a GET overtakes its SET, since it then misses.
func iterations(s *site) {
	s.write("login.yaml", `{name: login, keys: 1, commands: {send: [iteration: [
  "SET s:{unique} {unique}", {command: "GET s:{unique}", expect: "{unique}"}]]}}`)
	s.run("loadgen run URL CONSENT -w login.yaml --rate 300 --warmup 0s --duration 3s --event 'at=100ms migrate slots=0-39 to=1'" + patient)
	totals := s.succeeded()[0].Totals
	s.want("steps of completed iterations", 2*totals.Iterations.All.Completed, totals.Requests)
}

func (s *site) countMigrations() {
	m := s.succeeded()[0].Migrations[0]
	s.want("slots moved", m.Slots, m.Asked)
	s.count("slots and keys that moved", m.Slots, m.Keys, m.Lost, m.Doubled)
}

func failover(s *site) {
	const line = "loadgen run URL --duration 3s --event 'at=100ms failover node=0'" + small
	s.dryRun(line)
	s.run(line)
	s.want("error of the event", s.records()[0].Events[0].Error, "")
	s.want("the replica got the order", staging.Calls(s.Nodes[3:4], "cluster|failover") > 0, true)
}

// enoughConnections holds the run against Little's law: 400 ops/s at 200 ms keep 80 requests in flight.
func enoughConnections(s *site) {
	s.run("loadgen run URL CONSENT --keys 100 --rate 400 --duration 1s --warmup 0s" + patient)
	if n := s.succeeded()[0].Config.Connections; n <= 80 {
		s.t.Errorf("%d connections cannot carry the rate", n)
	}
}

func lowRate(s *site) {
	s.says(s.dryRun("loadgen run URL CONSENT --rate 500"), "--keys")
	out := s.inTerminal("loadgen run URL CONSENT -w uniform --keys 1000 --rate 200 -n 10 --warmup 0s"+patient, "")
	reached := 0
	for _, shown := range regexp.MustCompile(`restoring[^%]*?(\d+) %`).FindAllStringSubmatch(out.text, -1) {
		reached, _ = strconv.Atoi(shown[1])
	}
	if reached <= 50 {
		s.t.Errorf("the clean-up's progress ended at %d %%", reached)
	}
}

// endInPreload sends a signal to a run whose preload would take minutes.
func (s *site) endInPreload(signal os.Signal) *process {
	return s.start("loadgen run URL CONSENT --rate 300 --out run"+patient).
		signalWhen(signal, "the preload writes keys", func() bool { return s.keys() > staging.Keys+50 })
}

// replay sends the application's own traffic beside it.
func replay(s *site) {
	s.run("analyze record URL --duration 3s")
	s.run("loadgen replay recording --target URL CONSENT" + patient)
	rec := s.succeeded()[0]
	s.want("requests", rec.Totals.Requests, s.logged(`[\d.]+`, requestEnds))
	for _, row := range rec.Imitation {
		if row.Metric == "commands" && row.Differs {
			s.t.Errorf("the replay is said to send %.2f commands per request, instead of %.2f", *row.Imitation, *row.Original)
		}
	}
}

// original runs a command line of another benchmark, which leaves its keys.
func original(line, clusterFlag string) func(*site) {
	return func(s *site) {
		mode := clusterFlag
		if s.options.Sentinel {
			mode = ""
		}
		s.run(fmt.Sprintf("loadgen %s %s -- --target URL CONSENT", line, mode))
		s.want("requests", s.succeeded()[0].Totals.Succeeded, 160)
		s.countRuns()
		s.count("keys left", s.keys())
	}
}

func presetRows() (rows []row) {
	for _, preset := range workloads.Names() {
		rows = append(rows, row{name: "loadgen run preset " + preset, rights: "loadgen run, " + anyWorkload, on: only(cluster), check: func(s *site) {
			keys := 500
			switch strings.TrimPrefix(preset, "redis-spec-") {
			case "mget":
				keys = 8000
			case "streams", "pubsub": // receivers have a connection for every slot
				keys = 20
			}
			s.run(fmt.Sprintf("loadgen run URL CONSENT -w %s --keys %d --rate 100 --preload-rate 0 -n 250 -c 16 --warmup 0s --files=false%s", preset, keys, patient))
			s.countRuns()
			for _, d := range s.records()[0].Deliveries {
				s.count("messages", d.Name, d.Expected, d.Delivered, d.Reconnects)
			}
		}})
	}
	return rows
}
