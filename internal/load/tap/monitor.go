package tap

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strconv"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/impact"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
)

// Monitor reads the commands of one server. It has two connections:
//
//	log    INFO TIME MONITOR ── the lines ── ECHO ── INFO TIME
//	side   INFO ── INFO ──── the watchdog's questions ────
//
// The counters in the log's two INFO cover exactly its lines, and our own commands. The server
// keeps the lines that we have not received in memory that counts toward maxmemory, so a
// watchdog closes the log before they cost it keys.
type Monitor struct {
	MonitorOptions
	addr      string
	log, side *resp.Conn
	list      []string // the command that shows the log's output buffer
	echo      []string
	stream    streamFilter // its lines are left out
	ofShard   bool         // it watches a replica beside the primary

	roundTrip time.Duration
	info      serverinfo.Info // empty if the server refuses INFO
	usual     Activity
}

// MonitorOptions configures a Monitor.
type MonitorOptions struct {
	Duration time.Duration
	Warn     func(text string) // is told as soon as MONITOR slows the server down; may be nil
}

// MonitorWarning returns what a user must know before MONITOR begins.
func MonitorWarning(duration time.Duration) string {
	return fmt.Sprintf("MONITOR for %s: it can saturate a server that is busy or takes large values", duration)
}

// infoAll is INFO ALL, in a spelling that tells it from other clients' in the log.
var infoAll = []string{"INFO", "aLl"}

// reading is sent at both ends of the log.
var reading = [][]string{infoAll, {"TIME"}}

// NewMonitor connects, and measures the server's activity without MONITOR for up to a second.
// It fails if the watchdog could not act in time.
func NewMonitor(ctx context.Context, options redisclient.Options, o MonitorOptions) (*Monitor, error) {
	catchSuspension()
	log, err := Dial(ctx, options)
	if err != nil {
		return nil, err
	}
	side, err := Dial(ctx, options)
	if err != nil {
		_ = log.Close()
		return nil, err
	}
	return monitorOver(ctx, options.Addr, log, side, o)
}

func monitorOver(ctx context.Context, addr string, log, side *resp.Conn, o MonitorOptions) (*Monitor, error) {
	m := &Monitor{MonitorOptions: o, addr: addr, log: log, side: side, echo: []string{"ECHO", rand.Text()}, roundTrip: inspect.Timeout}
	release := context.AfterFunc(ctx, m.Close)
	defer release()
	if err := m.prepare(ctx); err != nil {
		m.Close()
		return nil, cmp.Or(ctx.Err(), err)
	}
	return m, nil
}

func (m *Monitor) prepare(ctx context.Context) (err error) {
	ask := func(conn *resp.Conn, command ...string) string {
		began := time.Now()
		replies, failed := conn.Exchange(command)
		m.roundTrip = min(m.roundTrip, time.Since(began))
		err = cmp.Or(err, failed)
		return textOf(replies[0])
	}
	if id := ask(m.log, "CLIENT", "ID"); id != "" {
		m.list = []string{"CLIENT", "LIST", "ID", id}
	}
	earlier := serverinfo.Parse(ask(m.side, infoAll...))
	began := time.Now()
	if err != nil || len(earlier) == 0 {
		return err
	}
	err = await.Pause(ctx, min(impact.Baseline, m.Duration/2))
	m.info = serverinfo.Parse(ask(m.side, infoAll...))
	m.usual = activityBetween(earlier, m.info, time.Since(began), 1)
	spare := memoryfit.Of(m.info.Stats(0)).ForReplies()
	if err == nil && m.usual.logBytesPerSec()*m.roundTrip.Seconds() > spare {
		err = fmt.Errorf("MONITOR could make the server evict keys or refuse writes: up to %s/s would fill the %s that it can spare "+
			"within one round trip (%s); %s", human.Bytes(m.usual.logBytesPerSec()), human.Bytes(spare), human.Seconds(m.roundTrip.Seconds()), backlogRemedy)
	}
	return err
}

// textOf returns the text of a reply, or "" for an error.
func textOf(reply resp.Value) string {
	if reply.Err() != nil {
		return ""
	}
	return reply.Text
}

// Close closes the connections. m may be nil.
func (m *Monitor) Close() {
	if m == nil {
		return
	}
	_ = m.log.Close()
	_ = m.side.Close()
}

// Begin sends MONITOR. Call Read at once.
func (m *Monitor) Begin() (*Log, error) {
	l := &Log{Addr: m.addr, Usual: m.usual, Own: Share{Calls: map[string]uint64{}}, monitor: m, in: newLineReader(m.log)}
	commands := append(slices.Clone(reading), []string{"MONITOR"})
	_ = m.log.SetDeadline(time.Now().Add(inspect.Timeout)) // on a closed connection, Write fails too
	l.asked = time.Now()
	_, err := m.log.Write(encode(commands...))
	replies := make([]resp.Value, len(commands))
	for i := 0; i < len(replies) && err == nil; i++ {
		replies[i], err = l.Own.receive(l.in, commands[i])
	}
	if err = cmp.Or(err, replies[2].Err(), m.log.SetDeadline(time.Time{})); err != nil {
		return nil, fmt.Errorf("MONITOR: %w", err)
	}
	l.began = time.Now()
	l.Before = textOf(replies[0])
	l.FromMicros = microsOf(replies[1], l.began.UnixMicro())
	l.backlog = &backlog{usualRate: m.usual.logBytesPerSec(), roundTrip: m.roundTrip}
	if replies[1].Err() == nil {
		l.backlog.line(0, time.Duration(l.FromMicros)*time.Microsecond, 0)
	}
	return l, nil
}

func encode(commands ...[]string) (frames []byte) {
	for _, command := range commands {
		frames = resp.AppendCommand(frames, command...)
	}
	return frames
}

// microsOf returns the time in a reply to TIME, unless that is refused.
func microsOf(reply resp.Value, otherwise int64) int64 {
	if len(reply.Elems) != 2 {
		return otherwise
	}
	seconds, _ := strconv.ParseInt(reply.Elems[0].Text, 10, 64)
	micros, _ := strconv.ParseInt(reply.Elems[1].Text, 10, 64)
	return seconds*1e6 + micros
}
