package traffic

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/keyspec"
)

// A request ends at the latest when so much of the log has followed its first line.
const (
	maxGatherNanos = 1e9
	maxGatherBytes = 16 << 20
)

// Gather returns a log in the order that Redis writes: the calls of a script follow it at once, and the
// commands of a transaction are adjacent up to its EXEC. Dragonfly's threads mix these lines with those of
// other requests. It also adds the EXEC of an aborted transaction, which Dragonfly leaves out. The log of any
// other server is returned as it is.
func Gather(log *bufio.Reader, stamps Stamps) *bufio.Reader {
	if !stamps.dragonfly {
		return log
	}
	g := &gatherer{in: bufio.NewReaderSize(log, MaxLineBytes), stamps: stamps, watching: map[string]bool{}}
	return bufio.NewReaderSize(g, log.Size())
}

type gatherer struct {
	in           *bufio.Reader
	err          error // of in
	stamps       Stamps
	command      Command
	transactions Transactions
	watching     map[string]bool // the clients whose next transaction a WATCH may abort

	queue []*gathered // by their first lines
	open  []*gathered // those that may get more lines, in the same order; one for a client at most
	bytes int         // read so far
}

// gathered holds the lines of a request.
type gathered struct {
	bytes.Buffer
	client string
	nanos  int64
	offset int // in the log
	script *script

	// The first command after a MULTI has these. The later ones keep their own places in the
	// queue, until it is known that they were in a transaction.
	exec  []byte // the line to put before it, if they were not
	later []*gathered
}

// latest returns the command to which a script's calls belong.
func (r *gathered) latest() *gathered {
	if len(r.later) > 0 {
		return r.later[len(r.later)-1]
	}
	return r
}

// join moves the later commands of a transaction to its first.
func (r *gathered) join() {
	for _, command := range r.later {
		r.Write(command.Bytes())
		command.Reset()
	}
}

// script is a run of a script, in the latest line of its client.
type script struct {
	id        string
	keys      []string
	firstCall string // the name of that command
	lastCall  int    // its offset in the log; 0: it has called nothing yet
}

// Read implements io.Reader.
func (g *gatherer) Read(p []byte) (int, error) {
	for g.err == nil && (len(g.queue) == 0 || (len(g.open) > 0 && g.open[0] == g.queue[0])) {
		g.readLine()
	}
	if len(g.queue) == 0 {
		return 0, g.err
	}
	n, _ := g.queue[0].Read(p)
	for len(g.queue) > 0 && g.queue[0].Len() == 0 {
		g.queue[0] = nil
		g.queue = g.queue[1:]
	}
	return n, nil
}

func (g *gatherer) readLine() {
	line, err := g.in.ReadSlice('\n')
	if !errors.Is(err, bufio.ErrBufferFull) {
		g.err = err
	}
	c, fresh := &g.command, &gathered{offset: g.bytes}
	r := fresh
	if err != nil || c.Parse(bytes.TrimRight(line, "\r\n")) != nil || c.Split() != nil {
		for len(g.open) > 0 { // no line overtakes this one, so it keeps its place for whoever reports it
			g.endOldest()
		}
	} else {
		r.nanos, _ = g.stamps.Nanos(c.Stamp)
		for len(g.open) > 0 && (r.nanos-g.open[0].nanos > maxGatherNanos || r.offset-g.open[0].offset > maxGatherBytes) {
			g.endOldest()
		}
		r = g.requestOf(c, r)
	}
	if r == fresh {
		g.queue = append(g.queue, r)
	}
	r.Write(line)
	g.bytes += len(line)
}

// endOldest stops waiting for more lines of the oldest request. A transaction that lacks
// its EXEC was aborted if it followed a WATCH; any other is just slow or cut off.
func (g *gatherer) endOldest() {
	r := g.open[0]
	g.open = g.open[1:]
	if r.exec != nil && g.watching[r.client] {
		g.abortBefore(r)
	} else {
		r.join()
	}
}

// requestOf returns what gets the line of a command: the script that has called it, the transaction
// that it ends, or else r.
func (g *gatherer) requestOf(c *Command, r *gathered) *gathered {
	spec := keyspec.Find(c.Args)
	var keys []string
	if spec != nil && (c.Script() || spec.Script()) {
		found, _ := spec.Keys(nil, c.Args) // a malformed command has none
		keys = lists.Map(found, func(k keyspec.Key) string { return string(c.Args[k.Arg]) })
	}
	if c.Script() {
		return cmp.Or(g.caller(string(c.Args[0]), keys), r)
	}
	r.client = string(c.Client)
	if spec != nil && spec.Script() && len(c.Args) > 1 {
		r.script = &script{id: string(c.Args[1]), keys: keys}
	}
	if g.transactions.Open(c.Client) {
		r.exec = execLine(c)
	}
	first := r // of the client's commands since its MULTI
	at := slices.IndexFunc(g.open, func(o *gathered) bool { return o.client == r.client })
	if at >= 0 && r.exec != nil {
		first = g.open[at]
	}
	if r.exec != nil && cannotBeQueued(spec) {
		g.abortBefore(first)
		first = r
	}
	queued := g.transactions.Open(c.Client)
	completes := g.transactions.Follow(c.Client, spec)
	g.followWatch(r.client, spec, completes)
	if at >= 0 && (completes || !queued) {
		g.open = slices.Delete(g.open, at, at+1)
	}
	switch {
	case first != r && completes:
		first.join()
		return first
	case first != r:
		first.script = r.script
		first.later = append(first.later, r)
	case r.script != nil || (queued && !completes):
		g.open = append(g.open, r)
	}
	return r
}

// caller returns the request whose script has made a call, or nil. The log does not name it, so it is one that has
// declared the call's key, or else no key. Scripts on one key run in turn, and the next begins where the first call recurs.
func (g *gatherer) caller(name string, keys []string) *gathered {
	for _, fits := range []func(*script) bool{
		func(s *script) bool { return len(keys) == 0 || slices.Contains(s.keys, keys[0]) },
		func(s *script) bool { return len(s.keys) == 0 },
		func(*script) bool { return true },
	} {
		var running, next *gathered
		for _, r := range g.open {
			switch {
			case r.script == nil || !fits(r.script):
			case r.script.lastCall == 0:
				next = cmp.Or(next, r)
			case running == nil || r.script.lastCall > running.script.lastCall:
				running = r
			}
		}
		if next != nil && (running == nil || running.script.id != next.script.id || running.script.firstCall == name) {
			running = next
			running.script.firstCall = name
		}
		if running != nil {
			running.script.lastCall = g.bytes
			return running.latest()
		}
	}
	return nil
}
