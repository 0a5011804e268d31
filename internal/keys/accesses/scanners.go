package accesses

import (
	"maps"
	"strings"

	"slotbench/internal/redis/keyspec"
)

// A key scanner, such as redis-cli --bigkeys or analyze keys, inspects the keys that the
// recorded server happens to hold. Its reads are no requests of the application.
//
// A connection is a scanner's from a command that lists keys or asks how one is stored, until
// it uses a key in any other way. A scanner may have several connections, so one that begins
// with an inspection soon after anybody's SCAN is a scanner's too.

// role is what a connection has shown itself to be.
type role uint8

const (
	undecided role = iota
	application
	scanner
	noTouchScanner // after CLIENT NO-TOUCH ON, all its reads are inspections, and none is a use
)

const (
	// scanNanos is the time after a SCAN within which its keys are inspected.
	scanNanos = 1e9
	// maxConnections is the number of connections whose roles are remembered.
	maxConnections = 1 << 14
)

// scanners tells the connections of key scanners from those of the application.
type scanners struct {
	roles     map[uint32]role // by client
	scanUntil int64           // scanNanos after the last SCAN
}

// note takes every command, and looks for the signs of a scanner.
func (s *scanners) note(c *command, spec *keyspec.Command) {
	switch {
	case spec.Is(keyspec.Lists):
		s.scanUntil = c.nanos + scanNanos
		fallthrough
	case spec.Name == "MEMORY USAGE", strings.HasPrefix(spec.Name, "OBJECT "):
		s.assign(c.client, max(scanner, s.roles[c.client]))
	case spec.Name == "CLIENT":
		if len(c.args) != 3 || !hasOption(c.args[1:2], "NO-TOUCH") {
			return
		}
		if hasOption(c.args[2:], "ON") {
			s.assign(c.client, noTouchScanner)
		} else {
			s.assign(c.client, undecided)
		}
	}
}

// opOfRead returns the Op of a command that only reads its keys.
func (s *scanners) opOfRead(c *command, spec *keyspec.Command) Op {
	switch r := s.roles[c.client]; {
	case r == noTouchScanner:
		return Inspect
	case r == application:
	case !spec.Is(keyspec.Describes):
		s.assign(c.client, application)
	case r == scanner, c.nanos < s.scanUntil:
		s.assign(c.client, scanner)
		if readOp(spec) == Peek {
			return Inspect
		}
		return Measure
	}
	return readOp(spec)
}

// assign gives a connection a role. If there are too many, those of the application are
// forgotten first.
func (s *scanners) assign(client uint32, r role) {
	if s.roles[client] == r {
		return
	}
	if len(s.roles) >= maxConnections {
		maps.DeleteFunc(s.roles, func(_ uint32, r role) bool { return r < scanner })
		if len(s.roles) >= maxConnections/2 {
			clear(s.roles)
		}
	}
	if s.roles == nil {
		s.roles = map[uint32]role{}
	}
	s.roles[client] = r
}
