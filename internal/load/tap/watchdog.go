package tap

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
)

// The watchdog counts its waits in ticks, so that a pause of this process is no alarm.
const (
	tick       = 5 * time.Millisecond
	alarmTicks = 2 // the reader and a question get one tick to catch up
	infoEvery  = time.Second
	drainLimit = time.Second // for the lines that are on their way at the end, beside drainTrips
	drainTrips = 3           // a question, ECHO and INFO

	// Whatever its maxmemory, a server may be in a small container. So only a burst or a long
	// line may exceed Redis's limit for the output buffer of a subscriber.
	softLimitBytes = 32 << 20
	softLimitTicks = int(2 * time.Second / tick)
)

const backlogRemedy = "run this nearer to the server, or give it more free memory"

// watchdog decides when a log ends. It alone writes to both connections.
type watchdog struct {
	*Monitor
	of      *Log
	in      *lineReader // of the side connection
	own     Share       // a question has it until its answer is received
	answers chan answer
	asking  bool
	blind   bool // the server does not show the log's output buffer

	room                 memoryfit.Room
	infoAsked, listAsked time.Duration
	overHard, overSoft   int     // ticks in a row
	drainTicks           int     // that are left
	softFrom             float64 // the backlog when overSoft began
	warned               bool
	warning              sync.WaitGroup
}

// answer is the outcome of a question.
type answer struct {
	asked  time.Duration
	buffer int64 // negative if unknown
	info   string
	err    error
}

func newWatchdog(ctx context.Context, l *Log) *watchdog {
	m := l.monitor
	_ = m.side.SetDeadline(time.Time{})
	return &watchdog{
		Monitor:    m,
		of:         l,
		in:         newLineReader(m.side),
		own:        Share{Calls: map[string]uint64{}},
		answers:    make(chan answer, 1),
		blind:      m.list == nil,
		room:       memoryfit.Of(serverinfo.Parse(l.Before).Stats(0)),
		drainTicks: int((await.Limit(ctx, drainLimit) + drainTrips*m.roundTrip) / tick),
	}
}

// run watches the log until the reader has ended, or returns why the log must be closed. When
// ctx ends, it sends the commands that end the log.
func (w *watchdog) run(ctx context.Context, ended <-chan struct{}) error {
	ticks := time.NewTicker(tick)
	defer ticks.Stop()
	over := ctx.Done()
	for counted := false; ; {
		select {
		case <-ended:
			return nil
		case <-over:
			over = nil
			_, _ = w.log.Write(encode(w.echo)) // the reader learns of a failure
		case a := <-w.answers:
			if err := w.take(a); err != nil {
				return err
			}
		case <-ticks.C:
			e := w.estimate()
			if err := w.judge(e, over == nil); err != nil {
				return err
			}
			switch {
			case w.asking || counted:
			case w.of.drained.Load():
				counted = true
				w.own.sent(encode(w.echo))
				_, _ = w.log.Write(w.own.sent(encode(reading...)))
			default:
				w.ask(e)
			}
		}
	}
}

func (w *watchdog) estimate() estimate {
	return w.of.backlog.at(time.Since(w.of.began), w.of.in.waiting.Load())
}

// judge is called at each tick, and returns an error if the log must be closed.
func (w *watchdog) judge(e estimate, draining bool) error {
	inARow := func(ticks *int, holds bool) int {
		if *ticks++; !holds {
			*ticks = 0
		}
		return *ticks
	}
	if w.overSoft == 0 || (w.overSoft == softLimitTicks-1 && e.bytes < w.softFrom) { // a backlog that drains gets more time
		w.overSoft = 0
		w.softFrom = e.bytes
	}
	spare := w.room.ForReplies()
	if draining {
		w.drainTicks--
	}
	switch {
	case inARow(&w.overHard, e.bytes > spare) >= alarmTicks:
		if _, hidden := w.room.Left(0).Get(); hidden != nil {
			return fmt.Errorf("its unsent output was about to exceed %s, and the server does not tell its free memory; "+
				"allow INFO, or run this nearer to the server", human.Bytes(spare))
		}
		return fmt.Errorf("its unsent output was about to exceed the %s that the server can spare; %s", human.Bytes(spare), backlogRemedy)
	case !w.room.CanEvict() && float64(e.longest) > w.room.ForOneReply(): // a cache has made room for the next one
		return fmt.Errorf("one line of its output took %s, and the server can spare %s; give it more free memory", human.Bytes(e.longest), human.Bytes(spare))
	case inARow(&w.overSoft, e.bytes > softLimitBytes) >= softLimitTicks:
		return fmt.Errorf("its unsent output took over %s of the server's memory; run this nearer to the server", human.Bytes(softLimitBytes))
	case w.drainTicks < 0:
		return errors.New("the rest of its output had not arrived when the time was up: the link is too slow, or the server has stalled")
	}
	return nil
}

