//go:build unix

package launch

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"go/build"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/shirou/gopsutil/v3/process"

	"slotbench/internal/base/host/hosttest"
	"slotbench/internal/testkit"
	"slotbench/targets"
)

// TestMain also runs the test program as a guard, as a server, and as a program
// that launches a server.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 {
		switch os.Args[1] {
		case GuardArg:
			os.Exit(Guard())
		case "be-a-server":
			beServer(os.Args[2])
		case "be-a-launcher":
			beLauncher()
		}
	}
	os.Exit(m.Run())
}

// beServer prints the number of its CPUs and its folder. A polite server then
// ends after SIGTERM; others ignore the signal.
func beServer(kind string) {
	dir, _ := os.Getwd()
	terminated := make(chan os.Signal, 1)
	signal.Notify(terminated, syscall.SIGTERM)
	fmt.Printf("cpus=%d\ndir=%s\n", runtime.NumCPU(), dir)
	switch kind {
	case "port-taken":
		fmt.Println("bind: Address already in use")
		os.Exit(1)
	case "polite":
		<-terminated
		os.Exit(0)
	}
	for range terminated {
	}
}

// beLauncher launches a server, prints the process ids and the folder, and then
// waits forever.
func beLauncher() {
	p, err := Start(context.Background(), server("stubborn"))
	if err != nil {
		panic(err)
	}
	fmt.Println(p.PID(), p.guard.Process.Pid, lineOf(p, "dir="))
	select {}
}

func server(kind string) Spec {
	self, err := os.Executable()
	if err != nil {
		panic(err)
	}
	return Spec{Path: self, Args: []string{"be-a-server", kind}, Grace: 10 * time.Millisecond}
}

// lineOf waits for a line with the given prefix and returns the rest of it.
func lineOf(p *Process, prefix string) string {
	late := time.After(testkit.Timeout)
	for {
		for line := range strings.Lines(p.output.String()) {
			if rest, ok := strings.CutPrefix(line, prefix); ok && strings.HasSuffix(line, "\n") {
				return strings.TrimSpace(rest)
			}
		}
		select {
		case <-p.Ended():
			panic("the server ended before it printed " + prefix + ": " + p.Explain())
		case <-late:
			panic("timed out waiting for the server to print " + prefix)
		case <-time.After(time.Millisecond):
		}
	}
}

func startServer(t *testing.T, spec Spec) *Process {
	t.Helper()
	p, err := Start(context.Background(), spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Close() })
	return p
}

func TestCloseEndsServerAndRemovesFolder(t *testing.T) {
	for _, kind := range []string{"polite", "stubborn"} {
		t.Run(kind, func(t *testing.T) {
			spec := server(kind)
			if kind == "polite" {
				spec.Grace = testkit.Timeout
			}
			p := startServer(t, spec)
			dir := lineOf(p, "dir=")
			if _, err := os.Stat(dir); err != nil {
				t.Fatal(err)
			}
			if err := p.Close(); err != nil {
				t.Fatal(err)
			}
			if want := "exit status 0"; kind == "polite" && !strings.Contains(p.Explain(), want) {
				t.Errorf("want %q in the explanation, got: %s", want, p.Explain())
			}
			if !hosttest.Ended(p.PID()) {
				t.Error("the server is still running after Close")
			}
			if _, err := os.Stat(dir); !os.IsNotExist(err) {
				t.Errorf("the folder is still there: %v", err)
			}
		})
	}
}

func TestBinaryWithRelativePath(t *testing.T) {
	spec := server("polite")
	t.Chdir(filepath.Dir(spec.Path))
	spec.Path = "./" + filepath.Base(spec.Path)
	lineOf(startServer(t, spec), "dir=")
}

