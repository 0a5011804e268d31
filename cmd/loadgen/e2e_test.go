package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"slotbench/internal/app/run/system"
	"slotbench/internal/base/host/hosttest"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/results"
	"slotbench/targets/launch"
)

// binary is the path of a copy of the test binary. Under the name loadgen, it
// runs main instead of the tests, which saves building the program.
var binary string

// parallelTests is the minimum default for -test.parallel. Most tests here only
// wait for runs that send a light load.
const parallelTests = 6

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == launch.GuardArg {
		os.Exit(launch.GuardAtSamePriority())
	}
	if filepath.Base(os.Args[0]) == "loadgen" || linkName() != "" || len(os.Args) > 1 && slices.Contains(childArgs, os.Args[1]) {
		main()
	}
	dir, err := os.MkdirTemp(os.Getenv("GOTMPDIR"), "loadgen-test-*") // on the same file system as t.TempDir, so that tests can make hard links to the binary
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	binary = filepath.Join(dir, "loadgen")
	path, err := os.Executable()
	if err != nil {
		log.Fatal(err)
	}
	self, err := os.ReadFile(path)
	if err != nil {
		log.Fatal(err)
	}
	err = errors.Join(os.WriteFile(binary, self, 0o700), flag.Set("test.parallel", strconv.Itoa(max(parallelTests, runtime.GOMAXPROCS(0)))))
	if err != nil {
		log.Fatal(err)
	}
	debug.SetGCPercent(600) // simulated runs leave gigabytes of histograms in a small heap
	m.Run()
}

// childArgs are the first arguments of the servers that loadgen starts from its own binary.
var childArgs = []string{system.NodeArg, system.ResponderArg}

// startBuiltIn starts an empty standalone server, and returns its address. A server in this
// process would share its heap and its garbage collector with the simulations of other
// tests, and may then not answer for seconds. So it gets a process of its own.
func startBuiltIn(t *testing.T) (addr string) {
	t.Helper()
	return peer.StartCommand(t, binary, system.NodeArg)
}

// loadgenProcess is a running loadgen. Each one runs a binary at its own path,
// so that the test can find the processes that it starts.
type loadgenProcess struct {
	t      *testing.T
	path   string
	dir    string
	cmd    *exec.Cmd
	stdout bytes.Buffer
	stderr bytes.Buffer
	phases chan string // the lines that loadgen prints on stderr
	ended  chan error
}

// start runs loadgen in an empty folder. When the test ends, it kills processes
// that still run, and fails the test if there were any.
func start(t *testing.T, args ...string) *loadgenProcess {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir()) // the program may find its own path that way
	if err != nil {
		t.Fatal(err)
	}
	p := &loadgenProcess{t: t, dir: dir, path: filepath.Join(dir, "loadgen"), phases: make(chan string, 1000), ended: make(chan error, 1)}
	// Link the binary instead of copying it. A copy could not be executed
	// if another test forked while the copy was open for writing.
	if err := os.Link(binary, p.path); err != nil {
		t.Fatal(err)
	}
	p.cmd = exec.Command(p.path, args...)
	p.cmd.Dir, p.cmd.Stdout = dir, &p.stdout
	stderr, err := p.cmd.StderrPipe()
	if err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(p.phases)
		for lines := bufio.NewScanner(io.TeeReader(stderr, &p.stderr)); lines.Scan(); {
			p.phases <- lines.Text()
		}
	}()
	t.Cleanup(func() {
		for _, pid := range p.family() {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	})
	return p
}

// family returns the pids of all processes that run this binary.
func (p *loadgenProcess) family() []int { return slices.Sorted(maps.Keys(hosttest.Running(p.path))) }

// nodes returns the pids of the reference servers that loadgen started.
func (p *loadgenProcess) nodes() (pids []int) {
	for pid, args := range hosttest.Running(p.path) {
		if len(args) > 0 && args[0] == system.NodeArg {
			pids = append(pids, pid)
		}
	}
	slices.Sort(pids)
	return pids
}