// ask sends a question if one is due: INFO for the room, and CLIENT LIST while lines may be waiting.
func (w *watchdog) ask(e estimate) {
	now := time.Since(w.of.began)
	spare := w.room.ForReplies()
	infoDue := now-w.infoAsked >= infoEvery
	// The server's figure must be fresh before an estimate reaches the limit.
	mayWait := e.bytes > spare/4 || w.of.backlog.usualRate*min(e.silence, now-w.listAsked).Seconds() > spare/4
	var commands [][]string
	if !w.blind && (infoDue || mayWait || (e.lag > tick && !w.of.in.waiting.Load())) {
		w.listAsked = now
		commands = append(commands, w.list)
	}
	if infoDue {
		w.infoAsked = now
		commands = append(commands, infoAll)
	}
	if w.asking = commands != nil; w.asking {
		go func() { w.answers <- w.exchange(now, commands...) }()
	}
}

func (w *watchdog) exchange(now time.Duration, commands ...[]string) answer {
	a := answer{asked: now, buffer: -1}
	_, a.err = w.side.Write(w.own.sent(encode(commands...)))
	for _, command := range commands {
		reply, err := w.own.receive(w.in, command)
		if a.err = cmp.Or(a.err, err); command[0] == "INFO" {
			a.info = textOf(reply)
			continue
		}
		// Behind a load balancer, the id may be that of another server's client.
		if client := serverinfo.Parse(strings.NewReplacer(" ", "\r\n", "=", ":").Replace(textOf(reply))); strings.Contains(client["flags"], "O") {
			a.buffer = client.Int("omem")
		}
	}
	return a
}

// take notes an answer.
func (w *watchdog) take(a answer) error {
	w.asking = false
	if a.err != nil {
		return fmt.Errorf("the connection that watched its memory failed (%w)", a.err)
	}
	w.blind = a.buffer < 0
	elapsed := time.Since(w.of.began)
	// A link that carries an answer but no line has none to carry.
	if idle := w.of.in.waiting.Load() && w.estimate().silence > elapsed-a.asked; idle || !w.blind {
		w.of.backlog.measure(a.asked, float64(max(0, a.buffer)))
	}
	if a.info == "" {
		return nil
	}
	info := serverinfo.Parse(a.info)
	stats := info.Stats(0)
	stats.UncountedBytes += max(0, a.buffer)
	w.room = memoryfit.Of(stats)
	during := activityBetween(serverinfo.Parse(w.of.Before), info, elapsed, w.own.Commands)
	if text := slowdown(w.addr, w.usual, during); text != "" && !w.warned && w.Warn != nil {
		w.warned = true
		w.warning.Go(func() { w.Warn(text + "; Ctrl-C ends it") }) // a terminal may block
	}
	return nil
}

// lastInfo returns INFO after run has returned, or "".
func (w *watchdog) lastInfo() string {
	_ = w.side.SetDeadline(time.Now().Add(maxStall + drainTrips*w.roundTrip))
	if w.asking && (<-w.answers).err != nil {
		return ""
	}
	_, _ = w.side.Write(encode(infoAll)) // the read fails too
	info, _, _ := w.in.reply()
	return textOf(info)
}