// TestNothingOutlivesTheLauncher kills the launcher, once while the server is
// running and once while it is stopped by SIGSTOP. No process or folder may
// remain.
func TestNothingOutlivesTheLauncher(t *testing.T) {
	for _, stopped := range []bool{false, true} {
		self, _ := os.Executable()
		launcher := exec.Command(self, "be-a-launcher")
		out, err := launcher.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		launcher.Stderr = os.Stderr
		if err := launcher.Start(); err != nil {
			t.Fatal(err)
		}
		line, err := bufio.NewReader(out).ReadString('\n')
		var pid, guard int
		var dir string
		if _, scanErr := fmt.Sscan(line, &pid, &guard, &dir); err != nil || scanErr != nil {
			t.Fatal(line, err, scanErr)
		}
		if stopped {
			if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
				t.Fatal(err)
			}
		}
		if hosttest.Ended(pid) || hosttest.Ended(guard) {
			t.Fatal("the server or its guard exited before the launcher was killed")
		}
		if err := launcher.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		_ = launcher.Wait()
		testkit.Until(t, "server ended", func() bool { return hosttest.Ended(pid) })
		testkit.Until(t, "guard ended", func() bool { return hosttest.Ended(guard) })
		if _, err := os.Stat(dir); !os.IsNotExist(err) {
			t.Errorf("the folder is still there: %v", err)
		}
	}
}

func TestServerDiesWithItsGuard(t *testing.T) {
	testkit.Linux(t, "it kills the server with its guard")
	p := startServer(t, server("stubborn"))
	dir := lineOf(p, "dir=")
	defer os.RemoveAll(dir)
	if err := p.guard.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	<-p.Ended()
	testkit.Until(t, "server ended", func() bool { return hosttest.Ended(p.PID()) })
	if err := p.Signal(context.Background(), syscall.SIGCONT); err == nil {
		t.Error("Signal succeeded after the guard was killed, want an error")
	}
}

func TestSignalsAndRestart(t *testing.T) {
	ctx := context.Background()
	p := startServer(t, server("stubborn"))
	group := &Processes{}
	group.Add("here", p)
	first, dir := p.PID(), lineOf(p, "dir=")
	if err := p.Restart(ctx); err == nil {
		t.Error("Restart of a running server succeeded, want an error")
	}
	if err := group.Signal(ctx, "here", targets.Pause); err != nil {
		t.Fatal(err)
	}
	testkit.Until(t, "stopped", func() bool { return hosttest.Stopped(first) })
	if err := group.Signal(ctx, "here", targets.Resume); err != nil {
		t.Fatal(err)
	}
	testkit.Until(t, "continued", func() bool { return !hosttest.Stopped(first) })
	if err := group.Signal(ctx, "here", targets.Kill); err != nil {
		t.Fatal(err)
	}
	if !hosttest.Ended(first) {
		t.Error("the server is still running after Kill")
	}
	if err := group.Signal(ctx, "here", targets.Pause); err == nil {
		t.Error("Pause of a killed server succeeded, want an error")
	}
	if err := p.Restart(ctx); err != nil {
		t.Fatal(err)
	}
	if p.PID() == first || hosttest.Ended(p.PID()) {
		t.Errorf("pid after Restart is %d, was %d; want a new, running process", p.PID(), first)
	}
	testkit.Until(t, "started in the same folder", func() bool {
		return strings.Count(p.output.String(), "dir="+dir+"\n") == 2
	})
	if err := group.Signal(ctx, "here", "dance"); err == nil {
		t.Error("Signal accepted an unknown signal, want an error")
	}
	if err := group.Signal(ctx, "elsewhere", targets.Kill); !errors.Is(err, targets.ErrUnsupported) {
		t.Errorf("Signal to a node that was not launched: got %v, want ErrUnsupported", err)
	}
}

