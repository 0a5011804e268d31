package node

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"flag"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"slotbench/internal/base/host"
	"slotbench/internal/testkit"
)

// TestMain runs a node instead of the tests if NODE_TEST_CHILD is set. So the
// tests can start nodes in their own processes, as loadgen does.
func TestMain(m *testing.M) {
	if os.Getenv("NODE_TEST_CHILD") != "" {
		host.RestartWithOneMallocArena()
		ctx := context.Background()
		os.Exit(Main(ctx, os.Args[1:], os.Stdout, os.Stderr))
	}
	// The parallel tests mostly wait for timers of servers, so more of them can
	// run at once than there are processors. The command line overrides this.
	if err := flag.Set("test.parallel", "8"); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

var readyLine = regexp.MustCompile(`^ready addr=(127\.0\.0\.1:\d+) pid=(\d+)$`)

// startChild runs a node in its own process, and returns its address. The node
// exits when the test closes the returned pipe, whose other end is the node's
// file descriptor 3.
func startChild(t *testing.T, args ...string) (cmd *exec.Cmd, addr string, parent *os.File) {
	t.Helper()
	child, parent, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	own := []string{"--port", "0", "--exit-with-parent-fd", "3"}
	if len(args) > 0 && !strings.HasPrefix(args[0], "-") { // the first argument is a configuration file
		own, args = slices.Insert(own, 0, args[0]), args[1:]
	}
	cmd = exec.Command(os.Args[0], append(own, args...)...)
	cmd.Env = append(os.Environ(), "NODE_TEST_CHILD=1")
	cmd.Dir = t.TempDir()
	cmd.ExtraFiles = []*os.File{child}
	output, err := os.Create(filepath.Join(t.TempDir(), "stderr"))
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stderr = output
	t.Cleanup(func() {
		if text, _ := os.ReadFile(output.Name()); t.Failed() {
			t.Logf("stderr of the node started with %v:\n%s", args, text)
		}
		_ = output.Close()
	})
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	child.Close()
	t.Cleanup(func() {
		parent.Close()
		_ = cmd.Process.Kill() // fails if the process has already ended
	})
	line, err := bufio.NewReader(out).ReadString('\n')
	match := readyLine.FindStringSubmatch(strings.TrimSpace(line))
	if match == nil || match[2] != strconv.Itoa(cmd.Process.Pid) {
		t.Fatalf("the child printed %q (%v), want a ready line with pid %d", line, err, cmd.Process.Pid)
	}
	return cmd, match[1], parent
}

// awaitExit waits until a process has ended, and checks that its exit code is 0.
func awaitExit(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	done := make(chan error, 1)
	go func() { done <- cmd.Wait() }()
	select {
	case err := <-done:
		if err != nil {
			t.Errorf("the child exited with %v, want exit code 0", err)
		}
	case <-time.After(testkit.Timeout):
		t.Error("timed out waiting for the child to exit")
	}
}

func TestChildEndsWithItsParentsPipe(t *testing.T) {
	cmd, addr, parent := startChild(t)
	c := dial(t, addr)
	c.expect("SET k v", "+OK\r\n")
	parent.Close()
	awaitExit(t, cmd)
}

func TestProgramKeepsItsKeysByDefault(t *testing.T) {
	dir := t.TempDir()
	for _, want := range []string{":1\r\n", ":2\r\n"} {
		cmd, addr, _ := startChild(t, "--dir", dir)
		c := dial(t, addr)
		testkit.Eventually(t, func() error {
			if got := c.do("DBSIZE"); strings.HasPrefix(got, "-LOADING") {
				return errors.New(got)
			}
			return nil
		})
		c.expect("INCR starts", want)
		c.do("SHUTDOWN")
		awaitExit(t, cmd)
	}
}

// The first save replaces the default save points, and later ones add to it.
func TestSavePointsOfTheCommandLine(t *testing.T) {
	for want, args := range map[string][]string{
		"3600 1 300 100 60 10000": nil,
		"":                        {"--save", ""},
		"60 1 10 5":               {"--save", "60", "1", "--save", "10 5"},
	} {
		_, addr, _ := startChild(t, args...)
		dial(t, addr).expect("CONFIG GET save", "*2\r\n"+bulk("save")+bulk(want))
	}
}

func TestIncludeOverridesEarlierOptions(t *testing.T) {
	path := filepath.Join(t.TempDir(), "more.conf")
	if err := os.WriteFile(path, []byte("hz 30\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	o, err := parse([]string{"--hz", "20", "--include", path}, nil)
	if err != nil || o.config.Hz != 30 || o.config.File.Path != "" {
		t.Errorf("got hz %d, the file %q, %v; want 30, and no file to rewrite", o.config.Hz, o.config.File.Path, err)
	}
}

// Protected mode turns clients of other machines away, but not their nodes.
func TestProgramListensOnLoopbackByDefault(t *testing.T) {
	_, addr, _ := startChild(t)
	dial(t, addr).expect("CONFIG GET bind", "*2\r\n"+bulk("bind")+bulk("127.0.0.1 -::1"))
}

func TestShutdownCommand(t *testing.T) {
	cmd, addr, _ := startChild(t, "--save", "", "--appendonly", "no", "--requirepass", "p", "--cluster-enabled", "yes")
	c := dial(t, addr)
	c.expect("AUTH p", "+OK\r\n")
	if got := c.do("SHUTDOWN NOSAVE"); got != "" {
		t.Errorf("SHUTDOWN returned %q, want the connection closed without a reply", got)
	}
	awaitExit(t, cmd)
}

func TestCommandLine(t *testing.T) {
	for _, test := range []struct {
		args string
		want string // part of the error message
	}{
		{"--nosuch 1", "unknown option --nosuch"},
		{"--cluster-slots 1000", "slot count 1000: must be a power of two"},
		{"--cluster-slots many", `--cluster-slots "many"`},
		{"--maxmemory much", "argument must be a memory value"},
		{"--port", "--port wants a value"},
		{"--port x", "couldn't be parsed into an integer"},
		{"--port 70000", "port: argument must be between 0 and 65535"},
		{"--port 1 --maxclients 0 --hz 0", "hz: argument must be"},
		{"/nonexistent/redis.conf", "no such file"},
		{"port 7000", "options begin with --"},
		{"--save 60", "Invalid save parameters"},
		{"--appendonly maybe", "must be 'yes' or 'no'"},
		{"--databases 16", "there is only database 0"},
		{"--cluster-enabled maybe", "must be 'yes' or 'no'"},
		{"--bind not-an-address", "is not an IP address"},
		{"--exit-with-parent-fd x", "want the number of a descriptor"},
		{"--client-output-buffer-limit normal 1 2", "want CLASS HARD SOFT SECONDS"},
		{"--dir /nonexistent", "no such directory"},
		{"--loglevel loud", "loglevel: argument must be one of"},
		{"--proto-max-bulk-len 1x", "must be a memory value"},
	} {
		var stdout, stderr bytes.Buffer
		code := Main(context.Background(), strings.Fields(test.args), &stdout, &stderr)
		if code != exitUsage || !strings.Contains(stderr.String(), test.want) || stdout.Len() > 0 {
			t.Errorf("%s: code %d, stderr %q, want %q", test.args, code, stderr.String(), test.want)
		}
	}
	for option, wants := range map[string][]string{
		"--help":     append([]string{"--help-all"}, oftenUsed...),
		"--help-all": {"--cluster-enabled", "--tcp-keepalive", parentOption},
	} {
		var stdout bytes.Buffer
		code := Main(context.Background(), []string{option}, &stdout, io.Discard)
		for _, want := range wants {
			if code != exitOK || !strings.Contains(stdout.String(), want) {
				t.Errorf("%s: got exit code %d; want 0, and %s in the output %q", option, code, want, stdout.String())
			}
		}
	}
}

func TestPortInUse(t *testing.T) {
	addr := startNode(t, nil)
	var stderr bytes.Buffer
	_, port, _ := strings.Cut(addr, ":")
	code := Main(context.Background(), []string{"--bind", "127.0.0.1", "--port", port}, io.Discard, &stderr)
	if code != exitFailed || !strings.Contains(stderr.String(), "listen on 127.0.0.1 port "+port) {
		t.Errorf("with the port in use: got exit code %d and stderr %q, want 1 and a listen error", code, stderr.String())
	}
}

func TestMainEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	out, in := io.Pipe()
	code := make(chan int, 1)
	go func() {
		code <- Main(ctx, []string{"--port", "0", "--bind", "127.0.0.1", "-::1", "--cluster-enabled", "yes", "--save", ""}, in, io.Discard)
	}()
	line, err := bufio.NewReader(out).ReadString('\n')
	match := readyLine.FindStringSubmatch(strings.TrimSpace(line))
	if match == nil {
		t.Fatalf("Main printed %q (%v), want a ready line", line, err)
	}
	dial(t, match[1]).expect("PING", "+PONG\r\n")
	cancel()
	select {
	case c := <-code:
		if c != exitOK {
			t.Errorf("exit code %d, want 0", c)
		}
	case <-time.After(testkit.Timeout):
		t.Error("Main did not return after its context was cancelled")
	}
}

func TestKilledNodeLeavesItsPortFree(t *testing.T) {
	cmd, addr, _ := startChild(t)
	dial(t, addr).expect("PING", "+PONG\r\n")
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait() // returns an error, since the process was killed
	_, port, _ := strings.Cut(addr, ":")
	_, again, _ := startChild(t, "--port", port)
	if again != addr {
		t.Errorf("the second node is at %s, want %s", again, addr)
	}
}