// reach waits until loadgen prints the given line on stderr.
func (p *loadgenProcess) reach(line string) {
	p.t.Helper()
	timeout := time.After(testkit.Timeout)
	for {
		select {
		case got, ok := <-p.phases:
			if !ok {
				p.t.Fatalf("loadgen exited before printing %q:\n%s", line, p.stderr.String())
			}
			if got == line {
				return
			}
		case <-timeout:
			p.t.Fatalf("loadgen did not print %q within %s", line, testkit.Timeout)
		}
	}
}

// runTimeout ends a loadgen that hangs. One command may start several clusters, and wait
// for a node that never comes back, so it gets more than a single step does.
const runTimeout = 3 * testkit.Timeout

// wait waits until loadgen ends, checks that no process is left, and returns
// the exit code.
func (p *loadgenProcess) wait() (exit int) {
	p.t.Helper()
	go func() {
		for range p.phases {
		}
		p.ended <- p.cmd.Wait()
	}()
	select {
	case <-p.ended:
	case <-time.After(runTimeout):
		p.t.Fatalf("still running after %s:\n%s", runTimeout, p.stderr.String())
	}
	testkit.Eventually(p.t, func() error {
		if left := p.family(); len(left) > 0 {
			return fmt.Errorf("processes %v were left running", left)
		}
		return nil
	})
	return p.cmd.ProcessState.ExitCode()
}

// expectExit waits until loadgen ends, and ends the test unless it has this exit code.
func (p *loadgenProcess) expectExit(want int) {
	p.t.Helper()
	if code := p.wait(); code != want {
		p.t.Fatalf("exit %d, want %d:\n%s", code, want, &p.stderr)
	}
}

// record returns the record that a run printed as JSON.
func (p *loadgenProcess) record() *results.Record {
	p.t.Helper()
	record, err := results.Unmarshal(p.stdout.Bytes())
	if err != nil {
		p.t.Fatalf("stdout is not a run record: %v\n%s\n%s", err, p.stdout.String(), p.stderr.String())
	}
	return record
}

// brief holds flags that make a run short.
var brief = []string{"--rate", "2000", "--warmup", "100ms", "--keys", "5000", "--files=false", "--format", "json", "--out", "run"}

func briefly(args ...string) []string {
	return counted(2000, slices.Concat([]string{"run"}, brief, args))
}

// counted makes a run end by a number of requests, unless the test has chosen its end. A
// stall then delays requests, but neither fails them nor changes their number.
func counted(requests int, args []string) []string {
	if slices.Contains(args, "--duration") || slices.Contains(args, "--requests") {
		return args
	}
	return append(args, "--requests", strconv.Itoa(requests), "--timeout", testkit.Timeout.String())
}

func TestRunWithMigration(t *testing.T) {
	t.Parallel()
	p := start(t, "run", "--duration", "2s", "--warmup", "200ms", "--keys", "5000", "--migrate", "20", "--format", "json", "--out", "run")
	if code := p.wait(); code != exitOK {
		t.Fatalf("exit %d:\n%s", code, p.stderr.String())
	}
	r := p.record()
	if r.Totals.Requests == 0 || r.Totals.Errors != 0 || r.Probe == nil || r.Probe.OpsPerSec <= 0 || r.Partial != "" {
		t.Errorf("totals %+v, probe %+v, partial %q", r.Totals, r.Probe, r.Partial)
	}
	if len(r.Migrations) != 1 || r.Migrations[0].Slots != 20 || r.Migrations[0].PauseMillis == nil {
		t.Fatalf("migrations = %+v; want one of 20 slots, with its pause measured", r.Migrations)
	}
	if i := r.Integrity; i == nil || i.Keys == 0 || i.Lost+i.Doubled+i.Unknown != 0 {
		t.Errorf("integrity = %+v; want keys checked and none lost, doubled or unknown", i)
	}
	if a := r.Skew.Accounts; a == nil || !a.Explained || a.ServerOps == 0 {
		t.Errorf("the client's and servers' operation counts are missing or disagree: %+v", a)
	}
	var keys int64
	for _, node := range r.Nodes {
		keys += node.Keys
	}
	if len(r.Nodes) != 3 || keys != 5000 || r.Nodes[0].CPUSeconds == nil {
		t.Errorf("nodes = %+v; want 3, with CPU times and 5000 keys in total", r.Nodes)
	}
	watched := runtime.GOOS == "linux" && r.Environment.NoWakers != results.NoWakersHighRate // a fast machine gets a high rate
	if u := r.Undisturbed; watched && (u == nil || u.Response.Count > r.Totals.Response.Count || len(r.Intervals) < 2 || r.Intervals[1].Noise == nil) {
		t.Errorf("undisturbed %+v, intervals %+v", u, r.Intervals)
	}
	stored, err := os.ReadFile(filepath.Join(p.dir, "run", results.RunFile))
	if err != nil || !bytes.Equal(stored, p.stdout.Bytes()) {
		t.Errorf("run.json is not what was printed (%v)", err)
	}
	for _, format := range []string{"table", "csv", "markdown", "json"} {
		var stdout, stderr bytes.Buffer
		if code := execute([]string{"report", filepath.Join(p.dir, "run"), "--format", format}, &stdout, &stderr); code != exitOK || stdout.Len() == 0 {
			t.Errorf("report as %s: exit %d, %d bytes, %s", format, code, stdout.Len(), stderr.String())
		}
	}
}

