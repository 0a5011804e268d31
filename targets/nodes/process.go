package nodes

import (
	"context"
	"fmt"
	"math"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"slotbench/internal/base/host"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
)

// uptimeTolerance is the largest accepted difference between the age of a
// process and the uptime that a server reports. Both are in whole seconds.
const uptimeTolerance = 4 * time.Second

// processFinder finds the processes of servers on this machine. The process_id in INFO is
// not enough: in a container it is the container's own, often 1, and behind a forwarded
// port it is that of another machine.
type processFinder struct {
	searched sync.Map // the result of search, by a server's address and identity
	followed sync.Map // the result of replicas, by a server's identity and its replicas

	mu        sync.Mutex
	contained map[int][]int
	listed    time.Time // when contained was read
}

// find returns the process id of the node that sent info, or 0 if it is not on this
// machine, or cannot be told from others.
func (f *processFinder) find(ctx context.Context, n node, info serverinfo.Info) int {
	if n.pid != 0 {
		return ifRunning(n.pid)
	}
	reported := info.Int("process_id")
	if reported <= 0 || reported > math.MaxInt32 {
		return 0
	}
	if n.onLoopback() && isServer(int(reported), info, time.Now()) {
		return int(reported)
	}
	key := [...]string{n.Addr(), info["run_id"], info["process_id"]}
	if pid, ok := f.searched.Load(key); ok && ifRunning(pid.(int)) == pid {
		return pid.(int)
	}
	pid, err := f.search(ctx, n, info, int(reported))
	if err == nil {
		f.searched.Store(key, pid)
	}
	return pid
}

// search returns the id of the one process that can be a node, or 0. The proof is that it
// holds our connection. If the node does not describe that, name and age must do.
func (f *processFinder) search(ctx context.Context, n node, info serverinfo.Info, reported int) (int, error) {
	var named, sameAge []int // a container's script may have run long before it became the server
	for _, pid := range append(f.inContainers(reported, info), reported) {
		switch {
		case isServer(pid, info, time.Now()):
			sameAge = append(sameAge, pid)
			named = append(named, pid)
		case info["executable"] != "" && hasName(pid, info):
			named = append(named, pid)
		}
	}
	if named == nil {
		return 0, nil
	}
	reply, err := n.do(ctx, "CLIENT", "INFO")
	if err != nil && !IsErrorReply(err) {
		return 0, err
	}
	var found []int
	if port, peerPort := clientPorts(fmt.Sprint(reply)); port > 0 && peerPort > 0 {
		found = slices.DeleteFunc(named, func(pid int) bool { return !host.Local().MayServe(pid, port, peerPort) })
	} else if n.onLoopback() {
		found = sameAge
	}
	if len(found) > 1 { // Redis and Valkey put their address into the title
		isAddr := func(word string) bool { return strings.HasSuffix(word, ":"+info["tcp_port"]) }
		found = slices.DeleteFunc(found, func(pid int) bool { return !slices.ContainsFunc(host.Local().Title(pid), isAddr) })
	}
	if len(found) != 1 {
		return 0, nil
	}
	return found[0], nil
}

// replicas returns the processes on this machine that hold the other end of a node's
// replication links. It does not connect to them: the user has not named them.
func (f *processFinder) replicas(ctx context.Context, n node, info serverinfo.Info) (pids []int) {
	listed := info.Replicas()
	if n.pid != 0 || len(listed) == 0 { // launched replicas share the limits of their primary
		return nil
	}
	key := fmt.Sprintln(n.Addr(), info["run_id"], info["sync_full"], info["sync_partial_ok"], listed)
	if found, ok := f.followed.Load(key); ok {
		return found.([]int)
	}
	links, err := n.do(ctx, "CLIENT", "LIST", "TYPE", "slave")
	if err != nil && !IsErrorReply(err) {
		return nil
	}
	system := host.Local()
	for _, pid := range system.PIDs() {
		if !slices.ContainsFunc(listed, func(r slot.Node) bool { return system.NamesPort(pid, strconv.Itoa(r.Port)) }) {
			continue
		}
		for link := range strings.Lines(fmt.Sprint(links)) {
			if port, replicaPort := clientPorts(link); port > 0 && system.MayServe(pid, replicaPort, port) {
				pids = append(pids, pid)
				break // during a full sync, Redis 8 has two links to a replica
			}
		}
	}
	f.followed.Store(key, pids)
	return pids
}

// inContainers returns the processes that have an id in their containers. It lists all
// processes again only for a server that may have started since the last time.
func (f *processFinder) inContainers(id int, info serverinfo.Info) []int {
	f.mu.Lock()
	defer f.mu.Unlock()
	if time.Since(f.listed).Seconds() >= float64(info.Int("uptime_in_seconds")-1) {
		f.listed = time.Now()
		f.contained = host.Local().Contained()
	}
	return slices.Clone(f.contained[id])
}

// clientPorts returns the ports of server and client in a reply to CLIENT INFO, or 0.
func clientPorts(reply string) (port, peerPort int) {
	for word := range strings.FieldsSeq(reply) {
		number, _ := strconv.ParseUint(word[strings.LastIndex(word, ":")+1:], 10, 16)
		if strings.HasPrefix(word, "laddr=") {
			port = int(number)
		} else if strings.HasPrefix(word, "addr=") {
			peerPort = int(number)
		}
	}
	return port, peerPort
}

func (n node) onLoopback() bool {
	return n.Host == "localhost" || slot.IsSocket(n.Host) || net.ParseIP(n.Host).IsLoopback()
}

// ifRunning returns the id of a process, or 0 if it has ended.
func ifRunning(pid int) int {
	if pid == 0 || host.Ended(pid) {
		return 0
	}
	return pid
}

// hasName reports whether a process runs the program that info names, if it names one.
func hasName(pid int, info serverinfo.Info) bool {
	name, _, ok := host.Local().Program(pid)
	return ok && (info["executable"] == "" || filepath.Base(info["executable"]) == name)
}

// isServer reports whether a process has the name and the age of the server that sent info.
func isServer(pid int, info serverinfo.Info, now time.Time) bool {
	_, began, ok := host.Local().Program(pid)
	uptime := time.Duration(info.Int("uptime_in_seconds")) * time.Second
	return ok && uptime >= 0 && (now.Sub(began)-uptime).Abs() <= uptimeTolerance && hasName(pid, info)
}
