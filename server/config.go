package server

import (
	"errors"
	"maps"
	"net"
	"slices"
	"strings"

	"slotbench/server/internal/command"
	"slotbench/server/internal/store"
)

// The defaults equal Redis's, except where a comment says otherwise. Some of
// the constants are limits that cannot be configured.
const (
	DefaultPort             = 6379
	DefaultMaxClients       = 10000
	DefaultKeepAliveSeconds = 300
	DefaultBacklog          = 511
	DefaultMaxBulkBytes     = 512 << 20
	DefaultQueryLimitBytes  = 1 << 30
	DefaultOutputHardBytes  = 256 << 20 // Redis has no limit; here, a client that does not read must not fill the memory
	DefaultHz               = 10
	DefaultBusyMillis       = 5000
	minMaxBulkBytes         = 1 << 20
	minQueryLimitBytes      = 1 << 20
	maxQueryLimitBytes      = 1 << 40
	maxLoops                = 128
	maxHz                   = 500
	minListSize             = -5
	maxConfiguredClients    = 1 << 20
)

// Config holds the configuration of a node: the parameters of redis.conf that
// this server supports. DefaultConfig returns the defaults.
type Config struct {
	File              ConfigFile
	Bind              []string // addresses to listen on; "*" and "-::*" as in Redis
	Port              int      // 0: any free port
	Engine            string   // how connections are read and written: EngineAuto, or one of Engines
	ClusterEnabled    bool
	AnnounceIP        string // address that the cluster reports to clients; "": the first bound address
	Password          string // "": none
	ProtectedMode     bool
	MaxClients        int
	TimeoutSeconds    int // a client is disconnected after being idle this long; 0: never
	KeepAliveSeconds  int
	Backlog           int
	MaxBulkBytes      int64
	QueryLimitBytes   int64
	Output            OutputLimit
	MaxMemoryBytes    int64 // above this memory usage, the server evicts keys or refuses commands that may need memory; 0: no limit
	Eviction          command.Eviction
	BusyMillis        int         // once a script has run this long, other commands on its slots are refused; 0: never
	PubsubOutput      OutputLimit // output limit of clients that subscribe to channels
	ReplicaOutput     OutputLimit // output limit of replicas; unsent changes count toward it
	Primary           PrimaryConfig
	Replica           ReplicaConfig
	Cluster           ClusterConfig
	SlowMicros        int  // the slow log contains commands that take at least this long; 0: all commands; negative: none
	SlowEntries       int  // number of entries in the slow log
	Loops             int  // largest number of event loops; the server uses more than one only under load
	AllLoops          bool // all event loops are active from the start, even without load
	Hz                int  // number of searches for expired keys per second
	ShutdownSeconds   int  // how long, at most, a shutdown waits for replicas; 0: no wait
	LogLevel, LogFile string
	Dir               string
	Saving            SavingConfig
	AppendOnly        AppendOnlyConfig
	LatencyMillis     int            // LATENCY records events that last at least this long; 0: it records none
	LatencyTracking   bool           // measure the duration of calls, for LATENCY HISTOGRAM and INFO latencystats
	Debug             string         // clients that may use DEBUG: yes, local or no
	Limits            command.Limits // largest sizes of collections that are stored in a compact encoding
	CompressDepth     int            // in Redis, number of nodes at each end of a list that stay uncompressed; this server compresses none
}

// ProgramConfig returns the defaults of the program server for a number of processors. They are
// DefaultConfig's with Redis's save points, which the first save in a file or a command line replaces.
func ProgramConfig(processors int) Config {
	c := DefaultConfig(processors)
	c.Saving.Points = []SavePoint{{3600, 1}, {300, 100}, {60, 10000}}
	c.Saving.defaultPoints = true
	return c
}

