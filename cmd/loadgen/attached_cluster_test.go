package main

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/redis/busport"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// foreignCluster is a running cluster to which the tested run attaches. It has
// three primaries that share the slots, and any further servers that a test
// case needs.
type foreignCluster struct {
	t       *testing.T
	binary  string
	mark    string // random string that makes the nodes' file names unique
	servers []*foreignServer
}

type foreignServer struct {
	port int
	tls  int // TLS port, or 0 if there is none
	id   string
	args []string
	dir  string
	cmd  *exec.Cmd
	end  <-chan struct{} // closed when the process ends
	*redis.Client
}

// clusterShape describes the servers of a cluster beyond its three primaries,
// and the options of all servers.
type clusterShape struct {
	replicas []int // for each replica, the index of its primary
	empty    int   // number of primaries without slots; they precede the replicas in the server list
	args     []string
	password string
	tls      bool // TLS between the nodes; each node also has a port without TLS
}

// startForeignCluster starts a cluster and fills it with keys.
func startForeignCluster(t *testing.T, s clusterShape) *foreignCluster {
	t.Helper()
	redisclient.Silence()
	c := &foreignCluster{t: t, binary: peer.Binary(t), mark: strconv.FormatUint(rand.Uint64(), 36)}
	if s.password != "" {
		s.args = append(s.args, "--requirepass", s.password, "--masterauth", s.password)
	}
	if s.tls {
		cert, key := testkit.Certificate(t)
		s.args = append(s.args, "--tls-cluster", "yes", "--tls-cert-file", cert, "--tls-key-file", key, "--tls-ca-cert-file", cert, "--tls-auth-clients", "no")
	}
	primaries := 3 + s.empty
	for range primaries + len(s.replicas) {
		c.launch(s)
	}
	var cluster peer.Cluster
	for _, server := range c.servers {
		conn := peer.Dial(t, server.Options().Addr)
		if s.password != "" {
			conn.Text("AUTH", s.password)
		}
		server.id = conn.Text("CLUSTER", "MYID")
		cluster = append(cluster, conn)
	}
	cluster.Form(peer.EvenSlots(3)...)
	for i, of := range s.replicas {
		cluster.Replicate(primaries+i, of)
	}
	for i := range 300 { // pre-existing user keys; some are in slots that the runs migrate
		key := fmt.Sprintf("theirs:%d", i)
		c.must(int(slot.Of([]byte(key)))*3/int(slot.DefaultCount), "SET", key, "value")
	}
	testkit.Until(c.t, "replicas have the keys", func() bool {
		for i, of := range s.replicas {
			if c.must(primaries+i, "DBSIZE") != c.must(of, "DBSIZE") {
				return false
			}
		}
		return true
	})
	return c
}

// firstSlotOf returns the first slot of a primary: 0, 5462 or 10923.
func firstSlotOf(primary int) int { return (primary*int(slot.DefaultCount) + 2) / 3 }

// launch starts one more server on a free port.
func (c *foreignCluster) launch(s clusterShape) {
	for try := range 5 {
		port := testkit.Port(c.t)
		server := &foreignServer{port: port, dir: c.t.TempDir(), args: append([]string{
			"--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--save", "", "--appendonly", "no", "--repl-diskless-sync-delay", "0",
			"--cluster-enabled", "yes", "--cluster-config-file", fmt.Sprintf("nodes-%s-%d.conf", c.mark, port),
			"--appenddirname", fmt.Sprintf("aof-%s-%d", c.mark, port),
			"--dbfilename", fmt.Sprintf("dump-%s-%d.rdb", c.mark, port),
		}, s.args...)}
		if s.tls {
			server.tls = testkit.Port(c.t)
			server.args = append(server.args, "--tls-port", strconv.Itoa(server.tls))
		}
		server.Client = redis.NewClient(&redis.Options{
			Addr: fmt.Sprintf("127.0.0.1:%d", port), Password: s.password, Protocol: 2, DisableIdentity: true, MaxRetries: -1,
			ReadTimeout: testkit.Timeout,
		})
		c.servers = append(c.servers, server)
		if c.start(len(c.servers) - 1) {
			c.t.Cleanup(func() { _ = server.Close(); c.kill(server) })
			return
		}
		c.servers = c.servers[:len(c.servers)-1]
		c.t.Logf("try %d: port %d was taken", try, port)
	}
	if s.tls {
		c.t.Skipf("%s did not start with a TLS certificate from a folder like %s", c.binary, c.t.TempDir())
	}
	c.t.Fatal("could not start a server in 5 attempts")
}

