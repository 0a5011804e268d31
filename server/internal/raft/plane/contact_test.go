package plane

import (
	"errors"
	"io"
	"net"
	"strings"
	"testing"

	"slotbench/server/internal/topology"
)

func TestALoadingNodeIsAskedAgain(t *testing.T) {
	for reply, wantRefusal := range map[string]bool{"LOADING Redis is loading the dataset in memory": false, "NOAUTH Authentication required.": true} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			if conn, err := listener.Accept(); err == nil {
				_, _ = io.WriteString(conn, "-"+reply+"\r\n")
				_, _ = io.Copy(io.Discard, conn) // until the asker hangs up
				conn.Close()
			}
		}()
		_, err = Asker{Password: func() string { return "" }}.Find(t.Context(), listener.Addr().String())
		listener.Close()
		if _, refused := errors.AsType[topology.Refusal](err); err == nil || !strings.Contains(err.Error(), reply) || refused != wantRefusal {
			t.Errorf("%s: got %v, a refusal: %t", reply, err, refused)
		}
	}
}
