package replication

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"slotbench/internal/redis/resp"
)

// maxIdentityBytes limits a reply with which a primary says who it is.
const maxIdentityBytes = 64 << 10

// checkIdentity returns an error unless the server at the primary's address is
// the node that this replica shall copy. Another one may have the address by now,
// such as the same machine with an empty disk, and a full sync from it would
// delete the only copy of the keys. It does nothing outside a cluster.
func (l *link) checkIdentity() error {
	if l.primaryID == "" {
		return nil
	}
	id, allowed, err := l.ask("CLUSTER", "MYID")
	if err != nil || !allowed {
		return err
	}
	if id != l.primaryID {
		return fmt.Errorf("node %s has the address of the primary %s, so this replica keeps its keys", id, l.primaryID)
	}
	if l.settings.ClusterID == "" {
		return nil
	}
	info, _, err := l.ask("CLUSTER", "INFO")
	_, rest, named := strings.Cut(info, "\ncluster_id:")
	if cluster, _, _ := strings.Cut(rest, "\r"); named && cluster != l.settings.ClusterID {
		return fmt.Errorf("the primary is in cluster %s now, so this replica of cluster %s keeps its keys", cluster, l.settings.ClusterID)
	}
	return err
}

// ask sends a command whose reply is a string. allowed is false if an ACL denies
// it: Redis recommends a user for replicas that may only replicate.
func (l *link) ask(words ...string) (reply string, allowed bool, err error) {
	name := strings.Join(words, " ")
	if err := l.send(resp.AppendCommand(nil, words...)); err != nil {
		return "", false, err
	}
	line, err := resp.ReadSyncLine(l.reader)
	if err != nil {
		return "", false, fmt.Errorf("no answer to %s: %w", name, err)
	}
	if strings.HasPrefix(line, "-NOPERM") {
		return "", false, nil
	}
	digits, isString := strings.CutPrefix(line, "$")
	length, err := strconv.Atoi(digits)
	if !isString || err != nil || length < 0 || length > maxIdentityBytes {
		return "", false, fmt.Errorf("the primary answers %s with %q", name, line)
	}
	text := make([]byte, length+len("\r\n"))
	if _, err := io.ReadFull(l.reader, text); err != nil {
		return "", false, fmt.Errorf("no answer to %s: %w", name, err)
	}
	return string(text[:length]), true, nil
}
