package agents

import (
	"errors"
	"fmt"
	"time"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/engine/distributed"
	"slotbench/internal/app/run/client"
	"slotbench/internal/base/buildinfo"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/nodeidentity"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/goredis"
	"slotbench/targets/wire"
	"slotbench/workloads"
)

// version returns what a coordinator and an agent compare when they meet. Builds that
// know no protocol version compare this text too, and so refuse.
func version() string {
	return fmt.Sprintf("%s (protocol %d)", buildinfo.Version(), distributed.Protocol)
}

// Order describes a run. The process that starts the run sends this
// description to each agent.
type Order struct {
	Spec    workloads.Spec
	Options workloads.Options

	Addrs              []string
	Cluster            bool
	Username, Password string
	DB                 int
	KeysOnly           bool
	TLS                *endpoint.Certificates
	NamePerNode        bool
	Members            []nodeidentity.Member // the nodes that connections must prove to have reached
	Maps               []string              // rules of --map
	Followed           string                // the --target URL, if Sentinels or its host name may lead to another primary
	AddressOnly        bool
	Reads              *targets.Reads
	Topology           Topology

	Driver         string
	Threads        int // 0 lets the agent choose, based on its CPUs
	ClientCPUs     string
	Spin           string
	Local          bool // the servers are on this machine
	Timeout        time.Duration
	ConnectTimeout time.Duration
	GoneAfter      time.Duration
	TimedGoneAfter time.Duration
	Protocol       int
	WaitReplicas   int
	WaitLimit      time.Duration
	GoRedis        goredis.Options
}

// Topology holds the owners of the slots before the run.
type Topology struct {
	Slots slot.Count
	Nodes []slot.Node
	Owned [][]slot.Range // indexed by node
}

// TopologyOf returns a topology in the form in which it travels.
func TopologyOf(t *slot.Topology) Topology {
	out := Topology{Slots: t.Count(), Nodes: t.Nodes}
	for i := range t.Nodes {
		out.Owned = append(out.Owned, t.Owned(i))
	}
	return out
}

func (t *Topology) topology() *slot.Topology {
	out := slot.NewTopology(t.Slots, t.Nodes)
	for i, ranges := range t.Owned {
		for _, r := range ranges {
			out.SetRange(r, i)
		}
	}
	return out
}

// access returns the options with which the agent connects to the target.
func (s *Order) access() (targets.Access, error) {
	access := targets.Access{Addrs: s.Addrs, Cluster: s.Cluster, Username: s.Username, Password: s.Password, DB: s.DB, Reads: s.Reads}
	access.KeysOnly = s.KeysOnly
	access.NamePerNode = s.NamePerNode
	access.Roster = nodeidentity.New(s.Members)
	var err error
	if access.Reach, err = endpoint.AddressRules(s.Maps).Reach(); err != nil {
		return access, err
	}
	if s.TLS != nil {
		access.TLS, err = s.TLS.Config()
	}
	return access, err
}

// open returns a driver that uses the threads and CPUs of this machine.
func (s *Order) open(access targets.Access, t *slot.Topology) (request.Driver, error) {
	if s.Driver == engine.DriverGoRedis {
		return client.OpenGoRedis(access, t, s.GoRedis)
	}
	own := client.Options{Threads: s.Threads, Spin: s.Spin, CPUs: s.ClientCPUs}
	cpus, err := own.PinnedCPUs()
	if err != nil {
		return nil, errors.Unwrap(err)
	}
	own.Fit(client.Remote(t.Nodes), 0, len(cpus))
	threads := own.Workers()
	client.RaiseProcs(threads)
	return wire.New(access, t, wire.Options{
		Threads: threads, CPUs: cpus, Timeout: s.Timeout, GoneAfter: s.GoneAfter, TimedGoneAfter: s.TimedGoneAfter, Protocol: s.Protocol,
		ConnectTimeout: s.ConnectTimeout, Spin: own.Spins(s.Local, false, len(t.Nodes), len(cpus)),
	})
}
