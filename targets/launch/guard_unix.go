//go:build unix

package launch

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
)

// Guard runs this process as a guard, which starts and stops one server. It
// returns the exit code.
func Guard() int { return runGuard(true) }

// GuardAtSamePriority is like Guard, but ignores Spec.Yield. It is for tests that run many
// launchers at once: beside them, a server that yields may not run for seconds.
func GuardAtSamePriority() int { return runGuard(false) }

func runGuard(mayYield bool) int {
	// Linux kills the server when the thread that started it ends. This
	// thread must therefore live as long as the guard. The guard also needs
	// a fixed thread because pinning to CPUs affects only one thread.
	runtime.LockOSThread()
	// The server must not inherit the pipes. Otherwise they would stay open
	// after the guard exits.
	syscall.CloseOnExec(ordersFD)
	syscall.CloseOnExec(reportsFD)
	syscall.CloseOnExec(inputFD)
	syscall.CloseOnExec(outputFD)
	dir, err := os.MkdirTemp("", "slotbench-server-*")
	if err != nil {
		fmt.Fprintln(os.Stderr, "guard:", err)
		return 1
	}
	defer os.RemoveAll(dir)
	g := &guard{dir: dir, mayYield: mayYield, reports: json.NewEncoder(os.NewFile(reportsFD, "reports")), ended: make(chan error)}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	g.serve(readOrders(os.NewFile(ordersFD, "orders")), signals)
	return 0
}

// readOrders returns a channel of the launcher's commands. The channel is
// closed when the launcher closes its end of the pipe. The goroutine ends with
// the process.
func readOrders(pipe *os.File) <-chan order {
	orders := make(chan order)
	go func() {
		defer close(orders)
		for decoder := json.NewDecoder(pipe); ; {
			var o order
			if decoder.Decode(&o) != nil {
				return
			}
			orders <- o
		}
	}()
	return orders
}

// guard is the state of a guard. server is nil while no server runs.
type guard struct {
	dir      string
	mayYield bool
	reports  *json.Encoder
	server   *exec.Cmd
	ended    chan error // receives the result of the running server when it ends
}

// serve executes the launcher's commands until the launcher closes the pipe or
// a signal arrives. When serve returns, the server has ended.
func (g *guard) serve(orders <-chan order, signals <-chan os.Signal) {
	for {
		select {
		case o, open := <-orders:
			if !open {
				g.kill()
				return
			}
			g.report(g.carryOut(o))
		case err := <-g.ended:
			g.clear()
			fmt.Print("\n" + endMark + "\n")
			g.report(report{Ended: true, Text: endText(err)})
		case <-signals:
			g.kill()
			return
		}
	}
}

// report sends a report to the launcher. It ignores errors: if the launcher has
// ended, the command channel is closed as well.
func (g *guard) report(r report) { _ = g.reports.Encode(r) }

// carryOut executes one command: it starts the server or sends it a signal.
func (g *guard) carryOut(o order) report {
	var err error
	switch {
	case o.Path != "" && g.server != nil:
		err = fmt.Errorf("the server runs already")
	case o.Path != "":
		err = g.start(o)
	case g.server == nil:
		err = os.ErrProcessDone
	default:
		err = g.server.Process.Signal(o.Signal)
	}
	if err != nil {
		return report{Error: err.Error()}
	}
	return report{PID: g.server.Process.Pid}
}

func (g *guard) start(o order) error {
	if len(o.CPUs) > 0 {
		// This pins only the current thread. The server inherits the affinity.
		if err := pinThread(o.CPUs); err != nil {
			return fmt.Errorf("pin to CPUs %v: %w", o.CPUs, err)
		}
	}
	if o.Yield && g.mayYield {
		// This also affects only the current thread. It fails if the
		// launcher's own priority is even lower.
		_ = syscall.Setpriority(syscall.PRIO_PROCESS, 0, yieldingNice)
	}
	dir, err := filepath.Abs(cmp.Or(o.Dir, g.dir))
	if err != nil {
		return err
	}
	for name, content := range o.Files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			return err
		}
	}
	for i, arg := range o.Args {
		o.Args[i] = strings.ReplaceAll(arg, OwnFolder, dir)
	}
	server := exec.Command(o.Path, o.Args...)
	server.Dir, server.Stdout, server.Stderr = dir, os.Stdout, os.Stderr
	if o.Piped {
		// Close the guard's copies of the pipes. Otherwise the launcher
		// could not detect the end of the server's output.
		input, output := os.NewFile(inputFD, "input"), os.NewFile(outputFD, "output")
		defer input.Close()
		defer output.Close()
		server.Stdin, server.Stdout = input, output
	}
	server.SysProcAttr = serverAttributes()
	if err := server.Start(); err != nil {
		return err
	}
	g.server = server
	go func() { g.ended <- server.Wait() }()
	return nil
}

// kill kills the server if it is running, and waits for it to exit.
func (g *guard) kill() {
	if g.server == nil {
		return
	}
	_ = g.server.Process.Kill()
	<-g.ended
	g.clear()
}

// clear removes the state of a server that has ended. It kills the server's
// process group, because the server may have forked processes, for example to
// write a snapshot.
func (g *guard) clear() {
	_ = syscall.Kill(-g.server.Process.Pid, syscall.SIGKILL)
	g.server = nil
}

func endText(err error) string {
	if err == nil {
		return "exit status 0"
	}
	return err.Error()
}