func TestGoRedisDriver(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	p := start(t, briefly("--driver", "go-redis", "--migrate", "20")...)
	if code := p.wait(); code != exitOK {
		t.Fatalf("exit %d:\n%s", code, p.stderr.String())
	}
	r := p.record()
	if r.Totals.Requests != 2000 || r.Totals.Errors != 0 || r.Integrity == nil || r.Integrity.Lost+r.Integrity.Doubled != 0 {
		t.Errorf("totals %+v, integrity %+v", r.Totals, r.Integrity)
	}
}

func TestCapacityOfARealServer(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	p := start(t, strings.Fields("capacity --nodes 1 --keys 100 -c 2 --slo p50<10s --searches 1 --curve 0 --trial 200ms --warmup 0s --hold 0 "+
		"--resolution 0.4 --format json --timeout "+testkit.Timeout.String())...)
	p.expectExit(exitOK)
	var found results.Capacity
	if err := json.Unmarshal(p.stdout.Bytes(), &found); err != nil || len(found.Trials) == 0 {
		t.Errorf("no trial was made: %v\n%s", err, &p.stdout)
	}
}

func TestSignals(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for _, test := range []struct {
		signal syscall.Signal
		at     string
	}{
		{syscall.SIGINT, "measuring"},
		{syscall.SIGTERM, "measuring"},
		{syscall.SIGHUP, "measuring"},
		{syscall.SIGINT, "system: reference"},
		{syscall.SIGKILL, "measuring"},
		{syscall.SIGKILL, "system: reference"},
	} {
		if signal.Ignored(test.signal) { // under nohup, loadgen would also ignore the signal
			continue
		}
		t.Run(fmt.Sprintf("%s when %s", test.signal, test.at), func(t *testing.T) {
			t.Parallel()
			p := start(t, briefly("--duration", "30s", "--nodes", "2")...)
			p.reach(test.at)
			if err := p.cmd.Process.Signal(test.signal); err != nil {
				t.Fatal(err)
			}
			code := p.wait()
			if test.signal == syscall.SIGKILL {
				return // wait has already checked that no process is left
			}
			if code != exitFailed {
				t.Errorf("exit %d, want %d:\n%s", code, exitFailed, p.stderr.String())
			}
			if !strings.Contains(p.stderr.String(), "interrupted") {
				t.Errorf("stderr does not mention the interruption:\n%s", p.stderr.String())
			}
			if test.at == "measuring" {
				// Requests that were due but unsent when the
				// signal came are never sent.
				r := p.record()
				if !strings.Contains(r.Partial, "interrupted") || r.Totals.Errors != r.Totals.ErrorKinds["unsent"] {
					t.Errorf("partial %q, %d errors %v", r.Partial, r.Totals.Errors, r.Totals.ErrorKinds)
				}
				if _, err := results.ReadRun(filepath.Join(p.dir, "run")); err != nil {
					t.Error(err)
				}
			}
		})
	}
}

