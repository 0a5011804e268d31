package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/app/run/system"
	"slotbench/internal/load/recording"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/results"
	"slotbench/results/facets"
)

// Layouts as laidOut spells them.
const (
	evenTwo     = "0-8191|8192-16383"
	evenThree   = "0-5460|5461-10922|10923-16383"
	unevenSlots = "0-999|1000-16383"
)

// laidOut opens simulated systems with the slots that they are launched with.
type laidOut struct {
	sync.Mutex
	layouts map[string]bool // of all clusters
}

func (l *laidOut) open(o system.Options) (system.Simulated, error) {
	if o.Nodes == 1 { // on which a run tries the recorded settings
		return plain(o)
	}
	lay := func(s *fake.System) {
		s.Owners, _ = slot.DefaultCount.Lay(o.Layout, s.Owners.Nodes)
		l.Lock()
		defer l.Unlock()
		l.layouts[strings.Join(s.Owners.Texts(), "|")] = true
	}
	return systems{o.Target: {lay}}.open(o)
}

// simulateLayouts runs a line. It fails unless the line launches these layouts, if any are given.
func simulateLayouts(t *testing.T, line string, want ...string) *simulation {
	t.Helper()
	l := &laidOut{layouts: map[string]bool{}}
	s := simulate(t, l.open, line).exits(exitOK)
	for _, layout := range want {
		if !l.layouts[layout] || len(l.layouts) != len(want) {
			t.Errorf("%s\nlaunches %v, want %q", line, l.layouts, want)
		}
	}
	return s
}

// says fails unless the command has printed a text, however its lines are wrapped.
func (s *simulation) says(want string) {
	s.t.Helper()
	if !strings.Contains(strings.Join(strings.Fields(s.stdout.String()+s.stderr.String()), " "), want) {
		s.t.Errorf("the output lacks %q", want)
	}
}