// DefaultConfig returns the default configuration for a number of processors. It has no save
// points, so that a node within another program leaves no file in that program's folder.
func DefaultConfig(processors int) Config {
	return Config{
		Bind:             []string{"127.0.0.1", "-::1"}, // as in Redis's redis.conf; protected mode does not cover the cluster bus
		Port:             DefaultPort,
		Engine:           EngineAuto,
		ProtectedMode:    true,
		MaxClients:       DefaultMaxClients,
		KeepAliveSeconds: DefaultKeepAliveSeconds,
		Backlog:          DefaultBacklog,
		MaxBulkBytes:     DefaultMaxBulkBytes,
		QueryLimitBytes:  DefaultQueryLimitBytes,
		Output:           OutputLimit{HardBytes: DefaultOutputHardBytes},
		PubsubOutput:     OutputLimit{HardBytes: 32 << 20, SoftBytes: 8 << 20, SoftSeconds: 60},
		ReplicaOutput:    OutputLimit{HardBytes: 256 << 20, SoftBytes: 64 << 20, SoftSeconds: 60},
		Loops:            min(max(1, processors-1), maxLoops),
		SlowMicros:       command.DefaultSlowMicros,
		SlowEntries:      command.DefaultSlowEntries,
		Hz:               DefaultHz,
		ShutdownSeconds:  10,
		BusyMillis:       DefaultBusyMillis,
		LogLevel:         "notice",
		Dir:              ".",
		LatencyTracking:  true,
		Debug:            "local",
		Primary: PrimaryConfig{
			BacklogBytes: 1 << 20, BacklogTTLSeconds: 3600, Diskless: true, DelaySeconds: 5,
			PingSeconds: 10, TimeoutSeconds: 60, MinReplicasLag: 10,
		},
		Replica: ReplicaConfig{ReadOnly: true, ServeStale: true, Priority: 100, DisklessLoad: loadFromFile},
		Cluster: ClusterConfig{
			Control: ControlAuto, TimeoutMillis: 15000, ValidityFactor: 10, MigrationBarrier: 1,
			ReplicaMigration: true, FullCoverage: true, ChannelsWhenDown: true, Endpoint: "ip",
		},
		Eviction: command.Eviction{
			Policy: command.NoEviction, Samples: 5, Tenacity: 10,
			Frequency: store.Frequency{LogFactor: 10, DecayMinutes: 1},
		},
		Saving: SavingConfig{Filename: "dump.rdb", Compression: true, Checksum: true, Incremental: true, StopWrites: true},
		AppendOnly: AppendOnlyConfig{
			Folder: "appendonlydir", Filename: "appendonly.aof", Fsync: "everysec", LoadTruncated: true,
			RDBPreamble: true, RewritePercent: 100, RewriteBytes: 64 << 20,
		},
		Limits: command.Limits{
			HashEntries: 512, HashValueBytes: 64,
			ListSize:         -2,
			SetIntsetEntries: 512, SetEntries: 128, SetValueBytes: 64,
			SortedSetEntries: 128, SortedSetValueBytes: 64,
			StreamNodeEntries: 100, StreamNodeBytes: 4096,
			SparseSketchBytes: 3000,
			Names70:           true,
		},
	}
}

// Fault describes a parameter's invalid value.
type Fault struct {
	Parameter string
	Why       string
}

// Error names the parameter.
func (f Fault) Error() string { return f.Parameter + ": " + f.Why }

// Validate checks the configuration. It returns an error that joins a Fault for
// each invalid parameter.
func (c Config) Validate() error {
	var faults []error
	if c.ClusterEnabled && c.Replica.Host != "" {
		faults = append(faults, Fault{"replicaof", "directive not allowed in cluster mode"})
	}
	for _, f := range c.faults() {
		faults = append(faults, f)
	}
	return errors.Join(faults...)
}

// faults returns a Fault for each invalid parameter.
func (c Config) faults() (faults []Fault) {
	for _, p := range parameters {
		if why := p.outOfRange(&c); why != "" {
			faults = append(faults, Fault{p.name, why})
		}
	}
	if len(c.Bind) == 0 {
		faults = append(faults, Fault{"bind", "no address"})
	}
	if !slices.Contains(engineNames, c.Engine) {
		faults = append(faults, Fault{engineParameter, "argument must be one of " + strings.Join(engineNames, ", ")})
	}
	if !slices.Contains(logLevels, c.LogLevel) {
		faults = append(faults, Fault{"loglevel", "argument must be one of " + strings.Join(logLevels, ", ")})
	}
	if c.Cluster.Join != "" {
		if _, port, err := net.SplitHostPort(c.Cluster.Join); err != nil || port == "" {
			faults = append(faults, Fault{"join", "want HOST:PORT of a node of the cluster"})
		} else if c.Cluster.Control != ControlRaft {
			faults = append(faults, Fault{"join", "it needs control raft; other nodes join by CLUSTER MEET"})
		}
	}
	if c.Cluster.SourceIP != "" && c.Cluster.Source() == nil {
		faults = append(faults, Fault{"bind-source-addr", "not an IP address"})
	}
	if strings.ContainsAny(c.Replica.AnnounceIP, " \r\n") {
		faults = append(faults, Fault{"replica-announce-ip", "not an address"})
	}
	return faults
}

// clone returns a deep copy.
func (c Config) clone() Config {
	c.File.Others = maps.Clone(c.File.Others)
	c.Bind = slices.Clone(c.Bind)
	c.Saving.Points = slices.Clone(c.Saving.Points)
	return c
}
