package server

import (
	"runtime"
	"sync/atomic"

	"slotbench/internal/redis/resp"
	"slotbench/server/internal/command"
)

// maxSpareWorkers is the number of workers that a loop keeps for later commands.
const maxSpareWorkers = 16

// worker is a goroutine that runs a loop's commands off the loop, one at a time. Workers
// are kept, since a new goroutine spends longer on growing its stack than on a brief command.
type worker struct {
	context *command.Context
	client  *command.Client
	group   []request  // what to run: one command, or the repetitions of a Grouped one
	work    chan *conn // closed to end the worker
	// met is set by the worker when the command has ended, and by the loop when it goes
	// on. The second of them sees to the reply.
	met atomic.Bool
}

// request is a copy of a command, and its size on the wire.
type request struct {
	args [][]byte
	size int
}

// run runs the worker's commands. Their replies collect in its context.
func (w *worker) run() {
	x := w.context
	for i, r := range w.group {
		x.Args, x.Followed = r.args, i < len(w.group)-1
		x.SetBytesIn(r.size)
		x.RunDetached()
	}
}

// takeGroup removes the commands from a connection's input that may run together with
// the loop's current one, and returns them.
func (l *loop) takeGroup(c *conn) (group []request) {
	var reader resp.CommandReader
	for len(group) < commandsPerTurn && len(c.rest) > 0 && c.rest[0] == '*' { // parsing would change an inline command
		args, size, err := reader.Next(c.rest, nil)
		if err != nil || len(args) == 0 || !l.context.Groups(args) {
			break
		}
		group = append(group, request{command.CloneArgs(args), size})
		c.rest = c.rest[size:]
	}
	return group
}

// detach runs a command on another goroutine, and parks the connection meanwhile. The
// command gets a copy of the client, since CLIENT LIST may read the original at the same time.
//
// A brief command starts on the loop's thread, and has often ended when the loop goes on.
// Its pipeline then continues in the same turn. If it lasts, another thread takes the loop.
// A group always parks the connection, which then skips those commands in the loop's batch.
func (l *loop) detach(c *conn, args [][]byte, size int, more []request) {
	brief := l.context.Command.Brief && len(more) == 0
	w := l.spareWorker()
	args = command.CloneArgs(args)
	x := w.context
	w.client = new(c.client)
	x.Client, x.NowMillis = w.client, l.nowMillis()
	x.OutLimit, x.TooLong = l.replyLimit(c), false
	w.group = append(append(w.group, request{args, size}), more...)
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
			w.run()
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
	clear(w.group)
	w.client, w.group = nil, w.group[:0]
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
	if x.TooLong {
		l.dropForReply(c)
		return
	}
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
