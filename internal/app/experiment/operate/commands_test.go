//go:build unix

package operate

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"slotbench/internal/app/run/system"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/ports"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/server/node"
	"slotbench/targets/products"
)

// TestMain lets the typed commands start this program under the name server.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "server" {
		os.Exit(node.Main(context.Background(), os.Args[1:], os.Stdout, os.Stderr))
	}
	os.Exit(m.Run())
}

// outcome is the cluster that a task's title promises, from three primaries.
type outcome struct {
	slots    []int // of each primary, in ascending order; each may be off by two
	replicas func(each int) int
	replaced int // how many of the first three primaries are no primaries any more, if replicas take over
}

var outcomes = map[string]outcome{
	"add":       {[]int{4096, 4096, 4096, 4096}, func(each int) int { return 3 * each }, 0},
	"remove":    {[]int{8192, 8192}, func(each int) int { return 2 * each }, 0},
	"move":      {[]int{5361, 5461, 5562}, func(each int) int { return 3 * each }, 0},
	"configure": {[]int{5461, 5461, 5462}, func(each int) int { return 3 * each }, 0},
	"restart":   {[]int{5461, 5461, 5462}, func(each int) int { return 3 * each }, 3},
	"lose":      {[]int{5461, 5461, 5462}, func(each int) int { return 3 * each }, 1},
	"replace":   {[]int{5461, 5461, 5462}, func(each int) int { return 3 * each }, 1},
}

const (
	typedKeys  = 100
	typedLimit = 8 * time.Minute // ends a script that waits in vain
)

// TestTypedCommands types the printed commands into a shell, in their order: those
// that create a cluster, and those of one task. With OPERATE_REPLICAS=N, it tries
// every task on every system, with N replicas.
func TestTypedCommands(t *testing.T) {
	testkit.Long(t)
	peer.CLI(t)
	if help, _ := exec.Command("curl", "--help", "all").Output(); !bytes.Contains(help, []byte("--json")) {
		t.Skip("no curl with --json")
	}
	asked := os.Getenv("OPERATE_REPLICAS")
	replicas, err := strconv.Atoi(cmp.Or(asked, "1"))
	if err != nil {
		t.Fatal(err)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	waiver, err := exec.Command("../../../../scripts/trials.d/trial/bus-waiver", peer.Binary(t)).Output()
	if err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	for name, program := range map[string]string{
		"server": self, "redis-cli": peer.CLI(t), "redis-server": peer.Binary(t), "valkey-server": peer.Valkey.Binary(t),
	} {
		if err := os.Symlink(program, filepath.Join(bin, name)); err != nil {
			t.Fatal(err)
		}
	}
	for _, test := range []struct {
		plane
		atomic bool
		tasks  []string // without OPERATE_REPLICAS
	}{
		{plane{products.Reference, system.ControlGossip}, true, TaskNames()},
		{plane{products.Reference, system.ControlRaft}, true, TaskNames()},
		{plane{products.Reference, system.ControlPushed}, false, TaskNames()},
		{plane{products.Redis, system.ControlGossip}, false, []string{"move"}},
		{plane{products.Valkey, system.ControlGossip}, true, []string{"move"}},
	} {
		for _, task := range tasks {
			if task.needsHeir && !test.takesOver(replicas) || asked == "" && !slices.Contains(test.tasks, task.name) {
				continue
			}
			t.Run(fmt.Sprint(test.target, "-", test.control, "-", task.name), func(t *testing.T) {
				t.Parallel()
				e := &Experiment{Nodes: 3, Replicas: replicas, Timeout: DefaultTimeout, atomic: map[plane]bool{test.plane: test.atomic}}
				e.waived = map[plane]bool{test.plane: test.target == products.Redis && len(waiver) > 0}
				ports := freePorts(t, e.Nodes*(1+replicas)+1)
				created := e.newScript(test.plane, func(i int) int { return ports[i] })
				done := e.newScript(test.plane, func(i int) int { return ports[i] })
				typeCreate(created)
				task.commands(done)
				fill := fmt.Sprintf("for k in $(seq %d); do echo SET $k v; done | redis-cli -c -p %d >/dev/null", typedKeys, ports[0])
				for _, port := range ports[:e.Nodes] {
					fill += fmt.Sprintf("; printf 'SET {%s} v\\nWAIT %d 0\\n' | redis-cli -p %d", tagOf(created, ports, port), replicas, port)
				}
				typeLines(t, bin, slices.Concat(created.lines, []string{fill}, done.lines))
				checkOutcome(t, task, done)
			})
		}
	}
}

// tagOf returns a key in the slots of the primary on a port.
func tagOf(w *script, ports []int, port int) string {
	for i := 0; ; i++ {
		if tag := strconv.Itoa(i); ports[w.slots.Owner(slot.Of([]byte(tag)))] == port {
			return tag
		}
	}
}

func freePorts(t *testing.T, n int) []int {
	reserved := make([]int, n)
	for i := range reserved {
		reserved[i] = testkit.Port(t)
	}
	return reserved
}

func isFree(port int) bool { return ports.Check(host, port) == nil }

// typeLines runs lines in one shell, which stops at the first that fails. The
// servers that they start end with the test, even if it is killed.
func typeLines(t *testing.T, bin string, lines []string) {
	watched, alive, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer watched.Close()
	dir := t.TempDir()
	output, err := os.Create(filepath.Join(dir, "output"))
	if err != nil {
		t.Fatal(err)
	}
	defer output.Close()
	ctx, cancel := context.WithTimeout(t.Context(), typedLimit)
	defer cancel()
	shell := exec.CommandContext(ctx, "sh", "-evc", "(read -r _ <&3 || kill -9 0) &\n"+strings.Join(lines, "\n"))
	shell.Dir = dir
	shell.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "no_proxy="+host)
	shell.Stdout = output
	shell.Stderr = output
	shell.ExtraFiles = []*os.File{watched}
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := shell.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = syscall.Kill(-shell.Process.Pid, syscall.SIGKILL)
		_ = alive.Close()
	})
	if err := shell.Wait(); err != nil {
		text, _ := os.ReadFile(output.Name())
		t.Fatalf("%v, after:\n%s", err, text[max(0, len(text)-3000):])
	}
}

