package main

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/demo"
	"slotbench/internal/app/run/system"
	"slotbench/internal/testkit"
	"slotbench/internal/text/shell"
)

// practiceAddr is the address of the practice cluster in the manual.
const practiceAddr = "127.0.0.1:7000"

// startPracticeCluster does what loadgen up --demo does, on free ports.
func startPracticeCluster(t *testing.T) (addr string, planted demo.Keyspace) {
	t.Helper()
	var reference system.Options
	if err := reference.Check(); err != nil {
		t.Fatal(err)
	}
	cluster, err := reference.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cluster.Close(context.Background()) })
	ready := make(chan demo.Keyspace, 1)
	ended := make(chan error, 1)
	go func() {
		ended <- demo.Run(t.Context(), cluster, func(k demo.Keyspace) error {
			ready <- k
			return nil
		})
	}()
	select {
	case planted = <-ready:
	case err := <-ended:
		t.Fatalf("the practice cluster did not come up: %v", err)
	}
	t.Cleanup(func() {
		if err := <-ended; err != nil {
			t.Errorf("the traffic ended with %v", err)
		}
	})
	return cluster.Access().Addrs[0], planted
}

// analyzeLine matches a call of analyze in a block of commands, without its comment.
var analyzeLine = regexp.MustCompile(`(?m)^ *(?:go run \./cmd/)?analyze ([a-z]+ redis://[^#\n]*?) *(?:#.*)?$`)

// outputBlock matches the output of a command, whose hints are no examples.
var outputBlock = regexp.MustCompile("(?s)```output.*?```")

// analyzeLines returns the arguments of the different calls of analyze in some pages.
func analyzeLines(t *testing.T, pages ...string) (lines []string) {
	t.Helper()
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		found := analyzeLine.FindAllStringSubmatch(outputBlock.ReplaceAllString(string(text), ""), -1)
		if len(found) == 0 {
			t.Fatalf("%s has no line that calls analyze", page)
		}
		for _, match := range found {
			lines = append(lines, match[1])
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

// TestTheManualFindsWhatWasPlanted runs the analyze lines of the
// tutorial on the practice cluster, in a terminal. The names and numbers that it expects are
// those of the cluster's workload.
func TestTheManualFindsWhatWasPlanted(t *testing.T) {
	testkit.Long(t)
	addr, planted := startPracticeCluster(t)
	name := map[string]string{}
	for _, p := range planted.Problems {
		name[p.Kind] = regexp.QuoteMeta(p.Name)
	}
	hotKey := name["hot key"] + `[^\n]*\b2[2-8]\.\d %` // 25 % of some thousand requests
	moves := `The plan moves \d(?s:.*)Nothing was moved.*--apply`
	findings := map[string][]string{
		"keys": {
			`(30,00\d|29,99\d) keys`, // a session may have expired
			`(?m)^Slot skew: .* the hash tag ` + name["heavy hash tag"],
			`(?m)^- The big key ` + name["big key"],
			`3,000 keys ` + name["no TTL"] + ` never expire`,
		},
		"keys --monitor":    {`(?m)^- The hot key ` + hotKey, `by requests, .* the key\s` + name["hot key"]},
		"top":               {`key\n[^\n]* 25,000 +zset[^\n]*` + name["big key"]},
		"top --monitor":     {`key\n[^\n]*` + name["hot key"]},
		"balance":           {moves, `slot skew by bytes .* is 1\.[2-9]`},
		"balance --monitor": {moves, `by ops has 1\.[3-9]`},
		"plan":              {`The plan moves \d`},
		"size":              {`\d nodes? of`, `Hash\stag\s` + name["heavy hash tag"]},
	}
	for _, line := range analyzeLines(t, "../../docs/first-ten-minutes.md") {
		t.Run(line, func(t *testing.T) {
			if !strings.Contains(line, practiceAddr) {
				t.Fatalf("the line does not name the practice cluster, %s", practiceAddr)
			}
			args, err := shell.Split(strings.ReplaceAll(line, practiceAddr, addr))
			if err != nil {
				t.Fatal(err)
			}
			question := args[0]
			if question == "latency" {
				stdout, _ := analyzeOK(t, "", args...)
				remedy := regexp.MustCompile(`(?s)What to do.*\n- ` + name["slow command"] + `: `)
				if testkit.RealTime(t) && !remedy.MatchString(stdout) { // the machine's own stalls may hide the planted ones
					t.Errorf("the report has no remedy for the slow command:\n%s", stdout)
				}
				return
			}
			if question == "record" { // its folder stands for the cluster
				folder := filepath.Join(t.TempDir(), "traffic")
				analyzeOK(t, "", append(args, "--out", folder)...)
				expectOnScreen(t, []string{"keys", folder}, findings["keys"][0], hotKey)
				return
			}
			if slices.Contains(args, "--monitor") {
				question += " --monitor"
			}
			if findings[question] == nil {
				t.Fatalf("add to this test what %q must find", question)
			}
			if question == "balance --monitor" && !testkit.RealTime(t) { // a plan needs the full rate of requests
				analyzeOK(t, "", args...)
			} else {
				expectOnScreen(t, args, findings[question]...)
			}
		})
	}
	url := "redis://" + addr
	t.Run("without a command", func(t *testing.T) { expectOnScreen(t, []string{url}, findings["keys"]...) })
	t.Run("size", func(t *testing.T) {
		expectOnScreen(t, []string{"size", url, "--node-memory", "13gb", "--growth", "40%"}, findings["size"]...)
	})
	t.Run("diff", func(t *testing.T) { expectOnScreen(t, []string{"diff", url, url}) }) // what it finds depends on the traffic
	t.Run("cache", func(t *testing.T) {
		// Every key that the traffic reads exists, so an unlimited cache has nearly only hits.
		expectOnScreen(t, []string{"cache", url, "--monitor", "5s"}, `on each of 3 nodes, which give (99\.\d+|100\.0) %`, `agrees with the recorded server`)
	})
	t.Run("--details and --format lose nothing", func(t *testing.T) {
		for _, flag := range []string{"--details", "--format=table"} {
			if code, shown := inTerminal(t, "balance", url, flag); code != exitOK || !strings.Contains(shown, "How the slots were measured") {
				t.Errorf("with %s, the last section is missing:\n%s", flag, shown)
			}
		}
	})
	t.Run("the size of the hash tag", func(t *testing.T) {
		tags := overviewOf(t, url).Tags
		if len(tags) != 1 || tags[0].Tag != "acme" || tags[0].Keys != 3000 {
			t.Errorf("hash tags = %+v, want only acme, with 3000 keys", tags)
		}
	})
}
