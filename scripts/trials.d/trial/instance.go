package trial

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/host"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/targets/launch"
	"slotbench/targets/nodes"
)

// Instance is a single server on this machine. It runs until Close is called or
// this program ends, even if this program is killed.
type Instance struct {
	*launch.Process
	Node   slot.Node
	Addr   string
	Client *resp.Client  // a connection to the server; a restart breaks it
	Loaded time.Duration // from the server's start until it had loaded its data and answered
}

const (
	// Host is the address of all launched servers.
	Host      = "127.0.0.1"
	loadLimit = 5 * time.Minute // how long a server may take to load its data and answer
)

// Serve starts a server on a free port, and returns when it has loaded its
// data. Persistence is off unless args turn it on. cpus lists the CPUs that the
// server may run on; nil means any.
func Serve(ctx context.Context, command []string, cpus []int, args ...string) (*Instance, error) {
	s := &Instance{}
	spec := func(port int) launch.Spec {
		own := []string{"--port", strconv.Itoa(port), "--bind", Host, "--save", "", "--appendonly", "no"}
		return launch.Spec{Path: command[0], Args: slices.Concat(command[1:], own, args), CPUs: cpus}
	}
	p, port, err := launch.OnFreePort(ctx, Host, spec, func(ctx context.Context, p *launch.Process, port int) error {
		began := time.Now()
		ctx, cancel := context.WithTimeout(ctx, loadLimit)
		defer cancel()
		one := nodes.New(nodes.Options{}, []slot.Node{{Host: Host, Port: port}})
		defer one.Close()
		err := one.AwaitServing(ctx, 0, p.PID())
		s.Loaded = time.Since(began)
		return err
	})
	if err != nil {
		return nil, err
	}
	s.Process, s.Node = p, slot.Node{Host: Host, Port: port}
	s.Addr = s.Node.Addr()
	if s.Client, err = resp.Dial(s.Addr); err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return s, nil
}

// Close closes the connection and stops the server.
func (s *Instance) Close() {
	_ = s.Client.Close()
	_ = s.Process.Close() // a shutdown error does not matter to a trial
}

// Write sends encoded commands. Read their replies with Client.Next.
func (s *Instance) Write(frames []byte) error {
	if err := s.Client.SetDeadline(time.Now().Add(answerLimit)); err != nil {
		return err
	}
	_, err := s.Client.Write(frames)
	return err
}

// Usage returns the CPU time of the server's process in seconds, and its
// resident memory.
func (s *Instance) Usage() (cpuSeconds float64, residentBytes int64, err error) {
	cpu, resident := host.Local().ProcessCPU(s.PID()), host.Local().ResidentBytes(s.PID())
	if s.PID() == 0 || cpu < 0 || resident < 0 {
		return 0, 0, fmt.Errorf("process %d has ended", s.PID())
	}
	return cpu.Seconds(), resident, nil
}

// Tell sends a command on a new connection. It returns an error reply as an error.
func (s *Instance) Tell(args ...string) error {
	_, err := Ask(s.Addr, args...)
	return err
}

// Shows returns nil if INFO has a line.
func (s *Instance) Shows(line string) error {
	info, err := Ask(s.Addr, "INFO")
	if err == nil && !strings.Contains(info.Text, line) {
		return fmt.Errorf("INFO of %s does not show %s", s.Addr, line)
	}
	return err
}

// HasEnded reports whether the server's process has ended.
func (s *Instance) HasEnded() bool {
	select {
	case <-s.Ended():
		return true
	default:
		return false
	}
}
