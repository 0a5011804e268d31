package tap

import (
	"bytes"
	"net"
	"slices"

	"slotbench/internal/load/traffic"
)

// The client of the replication stream, on servers that do not show its address.
const (
	dragonflyStream = "REPLICATION:0"
	referenceStream = ""
)

// streamFilter finds the replication stream in a log. Its client has the address on which the
// primary listens. The zero value finds nothing.
type streamFilter struct {
	clients []string
	ports   []string // such as ":6379", of servers whose IP address we do not know
	within  bool     // the last request was part of the stream
}

// add adds the address of a server that is the primary, or may become it.
func (f *streamFilter) add(addr string) {
	if len(f.clients) == 0 {
		f.clients = []string{referenceStream}
	}
	if host, port, err := net.SplitHostPort(addr); err == nil && net.ParseIP(host) == nil {
		f.ports = append(f.ports, ":"+port)
	} else if err == nil {
		f.clients = append(f.clients, addr)
	}
}

// has reports whether the next line of the log is part of the stream.
func (f *streamFilter) has(line *traffic.MonitorLine) bool {
	if !line.Script() { // before Redis 7.0, the stream may run scripts
		f.within = slices.ContainsFunc(f.clients, func(addr string) bool { return string(line.Client) == addr }) ||
			slices.ContainsFunc(f.ports, func(port string) bool { return bytes.HasSuffix(line.Client, []byte(port)) })
	}
	return f.within
}
