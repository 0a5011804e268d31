package command

import "slotbench/server/internal/value"

// Node is the server that runs the commands.
type Node interface {
	// Info returns the values that INFO shows about the server.
	Info() NodeInfo
	// Traffic returns how many bytes the server has received from clients and
	// sent to them. Info contains the same numbers.
	Traffic() (inBytes, outBytes int64)
	// ReplicaTraffic returns how many bytes of changes were sent to replicas.
	ReplicaTraffic() (outBytes int64)
	// EachClient calls visit for each connection, one after the other. Each
	// call runs on the goroutine that owns the connection. EachClient waits for
	// all of them, so do not call it on an event loop. visit must not change
	// the client, or use it after it returns. If visit returns true, the
	// connection is closed.
	EachClient(visit func(*Client) (kill bool))
	// Password returns the password that clients need. "" means none.
	Password() string
	// Settings returns the settings that CONFIG shows and changes.
	Settings() Settings
	// Limits returns the largest sizes at which collections keep their compact
	// encodings.
	Limits() *Limits
	// ResetStats sets the counters in INFO stats to 0.
	ResetStats()
	// SetActiveExpire switches the background deletion of expired keys on or
	// off.
	SetActiveExpire(on bool)
	// Shutdown makes the server exit soon. Pending replies are still sent.
	Shutdown()
}

// Settings gives access to the settings of the server. The names are those in
// redis.conf.
type Settings interface {
	// Names returns the names of all settings, in alphabetical order.
	Names() []string
	// Get returns the value of a setting in the format of CONFIG GET. ok is
	// false if there is no such setting.
	Get(name string) (value string, ok bool)
	// Set changes several settings. If it returns an error, no setting has changed.
	// CONFIG SET replies with the error's text after "ERR ".
	Set(names, values []string) error
	// Rewrite writes the current settings to the configuration file. CONFIG
	// REWRITE replies with the error's text after "ERR ".
	Rewrite() error
}

// NodeInfo holds the values that INFO shows about the server.
type NodeInfo struct {
	RunID                      string
	Port                       int
	ConfigFile                 string // "": there is no configuration file
	StartedMillis              int64
	ClusterEnabled             bool
	Engine                     string // the I/O mechanism, such as "epoll"
	Loops                      int    // maximum number of event loops
	ActiveLoops                int
	Clients                    int
	MaxClients                 int
	WaitingClients             int // clients that wait until a pause or a migration has ended
	TotalConnections           int64
	RejectedConnections        int64
	RSSBytes                   int64   // resident memory of the process
	SystemBytes                int64   // memory of the machine
	UserSeconds, SystemSeconds float64 // CPU time of the process
	NetInputBytes              int64
	NetOutputBytes             int64
	OutputLimitDisconnections  int64
	QueryLimitDisconnections   int64
	Reads, Writes              int64 // number of system calls that have read from or written to connections
	ReplicaOutputBytes         int64 // the part of NetOutputBytes sent to replicas as changes
	ClientBytes, ReplicaBytes  int64 // memory of the input and output buffers
	LongestInput               int64 // size of the largest input buffer in bytes
	LongestOutput              int64
	CutSweeps                  int64 // sweeps for expired keys that stopped early, since they took too long
}

// Limits holds the largest sizes at which collections keep their compact
// encodings. The names are those of redis.conf.
type Limits = value.Limits
