package replication

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"
)

// TestCheckIdentity gives a replica the replies of several servers that may be at
// its primary's address.
func TestCheckIdentity(t *testing.T) {
	bulk := func(s string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(s), s) }
	for _, test := range []struct{ replies, want string }{
		{bulk("p") + bulk("cluster_state:ok\r\ncluster_id:c\r\n"), ""},
		{bulk("p") + bulk("cluster_state:ok\r\n"), ""}, // an older version
		{"-NOPERM no\r\n", ""},
		{bulk("stranger"), "node stranger has the address"},
		{bulk("p") + bulk("cluster_state:ok\r\ncluster_id:d\r\n"), "is in cluster d"},
		{"-ERR This instance has cluster support disabled\r\n", "cluster support disabled"},
		{"$-1\r\n", "answers CLUSTER MYID"},
		{"$40\r\ncut", "no answer"},
	} {
		conn, primary := net.Pipe()
		go func() { _, _ = io.Copy(io.Discard, primary) }()
		l := link{conn: conn, reader: bufio.NewReader(strings.NewReader(test.replies)), primaryID: "p",
			settings: ReplicaSettings{ClusterID: "c", Timeout: time.Minute}}
		err := l.checkIdentity()
		conn.Close()
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("after %q: %v, want %q", test.replies, err, test.want)
		}
	}
}
