package main

import (
	"bytes"
	"fmt"
	"math"
	"path/filepath"
	"testing"

	"slotbench/internal/app/analyze/keys"
	"slotbench/internal/app/analyze/patterns"
	"slotbench/internal/app/engine/fake"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/results"
)

// An invariant asks one question by several routes, and demands one answer. The planted truths
// check each route alone.
type invariant struct {
	name   string
	ask    question
	within float64 // share by which an answer may differ from the first
}

// A question returns one answer for each of its routes.
type question func(t *testing.T) []float64

var invariants = []invariant{
	{name: "skew on a local and an existing system", ask: skewOfRuns(
		sysA+" --migrate 0", existing, existing+" --allow-data", existing+" --keep")},
	{name: "skew of keys next to those of others", ask: nextToOthers("-w uniform --keys 300", func(s results.Skew) float64 { return s.Keys.MaxOverMean })},
	{name: "range of chance next to the keys of others", ask: nextToOthers("--keys 40 --command 'SET {key} x'", func(s results.Skew) float64 { return s.Ops.BandHigh })},
	{name: "skew with and without a migration", ask: skewOfRuns(
		sysA+" --migrate 0",
		sysA+" --event 'at=10% "+there+"' --event 'at=50% "+back+"'",
		sysA+" --event 'at=60% "+there+"' --event 'at=80% "+back+"'",
		existing+" --event 'at=30% "+there+"'")}, // the run moves it back afterwards
	{name: "skew of a run, and of analyze on its MONITOR log", ask: skewOfRunAndLog, within: 0.005}, // the log also has the run's lock
	{name: "a move in run, migrate and sweep", ask: sameMove},
	{name: "cells of a run in each format", ask: sameCells("run --duration 4s " + sysB)},
	{name: "cells of a comparison in each format", ask: sameCells("run --duration 1s --warmup 0s --runs 2 -c 4 --keys 2000 " + sysA + " " + sysB)},
	{name: "cells of a migration in each format", ask: sameCells("migrate --sizes 30 --slots 10 --rate 500 --strategy key-by-key " + sysA + " " + sysB)},
	{name: "cells of a sweep in each format", ask: sameCells("sweep --vary nodes=2,3 --migrate 10 --runs 1 --duration 2s "+sysB, "2", "3")},
	{name: "work of a migration, in any order of its moves", ask: workOfScaleOut},
	{name: "moved keys on each product", ask: movedOnEachProduct(func(m results.Migration) int64 { return m.Keys })},
	{name: "moved bytes on each product", ask: movedOnEachProduct(func(m results.Migration) int64 { return m.Bytes })},
}

func TestInvariants(t *testing.T) {
	for _, row := range invariants {
		t.Run(row.name, func(t *testing.T) {
			answers := row.ask(t)
			for i, got := range answers {
				if want := answers[0]; !(want > 0 && math.Abs(got-want) <= row.within*want) {
					t.Errorf("route %d answers %g; all answers: %v", i, got, answers)
				}
			}
		})
	}
}

// lopsidedLoad has a hot key without a hash tag, a hot tag, and padded keys.
const lopsidedLoad = `
name: lopsided
keys: 201
start_empty: true
families:
  - {name: session, key: "session:%d:%[pad]s", key_size: "40", share: 100}
  - {name: tenant, key: "{acme}:order:%d", share: 100}
  - {name: board, key: "leaderboard", share: 1}
operations:
  - {command: GET, weight: 40, families: [session]}
  - {command: GET, name: tenant, weight: 20, families: [tenant]}
  - {command: GET, name: board, weight: 40, families: [board]}
`

// lopsidedRun is a line that sends the same requests to any system.
const lopsidedRun = "run --rate 1000 --requests 2000 --warmup 0s --files=false --format json "

// lopsidedRanges holds the slots of three nodes, the last of which has both hot slots. A fourth is empty.
var lopsidedRanges = []slot.Range{{First: 0, Last: 7999}, {First: 8000, Last: 9999}, {First: 10000, Last: 16383}}

