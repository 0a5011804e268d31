package keyset

import (
	"fmt"
	"io"
	"maps"
	"math"
	"net"
	"slices"
	"sync"
	"time"

	"slotbench/internal/text/human"
)

const mergeEvery = 20 * time.Millisecond

var errMergeFull = fmt.Errorf("%s of lines were waiting for the analysis, or for a slower node; analyze record takes more", human.Bytes(maxMonitorBytes))

// mergedLog joins the MONITOR logs of several nodes. It holds lines back until every log has
// reached their time. Otherwise a log that lags and is cut, mostly that of the busiest node,
// would seem to have the fewest requests. Its times are milliseconds since each log began.
type mergedLog struct {
	mu    sync.Mutex
	nodes []mergedNode
	held  map[int64][]byte // lines, by their time
	bytes int              // of these, and of those that are being written
}

type mergedNode struct {
	covered    func() time.Duration // nil before its log begins
	reached    int64                // -1 until then, so no line is written unless all logs begin
	ended, cut bool
}

// advance updates and returns the time that the node's log has reached.
func (n *mergedNode) advance() int64 {
	if n.covered != nil && !n.ended {
		n.reached = max(n.reached, n.covered().Milliseconds())
	}
	return n.reached
}

func newMergedLog(nodes int) *mergedLog {
	return &mergedLog{nodes: slices.Repeat([]mergedNode{{reached: -1}}, nodes), held: map[int64][]byte{}}
}

func (m *mergedLog) begin(node int, covered func() time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.nodes[node].covered = covered
}

// add never waits for the analysis, since the server would have to hold the lines meanwhile.
func (m *mergedLog) add(node int, line []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.bytes+len(line) > maxMonitorBytes {
		return errMergeFull
	}
	at := m.nodes[node].advance()
	m.held[at] = append(m.held[at], line...)
	m.bytes += len(line)
	return nil
}

// end must be called for every node.
func (m *mergedLog) end(node int, cut bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.nodes[node].advance()
	m.nodes[node].ended = true
	m.nodes[node].cut = cut
}

// writeTo writes the lines until all logs have ended.
func (m *mergedLog) writeTo(w io.Writer) (err error) {
	ticks := time.NewTicker(mergeEvery)
	defer ticks.Stop()
	var ready net.Buffers
	var written int64
	for more := true; more && err == nil; {
		<-ticks.C
		ready, more = m.take(int(written))
		written, err = ready.WriteTo(w)
	}
	return err
}

// take removes the lines whose time all logs have reached. written is the size of its last result.
func (m *mergedLog) take(written int) (ready [][]byte, more bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.bytes -= written
	common := int64(math.MaxInt64)
	for i := range m.nodes {
		if n := &m.nodes[i]; !n.ended || n.cut {
			common = min(common, n.advance())
			more = more || !n.ended
		}
	}
	for _, at := range slices.Sorted(maps.Keys(m.held)) {
		if at <= common {
			ready = append(ready, m.held[at])
			delete(m.held, at)
		}
	}
	return ready, more
}
