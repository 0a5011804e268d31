package ranges

import (
	"bytes"
	"cmp"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command"
)

// migration holds what a source and a target have in common.
type migration struct {
	moves *Moves
	order command.SlotOrder
	slots []slot.Slot

	// Counters: keys copied, bytes copied, and changes sent as commands.
	keys, bytes, commands atomic.Int64
	counted               atomic.Int64 // what advanced last saw of them

	// mu guards the fields below, and the state machine. A goroutine that holds
	// mu must not lock a slot.
	mu       sync.Mutex
	progress *progress // points into the state machine

	created, updated, acked, lastTick int64 // Unix seconds
	// These timestamps are in Unix microseconds. 0 means that the migration has
	// not reached that state.
	copyBegan, copyDone, caughtUp, pauseBegan, granted, tookOver, keysDeleted int64
}

// begin initialises a migration. p belongs to its state machine.
func (m *migration) begin(moves *Moves, o command.SlotOrder, p *progress) {
	m.moves, m.order, m.slots, m.progress = moves, o, slices.Collect(slot.In(o.Ranges)), p
	m.heard()
	m.created, m.updated = m.acked, m.acked
	p.advancedMillis = p.heardMillis
}

// heard records that a message from the other node has arrived.
func (m *migration) heard() {
	now := time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.acked, m.progress.heardMillis = now.Unix(), now.UnixMilli()
}

// advanced reports whether keys were copied since its last call. Valkey sends
// them as commands, so a target counts those too.
func (m *migration) advanced() bool {
	sum := m.bytes.Load()
	if m.state() == Receiving {
		sum += m.commands.Load()
	}
	return m.counted.Swap(sum) != sum
}

// state returns the state of the state machine.
func (m *migration) state() State {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.progress.state
}

// entered records when the state machine entered its current state. The caller
// must hold m.mu.
func (m *migration) entered(now time.Time) {
	m.updated = now.Unix()
	micros := now.UnixMicro()
	switch m.progress.state {
	case Copying, Receiving:
		m.copyBegan = micros
	case Following, WaitingForPause:
		m.copyDone = micros
	case WaitingToPause:
		m.copyDone = cmp.Or(m.copyDone, micros)
	case Paused:
		m.caughtUp = micros
	case Requested:
		m.pauseBegan = micros
	case Granted, TakingOver:
		m.granted = micros
	case Succeeded:
		m.tookOver = micros
	}
}

// report describes the migration for CLUSTER GETSLOTMIGRATIONS. Phases holds
// the timestamps and counters that Valkey does not report.
func (m *migration) report() command.SlotMigration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return command.SlotMigration{
		SlotOrder: m.order, State: m.progress.shown().String(), Message: m.progress.message,
		CreatedSeconds: m.created, UpdatedSeconds: m.updated, AcknowledgedSeconds: m.acked,
		Phases: []command.SlotPhase{
			{Name: "snapshot_began_us", Value: m.copyBegan}, {Name: "snapshot_done_us", Value: m.copyDone}, {Name: "caught_up_us", Value: m.caughtUp},
			{Name: "pause_began_us", Value: m.pauseBegan}, {Name: "granted_us", Value: m.granted}, {Name: "took_over_us", Value: m.tookOver},
			{Name: "keys_deleted_us", Value: m.keysDeleted},
			{Name: "keys", Value: m.keys.Load()}, {Name: "bytes", Value: m.bytes.Load()}, {Name: "commands", Value: m.commands.Load()},
		},
	}
}

// rangesText formats ranges for the log.
func rangesText(ranges []slot.Range) string {
	return strings.Join(lists.Map(ranges, slot.Range.String), " ")
}

// newPeer returns a reader for the other node's messages, which are short.
func newPeer(conn net.Conn) *resp.Conn {
	return &resp.Conn{Conn: conn, ReadBytes: 4 << 10, MaxBytes: 64 << 10}
}

// authenticate sends AUTH if there is a password. It returns the error text, or
// "" if there was no error.
func (m *Moves) authenticate(peer *resp.Conn) (errText string) {
	user, password := m.config.Credentials()
	if password == "" {
		return ""
	}
	words := []string{"AUTH", password}
	if user != "" {
		words = []string{"AUTH", user, password}
	}
	if _, err := peer.Write(resp.AppendCommand(nil, words...)); err != nil {
		return "Failed to send AUTH command to target node: " + err.Error()
	}
	answer, err := peer.Next()
	if err != nil {
		return "Target node did not respond to AUTH command"
	}
	if answer.IsError() {
		return "Failed to AUTH to target node: -" + string(answer.Text)
	}
	return ""
}

// syncWord returns the subcommand of a CLUSTER SYNCSLOTS command, in lower
// case. For any other command, it returns "".
func syncWord(args [][]byte) string {
	if len(args) < 3 || !bytes.EqualFold(args[0], []byte("cluster")) || !bytes.EqualFold(args[1], []byte("syncslots")) {
		return ""
	}
	return string(bytes.ToLower(args[2]))
}

// appendBounds appends the first and the last slot of each range to the words
// of a command.
func appendBounds(words []string, ranges []slot.Range) []string {
	for _, r := range ranges {
		words = append(words, strconv.Itoa(int(r.First)), strconv.Itoa(int(r.Last)))
	}
	return words
}

// syncCommand returns the command CLUSTER SYNCSLOTS with the given arguments.
func syncCommand(words ...string) []byte {
	return resp.AppendCommand(nil, append([]string{"CLUSTER", "SYNCSLOTS"}, words...)...)
}
