// Package walk sends the commands of a walk over many keys of one server. It keeps
// enough keys in flight to hide the network, and leaves most of the server's time to
// its other clients. The bytes of its replies in flight fit into the server's free memory.
//
// The server's time is estimated from above, in two ways. A pipeline has cost at most
// its duration less one round trip. And all pipelines together have cost at most the
// CPU time in INFO, which corrects for a narrow network or a slow client. A server
// that refuses INFO counts as idle, and its refusal still shows the round trip.
package walk

import (
	"context"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
)

const (
	// A paced walk takes one part in timeParts of the server's time. The promise is a
	// quarter: the server's system calls hide in the round trip.
	timeParts = 5
	maxRest   = time.Second           // a stall is not the walk's work
	maxCredit = 10 * time.Millisecond // unused time that a walk may catch up on, since timers are late

	busyOpsPerSec = 1000                  // other clients send at least this much to a busy server
	countFor      = 20 * time.Millisecond // how long their commands are counted
	// The time between two checks of the server. A check takes two round trips.
	checkEvery      = time.Second
	checkEveryTrips = 30
)

// Options configures a Walker. With the zero value, it rests only while other clients
// keep the server busy.
type Options struct {
	Gentle   bool                  // it rests on an idle server too
	Throttle *redisclient.Throttle // a further limit; may be nil
	Progress *Progress             // counts the keys of Scan; may be nil
	Nodes    int                   // how many servers are walked at once, and share maxHeldKeys
	// Stays lets pipelines go on reading from a primary that has become a replica, since
	// the cursor of a SCAN holds on no other server.
	Stays bool
	// Unpaced takes every server for one without other clients.
	Unpaced bool
	// Quiet, if not nil, returns when the caller's other connections to the server are silent.
	// Their commands would pass for those of other clients.
	Quiet func()
}

// Walker is a client that rests between its pipelines. Only one goroutine may use it
// at a time.
type Walker struct {
	redisclient.Client
	o Options

	roundTrip time.Duration // the shortest so far; 0: unknown
	due       time.Time     // of the next pipeline
	values    Window

	briefKeys int           // that a page may have within maxBlock
	page      page          // the latest of a scan
	lastCost  time.Duration // the server's time for the latest round trip

	checked    time.Time       // the time of the last check,
	info       serverinfo.Info // and its results
	busy       bool
	replyBytes int
	cpuShare   float64       // the most of a wait that was the server's work
	waited     time.Duration // for replies since that check, without the round trips
}

// page is what a scan learns from.
type page struct {
	keys  int
	block time.Duration // the server's time for its SCAN, or for the longest pipeline about most of its keys
}

// New returns a Walker that sends through a client. Close closes that client.
func New(client redisclient.Client, o Options) *Walker {
	if o.Progress == nil {
		o.Progress = new(Progress)
	}
	return &Walker{Client: client, o: o, cpuShare: 1, briefKeys: busyPageKeys, replyBytes: maxReplyBytes}
}

// Busy reports whether other clients kept the server busy at the last check.
func (w *Walker) Busy() bool { return w.busy }

// Do implements redisclient.Client.
func (w *Walker) Do(ctx context.Context, args ...any) *redisclient.Reply {
	var reply *redisclient.Reply
	err := w.o.Throttle.Wait(ctx)
	if err == nil {
		err = w.paced(ctx, func() error {
			reply = w.Client.Do(ctx, args...)
			return nil
		})
	}
	if err != nil {
		return redisclient.Unanswered(err)
	}
	return reply
}

// Send implements redisclient.Client.
func (w *Walker) Send(ctx context.Context, batch redisclient.Batch) error {
	if len(batch) == 0 {
		return nil
	}
	return redisclient.InParts(ctx, w.o.Throttle, batch, func(part []*redisclient.Reply) error {
		err := w.paced(ctx, func() error { return w.send(ctx, part) })
		if 2*len(part) >= w.page.keys { // smaller pages would not shorten the commands for a few big keys
			w.page.block = max(w.page.block, w.lastCost)
		}
		return err
	})
}

// send sends a pipeline. With Stays, it repeats the redirected commands once, after READONLY.
func (w *Walker) send(ctx context.Context, batch redisclient.Batch) error {
	if err := w.Client.Send(ctx, batch); err != nil || !w.o.Stays {
		return err
	}
	var again redisclient.Batch
	again.Add("READONLY")
	for _, reply := range batch {
		if reply.Err() != nil && redisclient.HasCode(reply.Err(), "MOVED") {
			again = append(again, reply)
		}
	}
	if len(again) == 1 {
		return nil
	}
	return w.Client.Send(ctx, again)
}

// paced is Beside for one round trip.
func (w *Walker) paced(ctx context.Context, send func() error) error {
	return w.Beside(ctx, func() error {
		began := time.Now()
		err := send()
		if err == nil {
			w.roundTrip = min(w.roundTrip, time.Since(began))
		}
		return err
	})
}

// Beside calls send when the server has had its rest, and sets the next one. It paces what the
// caller sends on other connections.
func (w *Walker) Beside(ctx context.Context, send func() error) error {
	if err := w.check(ctx); err != nil {
		return err
	}
	if rest := time.Until(w.due); rest > 0 {
		if err := await.Pause(ctx, rest); err != nil {
			return err
		}
	}
	began := time.Now()
	if err := send(); err != nil {
		return err
	}
	took := time.Since(began)
	waited := max(0, took-w.roundTrip)
	w.waited += waited
	w.lastCost = time.Duration(w.cpuShare * float64(waited))
	if w.busy || w.o.Gentle {
		credit := min(began.Sub(w.due), maxCredit)
		w.due = began.Add(min(timeParts*w.lastCost, took+maxRest) - credit)
	}
	return nil
}

// check reads the server's load from time to time. The walk is silent between two
// readings, so that the commands between them are those of other clients.
func (w *Walker) check(ctx context.Context) error {
	if time.Since(w.checked) < checkEvery+checkEveryTrips*w.roundTrip || w.Options().KeysOnly {
		return ctx.Err()
	}
	if w.o.Quiet != nil {
		w.o.Quiet()
	}
	before, err := w.readInfo(ctx)
	if err != nil {
		return err
	}
	w.cpuShare = 1
	if earlier := w.info.CPU(); earlier > 0 && before.CPU() > earlier {
		w.cpuShare = min(1, (before.CPU()-earlier).Seconds()/w.waited.Seconds())
	}
	began := time.Now()
	if err := await.Pause(ctx, countFor); err != nil {
		return err
	}
	if w.info, err = w.readInfo(ctx); err != nil {
		return err
	}
	const commands = "total_commands_processed"
	others := w.info.Int(commands) - before.Int(commands) - 1 // one was INFO
	w.checked = time.Now()
	w.busy = !w.o.Unpaced && float64(others) > busyOpsPerSec*w.checked.Sub(began).Seconds()
	w.replyBytes = ReplyBytes(memoryfit.Of(w.info.Stats(0)))
	w.waited = 0
	return nil
}

// readInfo returns INFO, which is empty if the server refuses it, and times the round trip.
func (w *Walker) readInfo(ctx context.Context) (serverinfo.Info, error) {
	began := time.Now()
	reply := w.Client.Do(ctx, "INFO")
	if err := reply.Err(); err != nil && !redisclient.IsErrorReply(err) {
		return nil, err
	}
	if took := time.Since(began); w.roundTrip == 0 || took < w.roundTrip {
		w.roundTrip = took
	}
	text, _ := reply.Text()
	return serverinfo.Parse(text), nil
}
