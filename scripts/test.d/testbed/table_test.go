package testbed

import (
	"flag"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/peer/staging"
	"slotbench/internal/testkit"
)

var (
	whole  = flag.Bool("whole", false, "run every row on every variant and server")
	atOnce = flag.Int("rows", 8, "number of rows that run at once; they mostly wait, so -parallel would be too few")
)

// variant is a kind of staging cluster.
type variant string

const (
	cluster  variant = "cluster"
	least    variant = "least" // the user lacks the rights that the manual calls optional
	tls      variant = "tls"
	sentinel variant = "sentinel"
)

// The variants on which rows hold.
var (
	anywhere = []variant{cluster, least, tls, sentinel}
	clusters = []variant{cluster, least, tls}
)

func only(variants ...variant) []variant { return variants }

// row is one use of a command.
type row struct {
	name      string    // begins with the program and the command
	rights    string    // rows of the manual's table and ACL rules, separated by commas
	on        []variant // where it holds
	ci        variant   // where CI runs it; "": only in the trial
	timed     bool      // it asserts real times, so only the trial runs it, and alone
	servers   []*peer.Server
	args      []string // of the servers
	roundTrip time.Duration
	changes   string // matches the parts of a staging.State that the command is meant to change
	check     func(*site)
}

func table() []row {
	return slices.Concat(comparisonRows, loadRows, moveFigureRows(), copyRows, balanceRows, readerRows, requestRows, openSlotRows, dropRows, presetRows(), timedRows())
}

func TestTable(t *testing.T) {
	testkit.Long(t)
	peer.Binary(t)
	programs := build(t)
	runRows(t, programs, slices.DeleteFunc(table(), func(r row) bool { return r.timed }), *atOnce)
	runRows(t, programs, slices.DeleteFunc(table(), func(r row) bool { return !r.timed }), 1)
}

// runRows runs rows as subtests named SERVER/VARIANT/ROW.
func runRows(t *testing.T, programs string, rows []row, atOnce int) {
	var running errgroup.Group
	running.SetLimit(atOnce)
	for _, r := range rows {
		if r.servers == nil {
			r.servers = peer.Servers
		}
		for _, server := range r.servers {
			for _, v := range r.on {
				if *whole || (v == r.ci && server == r.servers[0]) {
					running.Go(func() error {
						t.Run(server.Name+"/"+string(v)+"/"+r.name, func(t *testing.T) { r.run(t, programs, server, v) })
						return nil
					})
				}
			}
		}
	}
	_ = running.Wait() // the subtests report their failures
}

func (r row) run(t *testing.T, programs string, server *peer.Server, v variant) {
	options := staging.Options{Server: server, Args: r.args, RoundTrip: r.roundTrip, TLS: v == tls, Sentinel: v == sentinel}
	s := newSite(t, programs, options, v)
	s.Grant(rulesOf(t, r.rights, v))
	defer func() { t.Logf("the servers refused %q", s.Denied()) }()
	s.before = s.State()

	r.check(s)

	account := s.App.Stop()
	if len(account.Lost) > 0 {
		t.Errorf("the application lost acknowledged writes: %q", account.Lost)
	}
	for kind, n := range account.Errors {
		if !strings.Contains(s.announced, kind) {
			t.Errorf("the application got %s %d times, which no dry run has named", kind, n)
		}
	}
	changes := s.before.Changes(s.State())
	if r.changes != "" {
		changes = slices.DeleteFunc(changes, regexp.MustCompile(r.changes).MatchString)
	}
	if len(changes) > 0 {
		t.Errorf("%d things are not as they were: %q", len(changes), changes[:min(10, len(changes))])
	}
	if len(s.counts) == 0 {
		return
	}
	options.Bare = true
	bare := newSite(t, programs, options, v)
	r.check(bare)
	for _, name := range slices.Sorted(maps.Keys(s.counts)) {
		if s.counts[name] != bare.counts[name] {
			t.Errorf("%s: %.600s\non a bare system: %.600s", name, s.counts[name], bare.counts[name])
		}
	}
}

// TestEveryCommandHasARow reads the reference, which other tests hold against the programs' help.
// A command that takes a URL has --password-file.
func TestEveryCommandHasARow(t *testing.T) {
	var commands []string
	for section := range strings.SplitSeq(manual(t, "loadgen-commands")+manual(t, "analyze-commands"), "\n## ") {
		command, text, _ := strings.Cut(section, "\n")
		if strings.Contains(text, "--password-file") && command != "loadgen up" { // that only starts servers
			commands = append(commands, command)
		}
	}
	rows := table()
	for _, command := range commands {
		if !slices.ContainsFunc(rows, func(r row) bool { return r.command() == command }) {
			t.Errorf("%s takes a URL, and has no row", command)
		}
	}
	for _, r := range rows {
		if !slices.Contains(commands, r.command()) || (r.ci != "" && !slices.Contains(r.on, r.ci)) {
			t.Errorf("%q names no command that takes a URL, or CI would never run it", r.name)
		}
	}
}

func (r row) command() string { return strings.Join(strings.Fields(r.name)[:2], " ") }