func TestPinning(t *testing.T) {
	testkit.Linux(t, "it can pin processes")
	spec := server("stubborn")
	spec.CPUs = []int{0}
	p := startServer(t, spec)
	if cpus := lineOf(p, "cpus="); cpus != "1" {
		t.Errorf("the server sees %s CPUs, want 1", cpus)
	}
	spec.CPUs = []int{1 << 20}
	if _, err := Start(context.Background(), spec); err == nil || !strings.Contains(err.Error(), "pin to CPUs") {
		t.Errorf("Start on a nonexistent CPU: got %v, want a pinning error", err)
	}
}

// TestYield checks that only a server with Yield has a lower priority than its
// launcher.
func TestYield(t *testing.T) {
	own := priority(t, os.Getpid())
	spec := server("stubborn")
	if got := priority(t, startServer(t, spec).PID()); got != own {
		t.Errorf("nice value %d, want this program's, %d", got, own)
	}
	spec.Yield = true
	if got, want := priority(t, startServer(t, spec).PID()), max(own, yieldingNice); got != want {
		t.Errorf("nice value %d, want %d", got, want)
	}
}

func priority(t *testing.T, pid int) int {
	t.Helper()
	p, err := process.NewProcess(int32(pid))
	if err != nil {
		t.Fatal(err)
	}
	nice, err := p.Nice()
	if err != nil {
		t.Fatal(err)
	}
	if build.Default.GOOS == "linux" { // there, also under scripts/portable, the system call returns 20 minus the nice value
		nice = 20 - nice
	}
	return int(nice)
}

func TestFailedStartExplainsItself(t *testing.T) {
	ctx := context.Background()
	if _, err := Start(ctx, Spec{Path: "no-such-server-anywhere"}); err == nil {
		t.Error("Start of a nonexistent binary succeeded, want an error")
	}
	tries := 0
	ports := map[int]bool{}
	_, _, err := OnFreePort(ctx, "127.0.0.1", func(port int) Spec {
		tries++
		ports[port] = true
		return server("port-taken")
	}, func(ctx context.Context, p *Process, port int) error {
		<-ctx.Done() // simulate a server that never becomes ready
		return ctx.Err()
	})
	if err == nil || !strings.Contains(err.Error(), "exit status 1") || !strings.Contains(err.Error(), "Address already in use") {
		t.Errorf("got error %v, want one with the server's exit status and output", err)
	}
	if tries != portTries || len(ports) < 2 {
		t.Errorf("%d tries on %d ports, want %d tries", tries, len(ports), portTries)
	}
}

func TestTail(t *testing.T) {
	var out tail
	for i := range maxTailLines + 5 {
		fmt.Fprintf(&out, "line %d\r\n", i)
	}
	fmt.Fprint(&out, strings.Repeat("x", 10*maxTailBytes))
	lines := strings.Split(out.String(), "\n")
	if len(lines) != maxTailLines+1 || lines[0] != "line 5" || len(lines[maxTailLines]) != maxTailBytes {
		t.Errorf("wrong tail: got %d lines, the first is %q, the last has %d bytes", len(lines), lines[0], len(lines[len(lines)-1]))
	}
}

func TestGuardCannotBeFound(t *testing.T) {
	spec := server("polite")
	spec.guard = filepath.Join(t.TempDir(), "none")
	if _, err := Start(context.Background(), spec); err == nil {
		t.Error("Start succeeded although the guard's binary is missing, want an error")
	}
}

func TestTailReportsTheEndMark(t *testing.T) {
	for output, want := range map[string]string{"": "", "bye\n": "bye\n", "bye": "bye\n"} {
		lines := tail{marked: make(chan struct{}, 1)}
		for _, b := range []byte(output + "\n" + endMark + "\n") {
			if len(lines.marked) != 0 {
				t.Fatalf("%q: the mark was reported before its line was complete", output)
			}
			_, _ = lines.Write([]byte{b})
		}
		if got := lines.String(); got != want || len(lines.marked) != 1 {
			t.Errorf("%q: kept %q and reported %d marks, want %q and 1", output, got, len(lines.marked), want)
		}
	}
}
