// Package client holds the choices about the client that sends a load, which a run
// and its agents make alike: driver, threads, CPUs, and the options of libraries.
package client

import (
	"runtime"
	"slices"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/engine"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/host"
)

// Options describes the client that sends the load. A zero value means the
// default.
type Options struct {
	Driver  string
	Args    []string // options of a client library, as NAME=VALUE
	Threads int
	CPUs    string // for the threads, such as 0,2-3
	Spin    string
	RESP    int
	Timeout time.Duration
	// ConnectTimeout limits the wire driver's wait for a connection and its login.
	ConnectTimeout time.Duration

	// Beside is true if another system of the same comparison runs on this machine.
	// All systems then get the same number of threads.
	Beside bool
	// ServerCores is the most CPUs that --cores gives to a system. The load gets as many threads.
	ServerCores int

	fitted int // the default of Threads that Fit has chosen; 0: it was not called
}

// DefaultRESP is the protocol version that every server supports.
const DefaultRESP = 2

// SpinAuto is the value of --spin that lets threads spin only if enough CPUs
// are free.
const SpinAuto = "auto"

// Spins reports whether the load's threads spin while they wait for the next
// request to be due. A thread that spins takes a whole CPU. So by default
// threads spin only if enough CPUs are free. local is true if the servers are on
// this machine, and pinned if they have CPUs of their own.
func (o *Options) Spins(local, pinned bool, servers, clientCPUs int) bool {
	if o.Spin != SpinAuto && o.Spin != "" {
		return o.Spin == "on"
	}
	if clientCPUs > 0 && (!local || pinned) {
		return clientCPUs >= o.Workers()
	}
	needed := o.Workers() + 1
	if local {
		needed += servers
	}
	return host.Actual().CPUs() >= needed
}

// External reports whether the load is sent through a client library, which
// runs in processes of its own.
func (o *Options) External() bool {
	return o.Driver != "" && o.Driver != engine.DriverWire && o.Driver != engine.DriverGoRedis
}

// The load's workers block their threads. spareProcs is the number of extra
// threads that other goroutines need. The pause probe needs one of them.
const spareProcs = 2

// RaiseProcs raises GOMAXPROCS if necessary, so that the rest of the program
// still runs when every worker blocks a thread.
func RaiseProcs(workers int) {
	if want := workers + spareProcs; runtime.GOMAXPROCS(0) < want {
		runtime.GOMAXPROCS(want)
	}
}

// PinnedCPUs returns the CPUs on which the threads run, or nil for any.
func (o *Options) PinnedCPUs() ([]int, error) {
	cpus, err := system.ParseCPUs("--client-cpus", o.CPUs)
	if err != nil {
		return nil, err
	}
	if len(cpus) > 0 && runtime.GOOS != "linux" {
		return nil, app.Usagef("--client-cpus %s: only Linux can pin a thread to CPU %d; leave the flag out", o.CPUs, cpus[0])
	}
	allowed := host.Actual().Affinity()
	for _, c := range cpus {
		if allowed != nil && !slices.Contains(allowed, c) {
			return nil, app.Usagef("--client-cpus %s: CPU %d is not among those that this program may use: %v", o.CPUs, c, allowed)
		}
	}
	return cpus, nil
}
