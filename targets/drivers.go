package targets

import (
	"context"
	"errors"
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/discreet"
	"slotbench/internal/redis/nodeidentity"
)

// The defaults and limits that the drivers share.
const (
	DefaultTimeout        = 5 * time.Second // longest wait for the reply to a request
	DefaultConnectTimeout = 2 * time.Second
	DefaultGoneAfter      = 3 * time.Second // a phase ends if no node is reachable for this long
	DefaultDrain          = 2 * time.Second // how long to wait for replies after the last request if the load's DrainNanos is 0
	MaxPipeline           = 1 << 16         // largest number of unanswered requests on one connection
	MaxNodes              = 4096            // largest number of nodes, including those that redirects add
)

// GoneAfter returns how long a phase of the given length goes on while no node is reachable.
// That is limit, or timedLimit if the phase has a length and that is longer.
func GoneAfter(phaseNanos int64, limit, timedLimit time.Duration) time.Duration {
	if phaseNanos > 0 {
		return max(limit, timedLimit)
	}
	return limit
}

// The classes of errors that are not a server's reply. Every driver sets
// request.Outcome.Err to one of them. For an error reply, the class is its
// first word.
const (
	ClassTimeout     = "timeout"
	ClassRefused     = "conn-refused"
	ClassReset       = "conn-reset"
	ClassClosed      = "conn-closed" // the server closed the connection normally
	ClassConnTimeout = "conn-timeout"
	ClassConnFailed  = "conn-failed"
	ClassNoFiles     = "too-many-files"
	ClassNoPort      = request.NoPort
	ClassUnresolved  = "host-unresolved"
	ClassWrongNode   = "wrong-node" // the address led to another node than the one that the cluster announces there
	ClassProtocol    = "protocol"   // the reply was not RESP, or no request was waiting for it
	ClassQueue       = "queue-full"
	ClassOther       = discreet.OtherKind

	// MaxClassBytes is the maximum length of a class taken from an error reply.
	MaxClassBytes = 32
)

// ownClasses lists the classes that a driver or a workload gives to a failed request.
var ownClasses = []string{
	ClassTimeout, ClassRefused, ClassReset, ClassClosed, ClassConnTimeout, ClassConnFailed, ClassNoFiles, ClassNoPort, ClassUnresolved,
	ClassWrongNode, ClassProtocol, ClassQueue, request.ClassForeign, request.ClassUnexpected, request.ClassUnreplicated,
}

// IsOwnClass reports whether a class is known not to come from the text of an error reply.
func IsOwnClass(class string) bool { return slices.Contains(ownClasses, class) }

// NoPortAdvice explains errors of the class ClassNoPort.
const NoPortAdvice = request.NoPortAdvice

// ClassOf returns the class of an error that is not a server's reply. For an
// unknown error, it returns its second argument.
func ClassOf(err error, otherwise string) string {
	if _, wrong := errors.AsType[nodeidentity.WrongNode](err); wrong {
		return ClassWrongNode
	}
	var failure net.Error
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return ClassRefused
	case errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
		return ClassReset
	case errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.ENFILE):
		return ClassNoFiles
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return ClassNoPort
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, net.ErrClosed):
		return ClassClosed
	case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, context.DeadlineExceeded), errors.As(err, &failure) && failure.Timeout():
		return ClassConnTimeout
	}
	return otherwise
}

// AnswerClass returns the class of an error reply, which is its first word.
func AnswerClass(text string) string {
	word, _, _ := strings.Cut(text, " ")
	if word == "" || len(word) > MaxClassBytes {
		return ClassOther
	}
	for _, b := range []byte(word) {
		if b <= ' ' || b > '~' {
			return ClassOther
		}
	}
	return strings.Clone(word)
}

// Limits on the error messages that Quotes stores.
const (
	MaxQuotes     = 64  // largest number of classes
	MaxQuoteBytes = 200 // maximum length of a message
)

// Quotes holds the text of the first error reply of each class. A class alone,
// such as ERR, does not say what went wrong. Several workers may share Quotes.
// The zero value is empty.
type Quotes struct {
	mu    sync.Mutex
	first map[string]string
}

// Note stores the text of an error reply if it is the first of its class.
func (q *Quotes) Note(class, text string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if _, known := q.first[class]; known || len(q.first) >= MaxQuotes {
		return
	}
	if q.first == nil {
		q.first = map[string]string{}
	}
	q.first[class] = strings.Clone(text[:min(len(text), MaxQuoteBytes)])
}

// All returns the stored texts by class.
func (q *Quotes) All() map[string]string {
	q.mu.Lock()
	defer q.mu.Unlock()
	return maps.Clone(q.first)
}

// Library describes the client library that sends a load.
type Library struct {
	Name    string // name of the driver, such as "redis-py"
	Version string // name and version of the library, as the driver reports them
	Runtime string // version of the language's runtime
	// CPU is the CPU time of each process since it started, negative if unknown.
	// It is empty for a library that runs within this process.
	CPU []time.Duration
}
