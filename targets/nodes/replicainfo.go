package nodes

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/slot"
)

// maxReplicas is the largest number of replicas that are read from a server's
// INFO.
const maxReplicas = 1000

// replicaLines returns the fields of each replica in a server's INFO:
//
//	slave0:ip=127.0.0.1,port=6380,state=online,offset=14,lag=1
func (f Info) replicaLines() (lines []Info) {
	for i := range maxReplicas {
		text, known := f[fmt.Sprintf("slave%d", i)]
		if !known {
			break
		}
		lines = append(lines, subfields(text))
	}
	return lines
}

// subfields parses a value of INFO that has the form "name=value,name=value".
func subfields(text string) Info {
	fields := Info{}
	for field := range strings.SplitSeq(text, ",") {
		name, value, _ := strings.Cut(field, "=")
		fields[name] = value
	}
	return fields
}

// replicaLags returns the number of bytes by which each online replica is
// behind in the replication stream.
func (f Info) replicaLags() (lags []int64) {
	for _, fields := range f.replicaLines() {
		offset, err := strconv.ParseInt(fields["offset"], 10, 64)
		if err == nil && fields["state"] == "online" {
			lags = append(lags, f.Int("master_repl_offset")-offset)
		}
	}
	return lags
}

// ReplicaWithin reports whether some replica is online and at most behindBytes
// behind its primary in the replication stream.
func (f Info) ReplicaWithin(behindBytes int64) bool {
	return slices.ContainsFunc(f.replicaLags(), func(lag int64) bool { return lag <= behindBytes })
}

// Behind returns how far the replicas are behind in the replication stream: the
// number of bytes for the slowest of them. It returns 0 if there are no
// replicas.
func (f Info) Behind() int64 {
	return slices.Max(append(f.replicaLags(), 0))
}

// Replicas returns the addresses of a server's replicas from its INFO. It
// leaves out replicas without an address.
func (f Info) Replicas() []slot.Node {
	var found []slot.Node
	for _, fields := range f.replicaLines() {
		port, err := strconv.ParseUint(fields["port"], 10, 16)
		if err == nil && port > 0 && fields["ip"] != "" {
			found = append(found, slot.Node{Host: fields["ip"], Port: int(port)})
		}
	}
	return found
}
