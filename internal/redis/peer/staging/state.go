package staging

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/serverinfo"
)

// State holds what a command must leave as it was. The names are "key NAME", "slots N", "open N",
// "role N", "functions N" and "setting N NAME", for node N.
type State map[string]string

// State reads the state of all nodes.
func (c *Cluster) State() State {
	c.t.Helper()
	s := State{}
	for i, node := range c.Nodes {
		info := serverinfo.Parse(node.Text("INFO", "replication"))
		s[fmt.Sprint("role ", i)] = info["role"] + " " + info["master_port"]
		if info["role"] == "master" { // a replica may be behind
			s.AddKeys(node)
			s[fmt.Sprint("functions ", i)] = string(node.Do("FUNCTION", "LIST"))
		}
		for pair := range slices.Chunk(node.Value("CONFIG", "GET", "*").Elems, 2) {
			s[fmt.Sprint("setting ", i, " ", pair[0].Text)] = pair[1].Text
		}
		if c.isCluster {
			s[fmt.Sprint("slots ", i)], s[fmt.Sprint("open ", i)] = Slots(node)
		}
	}
	return s
}

// Slots returns the slots that a node owns and those that are open on it, as in CLUSTER NODES.
func Slots(node *peer.Conn) (owned, open string) {
	_, own, _ := strings.Cut(node.Text("CLUSTER", "NODES"), "myself")
	own, _, _ = strings.Cut(own, "\n")
	_, own, _ = strings.Cut(own, "connected")
	owned, open, _ = strings.Cut(own, "[")
	return strings.TrimSpace(owned), open
}

// AddKeys adds the digest of each key of a server, which covers its value and whether it expires.
// The application checks the values of its own keys.
func (s State) AddKeys(server *peer.Conn) {
	keys := server.Keys()
	digests := server.Value(append([]string{"DEBUG", "DIGEST-VALUE"}, keys...)...).Elems
	for i, key := range keys {
		digest := digests[i].Text
		if strings.HasPrefix(key, AppPrefix) {
			digest = "exists"
		}
		s["key "+key] += digest // so a key on two primaries differs
	}
}

// Changes returns a line for each difference from a later state. It begins with the name.
func (s State) Changes(later State) (lines []string) {
	for name, was := range s {
		if later[name] != was {
			lines = append(lines, fmt.Sprintf("%s was %.80q, and is %.80q", name, was, later[name]))
		}
	}
	for name := range later {
		if _, existed := s[name]; !existed {
			lines = append(lines, name+" is new")
		}
	}
	slices.Sort(lines)
	return lines
}

// Calls returns how often some nodes have run a command, such as "get".
func Calls(nodes peer.Cluster, command string) (calls int64) {
	for _, node := range nodes {
		calls += max(0, serverinfo.Parse(node.Text("INFO", "commandstats")).Subfields("cmdstat_"+command).Int("calls"))
	}
	return calls
}

// Denied returns the commands, keys and channels that the servers have refused to User.
func (c *Cluster) Denied() (objects []string) {
	for _, node := range c.Nodes {
		for _, entry := range node.Value("ACL", "LOG", "100").Elems {
			object, _ := entry.Field("object")
			objects = append(objects, object.Text)
		}
	}
	slices.Sort(objects)
	return slices.Compact(objects)
}