// start starts a server, or restarts it.
func (c *foreignCluster) start(i int) bool {
	c.t.Helper()
	server := c.servers[i]
	server.cmd = exec.Command(c.binary, server.args...)
	server.cmd.Dir = server.dir
	var complaints strings.Builder
	server.cmd.Stderr = &complaints
	server.end = testkit.StartChild(c.t, server.cmd)
	for deadline := time.Now().Add(testkit.Timeout); time.Now().Before(deadline); {
		if server.Ping(context.Background()).Err() == nil {
			return true
		}
		select {
		case <-server.end:
			waiver := busport.Waiver(server.args, complaints.String())
			server.args = append(server.args, waiver...)
			return waiver != nil && c.start(i)
		case <-time.After(10 * time.Millisecond):
		}
	}
	return false
}

func (c *foreignCluster) kill(server *foreignServer) {
	_ = server.cmd.Process.Kill()
	<-server.end
}

// do sends a command to a server and returns the reply.
func (c *foreignCluster) do(i int, words ...any) (string, error) {
	answer, err := c.servers[i].Do(context.Background(), words...).Result()
	return fmt.Sprint(answer), err
}

func (c *foreignCluster) must(i int, words ...any) string {
	c.t.Helper()
	answer, err := c.do(i, words...)
	if err != nil {
		c.t.Fatalf("server %d: %v: %v", i, words, err)
	}
	return answer
}

// view returns a server's view of the cluster.
func (c *foreignCluster) view(i int) clusternodes.View {
	text, err := c.do(i, "CLUSTER", "NODES")
	if err != nil {
		return clusternodes.View{}
	}
	view, err := clusternodes.ParseView(text, "127.0.0.1")
	if err != nil {
		c.t.Fatal(err)
	}
	return view
}

// state returns what a run must leave unchanged: the role, slots, open slots,
// keys and settings of each server.
func (c *foreignCluster) state() map[string]string {
	state := map[string]string{}
	for i, server := range c.servers {
		view := c.view(i)
		role := "away"
		for _, p := range view.Primaries {
			if p.ID == server.id {
				role = fmt.Sprintf("primary %v", p.Owned)
			}
		}
		for _, r := range view.Replicas {
			if r.ID == server.id {
				role = "replica of " + c.number(r.Of)
			}
		}
		for s, peer := range view.Open {
			role += fmt.Sprintf(" [%d with %s]", s, c.number(peer))
		}
		name := fmt.Sprintf("server %d ", i)
		state[name+"role"] = role
		state[name+"keys"], _ = c.do(i, "DBSIZE")
		settings, _ := server.ConfigGet(context.Background(), "*").Result()
		for setting, value := range settings {
			state[name+setting] = value
		}
	}
	return state
}

// number returns the index of the server with the given ID, as a string.
func (c *foreignCluster) number(id string) string {
	return strconv.Itoa(slices.IndexFunc(c.servers, func(s *foreignServer) bool { return s.id == id }))
}

// differences describes how two states differ.
func differences(before, after map[string]string) (list []string) {
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if before[name] != after[name] {
			list = append(list, fmt.Sprintf("%s: was %q, is %q", name, before[name], after[name]))
		}
	}
	return list
}