// TestClosedOutputPipe closes the read end of a run's output pipe, as happens
// with "2>&1 | head -1". The run must continue to its end, and must leave
// nothing on the attached server.
func TestClosedOutputPipe(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	_, up := bringUp(t, "--nodes", "1")
	out := filepath.Join(t.TempDir(), "run")
	cmd := exec.Command(binary, briefly("--target", "redis://"+up.Addrs[0], "--migrate", "0", "--out", out)...)
	read, write, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	_ = read.Close()
	cmd.Stdout, cmd.Stderr = write, write
	err = cmd.Run()
	_ = write.Close()
	if code := cmd.ProcessState.ExitCode(); code != exitFailed {
		t.Errorf("exit %d, want %d: %v", code, exitFailed, err)
	}
	rec, err := results.ReadRun(out)
	if err != nil || rec.Partial != "" || rec.Totals.Requests == 0 {
		t.Errorf("record %+v, %v", rec, err)
	}
	if left := clientOf(t, up.Addrs[0]).DBSize(t.Context()).Val(); left != 0 {
		t.Errorf("%d keys are left", left)
	}
}

func TestNodeDiesMidRun(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for _, nodes := range []string{"3", "1"} {
		t.Run(nodes+" nodes", func(t *testing.T) {
			p := start(t, briefly("--duration", "30s", "--nodes", nodes)...)
			p.reach("measuring")
			running := p.nodes()
			if strconv.Itoa(len(running)) != nodes {
				t.Fatalf("nodes %v, want %s", running, nodes)
			}
			if err := syscall.Kill(running[0], syscall.SIGKILL); err != nil {
				t.Fatal(err)
			}
			if code := p.wait(); code != exitFailed {
				t.Errorf("exit %d, want %d", code, exitFailed)
			}
			if r := p.record(); !strings.Contains(r.Partial, "ended in mid-run") {
				t.Errorf("Partial = %q, want it to say that a node ended in mid-run", r.Partial)
			}
		})
	}
}

// upAddrs holds the output of the up command.
type upAddrs struct {
	Addrs []string `json:"addrs"`
	Nodes []upNode `json:"nodes"`
}

// bringUp starts a cluster with the up command. The cluster serves until the
// test ends.
func bringUp(t *testing.T, args ...string) (*loadgenProcess, upAddrs) {
	t.Helper()
	p := &loadgenProcess{t: t, path: binary, phases: make(chan string), ended: make(chan error, 1)}
	p.cmd = exec.Command(binary, append([]string{"up", "--format", "json"}, args...)...)
	p.cmd.Stderr = &p.stderr
	stdout, err := p.cmd.StdoutPipe()
	if err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = p.cmd.Process.Signal(syscall.SIGTERM)
		if err := p.cmd.Wait(); err != nil {
			t.Errorf("up: %v\n%s", err, p.stderr.String())
		}
	})
	var up upAddrs
	if err := json.NewDecoder(stdout).Decode(&up); err != nil {
		t.Fatalf("up printed no addresses: %v\n%s", err, p.stderr.String())
	}
	return p, up
}

func TestUp(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	_, up := bringUp(t, "--nodes", "2")
	if len(up.Addrs) != 2 || up.Nodes[0].Slots != "0-8191" || up.Nodes[1].Slots != "8192-16383" || len(up.Nodes[0].ID) != 40 {
		t.Errorf("up printed %+v; want 2 nodes with half of the slots each", up)
	}
	p := start(t, briefly("--target", "redis://"+up.Addrs[1], "--migrate", "5")...)
	if code := p.wait(); code != exitOK {
		t.Fatalf("exit %d:\n%s", code, p.stderr.String())
	}
	if r := p.record(); r.Totals.Requests == 0 || r.Totals.Errors != 0 || len(r.Migrations) != 1 || r.Integrity.Lost != 0 {
		t.Errorf("totals %+v, migrations %+v", r.Totals, r.Migrations)
	}
}
