package server

import (
	"runtime"
	"sync/atomic"

	"slotbench/server/command"
)

// maxSpareWorkers is the number of workers that a loop keeps for later commands.
const maxSpareWorkers = 16

// worker is a goroutine that runs a loop's commands off the loop, one at a time. Workers
// are kept, since a new goroutine spends longer on growing its stack than on a brief command.
type worker struct {
	context *command.Context
	client  *command.Client
	work    chan *conn // closed to end the worker
	// met is set by the worker when the command has ended, and by the loop when it goes
	// on. The second of them sees to the reply.
	met atomic.Bool
}

// detach runs a command on another goroutine, and parks the connection meanwhile. The
// command gets a copy of the client, since CLIENT LIST may read the original at the same time.
//
// A brief command starts on the loop's thread, and has often ended when the loop goes on.
// Its pipeline then continues in the same turn. If it lasts, another thread takes the loop.
func (l *loop) detach(c *conn, args [][]byte, size int, brief bool) {
	w := l.spareWorker()
	args = command.CloneArgs(args)
	x := w.context
	w.client = new(c.client)
	x.Client, x.Args, x.NowMillis = w.client, args, l.nowMillis()
	x.SetBytesIn(size)
	w.met.Store(!brief)
	w.work <- c
	if brief {
		l.context.Check() // the commands before and after must not be charged with its time
		runtime.Gosched()
		l.mark()
		if w.met.Swap(true) {
			l.context.SeeAll()
			l.finishDetached(c, w)
			return
		}
	}
	l.park(c, args, size)
}

func (l *loop) spareWorker() *worker {
	if n := len(l.workers); n > 0 {
		w := l.workers[n-1]
		l.workers = l.workers[:n-1]
		return w
	}
	w := &worker{context: l.server.dispatcher.NewContext(l.stats), work: make(chan *conn, 1)}
	l.server.detached.Go(func() {
		for c := range w.work {
			w.context.RunDetached()
			if w.met.Swap(true) && !l.post(func() { l.finishDetached(c, w) }) {
				return
			}
		}
	})
	return w
}

// endWorkers ends the spare workers after the loop's last task. The others end when
// l.post refuses their replies.
func (l *loop) endWorkers() {
	for _, w := range l.workers {
		close(w.work)
	}
}

// finishDetached sends the reply of a command that a worker has run.
func (l *loop) finishDetached(c *conn, w *worker) {
	x := w.context
	client, reply := w.client, x.Out
	w.client = nil
	x.Client, x.Args, x.Out = nil, nil, nil
	if len(l.workers) < maxSpareWorkers {
		l.workers = append(l.workers, w)
	} else {
		close(w.work)
	}
	c.parkedArgs = nil
	if c.parked && !l.unpark(c) {
		l.server.dispatcher.Leave(client, l.nowMillis()) // undo what the command has registered for the client, such as a subscription
		return
	}
	replyAt := len(c.out)
	proto := c.client.Proto
	c.client = *client
	if c.out == nil {
		c.out = reply
	} else {
		c.out = append(c.out, reply...)
	}
	if c.client.MessagesFirst {
		l.insertMessages(c, replyAt, proto)
	}
	l.answered(c)
}