func writeText(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// clusterNodes returns the output of CLUSTER NODES for a layout.
func clusterNodes(layout string) (text string) {
	for i, ranges := range strings.Split(layout, "|") {
		text += fmt.Sprintf("%040d 127.0.0.1:%d@1%[2]d master - 0 0 %[1]d connected %[3]s\n", i+1, 7000+i, ranges)
	}
	return text
}

// crowdedLog returns a log whose keys all lie in the first 4,000 slots.
func crowdedLog(t *testing.T) string {
	var commands []string
	for i := 0; len(commands) < 100; i++ {
		if key := fmt.Sprint("k", i); slot.Of([]byte(key)) < 4000 {
			commands = append(commands, "get "+key)
		}
	}
	return steadyLog(t, commands...)
}

// unevenRecording returns a recording of crowdedLog on unevenSlots.
func unevenRecording(t *testing.T) string {
	t.Helper()
	r := recording.Recording{Dir: t.TempDir()}
	r.Cluster = true
	writeText(t, r.Path("info.txt"), "redis_version:7.0.15\r\n")
	for i, ranges := range strings.Split(unevenSlots, "|") {
		log := fmt.Sprintf("node%d.log", i+1)
		writeText(t, r.Path(log), string(testkit.ReadFile(t, crowdedLog(t))))
		r.Nodes = append(r.Nodes, recording.Node{Log: log, Before: "info.txt", Slots: ranges})
	}
	if err := r.Save(); err != nil {
		t.Fatal(err)
	}
	return r.Dir
}

// ownWorkload writes a workload file of 20,000 keys, with further fields.
func ownWorkload(t *testing.T, more string) string {
	return writeText(t, filepath.Join(t.TempDir(), "own.yaml"),
		"name: own\nkeys: 20000\nstart_empty: true\nfamilies: [{name: k, key: 'k:%d'}]\noperations: [{command: GET}]\n"+more)
}

const (
	briefRun    = "run --rate 100 --duration 100ms --warmup 0s --migrate 0 --files=false "
	briefSweep  = "sweep --rate 100 --duration 100ms --warmup 0s --turns 0 "
	briefSearch = "capacity --searches 1 --curve 0 --trial 100ms --hold 0 --resolution 0.5 --slo p90<30ms -c 2 "
)

func TestTopologyChoosesTheSlots(t *testing.T) {
	testkit.Long(t)
	onOneCPU(t)
	rec := unevenRecording(t)
	file := writeText(t, filepath.Join(t.TempDir(), "nodes.txt"), clusterNodes(unevenSlots))
	fitted := ownWorkload(t, "run: {nodes: 2, slots: [0-999, 1000-16383], recorded: {product: redis}}")
	simulateLayouts(t, "replay "+rec, unevenSlots).says("recorded slots")
	simulateLayouts(t, "replay --topology even "+rec, evenTwo)
	simulateLayouts(t, "replay --nodes 3 "+rec, evenThree)
	simulateLayouts(t, "replay --amplify 2 "+rec, evenTwo)
	simulateLayouts(t, "sweep --runs 1 --vary amplify=1,2 -w "+rec, evenTwo)
	simulateLayouts(t, "run reference 'reference --amplify 2' -w "+rec, evenTwo)
	simulateLayouts(t, "replay --migrate 1 --topology recorded "+rec, unevenSlots)
	simulateLayouts(t, briefRun+"-w "+fitted, unevenSlots)
	simulateLayouts(t, briefRun+fewKeys+"--topology "+rec, unevenSlots)
	simulateLayouts(t, briefSearch+"-w "+rec, evenTwo)
	simulateLayouts(t, briefSearch+"-w "+fitted, unevenSlots).says("recorded slots")
	simulateLayouts(t, "versus reference 'reference --topology "+file+"' --rate 100 --duration 1s"+fewKeys, evenThree, unevenSlots)
	simulateLayouts(t, briefSweep+"--runs 1 --vary topology=even,"+file+fewKeys, evenThree, unevenSlots)
	simulateLayouts(t, "replay --dry-run "+rec).says("slots as recorded: 1000 and 15384 on 2 nodes")
	simulateLayouts(t, "replay --dry-run --nodes 3 "+rec).says("equal ranges, not the recorded ones")
}

func TestBalancedSlotsEvenOutEachKindOfLoad(t *testing.T) {
	testkit.Long(t)
	onOneCPU(t)
	const generated = " --rate 10000 --duration 1s --warmup 0s --migrate 0 --keys 20 "
	for _, load := range []string{"-w " + crowdedLog(t), generated + "-w uniform", generated + "--command 'GET k:{n}'"} {
		rec := simulateLayouts(t, "run --files=false --nodes 4 --topology balanced "+load).record()
		if skew := rec.Skew.Ops.MaxOverMean; skew < 1 || skew > 1.06 || rec.Config.Topology != results.TopologyBalanced {
			t.Errorf("%s: the skew is %g with the topology %q", load, skew, rec.Config.Topology)
		}
	}
}

func TestTopologyUsage(t *testing.T) {
	t.Parallel()
	rec := unevenRecording(t)
	part := writeText(t, filepath.Join(t.TempDir(), "part.txt"), clusterNodes("0-99"))
	unknown := ownWorkload(t, "run: {nodes: 2, recorded: {product: redis}}")
	for line, want := range map[string]string{
		"run --topology balance":                        "want even, recorded, balanced, or a file",
		"run --topology " + t.TempDir():                 "the folder is no recording",
		"run --topology " + part:                        "want the slots of all nodes",
		"run --topology even " + existing:               "has its own",
		"run --topology recorded -w " + unknown:         "does not have the slots of a whole cluster",
		"run --topology recorded --nodes 3 -w " + rec:   "has 2 nodes with slots, not 3: use --nodes 2",
		"run --topology balanced --amplify 2 -w " + rec: "add copies",
		"migrate 'reference --topology balanced'":       "use loadgen run --migrate N",
		"capacity --topology balanced -w " + rec:        "add copies",
	} {
		simulate(t, plain, line).exits(exitUsage).says(want)
	}
}

func TestARefusedEventNamesTheDefaultSlots(t *testing.T) {
	t.Parallel()
	fitted := ownWorkload(t, "run: {nodes: 2, slots: [0-999, 1000-16383], recorded: {product: redis}}")
	l := &laidOut{layouts: map[string]bool{}}
	simulate(t, l.open, "run --nodes 2 --rate 100 --event 'migrate slots=3000 from=0' -w "+fitted).exits(exitUsage).says("--topology even gives them equal ranges")
}

func TestAPresetBesideAFileKeepsItsKeys(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	s := simulate(t, plain, "versus reference 'reference -w "+ownWorkload(t, "")+"' --dry-run").exits(exitOK)
	s.says("100,000 keys")
	simulate(t, plain, briefSweep+"--runs 1 --vary workload=uniform,"+ownWorkload(t, "")).says("the workloads have 20,000 to 100,000 keys")
}

func TestALayoutIsAFacetByItsSlots(t *testing.T) {
	t.Parallel()
	facet := func(layout string) string {
		file := writeText(t, filepath.Join(t.TempDir(), "nodes.txt"), clusterNodes(layout))
		_, others := facets.Properties(simulateLayouts(t, briefRun+fewKeys+"--topology "+file).record())
		return others["slot layout"]
	}
	if first := facet(unevenSlots); first == "" || first != facet(unevenSlots) || first == facet("0-998|999-16383") || facet(evenTwo) != "" {
		t.Errorf("the facet %q must depend on the slots alone, and be absent for equal ranges", first)
	}
}

func TestComparisonsOfNodeCountsNameWhatLimitsThem(t *testing.T) {
	testkit.Long(t)
	onOneCPU(t)
	const flag = "the busiest of 3 nodes gets 100 % of the requests. With --topology balanced, it may get as little as 34 %." // of 100 keys
	crowded := " -w " + crowdedLog(t)
	simulate(t, plain, "run --runs 1 'reference --nodes 2' 'reference --nodes 3'"+crowded).says(flag)
	simulate(t, plain, "sweep --runs 1 --vary nodes=2,3"+crowded).says(flag)
	simulate(t, plain, "sweep --runs 1 --vary nodes=2,3 -w "+steadyLog(t, "get foo")).says("Slot 12182 alone gets 100 %")
}

func TestASweepRefusesOtherSlots(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	file := writeText(t, filepath.Join(t.TempDir(), "nodes.txt"), clusterNodes(unevenSlots))
	line := briefSweep + fewKeys + "--vary pipeline=1,2 --topology " + file + " --out " + t.TempDir()
	simulateLayouts(t, line+" --runs 1", unevenSlots)
	writeText(t, file, strings.ReplaceAll(clusterNodes(unevenSlots), " 0 0 ", " 0 99 ")) // saved again, a little later
	simulateLayouts(t, line+" --runs 2", unevenSlots)
	writeText(t, file, clusterNodes("0-998|999-16383"))
	simulate(t, plain, line+" --runs 3").exits(exitUsage).says("other slots than those in " + file)
}

// storeAsRelease makes the first round of a sweep of two points look as if 0.15.0 had measured it
// for this command line. Its journal names no defaults.
func storeAsRelease(t *testing.T, out, line string) {
	t.Helper()
	path := filepath.Join(out, "sweep.json")
	editJSON(t, path, path, func(journal map[string]any) { delete(journal, "defaults") })
	for _, point := range []string{"round01-point001", "round01-point002"} {
		path := filepath.Join(out, point, results.RunFile)
		editJSON(t, path, path, func(record map[string]any) { record["command"] = strings.Fields("loadgen " + line) })
	}
}

func TestAnOlderSweepKeepsItsKeysAndSlots(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	resumed := func(line, olderDefault string, layouts ...string) *results.Record {
		out := t.TempDir()
		simulateLayouts(t, line+" --runs 1 --out "+out+" "+olderDefault)
		storeAsRelease(t, out, line)
		simulateLayouts(t, line+" --runs 2 --out "+out, layouts...)
		rec, err := results.ReadRun(filepath.Join(out, "round02-point001"))
		if err != nil {
			t.Fatal(err)
		}
		return rec
	}
	resumed("sweep --vary pipeline=1,2 -w "+unevenRecording(t), "--topology even", evenTwo)
	if keys := resumed(briefSweep+"--vary pipeline=1,2 -w "+ownWorkload(t, ""), "--keys 10000").Config.Keys; keys != 10_000 {
		t.Errorf("the second round has %d keys, and the first had 10,000", keys)
	}
}

func TestOnlyPresetsShrink(t *testing.T) {
	testkit.Long(t)
	onOneCPU(t)
	commands := writeText(t, filepath.Join(t.TempDir(), "commands.yaml"), "name: lines\nkeys: 20000\ncommands: {send: [{command: 'GET k:{n}'}]}\n")
	for _, line := range []string{
		briefSweep + "--vary pipeline=1,2 --runs 1 --format markdown",
		"versus reference local:redis --rate 100 --duration 1s",
	} {
		for workload, want := range map[string]string{
			ownWorkload(t, ""): ", 20,000 keys, ",
			commands:           ", 20,000 keys, ",
			"uniform":          ", 10,000 keys, reduced from 100,000, ",
		} {
			simulate(t, plain, line+" -w "+workload).exits(exitOK).says(want)
		}
	}
}

func TestUpTakesALayout(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	file := writeText(t, filepath.Join(t.TempDir(), "nodes.txt"), clusterNodes(unevenSlots))
	_, up := bringUp(t, "--topology", file)
	if nodes := peer.Dial(t, up.Addrs[0]).Text("CLUSTER", "NODES"); len(up.Addrs) != 2 || !strings.Contains(nodes, " 1000-16383") {
		t.Errorf("%d nodes with the slots\n%s", len(up.Addrs), nodes)
	}
	for want, args := range map[string][]string{
		"up has no load": {"up", "--topology", "balanced"},
		"a multiple of 16, but one begins at 1000: use --topology even": {"up", "--topology", file, "--server-arg", "cluster-slots 1024"},
	} {
		p := start(t, args...)
		p.expectExit(exitUsage)
		if !strings.Contains(strings.Join(strings.Fields(p.stderr.String()), " "), want) {
			t.Errorf("%q: got %s, want %q", args, p.stderr.String(), want)
		}
	}
}
