package plane

import (
	"errors"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
)

// errAdmitted means that a node's admission has arrived after all.
var errAdmitted = errors.New("the node has the state of its new cluster")

// withdraw makes a node that was not admitted a cluster of its own again, with the slots
// that it had. It has stored nothing of the other cluster, and keeps its id, so it can
// still join if that cluster admits it later.
func (p *Plane) withdraw(addr string, owned []slot.Slot) error {
	self := *p.self.Load()
	all := len(owned) == int(p.config.Store.Count())
	err := p.begin(self, "", func(raft.Local) (raft.Disk, error) {
		if p.machine.State() != nil {
			return raft.Disk{}, errAdmitted
		}
		p.withdrawnFrom = addr
		return p.firstDisk(self, all), nil
	})
	switch {
	case errors.Is(err, errAdmitted):
		return nil
	case err != nil || all || len(owned) == 0:
		return err
	}
	return p.AddSlots(owned)
}

// resumeJoin asks to join again if a message shows that the cluster from which this node
// has withdrawn has admitted it after all. It must run as a step.
func (p *Plane) resumeJoin(m raft.Message) {
	addr := p.withdrawnFrom
	if addr == "" || m.Raft.GetTo() != raft.Number(p.id()) || m.Cluster == p.machine.Cluster() {
		return
	}
	p.withdrawnFrom = ""
	p.running.Go(func() {
		p.meeting.Lock()
		defer p.meeting.Unlock()
		if err := p.enter(p.ctx, addr); err != nil {
			p.config.Log.Warn("a cluster has admitted this node too late: send CLUSTER FORGET there", "addr", addr, "error", err)
		}
	})
}
