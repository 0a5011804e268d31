/*
Package wire is the client with which loads are measured. It sends a load to a
Redis-compatible server or cluster with its own event loops. For each request it
records five timestamps:

	Due        the request should be sent
	Ready      the driver began to handle it
	Written    its bytes were last given to the kernel
	FirstByte  its reply began to arrive
	Done       its reply was complete

Latency is Done - Due, so a stall of the server or of the driver counts for every
request that it has delayed. Ready - Due is the driver's own delay.

# Design

A [Driver] divides the streams of a load among its workers (deal.go). Each worker has
its own connections and its own copy of the slots' owners. Workers share only the
addresses of the nodes (addressbook.go), the pace of new connections (pace.go), the reason
to end a phase (engine.go) and, in a pooled load, the count of requests (pooled.go).
So an open loop should use no more workers than its work needs (request.Load.Threads;
package clients says how many).

Within a worker, decisions are separate from input and output:

	         connected, dialFailed, received, lost, turn
	engine ───────────────────────────────────────────────► core
	       ◄───────────────────────────────────────────────
	         connections to open or close, bytes to write,
	         the time of the next turn

The core (core.go and most other files) is a state machine. It gets each event with its
timestamp. It opens no socket, reads no clock and starts no goroutine, so tests simulate
a stalled server in virtual time (sim_test.go).

There are two engines. A loop (loop_linux.go) is a thread that waits with epoll. With
TLS, it also encrypts and decrypts; only handshakes run in goroutines (tls_linux.go). On
systems without epoll, a netLoop (netloop.go) replaces it, with two
goroutines for each connection. The decisions are the same, but each request needs more
CPU time, and the Go scheduler affects the measured times.

# The life of a request

A request is a flight from when its source makes it until the sink has recorded it:

	source ──► node's queue ──► connection ──► written ──► reply ──► sink
	           (open loop)          ▲                        │
	                ▲               │ (closed loop)          │
	                └───────────────┴────────────────────────┘
	                     MOVED, ASK, TRYAGAIN, NOSCRIPT

In an open loop, a request is made when it is due, whether or not a connection has room.
It waits in its node's queue, so a slow node delays only its own requests. In a closed
loop, each client makes a batch, and makes the next one when all of it has ended. As long
as nothing unusual happens, the requests of a batch for one node travel as a bundle
(bundle.go), which needs a fifth of the memory.

A client may wait between its requests (waits.go). In both loops, a reply can make another
request due: the next step of an iteration, or the write after a miss (iteration.go). A step
may be a pipeline of several requests (pipeline.go), and a WATCH keeps its connection until
its transaction (watch.go).

In a replay, the recording says which client sends a request (recorded.go).

If a node cannot be reached, only the other nodes can say who owns its slots now.
detour.go describes how waiting requests are used to ask them.

# Invariants

  - Each request has exactly one recorded outcome. core.pending counts the requests
    that have none yet, and a phase ends only after it has given one to each of them.
    A step that its iteration does not reach is no request.
  - A request goes to the node that owns its slot, or to a replica that the load has
    chosen for reads, and never to the connection that happens to be free.
  - The driver never changes the order in which a stream makes its requests.
  - A written request is sent again only after a reply which says that it has not run.
    The outcome counts the redirects, and MaxHops limits them. If the connection is lost,
    the outcome is unknown, and the request is never sent again.
  - A transaction after a WATCH is written only to the connection of that WATCH, and only once.
  - In a connection's ring, head <= sent <= tail. The requests from head to sent are
    written, and their replies arrive in that order.
  - A connection holds either one bundle or separate flights. A bundle ends with the same
    outcomes, at the same times, as its flights would (TestBundlesEndAsFlights).
  - An event belongs to one generation of a connection. An event of an earlier generation
    is dropped.
  - The timestamps that a core gets never decrease. They are never 0, which means "never"
    in an outcome.
  - Only a reply shows that a node is healthy. A stopped process still accepts connections.
  - Memory is bounded. If the queues exceed Options.QueueBytes, the phase is aborted and
    says so, unless it is capped (cap.go). In the steady state, a request allocates
    nothing (TestSteadyStateAllocatesNothing), except within crypto/tls. Long requests and
    replies share the spare buffers of their worker (page.go, rest.go).

# Processors

With epoll, each worker has its own thread. The thread waits in system calls of at most ten
milliseconds, without informing the Go scheduler. That is faster, because the scheduler
need not give the thread's processor to another goroutine and back. But no other
goroutine can use the processor in that time. Workers therefore wait in this way only if
GOMAXPROCS is greater than their number. On a machine with as many processors as workers,
a program can raise GOMAXPROCS by one.
*/
package wire