// checkOutcome asks the servers that still run about the cluster.
func checkOutcome(t *testing.T, task task, w *script) {
	want := outcomes[task.name]
	if !w.takesOver() {
		want.replaced = 0
	}
	var counts []int
	replicas, keys, stayed := 0, 0, 0
	for i, port := range w.ports {
		if i == w.joiner() && !slices.Contains(w.members, i) || task.name == "remove" && isFree(port) || task.name == "replace" && i == lostNode {
			continue
		}
		c := peer.Dial(t, w.addr(i))
		view, err := clusternodes.ParseView(c.Text("CLUSTER", "NODES"), host)
		if err != nil {
			t.Fatal(err)
		}
		if task.name == "configure" && !bytes.Contains(c.Do("CONFIG", "GET", "slowlog-max-len"), []byte("256")) {
			t.Errorf("port %d lacks the setting", port)
		}
		primary, is := view.Primary(view.Myself)
		if !is {
			replicas++
			continue
		}
		if listed := len(view.Statuses); listed != len(want.slots)+want.replicas(w.replicas) {
			t.Errorf("port %d lists %d servers:\n%s", port, listed, c.Text("CLUSTER", "NODES"))
		}
		if i < w.primaries {
			stayed++
		}
		counts = append(counts, lists.SumOf(primary.Owned, slot.Range.Len))
		for k := range typedKeys {
			if string(c.Do("GET", strconv.Itoa(k+1))) == "$1\r\nv\r\n" {
				keys++
			}
		}
	}
	slices.Sort(counts)
	near := func(a, b int) bool { return max(a-b, b-a) <= 2 }
	if !slices.EqualFunc(counts, want.slots, near) || lists.Sum(counts) != int(slot.DefaultCount) || replicas != want.replicas(w.replicas) {
		t.Errorf("primaries with %v slots, and %d replicas; want %v, and %d", counts, replicas, want.slots, want.replicas(w.replicas))
	}
	if want := min(w.primaries, len(want.slots)) - want.replaced; stayed != want {
		t.Errorf("%d of the first primaries are primaries, want %d", stayed, want)
	}
	if comesBackEmpty := task.name == "lose" && !w.takesOver(); (keys == typedKeys) == comesBackEmpty {
		t.Errorf("%d of %d keys can be read", keys, typedKeys)
	}
}