// The events that move the slot of the hot key.
const (
	there = "migrate slots=16274-16274 to=3"
	back  = "migrate slots=16274-16274 to=2"
)

// lopsidedCluster is the plant of lopsidedRanges.
func lopsidedCluster(s *fake.System) {
	s.Cluster = fake.NewCluster(len(lopsidedRanges)+1, s.Launched)
	for node, r := range lopsidedRanges {
		s.Owners.SetRange(r, node)
	}
}

var lopsidedSystems = systems{sysA: {lopsidedCluster}, sysB: {lopsidedCluster}, existing: {lopsidedCluster}}

// runLopsided simulates a run of lopsidedLoad.
func runLopsided(t *testing.T, flags string) *simulation {
	t.Helper()
	return simulate(t, lopsidedSystems.open, lopsidedRun+"-w "+workloadFile(t, lopsidedLoad)+" "+flags)
}

// skewOfRuns asks simulated runs, each with a target and flags of its own.
func skewOfRuns(routes ...string) question {
	return func(t *testing.T) (skews []float64) {
		for _, route := range routes {
			skews = append(skews, runLopsided(t, route).exits(exitOK).record().Skew.Ops.MaxOverMean)
		}
		return skews
	}
}

// nextToOthers asks simulated runs on a local system, an empty one, and one whose first node has other keys.
func nextToOthers(load string, figure func(results.Skew) float64) question {
	return func(t *testing.T) (answers []float64) {
		crowded := systems{existing: {lopsidedCluster, func(s *fake.System) {
			for i := range 2000 {
				s.Data[0][fmt.Sprint("{b}", i)] = "theirs"
			}
		}}}
		for i, target := range []string{sysA + " --migrate 0", existing + " --keep", existing + " --keep --allow-data"} {
			open := []systems{lopsidedSystems, lopsidedSystems, crowded}[i].open
			answers = append(answers, figure(simulate(t, open, lopsidedRun+load+" "+target).exits(exitOK).record().Skew))
		}
		return answers
	}
}

// skewOfRunAndLog asks a run on a real cluster, and then analyze.
func skewOfRunAndLog(t *testing.T) []float64 {
	testkit.Long(t)
	var addrs, ranges []string
	owners := slot.NewTopology(slot.DefaultCount, make([]slot.Node, len(lopsidedRanges)+1))
	for range owners.Nodes {
		addrs = append(addrs, peer.Start(t, "--cluster-enabled", "yes"))
	}
	for node, r := range lopsidedRanges {
		owners.SetRange(r, node)
		ranges = append(ranges, r.String())
	}
	cluster := peer.DialCluster(t, addrs...)
	cluster.Form(ranges...)
	monitors := peer.DialCluster(t, addrs...)
	for _, monitor := range monitors {
		monitor.Text("MONITOR")
	}
	line := lopsidedRun + "ADDR --keep --timeout " + testkit.Timeout.String() + " -w " + workloadFile(t, lopsidedLoad)
	record := session{t, addrs[0], clientOf(t, addrs[0])}.run(line, exitOK, "").record()

	const end = "the end of the log"
	var log []byte
	for node, monitor := range monitors {
		cluster[node].Text("ECHO", end)
		for line := monitor.Receive(); !bytes.Contains(line, []byte(end)); line = monitor.Receive() {
			log = append(log, line...)
		}
	}
	file := filepath.Join(t.TempDir(), "monitor.log")
	mustWrite(t, file, log)
	var found patterns.Counter
	summary, err := keyset.Read(t.Context(), []string{file}, keyset.Options{Survey: found.Survey})
	if err != nil {
		t.Fatal(err)
	}
	report := keys.New(summary, &keys.Options{Owners: owners, SlotCounts: []slot.Count{slot.DefaultCount}, By: keyset.Ops}, nil, &found)
	return []float64{record.Skew.Ops.MaxOverMean, report.Skew.Ops.MaxOverMean}
}
