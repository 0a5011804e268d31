package testbed

import (
	"regexp"
	"strings"
	"time"
)

// gentle is a load as the manual advises it for a server in use.
const gentle = " CONSENT --rate 500 --keys 2k"

// timedLines are commands that announce their time. OTHER is an empty server on loopback.
var timedLines = [][2]string{
	{"loadgen run", "URL" + gentle},
	{"loadgen run without a rate", "URL CONSENT"},
	{"loadgen run with a migration", "URL --migrate 100" + gentle},
	{"loadgen run with many slots", "URL --event 'at=1s migrate slots=400'" + gentle},
	{"loadgen run with a failover", "URL --event 'at=2s failover node=0'" + gentle},
	{"loadgen run with a script", "URL -w redis-spec-rate-limiter --duration 5s" + gentle},
	{"loadgen run A B", "SYSTEM OTHER --duration 5s" + gentle},
	{"loadgen replay", "recording --target URL CONSENT"},
	{"loadgen memtier", "--cluster-mode -t 1 -c 10 --test-time 5 --ratio 0:1 -- --target URL CONSENT"},
	{"loadgen redis-benchmark", "--cluster -t get -c 10 -n 3000 -r 1000 -- --target URL CONSENT"},
	{"loadgen sweep", "SYSTEM --vary pipeline=1,4 --runs 2" + gentle},
	{"loadgen migrate", "SYSTEM CONSENT --sizes 100 --rate 1000 --preload-rate 0"},
	{"loadgen versus", "SYSTEM OTHER" + gentle},
	{"loadgen capacity", "URL CONSENT --keys 2k -c 20 --slo 'p99<100ms' --trial 1s --searches 2"},
}

// timedRows hold the time of each command against its dry run.
func timedRows() (rows []row) {
	for _, timed := range timedLines {
		r := row{name: timed[0] + " is on time", rights: "loadgen run, --migrate, failover, " + watching + ", " + anyWorkload, on: only(cluster), timed: true}
		r.check = func(s *site) { s.wantAnnouncedTime(r.command() + " " + timed[1]) }
		rows = append(rows, r)
	}
	return rows
}

var announcedTime = regexp.MustCompile(`In all, it takes (?:about|between (\d+ [sm])\w* and) (\d+ [sm])`)

func (s *site) wantAnnouncedTime(line string) {
	other, _ := s.other()
	line = strings.Replace(line, "OTHER", other, 1)
	if strings.Contains(line, "recording") {
		s.run("analyze record URL --duration 5s")
	}
	said := announcedTime.FindStringSubmatch(s.dryRun(line).text)
	if said == nil {
		s.t.Fatal("the dry run states no time")
	}
	shortest, _ := time.ParseDuration(strings.ReplaceAll(said[1], " ", ""))
	longest, _ := time.ParseDuration(strings.ReplaceAll(said[2], " ", ""))
	if said[1] == "" {
		shortest, longest = longest*2/3, longest*3/2
	}
	took := s.run(line).took
	s.t.Logf("%s: it took %.1f s", said[0], took.Seconds())
	if took < shortest || took > longest {
		s.t.Errorf("want %.1f to %.1f s", shortest.Seconds(), longest.Seconds())
	}
}
