package tap

import (
	"context"
	"fmt"
	"math"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
)

const (
	mb        = 1e6
	lineBytes = 20_000
	duration  = 3 * time.Second
)

// situation describes a server, its application and its link.
type situation struct {
	limit, free float64       // its maxmemory, and what is left of it
	rate        float64       // bytes of lines a second
	quiet       time.Duration // the application begins this late
	link        float64       // bytes a second
	answerAfter time.Duration // on the side connection, once MONITOR runs
	distance    time.Duration // for each reply before that
	stall       time.Duration // of the whole server, one second into the log
	forbidden   string        // commands
	suspended   bool          // the user types Ctrl-Z
}

// model plays a situation on the clock of synctest.
type model struct {
	situation
	running sync.WaitGroup

	mu            sync.Mutex
	monitor       chan []byte // nil unless MONITOR runs
	began, ended  time.Time
	waiting, peak int // bytes in its output buffer
	commands      int
	bytesIn       float64
}

// pause waits, and then until a stall is over.
func (m *model) pause(ctx context.Context, d time.Duration) bool {
	_ = await.Pause(ctx, d)
	m.mu.Lock()
	since := time.Since(m.began) - time.Second
	m.mu.Unlock()
	if since >= 0 && since < m.stall {
		_ = await.Pause(ctx, m.stall-since)
	}
	return ctx.Err() == nil
}

// ran counts a command. The caller holds mu.
func (m *model) ran(words ...string) {
	m.commands++
	if m.monitor != nil {
		now := time.Now().Add(time.Hour).UnixMicro()
		m.queue(m.monitor, fmt.Appendf(nil, "+%d.%06d [0 client] \"%s\"\r\n", now/1e6, now%1e6, strings.Join(words, `" "`)))
	}
}

func (m *model) queue(out chan []byte, data []byte) {
	m.waiting += len(data)
	m.peak = max(m.peak, m.waiting)
	out <- data
}

func (m *model) application(ctx context.Context) {
	value := strings.Repeat("v", lineBytes)
	for m.pause(ctx, m.quiet); m.pause(ctx, time.Duration(lineBytes/m.rate*1e9)); {
		m.mu.Lock()
		m.bytesIn += lineBytes / 3
		m.ran("SET", "key", value)
		m.mu.Unlock()
	}
}

func (m *model) execute(out chan []byte, words []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if strings.Contains(m.forbidden, words[0]) {
		m.queue(out, []byte("-NOPERM no\r\n"))
		return
	}
	text := "7"
	switch {
	case words[0] == "INFO":
		text = fmt.Sprintf("maxmemory:%.0f\r\nused_memory:%.0f\r\ntotal_commands_processed:%d\r\ntotal_net_input_bytes:%.0f\r\n",
			m.limit, m.limit-m.free+float64(m.waiting), m.commands, m.bytesIn)
	case slices.Contains(words, "LIST"):
		text = fmt.Sprintf("id=7 flags=O omem=%d events=r\n", m.waiting)
	}
	if now := time.Now().Add(time.Hour).UnixMicro(); words[0] == "TIME" {
		m.queue(out, resp.AppendCommand(nil, fmt.Sprint(now/1e6), fmt.Sprint(now%1e6)))
	} else {
		m.queue(out, fmt.Appendf(nil, "$%d\r\n%s\r\n", len(text), text))
	}
	if m.ran(words...); words[0] == "MONITOR" {
		m.monitor = out
		m.began = time.Now()
	}
}

