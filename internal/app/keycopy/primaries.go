package keycopy

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/known"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/serverinfo"
	"slotbench/targets/nodes"
)

// primary is what a node that owns slots says about itself.
type primary struct {
	Origin
	index     int // in the topology
	info      serverinfo.Info
	isPrimary known.Value[bool]
	offset    known.Value[int64] // of its replication stream
	replicas  known.Value[[]standby]
}

// standby is a replica, as its primary reports it.
type standby struct {
	addr   string // "" if it has no port: then it is a tool, such as a copy that follows the node
	online bool   // it has loaded its first snapshot
	offset int64  // how much of the replication stream it has acknowledged
}

// readPrimaries reads the owners of the slots again, and asks each about itself.
func (r *route) readPrimaries(ctx context.Context) ([]primary, error) {
	if err := r.refresh(ctx); err != nil {
		return nil, err
	}
	t := r.now.Load()
	all, err := nodes.AskServing(t, func(i int) (primary, error) { return readPrimary(ctx, r.all, i) })
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.side, err)
	}
	var serving []primary
	for i, node := range t.Serving() {
		p := all[i]
		p.Node = node.Addr()
		p.Slots = setOf(t.Owned(i)...)
		if r.access.Cluster {
			p.ID = node.ID
		}
		serving = append(serving, p)
	}
	r.rooms.update(serving)
	return serving, nil
}

// readPrimary reads sections of a node's INFO. It asks in other ways for what the
// reply lacks.
func readPrimary(ctx context.Context, n *nodes.Nodes, i int, sections ...string) (primary, error) {
	info, err := n.Info(ctx, i, sections...)
	if err != nil {
		return primary{}, err
	}
	p := primaryOf(info, time.Now())
	p.index = i
	_, noRole := p.isPrimary.Get()
	_, noOffset := p.offset.Get()
	_, noReplicas := p.replicas.Get()
	if noRole != nil || noOffset != nil || noReplicas != nil {
		reply, err := n.Do(ctx, i, "ROLE")
		if err != nil && !nodes.IsErrorReply(err) {
			return p, err
		}
		p.addRole(reply)
	}
	// WAIT cannot fill the gap: its 0 may also mean that every replica lags.
	if service := n.Service(); service.HidesReplicas {
		p.replicas = known.Not[[]standby](fmt.Errorf("%s hides them", service))
	}
	if is, err := p.isPrimary.Get(); err == nil {
		p.demoted = !is
	}
	if offset, err := p.offset.Get(); err == nil {
		p.Offset = offset
	}
	return p, nil
}

// primaryOf returns what an INFO says, which was read at the given time.
func primaryOf(info serverinfo.Info, now time.Time) primary {
	p := primary{info: info, offset: info.Number("master_repl_offset")}
	p.Run = info["run_id"]
	p.History = info["master_replid"]
	if former := info["master_replid2"]; strings.Trim(former, "0") != "" {
		p.former = former
		p.formerEnd = info.Int("second_repl_offset")
	}
	if uptime, err := info.Number("uptime_in_seconds").Get(); err == nil {
		p.Started = now.Unix() - uptime
		p.PID = max(0, info.Int("process_id"))
	}
	p.isPrimary = info.IsPrimary()
	if info.Traits().LagInEntries {
		p.offset = known.Is[int64](0) // it reports only how far each replica is behind
	}
	p.replicas = known.Of(standbysOf(info))
	return p
}

// standbysOf returns the replicas in an INFO:
//
//	slave0:ip=127.0.0.1,port=6380,state=online,offset=14,lag=1
func standbysOf(info serverinfo.Info) (all []standby, err error) {
	connected, err := info.Number("connected_slaves").Get()
	if err != nil {
		return nil, err
	}
	for i := range connected {
		name := fmt.Sprintf("slave%d", i)
		_, err := info.Text(name).Get()
		if err != nil {
			return nil, err
		}
		fields := info.Subfields(name)
		s := standby{addr: standbyAddr(fields["ip"], fields["port"])}
		s.online = fields["state"] == "online" || fields["state"] == "stable_sync" || fields["state"] == ""
		if info.Traits().LagInEntries {
			s.offset, err = fields.Number("lag").Get()
			s.offset = -s.offset
		} else if _, err = info.Number("master_repl_offset").Get(); err == nil {
			s.offset, err = fields.Number("offset").Get()
		}
		if err != nil && s.online {
			return nil, err
		}
		all = append(all, s)
	}
	return all, nil
}

func standbyAddr(host, port string) string {
	if port == "" || port == "0" {
		return ""
	}
	return net.JoinHostPort(host, port)
}

// addRole adds what a reply to ROLE says. It ignores any other reply.
//
//	master, OFFSET, [[HOST, PORT, OFFSET], …]
func (p *primary) addRole(reply any) {
	role, _ := reply.([]any)
	if len(role) == 0 {
		return
	}
	p.isPrimary = known.Is(serverinfo.IsPrimaryRole(role[0]))
	if len(role) != 3 {
		return
	}
	offset, hasOffset := role[1].(int64)
	replicas, hasReplicas := role[2].([]any)
	if !hasOffset || !hasReplicas {
		return
	}
	p.offset = known.Is(offset)
	p.replicas = known.Of(standbysOfRole(replicas))
}

var errRole = errors.New("its reply to ROLE is not understood")

func standbysOfRole(replicas []any) (all []standby, err error) {
	for _, replica := range replicas {
		fields, _ := replica.([]any)
		if len(fields) != 3 {
			return nil, errRole
		}
		offset, err := strconv.ParseInt(fmt.Sprint(fields[2]), 10, 64)
		if err != nil {
			return nil, errRole
		}
		all = append(all, standby{addr: standbyAddr(fmt.Sprint(fields[0]), fmt.Sprint(fields[1])), online: true, offset: offset})
	}
	return all, nil
}

// servers returns the addresses of the replicas that could take over. It returns
// none if they are unknown.
func (p *primary) servers() (addrs []string) {
	replicas, _ := p.replicas.Get()
	for _, s := range replicas {
		if s.addr != "" {
			addrs = append(addrs, s.addr)
		}
	}
	return addrs
}

func originsOf(primaries []primary) []Origin {
	return lists.Map(primaries, func(p primary) Origin { return p.Origin })
}
