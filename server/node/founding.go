package node

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"slotbench/server/internal/raft/plane"
)

// logFormat is the default name of a node's log. It contains the port.
const logFormat = "raft-%d.db"

// refuseSecondCluster returns an error if a new log at path would begin a cluster
// beside the log of a stopped member. The node is then probably that member at
// another port: it would load the member's keys, and take writes for all slots.
func refuseSecondCluster(path string) error {
	if _, err := os.Stat(path); err == nil {
		return nil
	}
	dir := filepath.Dir(path)
	files, _ := os.ReadDir(dir) // opening the log reports what is wrong with the folder
	for _, file := range files {
		name, port := file.Name(), 0
		if _, err := fmt.Sscanf(name, logFormat, &port); err != nil || name != fmt.Sprintf(logFormat, port) {
			continue
		}
		if other := filepath.Join(dir, name); plane.IsAbandoned(other) {
			return fmt.Errorf("%s is the log of a cluster's member at port %d, and this node would begin a second cluster. "+
				"If it is that member, start it with --cluster-config-file %s; otherwise, give it another --dir", other, port, name)
		}
	}
	return nil
}

// isOwnAddress reports whether addr certainly leads to a server that listens on
// port at the addresses in bind. A host name may lead to other nodes later, so
// it does not count.
func isOwnAddress(addr string, bind []string, port int) bool {
	host, portText, _ := net.SplitHostPort(addr)
	ip := net.ParseIP(host)
	if ip == nil || portText != strconv.Itoa(port) {
		return false
	}
	return slices.ContainsFunc(bind, func(b string) bool {
		b = strings.TrimPrefix(b, "-")
		return ip.Equal(net.ParseIP(b)) || (b == "*" || b == "0.0.0.0") && ip.IsLoopback() && ip.To4() != nil
	})
}