func (m *model) connect(ctx context.Context) *resp.Conn {
	client, server := net.Pipe()
	out := make(chan []byte, 1<<14)
	m.running.Go(func() {
		defer close(out)
		in := resp.Conn{Conn: server}
		for frame, err := in.Next(); err == nil; frame, err = in.Next() {
			command, _ := resp.Decode(frame.Raw)
			m.pause(ctx, m.distance)
			m.execute(out, lists.Map(command.Elems, func(v resp.Value) string { return v.Text }))
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.monitor == out {
			m.monitor = nil
			m.ended = time.Now()
		}
	})
	m.running.Go(func() {
		for data := range out {
			m.mu.Lock()
			isSide := m.monitor != nil && m.monitor != out
			m.mu.Unlock()
			if isSide {
				_ = await.Pause(ctx, m.answerAfter)
			}
			_, _ = server.Write(data[:2])
			_ = await.Pause(ctx, time.Duration(float64(len(data))/m.link*1e9))
			_, _ = server.Write(data[2:])
			m.mu.Lock()
			m.waiting -= len(data)
			m.mu.Unlock()
		}
	})
	return &resp.Conn{Conn: client}
}

func TestWatchdog(t *testing.T) {
	const whole, cut, refused = "whole", "cut", "refused"
	for name, c := range map[string]struct {
		situation
		want string
	}{
		"fast link":             {situation{limit: 16 * mb, free: 4 * mb, rate: 2 * mb, link: 100 * mb}, whole},
		"full, fast link":       {situation{limit: 64 * mb, rate: 2 * mb, link: 100 * mb}, whole},
		"full, stalls":          {situation{limit: 64 * mb, rate: 2 * mb, link: 100 * mb, stall: 1500 * time.Millisecond}, whole},
		"only MONITOR":          {situation{rate: 2 * mb, link: 100 * mb, forbidden: "INFO CLIENT TIME ECHO"}, whole},
		"slow link":             {situation{limit: 16 * mb, free: 4 * mb, rate: 6 * mb, link: 2 * mb}, cut},
		"slow answers":          {situation{limit: 16 * mb, free: 4 * mb, rate: 6 * mb, link: 2 * mb, answerAfter: time.Minute}, cut},
		"no CLIENT LIST":        {situation{limit: 16 * mb, free: 4 * mb, rate: 6 * mb, link: 2 * mb, forbidden: "CLIENT"}, cut},
		"burst":                 {situation{limit: 16 * mb, free: 4 * mb, rate: 80 * mb, link: mb / 10, quiet: 2100 * time.Millisecond}, cut},
		"burst, no CLIENT LIST": {situation{limit: 16 * mb, free: 4 * mb, rate: 20 * mb, link: 2 * mb, quiet: 2100 * time.Millisecond, forbidden: "CLIENT"}, cut},
		"full, slow link":       {situation{limit: 64 * mb, rate: 20 * mb, link: 2 * mb}, cut},
		"no limit, slow link":   {situation{rate: 2 * mb, link: mb / 2}, cut},
		"Ctrl-Z":                {situation{rate: 2 * mb, link: 100 * mb, suspended: true}, cut},
		"full and distant":      {situation{limit: 64 * mb, rate: 20 * mb, link: 2 * mb, distance: 100 * time.Millisecond}, refused},
	} {
		synctest.Test(t, func(t *testing.T) {
			server := &model{situation: c.situation}
			defer server.running.Wait()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			server.running.Go(func() { server.application(ctx) })
			m, err := monitorOver(ctx, "node", server.connect(ctx), server.connect(ctx), MonitorOptions{Duration: duration})
			if (err != nil) != (c.want == refused) {
				t.Errorf("%s: want it %s: %v", name, c.want, err)
			}
			if err != nil {
				return
			}
			defer m.Close()
			l, err := m.Begin()
			if err != nil {
				t.Fatal(name, err)
			}
			if c.suspended {
				time.AfterFunc(time.Second, suspendLogs)
			}
			lines := int64(0)
			err = l.Read(ctx, func([]byte) error { lines++; return nil })
			if err != nil || (l.Cut != nil) != (c.want == cut) {
				t.Errorf("%s: want it %s: %v, %v", name, c.want, l.Cut, err)
			}
			synctest.Wait()
			server.mu.Lock()
			defer server.mu.Unlock()
			if c.limit > 0 && float64(server.peak) > max(c.free, 0.02*c.limit) {
				t.Errorf("%s: the output buffer took %d bytes", name, server.peak)
			}
			if took := server.ended.Sub(server.began); took < 0 || took > duration+drainLimit+10*tick {
				t.Errorf("%s: MONITOR was on for %s", name, took)
			}
			if want := (l.Duration() - c.stall).Seconds() * c.rate / lineBytes; c.quiet == 0 && math.Abs(float64(lines)-want) > 3 {
				t.Errorf("%s: %d lines in %s, want %.0f", name, lines, l.Duration(), want)
			}
			const commands = "total_commands_processed"
			if all := serverinfo.Parse(l.After).Int(commands) - serverinfo.Parse(l.Before).Int(commands); l.Exact && all != lines+l.Own.Commands {
				t.Errorf("%s: the server ran %d commands, but there are %d lines and %d of our own", name, all, lines, l.Own.Commands)
			}
		})
	}
}

func TestLimitsBesideTheRoom(t *testing.T) {
	w := watchdog{room: memoryfit.Of(serverinfo.Stats{})}
	for i := 1; i <= softLimitTicks; i++ {
		if err := w.judge(estimate{bytes: 100 * mb, longest: 100 * mb}, false); (err != nil) != (i == softLimitTicks) {
			t.Fatalf("without a maxmemory, at tick %d: %v", i, err)
		}
	}
	w.overSoft = 0
	for left := 100 * mb; left > 0; left -= mb / 20 {
		if err := w.judge(estimate{bytes: left}, false); err != nil {
			t.Fatalf("while one long line arrives: %v", err)
		}
	}
	if w := (watchdog{room: memoryfit.Of(serverinfo.Stats{LimitBytes: 2 * mb, Policy: "noeviction"})}); w.judge(estimate{longest: 3 * mb}, false) == nil {
		t.Error("the log goes on after a line for which the server had no room")
	}
}

func TestSlowdown(t *testing.T) {
	for name, c := range map[string]struct {
		rate, cpu, rateThen, cpuThen float64
		want                         bool
	}{
		"large values":           {2000, 0.08, 480, 0.98, true},
		"on a shared core":       {2000, 0.08, 300, 0.4, true},
		"saturated already":      {90_000, 1, 50_000, 1, true},
		"just keeps up":          {2000, 0.3, 2000, 0.95, true},
		"no CPU time":            {2000, 0, 480, 0, true},
		"keeps up":               {2000, 0.08, 1900, 0.5, false},
		"the application ebbs":   {50_000, 0.6, 10_000, 0.3, false},
		"a light load ebbs":      {1700, 0.09, 1300, 0.13, false},
		"too few to tell":        {20, 0, 10, 0, false},
		"threads that busy-wait": {9000, 3, 9000, 3, false},
	} {
		usual := Activity{Seconds: 1, CommandsPerSec: c.rate, CPU: c.cpu}
		if text := slowdown("node", usual, Activity{Seconds: 5, CommandsPerSec: c.rateThen, CPU: c.cpuThen}); (text != "") != c.want {
			t.Errorf("%s: %q", name, text)
		}
	}
}
