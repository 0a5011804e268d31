// Package compat translates what people have written for other benchmark programs
// into runs of loadgen: command lines of memtier_benchmark, redis-benchmark and
// valkey-benchmark, and the files of redis-benchmarks-specification.
//
//	their words ──▶ Translation ──▶ flags of "loadgen run", and a workload for each run
//
// The server must see the same commands and keys as from the original. An option
// that cannot be honoured is refused by name. The package starts and contacts
// nothing.
package compat

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/notice"
	"slotbench/workloads"
)

// Translation is the command line of another program in loadgen's terms.
type Translation struct {
	Program string
	Server  Server
	Flags   []string // of loadgen run, without those of Server
	Threads int
	Cluster bool // the line is in cluster mode
	Runs    []Run
	Forever bool // the runs are repeated until the user stops them
	Output  Output
	// Notices holds what the user should know before the load begins. A warning says why
	// the results will differ from the original's.
	Notices notice.List
	Shown   []string // the original's arguments, without passwords
	// Realtime is the time between two reports of throughput and latency; 0: there are none.
	Realtime time.Duration

	connectSeconds int64 // the line's limit for opening a connection; 0: none
	counted        int64 // with --sequential: the number for the first __rand_int__ of the next test
	seededByClock  bool  // the original draws other keys in each call
}

// Patience is how long a line waits for a stalled server. The originals have no limit.
const Patience = "1h"

// Waits returns the flags of loadgen run that make its clients wait as the original's do.
func (t *Translation) Waits() []string {
	connect := Patience
	if t.connectSeconds > 0 {
		connect = fmt.Sprintf("%ds", t.connectSeconds)
	}
	return []string{"--timeout", Patience, "--connect-timeout", connect}
}

// InPass returns a workload of the line for a later pass, counted from 0. As in the originals,
// each pass draws new keys, and --sequential goes on counting.
func (t *Translation) InPass(spec *workloads.Spec, pass int) *workloads.Spec {
	next := *spec
	next.Commands = new(*spec.Commands)
	next.Commands.Seed += uint64(pass * len(t.Runs))
	if counters := slices.Clone(spec.Commands.Counters); counters != nil {
		counters[0] = (counters[0] + int64(pass)*t.counted) % spec.Keys
		next.Commands.Counters = counters
	}
	return &next
}

// SeedStep returns how far apart the seeds of two repetitions of the line are. It gives
// them the keys that two calls of the original would draw: the same, or unrelated ones.
func (t *Translation) SeedStep() uint64 {
	// The tests, passes and clients of a line have consecutive seeds. With a step of 1, a GET
	// would ask for exactly the keys that another repetition of SET has left on the server.
	const unrelated = 1_000_000
	if t.seededByClock {
		return unrelated
	}
	return 0
}

// Run is one run of a Translation.
type Run struct {
	Title string // as the original prints it
	Spec  *workloads.Spec
	// LoadsFunctions is true for a test that replaces a function library.
	LoadsFunctions bool
	// Popped is true if a later run of the line removes what this one adds.
	Popped bool
	isTest bool // one of redis-benchmark's own tests
	// needs holds the earlier runs that have written its keys.
	needs []*workloads.Spec
}

// Server is the server that a command line names.
type Server struct {
	Host, Socket   string
	Port, Database int
	User, Password string
	TLS            bool
	Named          bool // the line has an option for the address
}

// URL returns the server as a target of loadgen. If secret is false, it leaves the
// password out.
func (s Server) URL(secret bool) string {
	u := url.URL{Scheme: "redis", Host: net.JoinHostPort(s.Host, strconv.Itoa(cmp.Or(s.Port, defaultPort)))}
	switch {
	case s.Socket != "":
		u = url.URL{Scheme: "unix", Path: s.Socket}
		if s.Database != 0 {
			u.RawQuery = "db=" + strconv.Itoa(s.Database)
		}
	case s.Database != 0:
		u.Path = "/" + strconv.Itoa(s.Database)
	}
	if s.TLS && s.Socket == "" {
		u.Scheme = "rediss"
	}
	if secret && s.Password != "" {
		u.User = url.UserPassword(s.User, s.Password)
	} else if s.User != "" {
		u.User = url.User(s.User)
	}
	return u.String()
}

const defaultPort = 6379

// setURL reads an address such as redis://user:password@host:port/2.
func (s *Server) setURL(text string) error {
	u, err := url.Parse(text)
	if err != nil || !slices.Contains([]string{"redis", "rediss", "valkey", "valkeys"}, u.Scheme) {
		return fmt.Errorf("want redis://USER:PASSWORD@HOST:PORT/DATABASE, or rediss:// for TLS")
	}
	s.Named = true
	s.TLS = s.TLS || u.Scheme == "rediss" || u.Scheme == "valkeys"
	s.Host = cmp.Or(u.Hostname(), s.Host)
	if password, both := u.User.Password(); both {
		s.User = u.User.Username()
		s.Password = password
	} else if u.User != nil {
		s.Password = u.User.Username()
	}
	if u.Port() != "" {
		if err := whole(&s.Port, 1, 65535)(u.Port()); err != nil {
			return fmt.Errorf("port: %w", err)
		}
	}
	if database := strings.TrimPrefix(u.Path, "/"); database != "" {
		if err := whole(&s.Database, 0, 1<<20)(database); err != nil {
			return fmt.Errorf("database: %w", err)
		}
	}
	return nil
}

// Alone returns the workload of a run for a server that has seen none of the
// earlier runs. Those that wrote its keys become its preload.
func (r Run) Alone() *workloads.Spec {
	spec := *r.Spec
	for _, earlier := range r.needs {
		spec.Preload = append(slices.Clip(spec.Preload), stageOf(earlier))
	}
	return &spec
}

// HasOwnPreload reports whether the preload of a run's workload is one that the original sends too,
// as it loads the function for FCALL. Otherwise Alone has added it. No test has both.
func HasOwnPreload(spec *workloads.Spec) bool {
	return slices.ContainsFunc(spec.Preload, func(stage workloads.Stage) bool { return stage.Once })
}

// stageOf returns the load of a workload as a stage of a preload.
func stageOf(spec *workloads.Spec) workloads.Stage {
	clients := int64(spec.Run.Connections)
	stage := workloads.Stage{
		Commands: *spec.Commands, Keys: spec.Keys, ValueSize: spec.ValueSize, Content: spec.Content,
		Clients: int(clients), Requests: (cmp.Or(spec.Run.Requests, benchmarkRequests) + clients - 1) / clients,
	}
	stage.Verbatim = false
	return stage
}

// Split divides arguments into those of the original and those of loadgen, which
// follow "--". A "--" before a word that is neither a flag nor a system stays, because
// valkey-benchmark has one before its command.
func Split(args []string, isSystem func(string) bool) (theirs, ours []string) {
	for i, arg := range args {
		if arg == "--" && (i+1 == len(args) || strings.HasPrefix(args[i+1], "-") || isSystem(args[i+1])) {
			return args[:i], args[i+1:]
		}
	}
	return args, nil
}
