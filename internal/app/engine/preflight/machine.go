package preflight

import (
	"fmt"

	"slotbench/internal/app"
	"slotbench/internal/app/engine/machine"
	"slotbench/internal/base/host"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/targets/receive"
)

// The limits for checking that this machine can carry out the run.
const (
	spareFiles       = 128 // number of open files that are not connections
	memoryShareLimit = 0.5 // largest share of the available memory that the data may take
)

// CheckMachine returns an error if this machine lacks the files or ports that the run
// needs. Its checks say whether servers share the machine, which has cpus CPUs.
func (r *Run) CheckMachine(cpus int) (notices notice.List, err error) {
	if err := r.checkSockets(); err != nil {
		return nil, err
	}
	if !r.Target.SharesHost() {
		return nil, nil
	}
	notices.Add(sharedCPUs.New(machine.SharedNote(cpus)))
	free := host.FreeBytes()
	data := r.Workload.DataBytes()
	if free >= 0 && !r.Target.Attached() && float64(data) > memoryShareLimit*float64(free) {
		notices.Addf(machineMemoryLow, "the data set is about %s, and %s of memory are available", human.Bytes(data), human.Bytes(free))
	}
	return notices, nil
}

// checkSockets returns an error if the run needs more connections than this
// process may open.
func (r *Run) checkSockets() error {
	nodes := len(r.Target.Topology.Nodes) + r.Replicas
	connections := uint64(r.Connections) * uint64(nodes)
	receiving := uint64(r.receiverLinks())
	text := ""
	if r.Listens {
		text = fmt.Sprintf(", and %d of the workload's receivers,", receiving)
	}
	if limit := host.OpenFilesLimit(); limit > 0 && connections+receiving+spareFiles > limit {
		return app.Usagef("%d connections to each of %d nodes%s need %d open files, but only %d are allowed: "+
			"raise the limit (ulimit -n) or lower --connections",
			r.Connections, nodes, text, connections+receiving+spareFiles, limit)
	}
	if ports := host.Local().LocalPorts(); ports > 0 && r.Connections > ports {
		return app.Usagef("%d connections to a node need as many local ports, "+
			"but only %d are available (net.ipv4.ip_local_port_range)",
			r.Connections, ports)
	}
	return nil
}

// receiverLinks returns the number of connections that the workload's receivers open.
func (r *Run) receiverLinks() int {
	if !r.Listens {
		return 0
	}
	return receive.Links(r.Target.Topology, r.Target.IsCluster(), r.Workload.Receptions())
}
