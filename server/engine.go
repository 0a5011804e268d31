package server

import "net/netip"

// signals is a set of events of a connection: either those that happened or
// those that the engine must report.
type signals uint8

const (
	readable signals = 1 << iota // there is input, or the input has ended
	writable                     // the socket can accept more output
	ended                        // the peer will send no more
	broken                       // neither direction works any more; always reported
)

// waitLimit is the timeout of an engine's wait for events, in
// milliseconds.
type waitLimit int

const (
	atOnce     waitLimit = 0
	briefly    waitLimit = 10
	long       waitLimit = housekeepMillis
	untilWoken waitLimit = 60_000 // for a loop without housekeeping to do
)

// connEnded is the result of socket.receive and socket.send when the connection has
// ended.
const connEnded = -1

// engine is an event loop's access to the system's input and output.
//
//	wait -> report, which calls loop.event and loop.arrive -> wait
//
// An engine reports a signal in every round while the signal persists and
// conn.interest includes it. Only the loop's goroutine may call the methods,
// with these exceptions: any goroutine may call wake, listen is called before
// the loop begins, and close is called after it has ended.
type engine interface {
	// wait waits for events. It returns their number, and whether wake was
	// called. An error ends the loop.
	wait(limit waitLimit) (n int, woken bool, err error)
	// report passes the events to the loop.
	report()
	// wake ends the current wait or, if there is none, the next one.
	wake()
	// listen makes the engine report new connections. The loop's goroutine
	// calls it again after a change of the ports.
	listen() error
	// adopt makes the engine report a connection's signals.
	adopt(c *conn) error
	// forget makes the engine ignore a connection. The socket stays open.
	forget(c *conn)
	// change is called when the result of conn.interest has changed.
	change(c *conn)
	// tidy does the engine's periodic work, about once a second.
	tidy()
	close()
}

// socket sends and receives the data of a connection.
type socket interface {
	// receive reads the available bytes. It returns 0 if there are none now,
	// and connEnded if no more will come.
	receive(into []byte) int
	// send writes as many bytes as it can without blocking. It returns their
	// number, or connEnded.
	send(from []byte) int
	// close closes the connection. The bytes that send accepted are still
	// delivered if the peer reads them.
	close()
	// rest releases the memory of an idle connection.
	rest()
	// names returns the addresses of both ends and the descriptor.
	names() (remote, local netip.AddrPort, number int)
	// keepAlive makes the system probe a peer that has been idle for the given
	// number of seconds; 0 means never.
	keepAlive(seconds int)
}

// ports holds the listening sockets of a node, and creates the engines of its
// loops.
type ports interface {
	port() int
	engine(l *loop) (engine, error)
	// move makes the node listen on the addresses of a new configuration. The
	// argument first is the loop that accepts connections. After an error, the
	// node listens as before. Only one goroutine at a time may call move.
	move(from, to Config, first *loop) error
	// close stops listening, and waits for unfinished work of the engines.
	close()
}
